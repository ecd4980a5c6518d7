/** Writes records to Elasticsearch or OpenSearch indexes. Accepts the configs of their Kafka Connect sinks. */
import { formatJson } from '../../../values/json.ts'
import { plainText, toJson } from '../schema-json.ts'
import { isFields } from '../transforms/definition.ts'
import { defineSink, RetryError, setting, type Sink, type SinkContext, type SinkRecord } from '../types.ts'
import { isUnavailable } from '../../../values/unavailable.ts'
import { basicAuthorization, jsonOf, withoutCredentials } from '../../../client/http/send.ts'
import { send } from './requests.ts'

const settings = {
  'connection.url': setting('list', undefined, 'The URLs of the nodes. After a failure, the next one is tried.'),
  'connection.username': setting('string', null, 'The user name for basic authentication.'),
  'connection.password': setting('password', null, 'The password for basic authentication.'),
  'key.ignore': setting('boolean', 'false', 'Whether to create one document per record instead of one per key.', {
    importance: 'high',
  }),
  'topic.key.ignore': setting('list', '', 'Topics for which keys are ignored.'),
  'write.method': setting(
    'string',
    'insert',
    'upsert keeps the fields that a record does not contain; insert replaces the document.',
    {
      oneOf: ['insert', 'upsert'],
    },
  ),
  'behavior.on.null.values': setting('string', 'fail', 'How to handle records with a null value.', {
    oneOf: ['ignore', 'delete', 'fail'],
  }),
  'behavior.on.malformed.documents': setting('string', 'fail', 'How to handle documents that the server rejects.', {
    oneOf: ['ignore', 'warn', 'fail', 'report'],
  }),
  'drop.invalid.message': setting('boolean', 'false', 'Whether to skip records that cannot be converted to documents.'),
  'topic.index.map': setting('list', '', 'The index of each topic, as TOPIC:INDEX.', {
    aliases: ['topic.to.external.resource.mapping'],
  }),
  'external.resource.usage': setting(
    'string',
    'index',
    'The kind of target. With datastream, documents can only be added.',
    {
      oneOf: ['index', 'alias_index', 'datastream', 'alias_datastream', 'disabled'],
    },
  ),
  'data.stream.type': setting('string', 'none', 'Writes to the data stream TYPE-DATASET-NAMESPACE.', {
    oneOf: ['none', 'logs', 'metrics', 'traces'],
  }),
  'data.stream.dataset': setting('string', '${topic}', 'The DATASET part of the data stream name.'),
  'data.stream.namespace': setting('string', 'default', 'The NAMESPACE part of the data stream name.'),
  'batch.size': setting('int', '2000', 'The maximum number of documents per request.', { min: 1 }),
  'read.timeout.ms': setting('int', '30000', 'The request timeout in milliseconds.', { min: 1 }),
} as const

type Context = SinkContext<typeof settings>

/** The Elasticsearch and OpenSearch sink connector. See docs/develop/connectors.md. */
export const searchSink = defineSink({
  name: 'search-sink',
  classes: [
    'io.confluent.connect.elasticsearch.ElasticsearchSinkConnector',
    'io.aiven.connect.elasticsearch.ElasticsearchSinkConnector',
    'io.aiven.kafka.connect.opensearch.OpensearchSinkConnector',
    'io.aiven.kafka.connect.opensearch.OpenSearchSinkConnector',
  ],
  settings,
  ignoredKeys: [
    'type.name',
    'schema.ignore=true',
    'topic.schema.ignore',
    'compact.map.entries=true',
    'linger.ms',
    'max.in.flight.requests',
    'max.buffered.records',
    'max.retries',
    'retry.backoff.ms',
    'flush.timeout.ms',
    'flush.synchronously',
    'connection.timeout.ms',
    'connection.compression',
    'bulk.size.bytes',
    'auto.create.indices.at.start',
  ],
  open: (context) => Promise.resolve(new SearchSink(context)),
})

/** One write or delete in the format of the `_bulk` API. */
interface Operation {
  readonly record: SinkRecord
  readonly index: string
  readonly lines: string
}

