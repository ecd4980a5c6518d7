/**
 * Measures how one node copes with old data and with its neighbours' data. Requires Linux, and root for `full-disk`
 * and `inodes`.
 *
 *   node dist-test/bench/aging/aging.bench.js [SCENARIO...]
 */
import { spawnSync } from 'node:child_process'
import { readdirSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { seeded } from '../../support/seed.ts'
import { endOffset, fetchOnce, readPartition, startOffset } from '../../support/topics.ts'
import { until } from '../../support/waiting.ts'
import { median } from '../target.ts'
import { backgroundScenarios } from './background-work.ts'
import { batchOf, megabytes, Probe, secondsSince, times } from './probe.ts'
import { readers } from './readers.ts'

const eager = { 'log.retention.check.interval.ms': 1000, 'log.cleaner.backoff.ms': 1000 }
const bulk = [batchOf(1_000_000)]

async function startCpuMs(probe: Probe, how: 'stop' | 'kill', before = async () => {}): Promise<number> {
  const results: number[] = []
  for (let i = 0; i < 5; i++) {
    await before()
    await probe.restart(how)
    results.push(probe.cpuMs)
  }
  return Math.round(median(results))
}

const replay = () =>
  Probe.with({}, async (probe) => {
    await probe.create({ quiet: 1, busy: 4 })
    const batches = { quiet: [batchOf(100)], busy: times(4, batchOf(4000)) }
    await probe.write(30_000, () => batches)
    await probe.drained()
    const before = probe.counter('io', 'rchar')
    const { length } = Buffer.concat(await readPartition(probe.wire, 'quiet', 0))
    return `${((probe.counter('io', 'rchar') - before) / length).toFixed(2)} bytes read for each byte of a replay`
  })

const retention = () =>
  Probe.with({ set: eager }, async (probe) => {
    await probe.create({ quiet: 300 })
    await probe.create({ busy: 1 }, { 'retention.bytes': '40000000', 'segment.bytes': '8000000' })
    const [busy, quiet] = [batchOf(4000), batchOf(300)]
    let journal = 0
    for (let second = 0; second < 90; second++) {
      const writing = probe.write(2000, (i) => ({ busy: [busy], ...(i === 0 ? { quiet: times(300, quiet) } : {}) }))
      await Promise.all([sleep(1000), writing])
      journal = Math.max(journal, probe.bytesIn('journal'))
    }
    await probe.drained()
    const retained = (180_000 - (await startOffset(probe.wire, 'busy', 0))) * busy.length + 90 * 300 * quiet.length
    const ratio = (probe.bytesIn('segments') + probe.bytesIn('index')) / retained
    return `${ratio.toFixed(2)} times the retained ${megabytes(retained)}, and a journal of at most ${megabytes(journal)}`
  })

const deletion = () =>
  Probe.with({ set: eager }, async (probe) => {
    await probe.create({ kept: 1, deleted: 1, emptied: 1, expired: 1 })
    await probe.create({ compacted: 1 }, { 'cleanup.policy': 'compact', 'max.compaction.lag.ms': '1000' })
    const secret = [batchOf(Buffer.from('PERSONAL'.padEnd(5000)), 'key')]
    const all = { kept: [batchOf(5000)], deleted: secret, emptied: secret, expired: secret, compacted: secret }
    // Half of the records are in segment files, and the other half in the journal.
    await probe.write(400, () => all)
    await probe.drained()
    await probe.write(400, () => all)
    const begun = performance.now()
    await probe.command('topic', 'delete', 'deleted')
    await probe.command('topic', 'empty', 'emptied')
    await probe.command('topic', 'alter', 'expired', '-c', 'retention.ms=1')
    while (spawnSync('grep', ['-rqaF', 'PERSONAL', probe.node.dataDir]).status !== 1) {
      if (performance.now() - begun > 300_000) return 'deleted records are still in the files after 300 s'
      await Promise.all([sleep(1500), probe.write(1, () => ({ kept: all.kept, compacted: [batchOf(null, 'key')] }))])
    }
    return `no file has a deleted, expired or compacted record after ${secondsSince(begun)}`
  })

const fullDisk = () =>
  Probe.with({ diskMegabytes: 300 }, async (probe) => {
    await probe.create({ logs: 25, orders: 1 })
    await until('the reserve exists', () => probe.bytesIn('samsa-reserve') > 19e6)
    const [logs, orders] = [times(25, batchOf(4000)), [batchOf(1000)]]
    do await probe.accepts(5000, { logs, orders })
    while (await sleep(6000).then(() => probe.accepts(1, { orders })))
    const begun = performance.now()
    await probe.command('topic', 'delete', 'logs')
    await until('the node accepts records', () => probe.accepts(1, { orders }))
    return `a full disk is writable ${secondsSince(begun)} after the deletion of a topic`
  })

const heap = () =>
  Probe.with({ nodeArgs: ['--expose-gc'] }, async (probe) => {
    await probe.create({ wide: 4000, bulk: 1 })
    const wide = times(4000, batchOf(100))
    // Each step adds one index page to each partition, so that the last pages are equally full in both measurements.
    const grow = async (rounds: number, bulkBatches: number) => {
      await probe.write(rounds * (1 + bulkBatches), (i) => (i % (1 + bulkBatches) === 0 ? { wide } : { bulk }))
      await probe.drained()
      await probe.restart('stop')
      await sleep(5000)
      return { bytes: probe.bytesIn('segments'), ...(await probe.report()) }
    }
    const [small, large] = [await grow(132, 0), await grow(128, 16)]
    return `${((1000 * (large.heap - small.heap)) / (large.bytes - small.bytes)).toFixed(2)} MB of heap for each GB`
  })

const startup = () =>
  Probe.with({}, async (probe) => {
    await probe.create({ events: 200 })
    const [empty, events] = [await startCpuMs(probe, 'stop'), times(200, batchOf(20))]
    await probe.write(15_000, () => ({ events }))
    const full = await startCpuMs(probe, 'stop')
    return `a start with three million batches takes ${(full / empty).toFixed(2)} times the CPU time (${full} ms)`
  })

const producers = () =>
  Probe.with({}, async (probe) => {
    await probe.create({ events: 20, bulk: 1 })
    const events = (round: number) =>
      Array.from({ length: 20 }, (_, i) =>
        batchOf(5, undefined, { producerId: round * 20 + i, producerEpoch: 0, baseSequence: 0 }),
      )
    await probe.write(10_000, (i) => ({ events: events(i) }))
    await probe.report()
    const before = probe.counter('io', 'wchar')
    await probe.write(200, (i) => ({ events: events(10_000 + i), bulk }))
    await sleep(3000)
    const written = probe.counter('io', 'wchar') - before
    return `${megabytes(written)} written for 200 MB, longest stall ${(await probe.report()).stallMs.toFixed(0)} ms`
  })

const size = () =>
  Probe.with({}, async (probe) => {
    await probe.create({ events: 50 })
    const [events, random, lines] = [times(50, batchOf(930)), seeded(1), [] as string[]]
    for (const requests of [20_000, 180_000]) {
      await probe.write(requests, () => ({ events }))
      const killed = await startCpuMs(probe, 'kill', () => probe.write(200, () => ({ events })))
      const clean = await startCpuMs(probe, 'stop')
      const resident = 1024 * probe.counter('status', 'VmRSS')
      const [end, latencies] = [await endOffset(probe.wire, 'events', 0), [] as number[]]
      for (let i = 0; i < 4000; i++) {
        const begun = performance.now()
        await fetchOnce(probe.wire, 'events', random.below(50), random.below(end), 65_536)
        latencies.push(performance.now() - begun)
      }
      const fetch = `${median(latencies.slice(2000)).toFixed(2)} ms`
      lines.push(
        `${megabytes(end * 50_000)}: start ${clean} ms, after a kill ${killed} ms, memory ${megabytes(resident)}, random fetch ${fetch}`,
      )
    }
    return lines.join('; ')
  })

const descriptors = () =>
  Probe.with({}, async (probe) => {
    await probe.create({ wide: 10_000 })
    if (spawnSync('prlimit', [`--pid=${probe.node.pid}`, '--nofile=1024']).status !== 0)
      throw new Error('prlimit failed')
    let most = 0
    const timer = setInterval(() => (most = Math.max(most, readdirSync(`/proc/${probe.node.pid}/fd`).length)), 50)
    const wide = times(10_000, batchOf(200))
    await probe.write(20, () => ({ wide }))
    await probe.drained()
    const records = (await probe.command('consume', 'wide', '--exit-at-end')).split('\n').length - 1
    clearInterval(timer)
    await probe.restart('stop')
    return `${records} of 200000 records read from 10,000 partitions with at most ${most} descriptors; start ${probe.cpuMs.toFixed(0)} ms`
  })

const scenarios = {
  replay,
  readers,
  retention,
  deletion,
  'full-disk': fullDisk,
  heap,
  startup,
  producers,
  size,
  descriptors,
  ...backgroundScenarios,
}
const wanted = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(scenarios)
for (const name of wanted) {
  if (!(name in scenarios)) throw new Error(`there is no scenario ${name}, only ${Object.keys(scenarios).join(', ')}`)
  console.log(`${name}: ${await scenarios[name as keyof typeof scenarios]()}`)
}
