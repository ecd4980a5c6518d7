/**
 * A node is rolled back to a block-level snapshot of its current run, which is indistinguishable from a killed process.
 * Only the followers can protect the records that the snapshot is missing.
 */
import t from 'tap'
import { systemClock, systemRandom } from '../../../../lib/common/system-deps.ts'
import { configOf } from '../../../../lib/config/resolve.ts'
import { storedImage } from '../../../../lib/node/quorum/stored-image.ts'
import { quarantinedLogs } from '../../../../lib/node/broker/divergence/quarantined-logs.ts'
import { silentLogger } from '../../../../lib/node/start/process/logger.ts'
import { startNode } from '../../../../lib/node/start/start.ts'
import { readRecords } from '../../../../lib/protocol/records/batch-reader.ts'
import { splitBatches } from '../../../../lib/protocol/records/split.ts'
import { produce } from '../../../../lib/protocol/schemas/00-produce.ts'
import { createTopics } from '../../../../lib/protocol/schemas/19-create-topics.ts'
import { dumpLog } from '../../../../lib/protocol/schemas/10003-dump-log.ts'
import { freePort } from '../../../../lib/tools/local-cluster/port-search.ts'
import { MemoryDisk } from '../../../../storage/memory-disk.ts'
import { openStore } from '../../../../storage/open.ts'
import { assertMatch } from '../../../support/assertions.ts'
import { runCommand } from '../../../support/commands.ts'
import { until } from '../../../support/waiting.ts'
import { Wire } from '../../../support/wire.ts'
import { batchOf } from '../../server/node.ts'

const valuesOf = (batches) => batches.flatMap((batch) => readRecords(batch).map(({ value }) => String(value)))

/** Brokers 1 and 2 with a dedicated controller, and a topic on both. Broker 1 has been rolled back and leads alone. */
async function rolledBackLeader(t, minInSync) {
  const address = `127.0.0.1:${await freePort()}`
  const [clusterId, directoryId] = [systemRandom.uuid(), systemRandom.uuid()]
  const disks = new Map([1, 2, 9].map((id) => [id, new MemoryDisk()]))
  const nodes = new Map()
  const start = async (id) => {
    const config = configOf({
      'node.id': String(id),
      'process.roles': id === 9 ? 'controller' : 'broker',
      listeners: id === 9 ? `PEERS://${address}` : 'PLAINTEXT://127.0.0.1:0,PEERS://127.0.0.1:0',
      'controller.listener.names': 'PEERS',
      'controller.quorum.bootstrap.servers': address,
      'min.insync.replicas': String(minInSync),
      'log.flush.before.ack': 'true',
      'broker.session.timeout.ms': '20000',
    })
    const initialVoters = [{ id: 9, directoryId, address }]
    const onFailure = (error) => t.fail(`node ${id} failed: ${error.stack}`)
    const options = { config, clusterId, initialVoters, storage: disks.get(id), logger: silentLogger, onFailure }
    nodes.set(id, await startNode(options))
  }
  const stop = (id) => nodes.get(id).stop()
  t.teardown(async () => {
    for (const id of [1, 2, 9]) await stop(id)
  })
  const request = async (id, ...args) => {
    const wire = await Wire.open(nodes.get(id).client.port)
    return wire.request(...args).finally(() => wire.close())
  }
  const partition = () => nodes.get(9).quorum.image.topicsByName.get('orders').partitions[0]
  const write = (value) =>
    until(`"${value}" is acknowledged`, async () => {
      const topicData = [{ name: 'orders', partitionData: [{ index: 0, records: batchOf(value) }] }]
      const { responses } = await request(partition().leader, produce, 9, { acks: -1, timeoutMs: 30_000, topicData })
      return responses[0].partitionResponses[0].errorCode === 0
    })
  const inSync = () => until('both replicas are in sync', () => partition().isr.length === 2)
  const values = async (id) => {
    const { batches } = await request(id, dumpLog, 0, { topic: 'orders', partition: 0, fromOffset: 0 })
    return valuesOf(splitBatches(batches).batches)
  }

  await Promise.all([9, 1, 2].map(start))
  const assignments = [{ partitionIndex: 0, brokerIds: [1, 2] }]
  const topics = [{ name: 'orders', numPartitions: -1, replicationFactor: -1, assignments, configs: [] }]
  await request(1, createTopics, 7, { topics, timeoutMs: 30_000 })
  await inSync()
  await write('old')
  const snapshot = await disks.get(1).copy()
  for (const value of ['acknowledged', 'also acknowledged']) await write(value)
  await stop(2)
  await stop(1)
  disks.set(1, snapshot)
  await start(1)
  await until('the rolled-back broker leads', () => partition().leader === 1)
  return { disks, start, stop, write, inSync, values, nodes }
}

for (const minInSync of [1, 2]) {
  t.test(`after the leader's disk is rolled back, the follower takes over (min ISR ${minInSync})`, async (t) => {
    const { start, inSync, values } = await rolledBackLeader(t, minInSync)
    await start(2)
    await inSync()
    for (const id of [1, 2]) t.strictSame(await values(id), ['old', 'acknowledged', 'also acknowledged'])
  })
}

t.test('a follower quarantines its records if a leader with a rolled-back disk has committed others', async (t) => {
  const { disks, start, stop, write, inSync, values, nodes } = await rolledBackLeader(t, 1)
  await write('new')
  await start(2)
  await inSync()
  for (const id of [1, 2]) t.strictSame(await values(id), ['old', 'new'])
  const explained = await runCommand(['explain', 'orders/0', '--bootstrap', `127.0.0.1:${nodes.get(1).client.port}`])
  assertMatch(
    t,
    explained.stdout,
    /Node 2 has 1 quarantined log with records that the cluster does not serve \(orders\)/,
  )
  await stop(2)
  const options = { directory: undefined, clock: systemClock, logger: silentLogger, onFailure: () => undefined }
  const store = await openStore({ ...options, ...disks.get(2) })
  t.teardown(() => store.close())
  const logs = await quarantinedLogs(store.logs, 2, await storedImage(store.metadata))
  assertMatch(t, logs, [{ topic: 'orders', reason: 'conflict', startOffset: 1, endOffset: 3 }])
  const log = await store.logs.open(logs[0].topicPartition)
  const { batches } = await log.read(1, { maxBytes: 1000, endOffset: 3, atLeastOne: true })
  t.strictSame(valuesOf(batches), ['acknowledged', 'also acknowledged'])
})
