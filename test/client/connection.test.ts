/** Connections and metadata on a virtual network: version negotiation, errors, new leaders. */
import t from 'tap'
import { parseBootstrap } from '../../lib/client/bootstrap.ts'
import { Cluster } from '../../lib/client/cluster.ts'
import { Connection } from '../../lib/client/connection.ts'
import { ResponseError, ClientError } from '../../lib/client/errors.ts'
import { listOffsets, offsetsOfLeader } from '../../lib/client/admin/offsets.ts'
import { errorCode } from '../../lib/common/errors.ts'
import { encodeResponse } from '../../lib/protocol/frames.ts'
import { readRequestHeader } from '../../lib/protocol/request-header.ts'
import { metadata } from '../../lib/protocol/schemas/03-metadata.ts'
import { apiVersions } from '../../lib/protocol/schemas/18-api-versions.ts'
import { describeCluster } from '../../lib/protocol/schemas/60-describe-cluster.ts'
import { assertMatch, assertRejects, assertThrows } from '../support/assertions.ts'
import { VirtualClock } from '../support/clock.ts'
import { FakeCluster } from './fake-cluster.ts'
import { randomOf, type Server, VirtualNetwork } from './virtual-time.ts'

const options = { clientId: 'test', clientVersion: '1', connectTimeoutMs: 1000, requestTimeoutMs: 2000 }

function setup(server?: Server | 'silent') {
  const clock = new VirtualClock()
  const network = new VirtualNetwork(clock)
  if (server !== undefined) network.servers.set('h:1', server)
  const deps = { connect: network.connect, clock, random: randomOf(1) }
  return { clock, network, deps, open: () => Connection.open({ host: 'h', port: 1 }, deps, options) }
}

const everything = {
  errorCode: 0,
  apiKeys: [
    { apiKey: 18, minVersion: 0, maxVersion: 4 },
    { apiKey: 3, minVersion: 0, maxVersion: 13 },
  ],
}

/** Handles ApiVersions, and passes all other requests to `rest`. */
function negotiating(rest: Server): Server {
  return (frame, side) => {
    const { apiKey, apiVersion, correlationId } = readRequestHeader(frame)
    if (apiKey === 18) side.send(Buffer.concat(encodeResponse(apiVersions, apiVersion, correlationId, everything)))
    else rest(frame, side)
  }
}

t.test('bootstrap server lists are parsed, and invalid lists are rejected', async (t) => {
  t.strictSame(parseBootstrap('a:1, b ,[::1]:3'), [
    { host: 'a', port: 1 },
    { host: 'b', port: 9092 },
    { host: '::1', port: 3 },
  ])
  t.strictSame(parseBootstrap('PLAINTEXT://kafka:9093'), [{ host: 'kafka', port: 9093 }])
  for (const bad of ['', ' , ', 'a b', 'a:0', 'a:70000', 'a:x', ':9092'])
    t.type(parseBootstrap(bad), 'string', `"${bad}" is rejected with a message`)
})

t.test('ApiVersions is retried with an older version if the broker requires it', async (t) => {
  const versions: number[] = []
  const { open } = setup((frame, side) => {
    const { apiVersion, correlationId } = readRequestHeader(frame)
    versions.push(apiVersion)
    const refusal = {
      errorCode: errorCode('UNSUPPORTED_VERSION'),
      apiKeys: [{ apiKey: 18, minVersion: 0, maxVersion: 2 }],
    }
    const answer =
      apiVersion > 2
        ? encodeResponse(apiVersions, 0, correlationId, refusal)
        : encodeResponse(apiVersions, apiVersion, correlationId, everything)
    side.send(Buffer.concat(answer))
  })
  const connection = await open()
  t.strictSame(versions, [5, 2])
  t.equal(connection.versionOf(metadata), 13)
  t.equal(connection.versionOf(metadata, 9), 9)
  assertThrows(t, () => connection.versionOf(describeCluster), {
    kind: 'unsupported',
    message: /h:1 cannot serve DescribeCluster: it does not support it/,
  })
})

