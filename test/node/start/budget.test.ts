/** Tests that every reader of a node reserves memory before it reads, and releases it afterwards. */
import { connect } from 'node:net'
import t from 'tap'
import { Admin, ShareConsumer } from '../../../lib/client/index.ts'
import { MemoryAccount } from '../../../lib/io/memory-pool.ts'
import { memoryShares } from '../../../lib/node/start/budget.ts'
import { resolveConfig } from '../../../lib/config/resolve.ts'
import { buildBatch } from '../../../lib/protocol/records/batch-builder.ts'
import { fetch } from '../../../lib/protocol/schemas/01-fetch.ts'
import { listOffsets } from '../../../lib/protocol/schemas/02-list-offsets.ts'
import { dumpLog } from '../../../lib/protocol/schemas/10003-dump-log.ts'
import { freePort } from '../../../lib/tools/local-cluster/port-search.ts'
import { range } from '../../support/range.ts'
import { createTopic, fetchOnce, writeBatches } from '../../support/topics.ts'
import { until } from '../../support/waiting.ts'
import { askAt } from '../../web/http/node-http.ts'
import { testNode } from '../server/node.ts'

const httpPort = await freePort()
const ask = askAt(`http://127.0.0.1:${httpPort}`)
const node = await testNode(t, {
  'samsa.http.listener': `http://127.0.0.1:${httpPort}`,
  'samsa.memory.bytes': String(2 ** 30),
  'samsa.connection.stall.timeout.ms': '100',
  'offsets.topic.num.partitions': '1',
  'share.coordinator.state.topic.num.partitions': '1',
})
const { pools, sockets } = node.budget
const bootstrapServers = `127.0.0.1:${node.port}`
const wire = await node.wire()
const batchOf = (bytes: number) => buildBatch([{ timestamp: Date.now(), value: Buffer.alloc(bytes, 'x') }])
for (const [topic, count, bytes] of [
  ['t', 10, 100_000],
  ['small', 1, 10],
  ['large', 30, 900_000],
]) {
  await createTopic(wire, topic, 1)
  for (const _ of range(count)) await writeBatches(wire, topic, 0, batchOf(bytes))
}
const others = new MemoryAccount({ progress: () => undefined })
const restHeaders = { 'content-type': 'application/vnd.kafka.v2+json' }

/** Reads ten records with a new REST consumer, and calls `between` after the first response. */
async function restOffsets(between = async () => {}) {
  await ask(
    'POST',
    '/consumers/g',
    { name: 'c', 'auto.offset.reset': 'earliest', 'auto.commit.enable': 'false' },
    restHeaders,
  )
  const call = (method, path, body) => ask(method, `/consumers/g/instances/c${path}`, body, restHeaders)
  await call('POST', '/assignments', { partitions: [{ topic: 't', partition: 0 }] })
  const offsets = []
  while (offsets.at(-1) !== 9) {
    const { json } = await call('GET', '/records?max_bytes=200000')
    if (offsets.length === 0 && json.length > 0) await between()
    offsets.push(...json.map(({ offset }) => offset))
  }
  await call('DELETE', '')
  return offsets
}

async function shareOffsets() {
  const admin = new Admin({ bootstrapServers })
  await admin.alterConfigs({ type: 'group', name: 's' }, { 'share.auto.offset.reset': 'earliest' })
  const consumer = new ShareConsumer({ bootstrapServers, groupId: 's', topics: ['t'] })
  const records = []
  const running = consumer.forEach(async (record) => void records.push(record))
  await until('all records are delivered', () => records.length === 10)
  await Promise.all([consumer.close(), admin.close(), running])
  return records.map(({ offset }) => offset)
}

const search = { replicaId: -1, topics: [{ name: 't', partitions: [{ partitionIndex: 0, timestamp: 5 }] }] }
const dump = { topic: 't', partition: 0, fromOffset: 0, maxBytes: 1 }
const readers = {
  'a consumer': ['responses', async () => (await fetchOnce(wire, 't', 0, 0)).batches.length, 10],
  'a share group': ['responses', shareOffsets, range(10)],
  'a timestamp search': [
    'responses',
    async () => (await wire.request(listOffsets, 6, search)).topics[0].partitions[0].offset,
    0,
  ],
  'a dump': ['responses', async () => (await wire.request(dumpLog, 0, dump)).batches.length, batchOf(100_000).length],
  'an HTTP tail': [
    'http',
    async () => (await ask('GET', '/topics/t/records?from=0&limit=10')).text.split('\n').length,
    11,
  ],
  'an HTTP page': ['http', async () => (await ask('GET', '/api/topics/t/records')).json.records.length, 10],
  'an HTTP search': [
    'http',
    async () => /event: end\ndata: {"read":(\d+)/.exec((await ask('GET', '/api/topics/t/search')).text)[1],
    '10',
  ],
  'an HTTP body': ['http', async () => (await ask('POST', '/topics/large/records', 'x'.repeat(100_000))).status, 201],
  'a REST consumer': ['http', () => restOffsets(), range(10)],
}
for (const [name, [share, read, expected]] of Object.entries(readers))
  t.test(`${name} waits for memory, and releases it`, async (t) => {
    const pool = pools[share]
    pool.set(others, pool.limitBytes)
    const reading = read()
    await until('the reader waits', () => pool.waitingCount === 1)
    pool.set(others, 0)
    t.strictSame(await reading, expected)
    await until('all memory is released', () => pool.usedBytes === 0)
  })

t.test('responses become smaller under pressure, and a consumer at the end of a log needs no memory', async (t) => {
  const { responses: pool } = pools
  pool.set(others, pool.limitBytes)
  t.equal((await fetchOnce(wire, 'small', 0, 0)).batches.length, 1)
  pool.set(others, pool.limitBytes - 2e6)
  t.equal((await fetchOnce(wire, 't', 0, 0)).batches.length, 2)
  pool.set(others, 0)
})

t.test('a long poll returns the records that it has dropped while waiting', async (t) => {
  const topics = [{ topic: 't', partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 5e6 }] }]
  const { responses } = await wire.request(fetch, 11, { maxWaitMs: 50, minBytes: 4e6, maxBytes: 5e6, topics })
  t.equal(responses[0].partitions[0].records.length, 10 * batchOf(100_000).length)
})

