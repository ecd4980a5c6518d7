/** Sends records to an HTTP endpoint. Accepts the configs of Aiven's and Confluent's HTTP sinks. */
import { requestToken } from '../../../client/http/oauth-token.ts'
import { basicAuthorization, withoutCredentials } from '../../../client/http/send.ts'
import type { HttpRequest, HttpResponse } from '../../../client/http/types.ts'
import { plainText } from '../schema-json.ts'
import { isFields } from '../transforms/definition.ts'
import { defineSink, RetryError, setting, type Sink, type SinkContext, type SinkRecord } from '../types.ts'
import { send } from './requests.ts'

const settings = {
  'http.url': setting(
    'string',
    undefined,
    'The URL. ${topic}, ${key} and ${FIELD} are replaced with the topic, the key or a field of the record.',
    { aliases: ['http.api.url'] },
  ),
  'http.method': setting('string', 'POST', 'The HTTP method.', {
    oneOf: ['POST', 'PUT', 'PATCH'],
    aliases: ['request.method'],
  }),
  'http.authorization.type': setting(
    'string',
    'none',
    'The authentication method. static sends the value of http.headers.authorization.',
    {
      oneOf: ['none', 'static', 'basic', 'oauth2'],
      aliases: ['auth.type'],
    },
  ),
  'http.headers.authorization': setting('password', null, 'The value of the Authorization header.'),
  'connection.user': setting('string', '', 'The user name for basic authentication.'),
  'connection.password': setting('password', '', 'The password for basic authentication.'),
  'oauth2.access.token.url': setting('string', null, 'The URL of the OAuth 2 token endpoint.', {
    aliases: ['oauth2.token.url'],
  }),
  'oauth2.client.id': setting('string', '', 'The OAuth 2 client id.'),
  'oauth2.client.secret': setting('password', '', 'The OAuth 2 client secret.'),
  'oauth2.client.scope': setting('string', null, 'The OAuth 2 scope to request.'),
  'http.headers.content.type': setting(
    'string',
    null,
    'The Content-Type header. By default it is derived from the body.',
  ),
  'http.headers.additional': setting('list', '', 'Additional headers, each as NAME:VALUE.'),
  headers: setting('string', '', "Additional headers in Confluent's format, separated by header.separator."),
  'header.separator': setting('string', '|', 'The separator between the entries of headers.'),
  'batching.enabled': setting(
    'boolean',
    null,
    'Whether a request can contain several records. By default, batching is on if batch.max.size is set.',
  ),
  'batch.max.size': setting('int', null, 'The maximum number of records per request.', { min: 1 }),
  'batch.prefix': setting('string', null, 'The text that precedes the records of a batch.'),
  'batch.separator': setting('string', null, 'The text between the records of a batch.'),
  'batch.suffix': setting('string', null, 'The text that follows the records of a batch.'),
  'batch.json.as.array': setting('boolean', 'false', 'Whether the body is a JSON array, even for a single record.'),
  'behavior.on.null.values': setting('string', 'ignore', 'How to handle records with a null value.', {
    oneOf: ['ignore', 'log', 'delete', 'fail'],
  }),
  'http.timeout': setting('int', '30', 'The request timeout in seconds.', { min: 1 }),
} as const

type Context = SinkContext<typeof settings>

/** The HTTP sink connector. See docs/develop/connectors.md. */
export const httpSink = defineSink({
  name: 'http-sink',
  classes: ['io.aiven.kafka.connect.http.HttpSinkConnector', 'io.confluent.connect.http.HttpSinkConnector'],
  settings,
  ignoredKeys: [
    'confluent.license',
    'confluent.topic.bootstrap.servers',
    'confluent.topic.replication.factor',
    'max.outstanding.records',
    'max.retries',
    'retry.backoff.ms',
    'kafka.retry.backoff.ms',
    'request.body.format=string',
    'ssl.enabled=false',
  ],
  check: (config) =>
    config['http.authorization.type'] === 'oauth2' && config['oauth2.access.token.url'] === null
      ? { 'oauth2.access.token.url': 'http.authorization.type=oauth2 needs the URL of a token endpoint.' }
      : {},
  open: (context) => Promise.resolve(new HttpSink(context)),
})

class HttpSink implements Sink {
  readonly #context: Context
  readonly #batchSize: number
  #token: string | undefined

  constructor(context: Context) {
    const { 'batching.enabled': isBatching, 'batch.max.size': size } = context.config
    this.#context = context
    this.#batchSize = (isBatching ?? size !== null) ? (size ?? 500) : 1
  }