/** The result of one operation in a `_bulk` response. */
interface Outcome {
  readonly status: number
  readonly error?: { readonly type?: string; readonly reason?: string }
}

/** Errors with status 400 that the document did not cause, such as a closed index or too many shards. */
const serverErrors = /^(index_closed|validation|cluster_block|process_cluster_event_timeout)_exception$/
/** Matches the error of a data stream, which accepts only `create` operations. */
const onlyCreates = /op_type of create/

class SearchSink implements Sink {
  readonly #context: Context
  readonly #indexes: ReadonlyMap<string, string>
  /** The index of the current node in `connection.url`. */
  #node = 0
  readonly #streams = new Set<string>()

  constructor(context: Context) {
    this.#context = context
    this.#indexes = new Map(context.config['topic.index.map'].map((mapping) => mapping.split(':') as [string, string]))
  }

  async write(records: readonly SinkRecord[]): Promise<void> {
    const { config, reject } = this.#context
    const operations: Operation[] = []
    for (const record of records) {
      try {
        const index = this.#indexOf(record.topic)
        const lines = this.#linesOf(record, index)
        if (lines !== undefined) operations.push({ record, index, lines })
      } catch (error) {
        if (!config['drop.invalid.message']) await reject(record, error as Error)
        else this.#context.warn(`drop.invalid.message skipped records of ${record.topic}: ${(error as Error).message}`)
      }
    }
    for (let start = 0; start < operations.length; start += config['batch.size'])
      await this.#send(operations.slice(start, start + config['batch.size']))
  }