t.test('connection errors include the address and the pending request', async (t) => {
  await assertRejects(t, setup().open(), {
    kind: 'connect',
    message: 'Cannot reach h:1: connection refused: nothing is listening on that port.',
  })
  await assertRejects(t, setup('silent').open(), {
    kind: 'connect',
    message: 'Cannot reach h:1: no response within 1000 ms.',
  })
  await assertRejects(t, setup(() => undefined).open(), {
    kind: 'timeout',
    message: 'Broker h:1 did not respond to ApiVersions within 2000 ms.',
  })
  await assertRejects(t, setup((_, side) => side.close()).open(), {
    kind: 'closed',
    message: /Broker h:1 closed the connection before it responded to ApiVersions v5/,
  })
  const http = setup((_, side) => side.send(Buffer.from('HTTP/1.1 400 Bad Request\r\n\r\n')))
  await assertRejects(t, http.open(), { kind: 'corrupt', message: "The server at h:1 does not use Kafka's protocol." })
  const shuffled = setup((frame, side) =>
    side.send(Buffer.concat(encodeResponse(apiVersions, 4, readRequestHeader(frame).correlationId + 1, everything))),
  )
  await assertRejects(t, shuffled.open(), { kind: 'corrupt', message: /out of order/ })
})

t.test('requests are pipelined, and all pending requests fail when the connection closes', async (t) => {
  const waiting: (() => void)[] = []
  const { open, network, clock } = setup(
    negotiating((frame, side) => {
      const { apiVersion, correlationId } = readRequestHeader(frame)
      waiting.push(() =>
        side.send(
          Buffer.concat(
            encodeResponse(metadata, apiVersion, correlationId, {
              brokers: [],
              topics: [],
              clusterId: String(correlationId),
            }),
          ),
        ),
      )
      if (waiting.length === 3) for (const answer of waiting.splice(0)) answer()
      if (waiting.length === 2 && network.arrived.length > 4) clock.after(1, () => side.close())
    }),
  )
  const connection = await open()
  const request = () => connection.request(metadata, { topics: [] })
  const answers = await Promise.all([request(), request(), request()])
  t.strictSame(
    answers.map(({ clusterId }) => clusterId),
    ['2', '3', '4'],
    'three requests in flight got their own responses',
  )
  const failed = await Promise.allSettled([request(), request()])
  t.strictSame(
    failed.map((result) => result.status),
    ['rejected', 'rejected'],
  )
  t.notOk(connection.isOpen)
  await assertRejects(t, request(), { kind: 'closed', message: /./ }, 'later requests fail immediately')
})

t.test('one reachable bootstrap address is enough; otherwise the error lists every address', async (t) => {
  const fake = new FakeCluster(2)
  const bootstrap = [
    { host: 'gone', port: 1 },
    { host: 'fake', port: 9002 },
  ]
  const view = await fake.client({ bootstrap }).metadata(null)
  t.equal(view.answeredBy, 'fake:9002')
  t.equal(view.clusterId, 'fake-cluster')
  const lost = fake.client({
    bootstrap: [
      { host: 'gone', port: 1 },
      { host: 'gone', port: 2 },
    ],
  })
  await assertRejects(
    t,
    lost.retry(60_000, () => lost.metadata(null)),
    { kind: 'connect', message: /None of 2 brokers[^]*gone:1[^]*gone:2/ },
  )
  t.equal(fake.clock.monotonic() > 55_000, true, 'the first connection is retried until the timeout')
})

