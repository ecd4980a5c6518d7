/**
 * Compares the sustained write rate of two builds. Every run has a new cluster of three nodes to itself, so that the
 * background work of one build never slows down the other. Requires Linux.
 *
 *   node dist-test/bench/write-rate.bench.js --peer FOLDER [--rounds 3] [--seconds 45] [--only TEXT] [--cpu-prof DIR]
 *     [--set KEY=VALUE]...   a config of this build only
 *
 * By default, a run is long enough to include a drain by age.
 */
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { startSamsa } from './clusters.ts'
import { cpuSeconds, createTopicOn, median, settledCpuSeconds, systemCalls } from './target.ts'
import { writeFast } from './throughput.ts'

const { values: options } = parseArgs({
  options: {
    peer: { type: 'string', default: '.' },
    rounds: { type: 'string', default: '3' },
    seconds: { type: 'string', default: '45' },
    only: { type: 'string', default: '' },
    set: { type: 'string', multiple: true, default: [] },
    'cpu-prof': { type: 'string' },
  },
})

const warmUpSeconds = 10
const workloads = [
  { title: '6 partitions, 128 KB batches', partitions: 6, batchBytes: 131_072, flushes: false },
  { title: '6 partitions, 16 KB batches', partitions: 6, batchBytes: 16_384, flushes: false },
  { title: '6 partitions, 1 KB batches', partitions: 6, batchBytes: 1000, flushes: false },
  { title: '1,000 partitions, 1 KB batches', partitions: 1000, batchBytes: 1000, flushes: false },
  { title: 'flush before ack, 128 KB batches', partitions: 6, batchBytes: 131_072, flushes: true },
  { title: 'flush before ack, 16 KB batches', partitions: 6, batchBytes: 16_384, flushes: true },
]

async function run(folder: string, { partitions, batchBytes, flushes }: (typeof workloads)[number]) {
  // The load overloads a small machine on purpose, which must not cause leader elections.
  const timeouts = { 'broker.session.timeout.ms': '30000', 'controller.quorum.fetch.timeout.ms': '15000' }
  const own = folder === '.' ? Object.fromEntries(options.set.map((pair) => pair.split('='))) : {}
  const set = { 'log.flush.before.ack': String(flushes), ...timeouts, ...own }
  const profiles = folder === '.' ? options['cpu-prof'] : undefined
  const nodeArgs = profiles === undefined ? [] : ['--cpu-prof', `--cpu-prof-dir=${profiles}`]
  const cluster = await startSamsa({ name: folder, nodes: 3, program: join(folder, 'bin/samsa.cjs'), set, nodeArgs })
  try {
    const leaders = await createTopicOn(cluster, 'load', partitions)
    const load = { topic: 'load', acks: -1, recordBytes: 1000, batchBytes, codec: 'none' } as const
    await writeFast(cluster, { ...load, seconds: warmUpSeconds }, leaders)
    const [before, callsBefore] = [cpuSeconds(cluster.pids), systemCalls(cluster.pids)]
    const { bytes, seconds } = await writeFast(cluster, { ...load, seconds: Number(options.seconds) }, leaders)
    const result = {
      rate: bytes / 1e6 / seconds,
      cpu: ((await settledCpuSeconds(cluster.pids, 200)) - before) / (bytes / 1e9),
    }
    const [reads, writes] = systemCalls(cluster.pids).map((n, i) => Math.round((n - callsBefore[i]) / (bytes / 1e9)))
    console.error(
      `  ${folder}: ${result.rate.toFixed(1)} MB/s; per GB ${result.cpu.toFixed(1)} CPU s, ${reads} reads, ${writes} writes`,
    )
    return result
  } finally {
    await cluster.end()
  }
}

const spread = (values: readonly number[]) =>
  `${median(values).toFixed(2)} (${Math.min(...values).toFixed(2)}–${Math.max(...values).toFixed(2)})`

console.log('| workload | MB/s | rate ratio | CPU ratio |\n|---|---:|---:|---:|')
for (const workload of workloads.filter(({ title }) => new RegExp(options.only).test(title))) {
  const pairs = []
  for (let round = 0; round < Number(options.rounds); round++) {
    const first = round % 2 === 0 ? await run('.', workload) : undefined
    pairs.push({ peer: await run(options.peer, workload), own: first ?? (await run('.', workload)) })
  }
  const [rate, cpu] = (['rate', 'cpu'] as const).map((key) =>
    spread(pairs.map(({ own, peer }) => own[key] / peer[key])),
  )
  console.log(`| ${workload.title} | ${median(pairs.map(({ own }) => own.rate)).toFixed(0)} | ${rate} | ${cpu} |`)
}
