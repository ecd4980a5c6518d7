/**
 * `node dist-test/bench/pausing-disk.bench.js`: runs three nodes under a steady load on one disk that stalls for 0.5 s
 * every 10 s, and for 5 s every 5 minutes. Requires Linux and root, because the disk is an image on a separate file
 * system that `fsfreeze` suspends. Fails if a leader changes, a member loses its partitions, or a record is missing.
 *
 *   --minutes 30   --rate 5000 (records of 1 KB per second)   --program FILE
 *   --long-every 30 (pauses)   --flush (acknowledgements wait for the disk, so every stall delays them)
 */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { describeQuorum } from '../../lib/client/admin/quorum.ts'
import { openCluster } from '../../lib/client/api/open-cluster.ts'
import { Admin, Consumer, Producer } from '../../lib/client/index.ts'
import { keepProcessAlive } from '../../lib/common/system-deps.ts'
import { runChild } from '../support/children.ts'
import { program, removeFolder, temporaryFolder } from '../support/node-process.ts'
import { until } from '../support/waiting.ts'
import { startSamsa } from './clusters.ts'

const { values: options } = parseArgs({
  options: {
    minutes: { type: 'string', default: '30' },
    rate: { type: 'string', default: '5000' },
    'long-every': { type: 'string', default: '30' },
    flush: { type: 'boolean', default: false },
    program: { type: 'string', default: program },
  },
})
const topic = 'steady'
const partitions = 6
const periodMs = 10_000
const periodsPerLongPause = Number(options['long-every'])
const sendEveryMs = 20

/** Cleanup steps, which run in reverse order at the end. */
const undo: (() => Promise<unknown>)[] = []

async function run(command: string, ...args: string[]): Promise<void> {
  const { code, stderr } = await runChild(command, args)
  if (code !== 0) throw new Error(`${command} ${args.join(' ')}: ${stderr}`)
}

/** Creates a file system in an image file in `folder`, mounts it, and returns the mount point. */
async function mountIn(folder: string, size: string): Promise<string> {
  const [image, mounted] = [join(folder, 'image'), join(folder, 'mounted')]
  mkdirSync(mounted)
  await run('mkfs.ext4', '-q', image, size)
  await run('mount', '-o', 'loop', image, mounted)
  undo.push(() => run('umount', mounted))
  return mounted
}

/** Maximum latencies since the start of the latest stall, in ms. */
const longest = { acknowledgement: 0, metadata: 0 }
const counts = { acknowledged: 0, failed: 0, read: 0, revoked: 0 }
let isOver = false
process.once('SIGINT', () => (isOver = true))

/** Produces at a constant rate. Latency is measured from the time at which a record is due. */
async function write(bootstrapServers: string): Promise<void> {
  await using producer = new Producer({ bootstrapServers, lingerMs: 5, bufferMemory: 256 << 20 })
  const value = Buffer.alloc(1000, 'x')
  const records = Array.from({ length: (Number(options.rate) * sendEveryMs) / 1000 }, () => ({ value }))
  const send = async (dueAt: number): Promise<void> => {
    const outcome = await producer.send(topic, records).then(
      () => 'acknowledged' as const,
      () => 'failed' as const,
    )
    counts[outcome] += records.length
    longest.acknowledgement = Math.max(longest.acknowledgement, performance.now() - dueAt)
  }
  for (let dueAt = performance.now(); !isOver; dueAt += sendEveryMs) {
    if (dueAt > performance.now()) await sleep(dueAt - performance.now())
    void send(dueAt)
  }
}

function joinGroup(bootstrapServers: string): void {
  const consumer = new Consumer({
    bootstrapServers,
    groupId: topic,
    topics: [topic],
    autoOffsetReset: 'earliest',
    sessionTimeoutMs: 10_000,
    onRevoked: () => void counts.revoked++,
    onLost: () => void counts.revoked++,
  })
  const read = async (): Promise<void> => {
    for await (const _ of consumer) counts.read++
  }
  const reading = read()
  undo.push(() => consumer.close().then(() => reading))
}

async function measure(): Promise<boolean> {
  const folder = await temporaryFolder()
  undo.push(() => removeFolder(folder))
  const outer = await mountIn(folder, '6G')
  process.env['TMPDIR'] = await mountIn(outer, '5G')
  const set = {
    'min.insync.replicas': '2',
    'log.retention.check.interval.ms': '5000',
    'log.flush.before.ack': String(options.flush),
  }
  const nodes = await startSamsa({ name: 'samsa', nodes: 3, program: options.program, set })
  undo.push(() => nodes.end())
  const bootstrapServers = nodes.addresses.join(',')
  await using admin = new Admin({ bootstrapServers })
  const configs = { 'retention.bytes': String(32 << 20), 'segment.bytes': String(8 << 20) }
  await admin.createTopic(topic, { partitions, replicationFactor: 3, configs })
  for (let members = 0; members < 2; members++) joinGroup(bootstrapServers)
  const writing = write(bootstrapServers)
  await sleep(periodMs)

  const cluster = openCluster({ bootstrapServers })
  undo.push(async () => cluster.close())
  const state = async () => ({
    'elections of the controller': (await describeQuorum(cluster, 30_000)).leaderEpoch,
    'changes of leaders': (await cluster.metadata(null)).topics
      .flatMap((each) => each.partitions)
      .reduce((sum, { leaderEpoch }) => sum + leaderEpoch, 0),
    'rebalances of members': counts.revoked,
    'failed records': counts.failed,
  })
  const before: Readonly<Record<string, number>> = await state()
  const ask = async (): Promise<void> => {
    while (!isOver) {
      const begun = performance.now()
      await cluster.metadata([topic])
      longest.metadata = Math.max(longest.metadata, performance.now() - begun)
      await sleep(100)
    }
  }
  const asking = ask()
  for (let period = 1; period <= (Number(options.minutes) * 60_000) / periodMs && !isOver; period++) {
    Object.assign(longest, { acknowledgement: 0, metadata: 0 })
    const begun = performance.now()
    // Freezing a file system flushes it first, so the stall lasts longer than requested.
    const seconds = period % periodsPerLongPause === periodsPerLongPause >> 1 ? 5 : 0.5
    await run('sh', '-c', 'fsfreeze -f "$0" && sleep "$1"; fsfreeze -u "$0"', outer, String(seconds))
    const pauseMs = performance.now() - begun
    await sleep(Math.max(0, periodMs - pauseMs))
    const [pause, acknowledgement, metadata] = [pauseMs, longest.acknowledgement, longest.metadata].map(Math.round)
    console.log(`${period}: pause ${pause} ms, acknowledgement ${acknowledgement} ms, metadata ${metadata} ms`)
  }
  isOver = true
  await Promise.all([writing, asking])
  await until('all is read', () => counts.read >= counts.acknowledged)
  const changes = Object.entries(await state()).map(([name, count]) => [name, count - (before[name] ?? 0)] as const)
  for (const [name, count] of changes) console.log(`${name}: ${count}`)
  console.log(`${counts.acknowledged} records acknowledged, ${counts.read} read`)
  return changes.every(([, count]) => count === 0)
}

const release = keepProcessAlive()
try {
  process.exitCode = (await measure()) ? 0 : 1
} finally {
  isOver = true
  for (const step of undo.reverse()) await step()
  release()
}