t.test('connecting to many brokers causes no listener leak warning', async (t) => {
  const warnings: Error[] = []
  const note = (warning: Error): void => void warnings.push(warning)
  process.on('warning', note)
  t.teardown(() => process.off('warning', note))
  const brokers = Array.from({ length: 12 }, (_, index) => index + 1)
  const client = new FakeCluster(brokers.length).client()
  await client.metadata([])
  for (const id of brokers) await client.broker(id)
  await new Promise((resolve) => setImmediate(resolve))
  t.strictSame(warnings, [])
})

t.test('the error for an unreachable advertised address points to advertised.listeners', async (t) => {
  const fake = new FakeCluster(1)
  fake.advertised.set(1, { host: 'kafka.internal', port: 9092 })
  fake.addTopic('t', 1)
  const cluster = fake.client()
  const failure = await listOffsets(cluster, [{ topic: 't', partition: 0, timestamp: -1 }], 500).catch(
    (error: unknown) => error,
  )
  t.ok(failure instanceof ClientError)
  assertMatch(t, failure, {
    kind: 'unreachable',
    message:
      /Broker 1 is advertised as kafka.internal:9092, which this machine cannot reach: connection refused[^]*fake:9001 is reachable[^]*advertised.listeners/,
  })
})

t.test('the offsets of a leader with thousands of partitions are complete and in order', async (t) => {
  const fake = new FakeCluster(1)
  const expected = fake.addTopic('t', 2100).map((partition, index) => (partition.startOffset = index))
  const queries = expected.map((partition) => ({ topic: 't', partition, timestamp: -2 }))
  const offsets = (await offsetsOfLeader(fake.client(), queries, 5000)).map(({ offset }) => offset)
  t.strictSame(offsets, expected)
})

t.test('requests are sent to the new leader after a leader change', async (t) => {
  const fake = new FakeCluster(3)
  const partitions = fake.addTopic('t', 3)
  const cluster = fake.client()
  const request = () =>
    listOffsets(
      cluster,
      [0, 1, 2].map((partition) => ({ topic: 't', partition, timestamp: -1 })),
      5000,
    )
  t.strictSame(
    (await request()).map(({ offset }) => offset),
    [0, 0, 0],
  )
  for (const partition of partitions) partition.leader = 3
  t.strictSame(
    (await request()).map(({ offset }) => offset),
    [0, 0, 0],
  )
  const [first] = partitions
  if (first !== undefined) first.leader = -1
  cluster.markStale('t')
  fake.clock.after(700, () => first !== undefined && (first.leader = 2))
  t.strictSame(
    (await request()).map(({ offset }) => offset),
    [0, 0, 0],
    'even after a period without a leader',
  )
})

t.test('requests for unknown topics, partitions and brokers fail', async (t) => {
  const fake = new FakeCluster(1)
  fake.addTopic('t', 1)
  const cluster = fake.client()
  await assertRejects(t, cluster.topic('nope'), {
    error: 'UNKNOWN_TOPIC_OR_PARTITION',
    broker: 'fake:9001',
    message: /./,
  })
  await assertRejects(t, cluster.leaderOf('t', 4), { error: 'UNKNOWN_TOPIC_OR_PARTITION', message: /./ })
  const error = await cluster.topic('nope').catch((reason: unknown) => reason)
  t.ok(error instanceof ResponseError)
  await assertRejects(t, cluster.broker(9), {
    kind: 'connect',
    message: /Broker 9 is not in the cluster. Its brokers are 1\./,
  })
})

t.test('close fails pending requests and prevents new connections', async (t) => {
  const fake = new FakeCluster(1)
  const cluster = fake.client()
  await cluster.metadata([])
  fake.intercept(metadata, () => 'silence')
  const due = cluster.metadata([])
  await new Promise((resolve) => void fake.clock.after(10, () => resolve(undefined)))
  cluster.close()
  await assertRejects(t, due, { kind: 'stopped', message: /./ })
  await assertRejects(t, cluster.anyBroker(), { kind: 'stopped', message: /./ })
  t.ok(new Cluster({ bootstrap: [] }, cluster.deps))
})
