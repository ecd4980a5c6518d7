/** The scenarios of aging.bench.ts that measure what background work costs, and who pays for it. */
import { readdirSync, readFileSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { deleteRecords } from '../../../lib/protocol/schemas/21-delete-records.ts'
import { appendOne, drain, openTestStore, partition, temporaryDirectory } from '../../storage/stores.ts'
import { samsa } from '../../support/node-process.ts'
import { seeded } from '../../support/seed.ts'
import { readPartition } from '../../support/topics.ts'
import { until } from '../../support/waiting.ts'
import { writeBatches } from '../throughput.ts'
import { type Batches, batchOf, Probe, secondsSince, times } from './probe.ts'

const kilobyte = batchOf(930)
const filesOf = ({ node }: Probe) =>
  readdirSync(join(node.dataDir, 'segments'), { recursive: true, encoding: 'utf8' }).filter((name) =>
    name.endsWith('.log'),
  )

/** Returns a source of requests with 20 batches each, for random partitions of the topic `keyed`. */
function randomOrder(partitions: number): () => Batches {
  const random = seeded(1)
  return () => {
    const keyed = new Map<number, Buffer>()
    while (keyed.size < 20) keyed.set(random.below(partitions), kilobyte)
    return { keyed }
  }
}

const amplification = (partitions: number) => () =>
  Probe.with({}, async (probe) => {
    await probe.create({ keyed: partitions })
    const [before, bytes] = [probe.counter('io', 'rchar'), 15_000 * 20 * kilobyte.length]
    await probe.write(15_000, randomOrder(partitions))
    await probe.report()
    await probe.drained()
    // The node also reads each batch once from its socket.
    const ratio = (probe.counter('io', 'rchar') - before - bytes) / bytes
    return `${ratio.toFixed(2)} bytes read to drain one byte; longest stall ${(await probe.report()).stallMs.toFixed(0)} ms`
  })

async function migration(): Promise<string> {
  const bytesRead = () => Number(/^rchar: (\d+)/m.exec(readFileSync('/proc/self/io', 'utf8'))?.[1])
  const directory = temporaryDirectory()
  const store = await openTestStore(directory, { format: 3 })
  const logs = await Promise.all(Array.from({ length: 50 }, (_, n) => store.logs.open(partition(n))))
  const payload = Buffer.alloc(939)
  for (let i = 0; i < 6000; i++) await Promise.all(logs.map((log) => appendOne(log, { payload })))
  const before = bytesRead()
  await store.upgradeFormat()
  await drain(store)
  const ratio = (bytesRead() - before) / store.layout().segmentBytes
  await store.close()
  rmSync(directory, { recursive: true })
  return `${ratio.toFixed(2)} bytes read to migrate one byte`
}

const sustained = () =>
  Probe.with({}, async (probe) => {
    await probe.create({ keyed: 1000 })
    const [next, rates] = [randomOrder(1000), [] as number[]]
    let journal = 0
    for (let interval = 0; interval < 12; interval++) {
      let requests = 0
      const begun = performance.now()
      for (; performance.now() - begun < 10_000; requests += 100) await probe.write(100, next)
      rates.push((requests * 20 * kilobyte.length) / (performance.now() - begun) / 1000)
      journal = Math.max(journal, probe.bytesIn('journal'))
    }
    const ratio = rates.slice(9).reduce((sum, rate) => sum + rate) / 3 / rates[0]
    const series = rates.map((rate) => rate.toFixed(0)).join(' ')
    return `the rate after 90 s is ${ratio.toFixed(2)} of the first 10 s (${series} MB/s); journal at most ${(journal / 1e6).toFixed(0)} MB`
  })

const backfill = () =>
  Probe.with({}, async (probe) => {
    await probe.create({ orders: 1 })
    await probe.create({ prices: 1 }, { 'segment.ms': '3600000', 'retention.ms': '-1' })
    const target = { name: 'node', addresses: [probe.node.address], pids: [] }
    const leaders = [{ address: probe.node.address, partitions: [0] }]
    const rate = async () => {
      const load = { topic: 'orders', acks: -1, seconds: 5 }
      const { bytes, seconds } = await writeBatches(target, load, leaders, batchOf(4000), 4000)
      return bytes / seconds
    }
    await rate()
    const [before, start] = [await rate(), Date.now() - 15_000 * 3_601_000]
    const loading = probe.write(15_000, (i) => ({ prices: [batchOf(60, undefined, undefined, start + i * 3_601_000)] }))
    const rates: number[] = []
    for (let i = 0; i < 10; i++) rates.push(await rate())
    await loading
    const files = filesOf(probe).filter((name) => name.startsWith('prices')).length
    return `another topic keeps ${(Math.min(...rates) / before).toFixed(2)} of its rate in its worst 5 s; 15,000 segments have ${files} files`
  })

const trim = () =>
  Probe.with({}, async (probe) => {
    await probe.create({ work: 8 })
    const deleteTo = async (offset: number) => {
      const partitions = Array.from({ length: 8 }, (_, partitionIndex) => ({ partitionIndex, offset }))
      await probe.wire.request(deleteRecords, 1, { topics: [{ name: 'work', partitions }], timeoutMs: 30_000 })
      await sleep(53_000)
    }
    const work = times(8, batchOf(10_000))
    await probe.write(5000, () => ({ work }))
    // The first batches of each partition are in a small file, which the drain may rewrite.
    await deleteTo(300)
    const before = probe.counter('io', 'wchar')
    await deleteTo(301)
    return `${((probe.counter('io', 'wchar') - before) / 1e6).toFixed(3)} MB written to delete a record of each of 8 partitions`
  })

const compactedFiles = () =>
  Probe.with({ set: { 'log.cleaner.backoff.ms': 1000 } }, async (probe) => {
    await probe.create({ customers: 1 }, { 'segment.ms': '600000', 'retention.ms': '-1' })
    const start = Date.now() - 1000 * 601_000
    // Each segment has one new key, and one update that is large enough for the segment to get its own file.
    const batchAt = (i: number) =>
      batchOf(i % 2 ? 300_000 : 10, i % 2 ? 'total' : `customer-${i}`, undefined, start + (i >> 1) * 601_000)
    for (let i = 0; i < 2000; i++) await probe.write(1, () => ({ customers: [batchAt(i)] }))
    await probe.drained()
    const before = filesOf(probe).length
    await probe.command('topic', 'alter', 'customers', '-c', 'cleanup.policy=compact')
    await until('the files are rewritten', () => sleep(1000).then(() => probe.bytesIn('segments') < 1e6), 200_000)
    return `1,000 segments have ${before} files before their compaction, and ${filesOf(probe).length} afterwards`
  })

const returnedFolder = () =>
  Probe.with({}, async (probe) => {
    await probe.create({ ledger: 1 })
    await probe.write(100, () => ({ ledger: [batchOf(100_000)] }))
    const [folder, away] = [join(probe.node.dataDir, 'segments', filesOf(probe)[0], '..'), join(probe.folder, 'away')]
    const restartAfter = async (move: () => void) => {
      probe.wire.close()
      await probe.node.stop()
      move()
      await probe.start()
    }
    await restartAfter(() => renameSync(folder, away))
    const { stdout } = await samsa(['status', '--bootstrap', probe.node.address])
    await restartAfter(() => renameSync(away, folder))
    await until('the partition accepts records', () => probe.accepts(1, { ledger: [kilobyte] }))
    const { length } = await readPartition(probe.wire, 'ledger', 0)
    return `status ${stdout.includes('Put the files back') ? 'reports' : 'does not report'} the missing folder; ${length - 1} of 100 batches are readable after its return`
  })

const inodes = () =>
  Probe.with({ diskMegabytes: 1000, inodes: 150 }, async (probe) => {
    await probe.create({ orders: 1, wide: 100 })
    await until('the reserve exists', () => probe.bytesIn('samsa-reserve') > 19e6)
    const orders = [kilobyte]
    if (await probe.accepts(2000, { wide: times(100, batchOf(4000)), orders })) return 'the disk did not fill up'
    await sleep(10_000)
    const begun = performance.now()
    await probe.command('topic', 'delete', 'wide')
    await until('the node accepts records', () => probe.accepts(1, { orders }))
    return `a disk without inodes is writable ${secondsSince(begun)} after the deletion of a topic`
  })

export const backgroundScenarios = {
  'random-order': amplification(1000),
  'random-order-wide': amplification(10_000),
  migration,
  sustained,
  backfill,
  trim,
  'compacted-files': compactedFiles,
  'returned-folder': returnedFolder,
  inodes,
}