  async write(records: readonly SinkRecord[]): Promise<void> {
    const { config, reject, logger } = this.#context
    let batch: SinkRecord[] = []
    let batchUrl = ''
    const flush = async (): Promise<void> => {
      await this.#send(config['http.method'], batchUrl, batch)
      batch = []
    }
    for (const record of records) {
      const isSent = record.value.data !== null || config['behavior.on.null.values'] === 'delete'
      let url: string
      try {
        url = expandUrl(config['http.url'], record, isSent ? this.#context.warn : undefined)
        if (record.value.data === null && config['behavior.on.null.values'] === 'fail')
          throw new TypeError('The record has no value.')
      } catch (error) {
        await reject(record, error as Error)
        continue
      }
      const changesType = config['http.headers.content.type'] === null && isJson(batch[0] ?? record) !== isJson(record)
      if (batch.length === this.#batchSize || url !== batchUrl || record.value.data === null || changesType)
        await flush()
      batchUrl = url
      if (record.value.data !== null) batch.push(record)
      else if (config['behavior.on.null.values'] === 'delete') await this.#send('DELETE', url, [record])
      else if (config['behavior.on.null.values'] === 'log')
        logger.info({ topic: record.topic, offset: record.offset }, 'skipped a record with a null value')
    }
    await flush()
  }

  /**
   * Sends a batch. If the server rejects it, the records are resent one by one, so that only the bad ones are rejected.
   */
  async #send(method: string, url: string, records: readonly SinkRecord[]): Promise<void> {
    const { config } = this.#context
    const [first, ...others] = records
    if (first === undefined) return
    const request = async () => {
      const body = method === 'DELETE' ? {} : { body: this.#bodyOf(records) }
      return this.#request(url, { method, redirects: 'return', headers: await this.#headers(records), ...body })
    }
    let { status, text } = await request()
    if (status === 401 && this.#token !== undefined) {
      this.#token = undefined
      ;({ status, text } = await request())
    }
    const isGone = method === 'DELETE' && status === 404
    if (status < 300 || isGone) return records.forEach(this.#context.done)
    const error = new Error(`${method} ${withoutCredentials(url)}: ${status} ${text.slice(0, 500)}`)
    // These statuses mean a wrong URL or wrong credentials, not a bad record. The exception is 404 for a per-record
    // URL.
    const isRecordUrl = status === 404 && config['http.url'].includes('${')
    if (!isRecordUrl && /^(3..|401|403|404|405|407|408|425)$/.test(String(status))) throw new RetryError(error.message)
    if (others.length === 0) return this.#context.reject(first, error)
    for (const record of records) await this.#send(method, url, [record])
  }

  #request(url: string, request: Omit<HttpRequest, 'timeoutMs'>): Promise<HttpResponse> {
    const { config, clock } = this.#context
    return send(url, { ...request, timeoutMs: config['http.timeout'] * 1000 }, clock)
  }

  #bodyOf(records: readonly SinkRecord[]): string {
    const { config } = this.#context
    const texts = records.map(({ value }) => plainText(value.data))
    const isArray = config['batch.json.as.array']
    if (this.#batchSize === 1 && !isArray) return texts[0] ?? ''
    const part = (name: 'prefix' | 'separator' | 'suffix', standard: string): string =>
      (config[`batch.${name}`] ?? standard).replaceAll('\\n', '\n')
    return (
      part('prefix', isArray ? '[' : '') +
      texts.join(part('separator', isArray ? ',' : '\n')) +
      part('suffix', isArray ? ']' : '\n')
    )
  }

  async #headers(records: readonly SinkRecord[]): Promise<Record<string, string>> {
    const { config } = this.#context
    const headers = new Headers({
      'content-type':
        config['http.headers.content.type'] ?? (records.every(isJson) ? 'application/json' : 'text/plain'),
    })
    const more = [...config['http.headers.additional'], ...config.headers.split(config['header.separator'])]
    for (const header of more) {
      const [, name, value] = /^\s*([^:\s]+)\s*:\s*(.*)$/.exec(header) ?? []
      if (name !== undefined && value !== undefined) headers.set(name, value)
    }
    const type = config['http.authorization.type']
    if (type === 'static') headers.set('authorization', config['http.headers.authorization'] ?? '')
    if (type === 'basic')
      headers.set('authorization', basicAuthorization(config['connection.user'], config['connection.password']))
    if (type === 'oauth2') headers.set('authorization', `Bearer ${(this.#token ??= await this.#newToken())}`)
    return Object.fromEntries(headers)
  }

  async #newToken(): Promise<string> {
    const { config } = this.#context
    const grant = {
      url: config['oauth2.access.token.url'] ?? '',
      id: config['oauth2.client.id'],
      secret: config['oauth2.client.secret'],
      scope: config['oauth2.client.scope'] ?? undefined,
    }
    return (await requestToken(grant, (url, request) => this.#request(url, request))).token
  }
}

const isJson = ({ value }: SinkRecord): boolean => typeof value.data === 'object'

/** Fills in the URL template. Throws if a value would change the structure of the path. */
function expandUrl(template: string, { topic, key, value }: SinkRecord, warn?: (text: string) => void): string {
  return template.replace(/\$\{([^}]+)\}/g, (_, name: string) => {
    const field = isFields(value.data) ? value.data[name] : undefined
    const data = name === 'topic' ? topic : name === 'key' ? key.data : field
    if ((data ?? null) === null) warn?.(`records of ${topic} have no ${name}, so "null" was used for it in http.url`)
    const text = plainText(data ?? null)
    if (text === '' || text === '.' || text === '..')
      throw new TypeError(`The ${name} "${text}" cannot be used in a URL.`)
    return encodeURIComponent(text)
  })
}
