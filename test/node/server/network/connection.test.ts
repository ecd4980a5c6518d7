/**
 * Framing, limits, response order, slow readers, idle connections and shutdown, tested with fake APIs over real
 * sockets.
 */
import t, { type Test } from 'tap'
import { assert } from '../../../../lib/common/assert.ts'
import { ApiError } from '../../../../lib/common/errors.ts'
import { decodeResponse, encodeRequest } from '../../../../lib/protocol/frames.ts'
import { produce } from '../../../../lib/protocol/schemas/00-produce.ts'
import { apiVersions } from '../../../../lib/protocol/schemas/18-api-versions.ts'
import { describeCluster } from '../../../../lib/protocol/schemas/60-describe-cluster.ts'
import { pacedClock } from '../../../support/clock.ts'
import { range } from '../../../support/range.ts'
import { until } from '../../../support/waiting.ts'
import {
  type Client,
  type Cluster,
  cluster,
  clusterFrame,
  Fixture,
  produceFrame,
  versionsFrame,
} from './listener-fixture.ts'

/** Sends a request and waits for its response, which takes a full iteration of the event loop. */
async function turn(client: Client): Promise<void> {
  const before = client.frames.length
  client.send(versionsFrame(before))
  await until('a response on another connection', () => client.frames.length === before + 1)
}

/** Waits for all pending work, by making several round trips through the listener on another connection. */
async function settled(t: Test, fixture: Fixture): Promise<void> {
  const other = await fixture.client(t)
  for (let i = 0; i < 3; i++) await turn(other)
  other.socket.destroy()
}

/**
 * Waits until a value stops changing over several round trips to another listener, which has separate request memory.
 * By then, everything that can be read has been read.
 */
async function settledOn(t: Test, figure: () => number): Promise<void> {
  const other = await (await Fixture.start(t)).client(t)
  for (let [same, last] = [0, figure()]; same < 20; last = figure()) {
    await turn(other)
    same = figure() === last ? same + 1 : 0
  }
}

t.test('pipelined Produce requests run concurrently, and responses are sent in request order', async (t) => {
  const fixture = await Fixture.start(t)
  const client = await fixture.client(t)
  client.send(produceFrame(1), produceFrame(2), produceFrame(3))
  await until('three produce requests are in flight', () => fixture.produced.length === 3)
  t.strictSame(
    fixture.produced.map(({ timeoutMs }) => timeoutMs),
    [1, 2, 3],
  )
  fixture.produced[2]?.answer.resolve({ responses: [] })
  fixture.produced[1]?.answer.resolve({ responses: [] })
  await settled(t, fixture)
  t.strictSame(client.correlations, [], 'no response is sent before the first one')
  fixture.produced[0]?.answer.resolve({ responses: [] })
  await until('three answers', () => client.frames.length === 3)
  t.strictSame(client.correlations, [1, 2, 3])
  t.equal(fixture.memory.heldBytes, 0, 'all memory is released')
})

t.test('five Produce requests of 1 MiB overlap, but requests of 4 MiB take turns', async (t) => {
  for (const [mebibytes, expected] of [
    [1, [5, 5]],
    [4, [1, 2]],
    [7, [1, 2]],
  ]) {
    const fixture = await Fixture.start(t)
    const client = await fixture.client(t)
    const topicData = [{ name: 'a', partitionData: [{ index: 0, records: [Buffer.alloc(mebibytes << 20)] }] }]
    client.send(...range(5).map((id) => encodeRequest(produce, 9, id, 'c', { acks: -1, timeoutMs: 1, topicData })))
    const started = []
    for (const count of expected) {
      await until(`${count} requests have started`, () => fixture.produced.length >= count)
      await settledOn(t, () => fixture.memory.heldBytes)
      started.push(fixture.produced.length)
      fixture.produced[0].answer.resolve({ responses: [] })
    }
    t.strictSame(started, expected, `${mebibytes} MiB`)
    await until('all requests have their responses', () => {
      for (const { answer } of fixture.produced) answer.resolve({ responses: [] })
      return client.frames.length === 5
    })
    t.strictSame(client.correlations, range(5))
  }
})