t.test('a long poll that waits for more records leaves its memory to other consumers', async (t) => {
  const { responses: pool } = pools
  await createTopic(wire, 'polled', 1)
  await writeBatches(wire, 'polled', 0, batchOf(100_000))
  pool.set(others, pool.limitBytes)
  t.teardown(() => pool.set(others, 0))
  const topics = [{ topic: 'polled', partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 5e6 }] }]
  const request = { maxWaitMs: 3_600_000, minBytes: 150_000, maxBytes: 5e6, topics }
  const polling = (await node.wire()).request(fetch, 11, request)
  await until('the poll waits for memory', () => pool.waitingCount === 1)
  // The poll's reservation fills the pool again.
  pool.set(others, pool.limitBytes - 1)
  await until('the poll holds no memory', () => pool.hasRoom)
  t.equal((await fetchOnce(wire, 'polled', 0, 0)).batches.length, 1)
  await writeBatches(wire, 'polled', 0, batchOf(100_000))
  const [{ errorCode, records }] = (await polling).responses[0].partitions
  t.strictSame({ errorCode, bytes: records?.length }, { errorCode: 0, bytes: 2 * batchOf(100_000).length })
})

/** Fills the HTTP pool until it has evicted a client. */
async function evictOne() {
  const { evictions, limitBytes } = pools.http
  pools.http.set(others, limitBytes - 1)
  await until('the client is evicted', () => pools.http.evictions > evictions)
  pools.http.set(others, 0)
}

t.test('a REST consumer that stops polling loses its buffer, but no records', async (t) => {
  t.strictSame(await restOffsets(evictOne), range(10))
})

const stalledRequests = {
  reading: 'GET /topics/large/records?from=0 HTTP/1.1\r\nHost: localhost\r\n\r\n',
  sending: `POST /topics/large/records HTTP/1.1\r\nHost: localhost\r\nContent-Length: 90000\r\n\r\n${'x'.repeat(50_000)}`,
}
for (const [name, text] of Object.entries(stalledRequests))
  t.test(`an HTTP client that stops ${name} is disconnected`, async (t) => {
    const socket = connect(httpPort, '127.0.0.1')
    socket.write(text)
    await evictOne()
    socket.resume()
    await until('the connection is closed', () => socket.destroyed)
    await until('all memory is released', () => pools.http.usedBytes === 0)
    t.equal(pools.http.waitingCount, 0)
  })

t.test('a HEAD request for a stream leaves nothing open, and metrics show each share', async (t) => {
  const before = sockets.http.http_outgoing
  for (const _ of range(20)) await ask('HEAD', '/topics/t/records')
  t.ok(sockets.http.http_outgoing < before + 5)
  const { text } = await ask('GET', '/metrics')
  const shares = [...text.matchAll(/^samsa_memory_used_bytes{share="(\w+)"} \d+$/gm)].map(([, name]) => name)
  t.strictSame(shares, Object.keys(node.budget.shares))
})

t.test('a large budget keeps the earlier defaults, and an explicit config replaces its share', async (t) => {
  const sharesOf = (set: object) => {
    const entries = Object.entries(set).map(([key, megabytes]) => [
      key,
      { value: String(megabytes * 2 ** 20), where: 'test' },
    ])
    const shares = memoryShares(resolveConfig(new Map(entries)), set['samsa.memory.bytes'] * 2 ** 20)
    return [shares.requests, shares.tail_cache, shares.compaction].map((bytes) => bytes / 2 ** 20)
  }
  const explicit = {
    'queued.max.request.bytes': 90,
    'samsa.tail.cache.bytes': 16,
    'log.cleaner.dedupe.buffer.size': 70,
  }
  t.strictSame(sharesOf({ 'samsa.memory.bytes': 4096 }), [125, 16, 128])
  t.strictSame(sharesOf({ 'samsa.memory.bytes': 256 }), [8, 4, 4])
  t.strictSame(sharesOf({ 'samsa.memory.bytes': 256, ...explicit }), [90, 16, 70])
})

t.test('a node that stops in the middle of HTTP reads releases their memory', async (t) => {
  const instance = { name: 'c', 'auto.offset.reset': 'earliest', 'auto.commit.enable': 'false' }
  const call = (method, path, body) => ask(method, `/consumers/last${path}`, body, restHeaders)
  await call('POST', '', instance)
  await call('POST', '/instances/c/assignments', { partitions: [{ topic: 'large', partition: 0 }] })
  await until('the consumer has records', async () => (await call('GET', '/instances/c/records')).json.length > 0)
  for (const topic of ['large', 'small']) {
    const socket = connect(httpPort, '127.0.0.1').on('error', () => undefined)
    t.teardown(() => socket.destroy())
    socket.write(stalledRequests.reading.replace('large', topic))
    await until('the response begins', () => socket.bytesRead > 0)
  }
  await until('the readers hold memory', () => pools.http.usedBytes > 0)
  await node.stop()
  await until('all memory is released', () => pools.http.usedBytes + pools.responses.usedBytes === 0)
  t.equal(pools.http.waitingCount, 0)
})
