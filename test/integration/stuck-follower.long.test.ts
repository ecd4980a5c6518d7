/**
 * Tests a follower that stops taking records in the middle of a stream, on three real nodes. The records that it misses
 * must wait on the leader's disk, and not in the memory of either node.
 */
import t from 'tap'
import { buildBatch } from '../../lib/protocol/records/batch-builder.ts'
import { produce } from '../../lib/protocol/schemas/00-produce.ts'
import { injectFaults } from '../../lib/protocol/schemas/10001-inject-faults.ts'
import { createTopics } from '../../lib/protocol/schemas/19-create-topics.ts'
import { withoutSignals } from '../support/children.ts'
import { type ClusterNode, startCluster } from '../support/cluster-processes.ts'
import { retainedMegabytes, retainedMemoryArgs } from '../support/retained-memory.ts'
import { endOffset } from '../support/topics.ts'
import { until } from '../support/waiting.ts'

const topic = 'stuck'
const batch = buildBatch([{ timestamp: Date.now(), value: Buffer.alloc(500_000, 'x') }])
const batchCount = 600
/** A node that kept the missed records in memory would grow by 286 MiB. */
const maxGrowthMegabytes = 80
const anHourMs = String(3_600_000)

/** Writes one batch, and returns the error code. */
async function write(leader: ClusterNode, acks: number) {
  const topicData = [{ name: topic, partitionData: [{ index: 0, records: batch }] }]
  const { responses } = await (await leader.wire()).request(produce, 12, { acks, timeoutMs: 30_000, topicData })
  return responses[0]?.partitionResponses[0]?.errorCode
}

async function slowDownDisk(node: ClusterNode, delayMs: number) {
  const faults = delayMs === 0 ? [] : [{ kind: 'diskSlow', delayMs }]
  const response = await (await node.wire()).request(injectFaults, 0, { heal: true, healPeers: null, faults })
  if (response.errorCode !== 0) throw new Error(response.errorMessage ?? 'the fault was rejected')
}

const faults = {
  'is paused': {
    begin: (node: ClusterNode) => node.signal('SIGSTOP'),
    end: (node: ClusterNode) => node.signal('SIGCONT'),
  },
  'has a stalled disk': {
    begin: (node: ClusterNode) => slowDownDisk(node, 10_000),
    end: (node: ClusterNode) => slowDownDisk(node, 0),
  },
}

for (const [name, fault] of Object.entries(faults)) {
  await t.test(`a follower that ${name} costs bounded memory, and catches up`, { skip: withoutSignals }, async (t) => {
    // The long timeouts keep the follower in the ISR, so that only the limits of the stream protect the leader.
    const set = { 'chaos.enabled': 'true', 'broker.session.timeout.ms': anHourMs, 'replica.lag.time.max.ms': anHourMs }
    const cluster = await startCluster({ set, nodeArgs: retainedMemoryArgs })
    t.teardown(() => cluster.end())
    // The leader is also the active controller, so Raft shares the event loop with the stuck stream.
    const leader = cluster.controller
    const [stuck, healthy] = cluster.nodes.filter((node) => node !== leader)
    const assignments = [{ partitionIndex: 0, brokerIds: [leader.id, stuck.id, healthy.id] }]
    const topics = [{ name: topic, numPartitions: -1, replicationFactor: -1, assignments, configs: [] }]
    await (await leader.wire()).request(createTopics, 7, { topics, timeoutMs: 60_000, validateOnly: false })
    await until('the leader accepts a batch', async () => (await write(leader, -1)) === 0)
    for (let count = 0; count < 20; count++) await write(leader, -1)
    const committed = await endOffset(await leader.wire(), topic, 0)

    // A paused process can neither grow nor report its memory.
    const running = name === 'is paused' ? [leader] : [leader, stuck]
    const memory = () => Promise.all(running.map(({ pid }) => retainedMegabytes(pid)))
    const before = await memory()
    await fault.begin(stuck)
    const errorCodes = new Set()
    for (let count = 0; count < batchCount; count++) errorCodes.add(await write(leader, 1))
    const growth = (await memory()).map((megabytes, index) => Math.round(megabytes - before[index]))
    t.strictSame(errorCodes, new Set([0]), 'the leader accepts every batch')
    t.ok(Math.max(...growth) < maxGrowthMegabytes, `the running nodes grow by ${growth.join(' and ')} MiB`)
    t.ok('topicId' in (await healthy.create('other', 10_000)), 'the quorum commits a change during the fault')

    await fault.end(stuck)
    await until('all replicas are in sync and hold every batch', async () => {
      const { topics } = await leader.metadata()
      const inSync = topics.find((one) => one.name === topic)?.partitions[0]?.isrNodes.length
      return inSync === 3 && (await endOffset(await leader.wire(), topic, 0)) === committed + batchCount
    })
  })
}
