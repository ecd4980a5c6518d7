/** An in-process node with a data directory: startup, restart, and startup errors. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { assert } from '../../../lib/common/assert.ts'
import type { BrokerConfigName } from '../../../lib/config/broker-configs.ts'
import { configOf } from '../../../lib/config/resolve.ts'
import { silentLogger } from '../../../lib/node/start/process/logger.ts'
import { ownerOfPort } from '../../../lib/platform/port-owner.ts'
import { systemRandom } from '../../../lib/common/system-deps.ts'
import { startNode } from '../../../lib/node/start/start.ts'
import { StartError } from '../../../lib/common/start-error.ts'
import type { NodeOptions, RunningNode } from '../../../lib/node/start/types.ts'
import { buildBatch } from '../../../lib/protocol/records/batch-builder.ts'
import { produce } from '../../../lib/protocol/schemas/00-produce.ts'
import { fetch } from '../../../lib/protocol/schemas/01-fetch.ts'
import { metadata } from '../../../lib/protocol/schemas/03-metadata.ts'
import { errorCode } from '../../../lib/common/errors.ts'
import { createTopics } from '../../../lib/protocol/schemas/19-create-topics.ts'
import { alterReplicaLogDirs } from '../../../lib/protocol/schemas/34-alter-replica-log-dirs.ts'
import { describeLogDirs } from '../../../lib/protocol/schemas/35-describe-log-dirs.ts'
import { assertMatch, assertRejects } from '../../support/assertions.ts'
import { within } from '../../support/waiting.ts'
import { Wire } from '../../support/wire.ts'
import { testNode } from './node.ts'

function directory(t: Test): string {
  const path = mkdtempSync(join(tmpdir(), 'samsa-node-'))
  t.teardown(() => rmSync(path, { recursive: true, force: true }))
  return path
}

async function start(
  t: Test,
  dir: string,
  configs: Partial<Record<BrokerConfigName, string>> = {},
  options: Partial<NodeOptions> = {},
): Promise<RunningNode & { port: number }> {
  const node = await startNode({
    config: configOf({ listeners: 'PLAINTEXT://127.0.0.1:0', 'log.dirs': dir, ...configs }),
    logger: silentLogger,
    onFailure: (error) => t.error(error, 'no failure'),
    ...options,
  })
  t.teardown(() => node.stop())
  return { ...node, port: node.client?.port ?? 0 }
}

async function refusal(starting: Promise<RunningNode>): Promise<string> {
  try {
    await (await starting).stop()
  } catch (error) {
    if (error instanceof StartError) return error.message
    throw error
  }
  return 'it started'
}

async function open(t: Test, { port }: { readonly port: number }): Promise<Wire> {
  const wire = await Wire.open(port)
  t.teardown(() => wire.close())
  return wire
}

const batchOf = (text: string): Buffer =>
  buildBatch([{ timestamp: 1_700_000_000_000, key: null, value: Buffer.from(text), headers: [] }])

t.test('a node keeps its data and identity across a restart', async (t) => {
  const dir = directory(t)
  const first = await start(t, dir)
  const wire = await open(t, first)
  const { topics } = await wire.request(createTopics, 7, {
    topics: [{ name: 'kept', numPartitions: 2, replicationFactor: 1, assignments: [], configs: [] }],
  })
  const [topic] = topics
  assert(topic !== undefined, 'a topic')
  const { topicId } = topic
  for (const text of ['one', 'two', 'three']) {
    const { responses } = await wire.request(produce, 13, {
      acks: -1,
      timeoutMs: 60_000,
      topicData: [{ name: '', topicId, partitionData: [{ index: 1, records: batchOf(text) }] }],
    })
    assertMatch(t, responses, [{ partitionResponses: [{ errorCode: 0 }] }])
  }
  const logDirs = await wire.request(describeLogDirs, 4, { topics: null })
  assertMatch(t, logDirs.results, [
    { logDir: dir, topics: [{ name: 'kept', partitions: [{ partitionSize: 0 }, { partitionSize: Number }] }] },
  ])
  t.ok((logDirs.results[0]?.usableBytes ?? 0) > 0)
  const dirs = [{ path: dir, topics: [{ name: 'kept', partitions: [1, 2] }] }]
  assertMatch(
    t,
    (await wire.request(alterReplicaLogDirs, 2, { dirs })).results,
    [{ topicName: 'kept', partitions: [{ errorCode: 0 }, { errorCode: errorCode('UNKNOWN_TOPIC_OR_PARTITION') }] }],
    'a replica can be assigned to the directory that it is in',
  )
  await first.stop()
  t.ok(wire.socket.destroyed || (await wire.closed.then(() => true)))

  const second = await start(t, dir)
  t.equal(second.clusterId, first.clusterId)
  const again = await open(t, second)
  const metadataAfter = await again.request(metadata, 12, { topics: null })
  assertMatch(t, metadataAfter, {
    clusterId: first.clusterId,
    brokers: [{ nodeId: 1, port: second.port }],
    topics: [{ name: 'kept', topicId, partitions: [{ leaderId: 1 }, { leaderId: 1 }] }],
  })
  const { responses } = await again.request(fetch, 13, {
    maxWaitMs: 1000,
    minBytes: 1,
    topics: [{ topic: '', topicId, partitions: [{ partition: 1, fetchOffset: 0, partitionMaxBytes: 100_000 }] }],
    forgottenTopicsData: [],
  })
  const records = responses[0]?.partitions[0]?.records
  assertMatch(t, responses, [{ partitions: [{ errorCode: 0, highWatermark: 3 }] }])
  for (const text of ['one', 'two', 'three']) t.ok(records?.includes(text), text)
})

t.test('a data directory that belongs to another node or cluster is rejected', async (t) => {
  const dir = directory(t)
  const clusterId = systemRandom.uuid()
  const node = await start(t, dir, { 'node.id': '3' }, { clusterId })
  t.equal(node.clusterId, clusterId)
  t.equal(node.nodeId, 3)
  await node.stop()
  assertMatch(
    t,
    await refusal(start(t, dir, { 'node.id': '4' })),
    /holds the data of node 3, but node\.id is 4.\n.*node\.id=3/,
  )
  const other = systemRandom.uuid()
  assertMatch(
    t,
    await refusal(start(t, dir, { 'node.id': '3' }, { clusterId: other })),
    new RegExp(`belongs to cluster ${clusterId}, but this node is configured for cluster ${other}`),
  )
  assertMatch(t, await refusal(start(t, dir, { 'node.id': '3', 'cluster.id': other })), /belongs to cluster/)
  await (await start(t, dir, { 'node.id': '3' })).stop()
})

t.test('a node does not start if its data directory is in use or cannot be created', async (t) => {
  const dir = directory(t)
  await start(t, dir)
  assertMatch(t, await refusal(start(t, dir)), /in use|locked|another/i)
  const file = join(dir, 'a-file')
  writeFileSync(file, '')
  assertMatch(
    t,
    await refusal(start(t, join(file, 'below'))),
    /a-file(\/below)? is not a directory, or its path leads through a file/,
  )
})

t.test('the error for a port in use identifies the owning process where possible', async (t) => {
  const server = createServer()
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  t.teardown(() => server.close())
  const { port } = server.address() as AddressInfo
  const owner = await ownerOfPort(port)
  if (process.platform === 'linux') t.equal(owner?.pid, process.pid)
  const dir = directory(t)
  const message = await refusal(start(t, dir, { listeners: `PLAINTEXT://127.0.0.1:${port}` }))
  assertMatch(t, message, new RegExp(`port ${port} for listener \\w+ is already in use`))
  if (owner !== undefined) assertMatch(t, message, new RegExp(`process ${process.pid}`))
  assertMatch(t, await refusal(start(t, dir, { listeners: 'PLAINTEXT://192.0.2.1:19999' })), /no such address/)
  await start(t, dir)
})

t.test('Metadata advertises the address of the listener that received the request', async (t) => {
  const node = await testNode(t, {
    listeners: 'INSIDE://127.0.0.1:0,OUTSIDE://127.0.0.1:0',
    'advertised.listeners': 'OUTSIDE://samsa.example:1234',
    'listener.security.protocol.map': 'INSIDE:PLAINTEXT,OUTSIDE:PLAINTEXT,CONTROLLER:PLAINTEXT',
  })
  const wire = await node.wire()
  assertMatch(t, await wire.request(metadata, 9, { topics: [] }), {
    brokers: [{ nodeId: 1, host: '127.0.0.1', port: node.port }],
  })
})

t.test('several nodes can run in one process', async (t) => {
  const nodes = await Promise.all(Array.from({ length: 5 }, () => testNode(t)))
  t.equal(new Set(nodes.map(({ port }) => port)).size, 5)
  t.equal(new Set(nodes.map(({ clusterId }) => clusterId)).size, 5)
  await Promise.all(nodes.map((node) => node.stop()))
  for (const { port } of nodes) await assertRejects(t, Wire.open(port), { code: 'ECONNREFUSED' })
})

t.test('stopping a node frees its port, and is idempotent', async (t) => {
  const dir = directory(t)
  const node = await start(t, dir)
  await Promise.all([node.stop(), node.stop()])
  const again = await start(t, dir, { listeners: `PLAINTEXT://127.0.0.1:${node.port}` })
  t.equal(again.port, node.port)
})

t.test('a long poll does not delay shutdown', async (t) => {
  const node = await testNode(t)
  const wire = await node.wire()
  await wire.request(createTopics, 7, {
    topics: [{ name: 'x', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }],
  })
  const polling = wire.request(fetch, 12, {
    maxWaitMs: 3_600_000,
    minBytes: 1,
    topics: [{ topic: 'x', partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 100 }] }],
    forgottenTopicsData: [],
  })
  const outcome = polling.then(
    () => 'answered',
    () => 'closed',
  )
  await new Promise((resolve) => setImmediate(resolve))
  await within('the node stops without waiting for the fetch', node.stop())
  assertMatch(t, await outcome, /answered|closed/)
})
