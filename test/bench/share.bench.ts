/**
 * Measures a share group with one partition and 100 workers, on a running Samsa or Kafka cluster. Each round writes
 * records, and then prints the rate at which the workers accept them and the CPU time of the given broker processes.
 *
 *   node dist-test/bench/share.bench.js BOOTSTRAP PID,PID,PID [ROUNDS] [CONCURRENCY]
 */
import { readFileSync } from 'node:fs'
import { Admin, Producer, ShareConsumer } from '../../lib/client/index.ts'

const [bootstrapServers = '', pids = '', rounds = '3', concurrency = '10'] = process.argv.slice(2)
const workers = 100
/** The number of records in each round. */
const records = Math.max(20_000, 100 * workers * Number(concurrency))
const name = `share-bench-${Date.now()}`

/** Returns the user and system time of the brokers. Linux reports it in hundredths of a second. */
function brokerCpuSeconds(): number {
  const times = pids.split(',').flatMap((pid) => {
    const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]?.split(' ') ?? []
    return fields.slice(11, 13).map(Number)
  })
  return times.reduce((sum, ticks) => sum + ticks / 100, 0)
}

const admin = new Admin({ bootstrapServers })
const producer = new Producer({ bootstrapServers, batchSize: 16_384 })
await admin.createTopic(name, { partitions: 1, replicationFactor: 3 })
await admin.alterConfigs({ type: 'group', name }, { 'share.auto.offset.reset': 'earliest' })

let remaining = 0
let onDone = (): void => undefined
let gate = Promise.resolve()
const stop = new AbortController()
const running = Array.from({ length: workers }, () =>
  new ShareConsumer({
    bootstrapServers,
    groupId: name,
    topics: [name],
    signal: AbortSignal.any([stop.signal]),
  }).forEach(
    async (record) => {
      await gate
      if ((await record.accept()) && --remaining === 0) onDone()
    },
    { concurrency: Number(concurrency) },
  ),
)
const hasPartition = ({ assignment }: { readonly assignment: readonly unknown[] }): boolean => assignment.length > 0
while (((await admin.describeGroup(name).catch(() => undefined))?.members.filter(hasPartition).length ?? 0) < workers)
  await new Promise((resolve) => setTimeout(resolve, 200))

const value = Buffer.alloc(100, 'x')
for (let round = 1; round <= Number(rounds); round++) {
  // The workers wait until all records are written, so that the measurement does not include the writes.
  let open = (): void => undefined
  gate = new Promise((resolve) => (open = resolve))
  remaining = records
  await producer.send(
    name,
    Array.from({ length: records }, () => ({ value })),
  )
  const [startedAt, cpuBefore] = [performance.now(), brokerCpuSeconds()]
  await new Promise<void>((resolve) => {
    onDone = resolve
    open()
  })
  const recordsPerSecond = Math.round((1000 * records) / (performance.now() - startedAt))
  const brokerCpuMicrosPerRecord = Number(((1e6 * (brokerCpuSeconds() - cpuBefore)) / records).toFixed(1))
  console.log(JSON.stringify({ round, records, recordsPerSecond, brokerCpuMicrosPerRecord }))
}
stop.abort()
await Promise.all(running)
await admin.deleteTopic(name)
await Promise.all([admin.close(), producer.close()])