t.test('requests of different sizes that finish out of order leave the whole limit to later ones', async (t) => {
  const fixture = await Fixture.start(t)
  const client = await fixture.client(t)
  const send = (...mebibytes) => {
    for (const size of mebibytes) {
      const topicData = [{ name: 'a', partitionData: [{ index: 0, records: [Buffer.alloc(size << 20)] }] }]
      client.send(encodeRequest(produce, 9, size, 'c', { acks: -1, timeoutMs: 1, topicData }))
    }
  }
  send(4, 1)
  await until('both requests have started', () => fixture.produced.length === 2)
  for (const { answer } of fixture.produced.toReversed()) answer.resolve({ responses: [] })
  await until('both requests have their responses', () => client.frames.length === 2)
  send(2, 3, 2)
  await until('two further requests have started', () => fixture.produced.length >= 4)
  await settledOn(t, () => fixture.memory.heldBytes)
  t.equal(fixture.produced.length, 4)
  await until('all requests have their responses', () => {
    for (const { answer } of fixture.produced) answer.resolve({ responses: [] })
    return client.frames.length === 5
  })
})

t.test('a request that cannot run concurrently waits for all earlier requests on its connection', async (t) => {
  const fixture = await Fixture.start(t)
  const client = await fixture.client(t)
  client.send(produceFrame(1), clusterFrame(2), produceFrame(3), versionsFrame(4))
  await until('the first', () => fixture.produced.length === 1)
  await settled(t, fixture)
  t.equal(fixture.described.length, 0, 'DescribeCluster waits for Produce')
  fixture.produced[0]?.answer.resolve({ responses: [] })
  await until('the second', () => fixture.described.length === 1)
  await settled(t, fixture)
  t.equal(fixture.produced.length, 1, 'Produce waits for DescribeCluster')
  fixture.described[0]?.answer.resolve(cluster('x'))
  await until('the third', () => fixture.produced.length === 2)
  fixture.produced[1]?.answer.resolve({ responses: [] })
  await until('all answers', () => client.frames.length === 4)
  t.strictSame(client.correlations, [1, 2, 3, 4])
})

t.test('acks=0 has no response; an error closes the connection after earlier responses', async (t) => {
  const fixture = await Fixture.start(t)
  const client = await fixture.client(t)
  client.send(produceFrame(1), produceFrame(2), versionsFrame(3))
  await until('two produce requests', () => fixture.produced.length === 2)
  fixture.produced[0]?.answer.resolve('none')
  fixture.produced[1]?.answer.resolve({ responses: [] })
  await until('two answers', () => client.frames.length === 2)
  t.strictSame(client.correlations, [2, 3])
  client.send(produceFrame(4), produceFrame(5), produceFrame(6))
  await until('three more', () => fixture.produced.length === 5)
  fixture.produced[4]?.answer.resolve({ responses: [] })
  fixture.produced[3]?.answer.resolve('close')
  fixture.produced[2]?.answer.resolve({ responses: [] })
  await until('the connection is closed', () => client.closed)
  t.strictSame(client.correlations, [2, 3, 4])
  await until('the listener releases the connection', () => fixture.listener.connectionCount === 0)
  t.equal(fixture.memory.heldBytes, 0)
})

t.test('frames that arrive in several chunks are reassembled', async (t) => {
  const fixture = await Fixture.start(t)
  const client = await fixture.client(t)
  const bytes = Buffer.concat([...versionsFrame(1), ...versionsFrame(2), ...versionsFrame(3)])
  for (const byte of bytes) {
    client.socket.write(Buffer.of(byte))
    await new Promise((resolve) => setImmediate(resolve))
  }
  await until('three answers', () => client.frames.length === 3)
  t.strictSame(client.correlations, [1, 2, 3])
})

