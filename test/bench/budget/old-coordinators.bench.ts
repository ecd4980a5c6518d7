/**
 * Writes the history of a long uptime to the coordinators of three nodes: a commit of ten partitions every 5 s, and a
 * transaction with an offset commit every minute. It then kills each coordinator, and measures how long its clients
 * wait. Exits with 1 if that is more than 3 s.
 *
 *   node bin/build/run.js test/bench/budget/old-coordinators.bench.ts [--days 30] [--program FILE]
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { Admin, Producer } from '../../../lib/client/index.ts'
import { offsetCommit } from '../../../lib/protocol/schemas/08-offset-commit.ts'
import { startCluster } from '../../support/cluster-processes.ts'
import { range } from '../../support/range.ts'
import { until } from '../../support/waiting.ts'
import { Wire } from '../../support/wire.ts'

const { values } = parseArgs({ options: { days: { type: 'string', default: '30' }, program: { type: 'string' } } })
const minutes = Number(values.days) * 24 * 60
// With one partition, a single failover must load the whole history.
const set = { 'offsets.topic.num.partitions': '1', 'transaction.state.log.num.partitions': '1' }
const cluster = await startCluster({ set, program: values.program })
const bootstrapServers = cluster.nodes.map(({ port }) => `127.0.0.1:${port}`).join(',')
const admin = new Admin({ bootstrapServers })
const producers = range(50).map((id) => new Producer({ bootstrapServers, transactionalId: `copier-${id}` }))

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

const waitsMs = []
try {
  await admin.createTopic('orders', { partitions: 10 })
  await transact(0, 0)
  const commits = Math.ceil((minutes * 12) / 200)
  await Promise.all([
    ...range(200).map((id) => commit(id, commits)),
    ...producers.map(async (_, id) => {
      for (const offset of range(Math.ceil(minutes / producers.length))) await transact(id, offset)
    }),
  ])
  console.log(`Wrote ${minutes * 12} commits and ${minutes} transactions in ${process.uptime().toFixed(0)} s.`)
  // The cleaner looks for work every 15 s, which here is several days of history.
  await sleep(20_000)
  for (const topic of ['__consumer_offsets', '__transaction_state']) {
    const node = cluster.node((await partitionOf(topic)).leaderId)
    const began = performance.now()
    await node.kill()
    const [offsets] = await Promise.all([admin.listGroupOffsets('billing-0'), transact(0, 0)])
    waitsMs.push(Math.round(performance.now() - began))
    if (offsets.filter(({ offset }) => offset === commits).length !== 10) throw new Error('offsets were lost')
    console.log(`Clients continued ${waitsMs.at(-1)} ms after the leader of ${topic} was killed.`)
    await node.start()
    await until('the node is in sync', async () => (await partitionOf('__transaction_state')).isrNodes.length === 3)
  }
} finally {
  await cluster.end()
}
process.exit(Math.max(...waitsMs) <= 3000 ? 0 : 1)
