/**
 * Measures transactions on three Samsa nodes, and then separately on another cluster.
 *
 *   --peer PROGRAM        starts and stops the other cluster and its nodes (see clusters.ts)
 *   --seconds 5           duration of each workload
 *   --kills 5             number of times that a coordinator is killed; may be 0
 *   --only peer           skips Samsa
 */
import { parseArgs } from 'node:util'
import { Admin, Producer } from '../../lib/client/index.ts'
import { findCoordinator } from '../../lib/protocol/schemas/10-find-coordinator.ts'
import { until } from '../support/waiting.ts'
import { type Cluster, startPeer, startSamsa } from './clusters.ts'
import { connectTo, createTopicOn, quantile } from './target.ts'

const { values: options } = parseArgs({
  options: {
    peer: { type: 'string' },
    seconds: { type: 'string', default: '5' },
    kills: { type: 'string', default: '5' },
    only: { type: 'string' },
  },
})
const seconds = Number(options.seconds)
const partitions = 6

/** Runs transactions sequentially, and calls `write` to send the records of each one. Times are in ms. */
async function run(producer: Producer, write: (send: (count: number, bytes: number) => Promise<unknown>) => unknown) {
  const [commits, wholes]: [number[], number[]] = [[], []]
  let next = 0
  const end = performance.now() + 1000 * seconds
  const begun = performance.now()
  while (performance.now() < end) {
    const started = performance.now()
    const transaction = await producer.beginTransaction()
    await write((count, bytes) => {
      const value = Buffer.alloc(bytes, 'x')
      const records = Array.from({ length: count }, () => ({ value, partition: next++ % partitions }))
      return transaction.send('transactions', records)
    })
    const decided = performance.now()
    await transaction.commit()
    commits.push(performance.now() - decided)
    wholes.push(performance.now() - started)
  }
  const perSecond = (count: number): number => (1000 * count) / (performance.now() - begun)
  return { transactionsPerSecond: perSecond(commits.length), recordsPerSecond: perSecond(next), commits, wholes }
}

/** Sends requests of 100 records for 100 ms, with five requests in flight. */
async function fill(send: (count: number, bytes: number) => Promise<unknown>): Promise<void> {
  const end = performance.now() + 100
  const lane = async (): Promise<void> => {
    while (performance.now() < end) await send(100, 1024)
  }
  await Promise.all([lane(), lane(), lane(), lane(), lane()])
}

async function coordinatorOf(address: string, transactionalId: string): Promise<number> {
  const wire = await connectTo(address)
  const { coordinators } = await wire.request(findCoordinator, 4, { keyType: 1, coordinatorKeys: [transactionalId] })
  wire.close()
  return coordinators?.[0]?.nodeId ?? -1
}

/** Returns the time from killing the coordinator until the next commit completes, in ms. */
async function commitAfterKill(cluster: Cluster, producer: Producer, transactionalId: string): Promise<number> {
  const nodeId = await coordinatorOf(cluster.addresses[0] ?? '', transactionalId)
  await cluster.kill(nodeId)
  const killed = performance.now()
  for (;;) {
    try {
      await using transaction = await producer.beginTransaction()
      await transaction.send('transactions', { value: 'after' })
      await transaction.commit()
      break
    } catch (error) {
      if (performance.now() - killed > 60_000) throw error
    }
  }
  const passed = performance.now() - killed
  await cluster.start(nodeId)
  await using admin = new Admin({ bootstrapServers: cluster.addresses.join(',') })
  for (const topic of ['transactions', '__transaction_state'])
    await until('all replicas are in sync', async () => {
      const { partitions } = await admin.describeTopic(topic)
      return partitions.every(({ replicas, isr }) => isr.length === replicas.length)
    })
  return passed
}

async function measure(cluster: Cluster): Promise<void> {
  const { name, addresses } = cluster
  const say = (what: string, result: string): void => console.log(`${name.padEnd(6)} ${what.padEnd(34)} ${result}`)
  const percentiles = (times: readonly number[]): string =>
    [0.5, 0.99].map((share) => quantile(times, share).toFixed(1)).join(' / ')
  await createTopicOn(cluster, 'transactions', partitions)
  const transactionalId = 'bench'
  await using producer = new Producer({ bootstrapServers: addresses.join(','), transactionalId, retryBackoffMs: 20 })
  await run(producer, (send) => send(1, 100))
  for (const count of [1, 100]) {
    const { transactionsPerSecond, commits, wholes } = await run(producer, (send) => send(count, 100))
    say(`${count} records each`, `${transactionsPerSecond.toFixed(0)} transactions/s`)
    say(`${count} records each, commit`, `p50 / p99 ${percentiles(commits)} ms; whole ${percentiles(wholes)} ms`)
  }
  const { recordsPerSecond, commits } = await run(producer, fill)
  say('1 KB records, 100 ms each', `${((recordsPerSecond * 1024) / 1e6).toFixed(1)} MB/s`)
  say('1 KB records, 100 ms each, commit', `p50 / p99 ${percentiles(commits)} ms`)
  const waits: number[] = []
  for (let i = 0; i < Number(options.kills); i++) waits.push(await commitAfterKill(cluster, producer, transactionalId))
  if (waits.length > 0)
    say(
      'coordinator killed to next commit',
      `${waits.map((ms) => ms.toFixed(0)).join(' ')} ms, median ${quantile(waits, 0.5).toFixed(0)}`,
    )
}

const { peer } = options
const starts = [
  ...(options.only === 'peer' ? [] : [() => startSamsa({ name: 'samsa', nodes: 3, program: 'bin/samsa.cjs' })]),
  ...(peer === undefined ? [] : [() => startPeer(peer, 3)]),
]
for (const start of starts) {
  const cluster = await start()
  try {
    await measure(cluster)
  } finally {
    await cluster.end()
  }
}