const malformed: Readonly<Record<string, string>> = {
  'an unknown API': '0000000a03e7000000000001ffff',
  'a negative API key': '0000000afffb000000000001ffff',
  'an API that is not served here': '0000000a000c000000000001ffff',
  'a length of zero': '00000000',
  'a negative length': 'ffffffff',
  'a length over the limit': '7fffffff616263',
  'a header that is cut short': '0000000400120000',
  'a client id that overruns': '0000000a003c00000000000101f4',
  'an unsupported version': '0000000b003c006300000001ffff00',
  'a negative version': '0000000b003cffff00000001ffff00',
  'a body that is cut short': '0000000a003c000000000001ffff',
  'a tag that overruns': '00000010003c000000000001ffff0000050005ffffff'.slice(0, 40),
  'ApiVersions of a version far ahead with an old header': '0000000a0012006300000001ffff',
  'plain HTTP': Buffer.from('GET / HTTP/1.0\r\n\r\n').toString('hex'),
  'a TLS hello': '160301002e0100002a0303' + '00'.repeat(40),
}
for (const [what, hex] of Object.entries(malformed)) {
  t.test(`${what} closes the connection after the pending responses`, async (t) => {
    const fixture = await Fixture.start(t)
    const client = await fixture.client(t)
    client.send(versionsFrame(41))
    await until('the earlier request gets its response', () => client.frames.length === 1)
    client.socket.write(Buffer.from(hex, 'hex'))
    await until('closing', () => client.closed)
    t.strictSame(client.correlations, [41])
    t.notOk(fixture.logged.some((message) => message.includes('unexpected')))
    await until('the listener releases the connection', () => fixture.listener.connectionCount === 0)
    t.equal(fixture.memory.heldBytes, 0)
    const next = await fixture.client(t)
    next.send(versionsFrame(1))
    await until('other connections are still served', () => next.frames.length === 1)
  })
}

t.test('an ApiVersions request with an unsupported version gets a version 0 response', async (t) => {
  const fixture = await Fixture.start(t)
  const client = await fixture.client(t)
  client.socket.write(Buffer.from('0000000b0012006300000007ffff00', 'hex'))
  await until('an answer', () => client.frames.length === 1)
  const [frame] = client.frames
  assert(frame !== undefined, 'a frame')
  t.strictSame(client.correlations, [7])
  const { errorCode, apiKeys } = decodeResponse(apiVersions, 0, frame)
  t.strictSame({ errorCode, apiKeys }, { errorCode: 35, apiKeys: [{ apiKey: 18, minVersion: 0, maxVersion: 5 }] })
})

t.test('an unsupported request is logged only once per client, however often it retries', async (t) => {
  const fixture = await Fixture.start(t)
  for (let attempt = 0; attempt < 3; attempt++) {
    const client = await fixture.client(t)
    client.socket.write(Buffer.from(malformed['an unsupported version'] ?? '', 'hex'))
    await until('closing', () => client.closed)
  }
  t.strictSame(fixture.logged, ['closing connection: unsupported request'])
})

t.test('errors become error responses, and unexpected errors are logged', async (t) => {
  const fixture = await Fixture.start(t)
  const client = await fixture.client(t)
  const failures: (() => Cluster | Promise<Cluster>)[] = [
    () => Promise.reject(new ApiError('NOT_CONTROLLER', 'ask another')),
    () => {
      throw new TypeError('oops')
    },
    () => assert(false, 'this cannot be') as never,
    // This response does not match the schema.
    async () => ({ ...cluster('c'), errorCode: 1e9 }),
  ]
  for (const [i, failure] of failures.entries()) {
    fixture.clusterAnswer = failure
    client.send(clusterFrame(i))
    await until('an answer', () => client.frames.length === i + 1)
  }
  t.strictSame(
    client.frames.map((frame) => decodeResponse(describeCluster, 0, frame).clusterId),
    ['NOT_CONTROLLER', 'UNKNOWN_SERVER_ERROR', 'UNKNOWN_SERVER_ERROR', 'UNKNOWN_SERVER_ERROR'],
  )
  t.strictSame(fixture.logged, Array(3).fill('request failed unexpectedly'))
})

t.test('if the error response cannot be built, the connection closes after the earlier responses', async (t) => {
  const fixture = await Fixture.start(t)
  const other = await fixture.client(t)
  fixture.clusterError = () => {
    throw new TypeError('the error response fails too')
  }
  for (const fail of [() => Promise.reject(new Error('late')), () => assert(false, 'at once') as never]) {
    const failing = await fixture.client(t)
    fixture.clusterAnswer = fail
    failing.send(versionsFrame(1))
    failing.send(clusterFrame(2))
    await until('closing', () => failing.closed)
    t.strictSame(failing.correlations, [1])
  }
  t.equal(fixture.logged.filter((message) => message === 'closing connection: unexpected error').length, 2)
  other.send(versionsFrame(3))
  await until('other connections are still served', () => other.frames.length === 1)
  await until('memory is released', () => fixture.memory.heldBytes === 0)
})

