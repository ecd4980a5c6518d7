/**
 * Gives the coordinators of three nodes the history of a long uptime: a commit of ten partitions every 5 s, and a
 * transaction with an offset commit every minute. Clients write one hour, which is then repeated in the logs of the
 * stopped nodes, uncompacted, as an earlier release could have left it. Once the nodes have compacted their logs, it
 * kills each coordinator, and measures how long its clients wait. Exits with 1 if that is more than 3 s.
 *
 *   node bin/build/run.js test/bench/budget/old-coordinators.bench.ts [--days 30]
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { Admin, Producer } from '../../../lib/client/index.ts'
import { offsetCommit } from '../../../lib/protocol/schemas/08-offset-commit.ts'
import { type ClusterNode, startCluster } from '../../support/cluster-processes.ts'
import { productDetectors } from '../../support/failure-detectors.ts'
import { range } from '../../support/range.ts'
import { until } from '../../support/waiting.ts'
import { Wire } from '../../support/wire.ts'
import { assignOffset, baseOffset } from '../../../lib/common/record-batch.ts'
import { describeLogDirs } from '../../../lib/protocol/schemas/35-describe-log-dirs.ts'
import { openTestStore } from '../../storage/stores.ts'

const { values } = parseArgs({ options: { days: { type: 'string', default: '30' } } })
const hours = Number(values.days) * 24
// With one partition, a single failover must load the whole history.
const set = { 'offsets.topic.num.partitions': '1', 'transaction.state.log.num.partitions': '1' }
const cluster = await startCluster({ detectors: productDetectors, set })
const bootstrapServers = cluster.nodes.map(({ port }) => `127.0.0.1:${port}`).join(',')
const admin = new Admin({ bootstrapServers })
const producers = range(10).map((id) => new Producer({ bootstrapServers, transactionalId: `copier-${id}` }))

async function partitionOf(topic: string) {
  return (await cluster.node(1).metadata()).topics.find(({ name }) => name === topic).partitions[0]
}

function transact(id: number, offset: number) {
  const group = { groupId: `copier-${id}`, generationId: -1, memberId: '', groupInstanceId: null }
  return producers[id].transaction((transaction) =>
    transaction.sendOffsets([{ topic: 'orders', partition: 0, offset }], group),
  )
}

async function commit(id: number, count: number) {
  const wire = await Wire.open(cluster.node((await partitionOf('__consumer_offsets')).leaderId).port)
  for (let offset = 1; offset <= count; offset++) {
    const partitions = range(10).map((partitionIndex) => ({
      partitionIndex,
      committedOffset: offset,
      committedMetadata: '',
    }))
    const request = {
      groupId: `billing-${id}`,
      generationIdOrMemberEpoch: -1,
      memberId: '',
      topics: [{ name: 'orders', partitions }],
    }
    const { errorCode } = (await wire.request(offsetCommit, 5, request)).topics[0].partitions[0]
    if (errorCode !== 0) throw new Error(`a commit failed with error ${errorCode}`)
  }
}

const stateTopics = ['__consumer_offsets', '__transaction_state']

async function repeatHistory(directory: string, topicIds: readonly string[]) {
  const store = await openTestStore(directory)
  for (const topicId of topicIds) {
    const log = await store.logs.open({ topicId, partition: 0 })
    const endOffset = log.logEndOffset
    const { batches } = await log.read(0, { maxBytes: 1e9, endOffset, atLeastOne: true })
    for (let hour = 1; hour < hours; hour++) {
      const copies = batches.map((batch) => Buffer.from(batch))
      for (const copy of copies) assignOffset(copy, baseOffset(copy) + hour * endOffset, log.epochs.latest)
      await log.append(copies)
    }
  }
  await store.close()
}

async function storedMegabytes(node: ClusterNode) {
  const { results } = await (await node.wire()).request(describeLogDirs, 4, { topics: null })
  return (
    results[0].topics.flatMap(({ partitions }) => partitions).reduce((sum, one) => sum + one.partitionSize, 0) / 1e6
  )
}

const waitsMs = []
try {
  await admin.createTopic('orders', { partitions: 10 })
  await transact(0, 0)
  const commits = 180
  await Promise.all([
    ...range(4).map((id) => commit(id, commits)),
    ...producers.map(async (_, id) => {
      for (const offset of range(6)) await transact(id, offset)
    }),
  ])
  const topicIds = await cluster
    .node(1)
    .topics()
    .then((ids) => stateTopics.map((name) => ids.get(name)))
  await sleep(1000)
  await Promise.all(cluster.nodes.map((node) => node.kill()))
  await Promise.all(cluster.nodes.map(({ dataDir }) => repeatHistory(dataDir, topicIds)))
  await Promise.all(cluster.nodes.map((node) => node.start()))
  const size = async () => Math.max(...(await Promise.all(cluster.nodes.map(storedMegabytes))))
  const [before, startedAt] = [await size(), performance.now()]
  await until('the logs are compacted', async () => (await sleep(1000).then(size)) < 1 + before / 40, 300_000)
  console.log(`Compacted ${before} MB to ${await size()} MB in ${Math.round(performance.now() - startedAt)} ms.`)
  await transact(0, 0)
  for (const topic of stateTopics) {
    const node = cluster.node((await partitionOf(topic)).leaderId)
    const began = performance.now()
    await node.kill()
    const [offsets] = await Promise.all([admin.listGroupOffsets('billing-0'), transact(0, 0)])
    waitsMs.push(Math.round(performance.now() - began))
    if (offsets.filter(({ nextOffset }) => nextOffset === commits).length !== 10) throw new Error('offsets were lost')
    console.log(`Clients continued ${waitsMs.at(-1)} ms after the leader of ${topic} was killed.`)
    await node.start()
    await until('the node is in sync', async () => (await partitionOf('__transaction_state')).isrNodes.length === 3)
  }
} finally {
  await cluster.end()
}
process.exit(Math.max(...waitsMs) <= 3000 ? 0 : 1)
