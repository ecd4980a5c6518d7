/**
 * Measures the memory of three nodes under sustained load, with occasional consumers and leader changes. Prints the
 * resident memory of each node after every GB, and exits with 1 if it keeps growing. Requires Linux.
 *
 *   --gb 10        how much the producers write
 */
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { Admin, Consumer, Producer } from '../../lib/client/index.ts'
import { startSamsa } from './clusters.ts'

const { values: options } = parseArgs({ options: { gb: { type: 'string', default: '10' } } })
const topic = 'memory'
const partitions = [0, 1, 2]
const value = Buffer.alloc(50_000, 'x')
const recordsPerGb = 1e9 / value.length
/**
 * Growth per GB, after the first GB, that counts as a leak. A node that kept all data in memory would grow by 1,000.
 */
const maxGrowthMb = 20

const cluster = await startSamsa({
  name: 'samsa',
  nodes: 3,
  program: 'bin/samsa.cjs',
  set: { 'log.retention.check.interval.ms': '1000', 'auto.leader.rebalance.enable': 'false' },
})
const bootstrapServers = cluster.addresses.join()
const admin = new Admin({ bootstrapServers })
const producers = [new Producer({ bootstrapServers }), new Producer({ bootstrapServers })]
const counts = { reads: 0, leaderChanges: 0 }
let isDone = false

function residentMb(pid: number): number {
  return Math.round(Number(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1000)
}

/** The replicas of a partition after `turn` leader changes. */
function replicasOf(partition: number, turn: number): number[] {
  return [0, 1, 2].map((index) => 1 + ((partition + turn + index) % 3))
}

async function write(producer: Producer, records: number): Promise<void> {
  for (let sent = 0; sent < records; sent++)
    await producer.enqueue(topic, { value, partition: sent % partitions.length })
  await producer.flush()
}

/** Every two seconds, a new consumer reads 100 records: alternately the oldest and the newest ones. */
async function readOccasionally(): Promise<void> {
  for (; !isDone; counts.reads++) {
    const autoOffsetReset = counts.reads % 2 === 0 ? 'earliest' : 'latest'
    const consumer = new Consumer({ bootstrapServers, topics: [topic], autoOffsetReset })
    const limit = setTimeout(() => void consumer.close(), 2000)
    let records = 0
    for await (const _ of consumer) if (++records === 100) break
    clearTimeout(limit)
    await consumer.close()
    await sleep(2000)
  }
}

/** Every five seconds, the leadership of each partition moves to its next replica. */
async function moveLeaders(): Promise<void> {
  for (let turn = 1; !isDone; turn++) {
    for (const partition of partitions) await admin.reassignPartition({ topic, partition }, replicasOf(partition, turn))
    await admin.electPreferredLeaders(partitions.map((partition) => ({ topic, partition })))
    counts.leaderChanges += partitions.length
    await sleep(5000)
  }
}

try {
  await admin.createTopic(topic, {
    assignments: partitions.map((partition) => replicasOf(partition, 0)),
    configs: { 'min.insync.replicas': '2', 'retention.bytes': '100000000', 'segment.bytes': '32000000' },
  })
  const background = Promise.all([readOccasionally(), moveLeaders()])
  const curve: number[][] = []
  console.log('| GB written | node 1 | node 2 | node 3 |\n|---:|---:|---:|---:|')
  for (let gb = 0; gb <= Number(options.gb); gb++) {
    if (gb > 0) await Promise.all(producers.map((producer) => write(producer, recordsPerGb / producers.length)))
    curve.push(cluster.pids.map(residentMb))
    console.log(`| ${gb} | ${curve[gb]?.join(' | ')} |`)
  }
  isDone = true
  await background
  const growth = Math.max(...(curve.at(-1) ?? []).map((mb, node) => mb - (curve[1]?.[node] ?? mb)))
  console.log(
    `Resident MB. ${counts.reads} readers, ${counts.leaderChanges} leader changes; growth after 1 GB: ${growth} MB.`,
  )
  if (growth > maxGrowthMb * Number(options.gb)) process.exitCode = 1
} finally {
  isDone = true
  await Promise.all([admin, ...producers].map((client) => client.close()))
  await cluster.end()
}