t.test('request processing pauses while a client is not reading its responses', async (t) => {
  const fixture = await Fixture.start(t)
  const client = await fixture.client(t)
  const big = 'x'.repeat(30_000)
  let answered = 0
  fixture.clusterAnswer = () => {
    answered++
    return cluster(big)
  }
  client.socket.pause()
  const total = 2000
  for (let i = 0; i < total; i++) client.send(clusterFrame(i))
  let before = -1
  while (before !== answered) {
    before = answered
    await settled(t, fixture)
  }
  t.ok(answered < total / 2, `only ${answered} of ${total} requests were processed`)
  client.socket.resume()
  await until('the remaining responses arrive once the client reads', () => client.frames.length === total)
  t.strictSame(client.correlations, range(total))
  t.equal(fixture.memory.heldBytes, 0)
})

t.test('reading stops when a connection or the node has too many pending requests', async (t) => {
  const fixture = await Fixture.start(t, { memoryBytes: 4 * 1024 * 1024 })
  const client = await fixture.client(t)
  const name = 'n'.repeat(30_000)
  const topics = Array.from({ length: 30 }, () => ({ name, partitionData: [] }))
  const big = (correlation: number) =>
    encodeRequest(produce, 9, correlation, 'c', { acks: -1, timeoutMs: 0, topicData: topics })
  for (let i = 0; i < 40; i++) client.send(big(i))
  await until('some are started', () => fixture.produced.length >= 4)
  await settledOn(t, () => fixture.memory.heldBytes)
  const held = fixture.memory.heldBytes
  t.ok(held < 6 * 1024 * 1024, `${held} bytes held of 36 MB sent`)
  const other = await fixture.client(t)
  other.send(big(1), big(2), big(3), big(4), big(5))
  await settledOn(t, () => fixture.memory.heldBytes)
  t.ok(fixture.memory.heldBytes < 7 * 1024 * 1024, 'another connection cannot add much')
  let done = 0
  while (done < 45) {
    await until(`request ${done} starts`, () => fixture.produced.length > done)
    fixture.produced[done++]?.answer.resolve({ responses: [] })
  }
  await until('all requests get responses', () => client.frames.length === 40 && other.frames.length === 5)
  t.equal(fixture.memory.heldBytes, 0)
})

t.test('the idle timeout closes only idle connections', async (t) => {
  const fixture = await Fixture.start(t, { maxIdleMs: 150, clock: pacedClock() })
  const idle = await fixture.client(t)
  const waiting = await fixture.client(t)
  waiting.send(produceFrame(1))
  await until('the idle one is closed', () => idle.closed)
  t.notOk(waiting.closed, 'a connection with a request in flight is not idle')
  fixture.produced[0]?.answer.resolve({ responses: [] })
  await until('the connection is closed once it becomes idle', () => waiting.closed)
  t.strictSame(waiting.correlations, [1])
})

t.test('shutdown waits for requests in flight until its timeout expires', async (t) => {
  const fixture = await Fixture.start(t, { clock: pacedClock() })
  const client = await fixture.client(t)
  const stuck = await fixture.client(t)
  const idle = await fixture.client(t)
  client.send(produceFrame(1))
  stuck.send(produceFrame(2))
  await until('both requests are in flight', () => fixture.produced.length === 2)
  const stopped = fixture.listener.stop(300)
  await until('idle connections are closed immediately', () => idle.closed)
  t.ok(fixture.produced[0]?.context.signal.aborted, 'long polls are aborted')
  fixture.produced[0]?.answer.resolve({ responses: [] })
  await until('the connection closes after its response', () => client.closed)
  t.strictSame(client.correlations, [1])
  await stopped
  await until('the stuck connection is closed', () => stuck.closed)
  t.strictSame(stuck.correlations, [])
})