  /**
   * Sends operations. Throws RetryError if some must be retried because the server is overloaded or full, or the index
   * is blocked.
   */
  async #send(operations: readonly Operation[]): Promise<void> {
    const outcomes = await this.#bulk(operations)
    const left: unknown[] = []
    for (const [position, { record, index, lines }] of operations.entries()) {
      const { status, error } = outcomes[position] ?? { status: 503 }
      // Upserts and their deletes have no version, so a conflict proves nothing, and a retry must keep their order.
      const isUpdate = this.#context.config['write.method'] === 'upsert' && !lines.startsWith('{"create"')
      if (isUpdate && left.length > 0) continue
      const conflict = 409
      const isStored = status < 300 || (status === conflict && !isUpdate) || (status === 404 && error === undefined)
      if (status === conflict && Number(/current version \[(\d+)\]/.exec(error?.reason ?? '')?.[1]) > record.offset)
        this.#context.warn(
          `index ${index} ignored records of ${record.topic} because their documents have higher versions: this is harmless after a restart, but loses updates if the topic was recreated or its keys have moved to other partitions`,
        )
      const isStream = !this.#streams.has(index) && onlyCreates.test(error?.reason ?? '')
      if (isStream) this.#streams.add(index)
      if (!isStored && (isStream || status !== 400 || serverErrors.test(error?.type ?? ''))) left.push(error)
      else {
        if (!isStored) await this.#malformed(record, error)
        this.#context.done(record)
      }
    }
    if (left.length > 0) throw new RetryError(`${left.length} documents were not accepted: ${formatJson(left[0])}`)
  }

  async #bulk(operations: readonly Operation[]): Promise<readonly Outcome[]> {
    const { config, clock } = this.#context
    const { 'connection.username': user, 'connection.password': password, 'connection.url': urls } = config
    const url = urls[this.#node % urls.length] ?? ''
    const headers = {
      'content-type': 'application/x-ndjson',
      ...(user !== null && { authorization: basicAuthorization(user, password ?? '') }),
    }
    const base = /^https?:/.test(url) ? url : `http://${url}`
    const body = operations.map(({ lines }) => lines).join('')
    const request = { method: 'POST', headers, body, timeoutMs: config['read.timeout.ms'] }
    try {
      const { status, text } = await send(`${base.replace(/\/$/, '')}/_bulk`, request, clock)
      // A single id longer than 512 bytes invalidates the whole request, so bisect the request to find it.
      const isRejected = status === 400 || status === 413
      if (isRejected && operations.length > 1) {
        const half = Math.ceil(operations.length / 2)
        return [...(await this.#bulk(operations.slice(0, half))), ...(await this.#bulk(operations.slice(half)))]
      }
      if (isRejected) return [{ status: 400, error: { reason: `${status} ${text.slice(0, 500)}` } }]
      if (status >= 300) throw new RetryError(`${withoutCredentials(base)}/_bulk: ${status} ${text.slice(0, 500)}`)
      const { items } = (jsonOf(text) ?? {}) as { readonly items?: readonly Readonly<Record<string, Outcome>>[] }
      if (items?.length !== operations.length)
        throw new RetryError(`${withoutCredentials(base)}/_bulk did not return a result for each document`)
      return items.flatMap((item) => Object.values(item))
    } catch (error) {
      this.#node++
      throw error
    }
  }

  #indexOf(topic: string): string {
    const { config } = this.#context
    const type = config['data.stream.type']
    if (type === 'none') return this.#indexes.get(topic) ?? topic.toLowerCase()
    const dataset = config['data.stream.dataset'].replaceAll('${topic}', topic).replaceAll('-', '_')
    return `${type}-${dataset}-${config['data.stream.namespace']}`.toLowerCase()
  }

  /**
   * Returns a record's `_bulk` lines, or undefined if there is nothing to do. The offset is used as the document
   * version, so an older record never overwrites a newer one. Throws if the record cannot become a document.
   */
  #linesOf(record: SinkRecord, _index: string): string | undefined {
    const { config } = this.#context
    const { topic, partition, offset, timestamp } = record
    const { data: key } = record.key
    const { data: value } = record.value
    const isStream =
      config['data.stream.type'] !== 'none' ||
      config['external.resource.usage'].endsWith('datastream') ||
      this.#streams.has(_index)
    const ignoresKey = isStream || config['key.ignore'] || config['topic.key.ignore'].includes(topic)
    if (!ignoresKey && key === null) throw new TypeError('The record has no key, and key.ignore is false.')
    const _id = ignoresKey ? `${topic}+${partition}+${offset}` : plainText(key)
    const version =
      ignoresKey || config['write.method'] === 'upsert' ? {} : { version: offset, version_type: 'external' }
    const line = (json: unknown): string => `${formatJson(json)}\n`
    if (value === null) {
      const behavior = config['behavior.on.null.values']
      if (behavior === 'fail') throw new TypeError('The record has no value: see behavior.on.null.values.')
      if (behavior === 'delete' && ignoresKey)
        this.#context.warn(`tombstones of ${topic} delete nothing, because keys are ignored`)
      return behavior === 'ignore' || ignoresKey ? undefined : line({ delete: { _index, _id, ...version } })
    }
    if (!isFields(value)) throw new TypeError('The record value must be an object to be indexed as a document.')
    const document = toJson(value, undefined) as object
    if (isStream)
      return line({ create: { _index, _id } }) + line({ '@timestamp': new Date(timestamp).toISOString(), ...document })
    if (config['write.method'] === 'upsert') {
      // Omit placeholders, so that the document keeps the values that the update did not change.
      const available = Object.fromEntries(Object.entries(document).filter(([name]) => !isUnavailable(value[name])))
      return line({ update: { _index, _id, retry_on_conflict: 3 } }) + line({ doc: available, doc_as_upsert: true })
    }
    if (Object.values(value).some(isUnavailable))
      this.#context.warn(
        `documents in ${_index} received a placeholder for an unchanged large value: set write.method=upsert`,
      )
    return line({ index: { _index, _id, ...version } }) + line(document)
  }

  async #malformed(record: SinkRecord, error: unknown): Promise<void> {
    const { config, logger, reject } = this.#context
    const behavior = config['behavior.on.malformed.documents']
    const reason = formatJson(error)
    if (behavior === 'fail' || behavior === 'report') return reject(record, new Error(reason))
    if (behavior === 'warn') logger.warn({ topic: record.topic, offset: record.offset, reason }, 'document rejected')
  }
}
