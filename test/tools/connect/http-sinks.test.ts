/** Tests the HTTP and search sinks against servers that are overloaded, reject records or drop connections. */
import { createServer, type IncomingMessage } from 'node:http'
import type { AddressInfo } from 'node:net'
import t from 'tap'
import { httpSink } from '../../../lib/tools/connect/connectors/http-sink.ts'
import { searchSink } from '../../../lib/tools/connect/connectors/search-sink.ts'
import { type Data, RetryError, type SinkDefinition, type SinkRecord } from '../../../lib/tools/connect/types.ts'
import { assertMatch } from '../../support/assertions.ts'
import { openSink } from './open-sink.ts'

interface Request {
  readonly line: string
  readonly headers: IncomingMessage['headers']
  readonly body: string
}

type Reply = { readonly status: number; readonly body?: string; readonly headers?: Record<string, string> }

/** Starts a server that records its requests. If `respond` returns undefined, the connection is dropped. */
async function serve(t: Tap, respond: (request: Request, number: number) => Reply | undefined) {
  const requests: Request[] = []
  const server = createServer((message, response) => {
    const chunks: Buffer[] = []
    message.on('data', (chunk: Buffer) => chunks.push(chunk))
    message.on('end', () => {
      const body = Buffer.concat(chunks).toString()
      const request = { line: `${message.method} ${message.url}`, headers: message.headers, body }
      requests.push(request)
      const reply = respond(request, requests.length)
      if (reply === undefined) message.socket.destroy()
      else response.writeHead(reply.status, reply.headers).end(reply.body)
    })
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  t.teardown(() => server.close())
  return { requests, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` }
}

type Tap = Pick<typeof t, 'teardown'>

/** Opens a sink and retries its writes like a task, but without backoff. */
async function open(definition: SinkDefinition, config: Readonly<Record<string, string>>) {
  const rejected: string[] = []
  const warnings: string[] = []
  const left = new Set<SinkRecord>()
  const sink = await openSink(definition, config, {
    warn: (text) => warnings.push(text),
    done: (record) => void left.delete(record),
    reject: (record, reason) => {
      left.delete(record)
      rejected.push(`${record.offset}: ${reason.message}`)
      return Promise.resolve()
    },
  })
  const write = async (): Promise<void> => {
    try {
      await sink.write([...left], [])
    } catch (error) {
      if (!(error instanceof RetryError)) throw error
      await write()
    }
  }
  return {
    rejected,
    warnings,
    write: (...records: readonly SinkRecord[]) => {
      left.clear()
      for (const pending of records) left.add(pending)
      return write()
    },
  }
}

function record(offset: number, key: Data, value: Data): SinkRecord {
  return { topic: 'Alerts', partition: 0, offset, timestamp: 0, key: { data: key }, value: { data: value } }
}

t.test('sends one request per record, and retries after 429 and a dropped connection', async (t) => {
  const server = await serve(t, (_, number) =>
    number === 1 ? { status: 429, headers: { 'retry-after': '0' } } : number === 2 ? undefined : { status: 200 },
  )
  const { write } = await open(httpSink, {
    'http.url': `${server.url}/hook/\${topic}/\${key}`,
    'http.authorization.type': 'static',
    'http.headers.authorization': 'Bearer x',
    'http.headers.additional': 'X-From: samsa',
  })
  await write(record(0, 'a/b', { id: 1 }), record(1, 'c', 'text'))
  t.strictSame(
    server.requests.map(({ line, body }) => [line, body]),
    [...Array.from({ length: 3 }, () => ['POST /hook/Alerts/a%2Fb', '{"id":1}']), ['POST /hook/Alerts/c', 'text']],
  )
  assertMatch(t, server.requests[0]?.headers, {
    authorization: 'Bearer x',
    'x-from': 'samsa',
    'content-type': 'application/json',
  })
})

t.test('resends a rejected batch record by record', async (t) => {
  const server = await serve(t, ({ body }) => ({ status: body.includes('bad') ? 400 : 204 }))
  const { write, rejected } = await open(httpSink, {
    'http.api.url': server.url,
    'batch.max.size': '3',
    'batch.json.as.array': 'true',
  })
  await write(...['a', 'bad', 'c', 'd'].map((name, index) => record(index, null, { name })), record(4, '..', null))
  t.strictSame(
    server.requests.map(({ body }) => body),
    [
      '[{"name":"a"},{"name":"bad"},{"name":"c"}]',
      '[{"name":"a"}]',
      '[{"name":"bad"}]',
      '[{"name":"c"}]',
      '[{"name":"d"}]',
    ],
  )
  assertMatch(t, rejected, [/^1: POST .* 400/])
})

t.test('does not resend records that were accepted before a failure', async (t) => {
  const server = await serve(t, (_, number) => ({ status: number === 2 ? 503 : 200 }))
  const { write } = await open(httpSink, { 'http.url': server.url })
  await write(record(0, null, 'a'), record(1, null, 'b'))
  t.strictSame(
    server.requests.map(({ body }) => body),
    ['a', 'b', 'b'],
  )
})

t.test('fetches an OAuth token, and refreshes it when it expires', async (t) => {
  let token = 0
  const server = await serve(t, ({ line, headers }) => {
    if (line === 'POST /token') return { status: 200, body: `{"access_token":"t${++token}"}` }
    return { status: headers.authorization === 'Bearer t2' ? 200 : 401 }
  })
  const { write } = await open(httpSink, {
    'http.url': server.url,
    'http.authorization.type': 'oauth2',
    'oauth2.access.token.url': `${server.url}/token`,
    'oauth2.client.id': 'me',
    'oauth2.client.secret': 'secret',
  })
  await write(record(0, null, 'a'))
  t.equal(server.requests.length, 4)
})

t.test('the search sink uses keys as document ids, and retries only throttled operations', async (t) => {
  const server = await serve(t, ({ body }, number) => {
    const operations = body.split('\n').filter((line) => /^{"(index|delete)"/.test(line))
    const items = operations.map((line) => {
      const status = line.includes('"busy"') && number === 1 ? 429 : line.includes('"bad"') ? 400 : 201
      return { index: { status, ...(status >= 400 && { error: { type: 'some_error' } }) } }
    })
    return { status: 200, body: JSON.stringify({ errors: true, items }) }
  })
  const { write, rejected } = await open(searchSink, {
    'connection.url': server.url,
    'connection.username': 'me',
    'connection.password': 'secret',
    'behavior.on.null.values': 'delete',
  })
  await write(
    record(5, 'good', { id: 1 }),
    record(6, 'busy', { id: 2 }),
    record(7, 'bad', { id: 3 }),
    record(8, 'gone', null),
    record(9, 'text', 'no object'),
  )
  t.equal(
    server.requests[0]?.body,
    [
      '{"index":{"_index":"alerts","_id":"good","version":5,"version_type":"external"}}',
      '{"id":1}',
      '{"index":{"_index":"alerts","_id":"busy","version":6,"version_type":"external"}}',
      '{"id":2}',
      '{"index":{"_index":"alerts","_id":"bad","version":7,"version_type":"external"}}',
      '{"id":3}',
      '{"delete":{"_index":"alerts","_id":"gone","version":8,"version_type":"external"}}',
      '',
    ].join('\n'),
  )
  assertMatch(t, server.requests[1], {
    line: 'POST /_bulk',
    body: /^{"index":{"_index":"alerts","_id":"busy"[^\n]*\n{"id":2}\n$/,
  })
  t.equal(server.requests.length, 2)
  t.strictSame(rejected, [
    '9: The record value must be an object to be indexed as a document.',
    '7: {"type":"some_error"}',
  ])
})

t.test('retries instead of rejecting records when the endpoint rejects every request', async (t) => {
  const server = await serve(t, (_, number) => ({ status: [403, 404, 302][number - 1] ?? 200 }))
  const { write, rejected } = await open(httpSink, { 'http.url': server.url, 'batch.max.size': '10' })
  await write(record(0, null, 'a'), record(1, null, 'b'))
  t.strictSame([server.requests.length, server.requests[3]?.body, rejected], [4, 'a\nb\n', []])
})

t.test('the search sink loses no other documents when an index is blocked or one key is too long', async (t) => {
  const blocked = {
    type: 'cluster_block_exception',
    reason: 'index [alerts] blocked by: [FORBIDDEN/8/index write (api)]',
  }
  const stream = { type: 'illegal_argument_exception', reason: 'only write ops with an op_type of create are allowed' }
  const server = await serve(t, ({ body }, number) => {
    const lines = body.trim().split('\n')
    // Elasticsearch rejects the whole request.
    if (lines.some((line) => line.includes('long'.repeat(150)))) return { status: 400, body: 'id is too long' }
    const items = lines
      .filter((_, index) => index % 2 === 0)
      .map((line) =>
        number < 5
          ? { index: { status: 403, error: blocked } }
          : line.startsWith('{"create"')
            ? { create: { status: 201 } }
            : { index: { status: 400, error: stream } },
      )
    return { status: 200, body: JSON.stringify({ errors: true, items }) }
  })
  const { write, rejected } = await open(searchSink, { 'connection.url': server.url })
  await write(record(0, 'a', { id: 1 }), record(1, 'long'.repeat(150), { id: 2 }), record(2, 'c', { id: 3 }))
  assertMatch(t, rejected, [/^1: .*id is too long/])
  assertMatch(
    t,
    server.requests.at(-1)?.body,
    /^{"create".*\n{"@timestamp":"1970-01-01T00:00:00.000Z","id":1}\n{"create"/,
  )
})

t.test('the search sink retries an upsert after a conflict, followed by the later upserts', async (t) => {
  const server = await serve(t, (_, number) => {
    const items = (number === 1 ? [200, 409, 200] : [200, 200]).map((status) => ({ update: { status } }))
    return { status: 200, body: JSON.stringify({ items }) }
  })
  const { write } = await open(searchSink, { 'connection.url': server.url, 'write.method': 'upsert' })
  await write(...[1, 2, 3].map((count) => record(count, 'a', { count })))
  t.strictSame(
    server.requests.map(({ body }) => body.match(/(?<="count":)\d/g).join()),
    ['1,2,3', '2,3'],
  )
})

t.test('sends the credentials of a URL as a header, and omits them from errors', async (t) => {
  const server = await serve(t, ({ line }) =>
    line === 'POST /hook' ? { status: 400 } : { status: 200, body: '{"items":[{"index":{"status":201}}]}' },
  )
  const url = server.url.replace('//', '//me:p%40ss%@')
  const hook = await open(httpSink, { 'http.url': `${url}/hook` })
  await hook.write(record(0, null, 'a'))
  await (await open(searchSink, { 'connection.url': url })).write(record(0, 'key', { id: 1 }))
  const basic = `Basic ${btoa('me:p@ss%')}`
  t.strictSame(
    server.requests.map(({ line, headers }) => [line, headers.authorization]),
    [
      ['POST /hook', basic],
      ['POST /_bulk', basic],
    ],
  )
  t.strictSame(hook.rejected, [`0: POST ${server.url}/hook: 400 `])
})

t.test('sends a single record as an array if the config asks for arrays', async (t) => {
  const server = await serve(t, () => ({ status: 200 }))
  for (const config of [
    { 'batch.json.as.array': 'true' },
    { 'request.body.format': 'json' },
    { 'request.body.format': 'json', 'batch.json.as.array': 'false' },
    {},
  ])
    await (await open(httpSink, { 'http.url': server.url, ...config })).write(record(0, null, { id: 1 }))
  t.strictSame(
    server.requests.map(({ body }) => body),
    ['[{"id":1}]', '{"id":1}', '{"id":1}', '{"id":1}'],
  )
})

t.test('the search sink deletes an upserted document, even when the upsert must be retried', async (t) => {
  for (const throttled of [0, 1]) {
    // An update increments the document's version, and an external version must be greater than the stored one.
    let [version, exists] = [0, false]
    const server = await serve(t, ({ body }, number) => {
      const actions = body
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line))
        .filter((line) => !('doc' in line))
      const items = actions.map((action) => {
        if ('update' in action && number === throttled) return { update: { status: 429 } }
        if (action.delete?.version <= version) return { delete: { status: 409 } }
        ;[version, exists] = [version + 1, 'update' in action]
        return { [exists ? 'update' : 'delete']: { status: 200 } }
      })
      return { status: 200, body: JSON.stringify({ items }) }
    })
    const { write } = await open(searchSink, {
      'connection.url': server.url,
      'write.method': 'upsert',
      'behavior.on.null.values': 'delete',
    })
    await write(record(0, 'a', { count: 1 }), record(1, 'a', null))
    t.strictSame({ exists, requests: server.requests.length }, { exists: false, requests: 1 + throttled })
  }
})

t.test('the search sink reports the records and values that do not reach the index', async (t) => {
  const error = { reason: '[a]: version conflict, current version [9] is higher or equal to the one provided [1]' }
  const server = await serve(t, () => ({
    status: 200,
    body: JSON.stringify({ items: [{ index: { status: 409, error } }] }),
  }))
  const { write, warnings } = await open(searchSink, { 'connection.url': server.url, 'drop.invalid.message': 'true' })
  await write(record(0, 'a', 'text'), record(1, 'a', { note: '__debezium_unavailable_value' }))
  assertMatch(t, warnings, [/^drop.invalid.message skipped/, /set write.method=upsert$/, /have higher versions/])
})

t.test("a record's content type does not depend on its batch, and a missing URL field is reported", async (t) => {
  const server = await serve(t, () => ({ status: 200 }))
  const { write, warnings } = await open(httpSink, { 'http.url': `${server.url}/\${key}`, 'batch.max.size': '9' })
  await write(record(0, 'a', { id: 1 }), record(1, 'a', 'text'), record(2, null, 'text'))
  t.strictSame(
    server.requests.map(({ headers }) => headers['content-type']),
    ['application/json', 'text/plain', 'text/plain'],
  )
  t.strictSame(warnings, ['records of Alerts have no key, so "null" was used for it in http.url'])
})