t.test('a half-closed connection still gets its responses', async (t) => {
  const fixture = await Fixture.start(t)
  const client = await fixture.client(t)
  client.send(produceFrame(1), clusterFrame(2))
  client.socket.end()
  await until('under way', () => fixture.produced.length === 1)
  fixture.produced[0]?.answer.resolve({ responses: [] })
  await until('the second request starts', () => fixture.described.length === 1)
  fixture.described[0]?.answer.resolve(cluster('x'))
  await until('the connection closes after the responses', () => client.closed)
  t.strictSame(client.correlations, [1, 2])
})

t.test('a broken connection aborts its long polls', async (t) => {
  const fixture = await Fixture.start(t)
  const client = await fixture.client(t)
  client.send(produceFrame(1))
  await until('under way', () => fixture.produced.length === 1)
  client.socket.resetAndDestroy()
  await until('abandoned', () => fixture.produced[0]?.context.signal.aborted === true)
  await until('forgotten', () => fixture.listener.connectionCount === 0)
  fixture.produced[0]?.answer.resolve({ responses: [] })
  await until('the request memory is released', () => fixture.memory.heldBytes === 0)
})

t.test('clients that use another protocol, and oversized requests, are reported in the log', async (t) => {
  const fixture = await Fixture.start(t)
  const hello = Buffer.from([22, 3, 1, 2, 0])
  const tooLarge = Buffer.from([100, 0, 0, 0])
  for (const bytes of [Buffer.from('GET / HTTP/1.1\r\n\r\n'), hello, tooLarge, Buffer.from([255, 255, 255, 255])]) {
    const client = await fixture.client(t)
    client.socket.write(bytes)
    await until('it is closed', () => client.socket.destroyed)
  }
  t.strictSame(fixture.reasons, [
    'the client speaks HTTP',
    'the client speaks TLS, but this listener does not',
    'frame of 1677721600 bytes exceeds the limit of 8388608',
    'invalid frame length -1',
  ])
})

t.test('a connection with a backlog of expensive requests lets other connections take turns', async (t) => {
  const fixture = await Fixture.start(t)
  const [heavy, light] = [await fixture.client(t), await fixture.client(t)]
  await turn(light)
  let servedBefore = 0
  fixture.clusterAnswer = () => {
    fixture.aheadMs += 10
    if (fixture.produced.length === 0 && servedBefore++ === 0) light.send(produceFrame(1))
    return cluster('c')
  }
  heavy.send(...Array.from({ length: 1000 }, (_, i) => clusterFrame(i)))
  await until('all responses have arrived', () => heavy.frames.length === 1000)
  fixture.produced[0].answer.resolve({ responses: [] })
  t.ok(servedBefore < 50, `the other connection waited for ${servedBefore} requests`)
  t.strictSame(heavy.correlations, [...Array(1000).keys()])
})

t.test('stalled requests count with their allocations, and cannot use up the limit with a few bytes', async (t) => {
  const fixture = await Fixture.start(t, { memoryBytes: 8 << 20 })
  const start = Buffer.alloc(104)
  start.writeInt32BE(1_000_000)
  const clients = []
  for (let count = 0; count < 20; count++) {
    const before = fixture.memory.heldBytes
    clients.push(await fixture.client(t))
    clients[count].send([start])
    await until('the bytes have arrived', () => fixture.memory.heldBytes > before)
  }
  t.equal(fixture.memory.heldBytes, 2 * (1 << 20) + 18 * 200, 'two pooled buffers, and twice the bytes of the others')
  const producer = await fixture.client(t)
  const topicData = [{ name: 't', partitionData: [{ index: 0, records: Buffer.alloc(1_000_000) }] }]
  producer.send(encodeRequest(produce, 9, 1, 'c', { acks: -1, timeoutMs: 1, topicData }))
  await until('a complete request is served', () => fixture.produced.length === 1)
  for (const { socket } of clients) socket.destroy()
  await until('only the buffer of that request is held', () => fixture.memory.heldBytes === 1 << 20)
  fixture.produced[0].answer.resolve({ responses: [] })
  await until('all memory is released', () => fixture.memory.heldBytes === 0)
})
