/**
 * `npm run bench`: measures a Samsa cluster, optionally alternating with another cluster. Only one cluster runs at a
 * time, and each round starts a new one. Prints the median, minimum and maximum of each result and of its ratio.
 *
 *   npm run bench -- --peer PROGRAM       compare with Kafka, which the program starts and stops (see clusters.ts)
 *   npm run bench -- --peer FOLDER        compare with another build of Samsa
 *   npm run bench -- --librdkafka PYTHON  use librdkafka, through a Python interpreter with confluent-kafka
 *   npm run bench -- --only produce,read --rounds 5 --nodes 1 --seconds 10 --cpu-prof DIR
 *   npm run bench -- --only steady --rate 12000 --steady-seconds 100
 *   npm run bench -- --nodes 1 --program dist-test/bench/null-node.fixture.js   a node without a store
 */
import { parseArgs } from 'node:util'
import { resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Producer } from '../../lib/client/index.ts'
import { proportionalMegabytes } from '../support/memory.ts'
import { until } from '../support/waiting.ts'
import { type Cluster, startPeer, startSamsa } from './clusters.ts'
import { librdkafka, ownClient } from './load-client.ts'
import { cpuSeconds, createTopicOn, quantile, settledCpuSeconds } from './target.ts'
import type { Amount, Load } from './throughput.ts'

const { values: options } = parseArgs({
  options: {
    nodes: { type: 'string', default: '3' },
    program: { type: 'string', default: 'bin/samsa.cjs' },
    set: { type: 'string', multiple: true, default: [] },
    'cpu-prof': { type: 'string' },
    peer: { type: 'string' },
    librdkafka: { type: 'string' },
    only: { type: 'string', default: 'produce,read,acks1,small,lz4,steady,memory,kill' },
    rounds: { type: 'string', default: '3' },
    partitions: { type: 'string', default: '6' },
    seconds: { type: 'string', default: '5' },
    rate: { type: 'string', default: '5000' },
    'steady-seconds': { type: 'string', default: '10' },
  },
})
const wanted = new Set(options.only.split(','))
const partitions = Number(options.partitions)
const nodes = Number(options.nodes)
const readBytes = 600e6
const client = options.librdkafka === undefined ? ownClient : librdkafka(options.librdkafka)

/** Results of one round, keyed by a label that names the measurement and its unit. */
type Figures = Map<string, number>

const usual: Omit<Load, 'topic'> = {
  acks: -1,
  recordBytes: 1000,
  batchBytes: 131_072,
  codec: 'none',
  seconds: Number(options.seconds),
}

/** Records the throughput of `work`, and the CPU time that the nodes use until they are idle again. */
async function measureWork(
  cluster: Cluster,
  figures: Figures,
  what: string,
  work: () => Promise<Amount>,
): Promise<void> {
  const before = await settledCpuSeconds(cluster.pids)
  const { bytes, seconds } = await work()
  figures.set(`${what}, MB/s`, bytes / 1e6 / seconds)
  figures.set(`${what}, CPU s/GB`, ((await settledCpuSeconds(cluster.pids)) - before) / (bytes / 1e9))
}

/** Writes to a new topic. */
async function measureWriting(cluster: Cluster, figures: Figures, what: string, change: Partial<Load>): Promise<void> {
  const topic = what.replaceAll(/\W+/g, '-')
  const leaders = await createTopicOn(cluster, topic, partitions)
  await measureWork(cluster, figures, what, () => client.write(cluster, { ...usual, topic, ...change }, leaders))
}

/** Writes far more data than a cluster's own cache holds, and reads it twice. The first read warms up the JIT. */
async function measureReading(cluster: Cluster, figures: Figures): Promise<void> {
  const topic = 'read'
  const leaders = await createTopicOn(cluster, topic, partitions)
  const written = { bytes: 0, seconds: 0 }
  while (written.bytes < readBytes)
    written.bytes += (await ownClient.write(cluster, { ...usual, topic, seconds: 1 }, leaders)).bytes
  for (const what of ['read back', 'read back again'])
    await measureWork(cluster, figures, what, () => client.read(cluster, topic, leaders, written))
}

async function measureSteadyLoad(cluster: Cluster, figures: Figures): Promise<void> {
  const topic = 'steady'
  const load = {
    topic,
    partitions,
    recordBytes: usual.recordBytes,
    recordsPerSecond: Number(options.rate),
    warmUpSeconds: 2,
    seconds: Number(options['steady-seconds']),
  }
  const leaders = await createTopicOn(cluster, topic, partitions)
  const { acknowledged, consumed } = await client.writeSteadily(cluster, load, leaders)
  for (const [name, share] of [
    ['p50', 0.5],
    ['p99', 0.99],
    ['longest', 1],
  ] as const) {
    figures.set(`acknowledged at ${options.rate}/s, ${name}, ms`, quantile(acknowledged, share))
    figures.set(`consumed at ${options.rate}/s, ${name}, ms`, quantile(consumed, share))
  }
}

/** Measures the time from killing a partition's leader to the next acknowledged write. */
async function measureKill(cluster: Cluster, figures: Figures): Promise<void> {
  const [leader] = await createTopicOn(cluster, 'kill', 1)
  const nodeId = 1 + cluster.addresses.indexOf(leader?.address ?? '')
  await using producer = new Producer({ bootstrapServers: cluster.addresses.join(','), retryBackoffMs: 20 })
  const write = () => producer.send('kill', { value: 'x' })
  await write()
  await cluster.kill(nodeId)
  const killed = performance.now()
  await until('the next write is acknowledged', () =>
    write().then(
      () => true,
      () => false,
    ),
  )
  figures.set('leader killed to next write, ms', performance.now() - killed)
}

const memoryOf = ({ pids }: Cluster): number => pids.reduce((sum, pid) => sum + proportionalMegabytes(pid), 0)

async function measure(cluster: Cluster, figures: Figures): Promise<void> {
  if (wanted.has('memory')) {
    await sleep(3000)
    figures.set('memory before the load, MB', memoryOf(cluster))
  }
  if (wanted.has('produce')) {
    await measureWriting(cluster, figures, 'first 8 s after a start', { seconds: 8 })
    await measureWriting(cluster, figures, 'produce, acks=all', {})
  }
  if (wanted.has('read')) await measureReading(cluster, figures)
  if (wanted.has('acks1')) await measureWriting(cluster, figures, 'produce, acks=1', { acks: 1 })
  if (wanted.has('small')) await measureWriting(cluster, figures, 'produce 100 B', { recordBytes: 100 })
  if (wanted.has('lz4')) await measureWriting(cluster, figures, 'produce, lz4', { codec: 'lz4' })
  if (wanted.has('steady')) await measureSteadyLoad(cluster, figures)
  if (wanted.has('memory')) {
    figures.set('memory after the load, MB', memoryOf(cluster))
    await sleep(15_000)
    figures.set('memory 15 s later, MB', memoryOf(cluster))
  }
  if (wanted.has('kill') && nodes > 1) await measureKill(cluster, figures)
}

/** Formats the median, minimum and maximum. Ignores NaN, which marks results missing from an interrupted round. */
function spread(values: readonly number[], digits: number): string {
  const known = values.filter((value) => !Number.isNaN(value))
  if (known.length === 0) return '–'
  const [median, least, most] = [0.5, 0, 1].map((share) => quantile(known, share).toFixed(digits))
  return `${median} (${least} to ${most})`
}

const ours = (): Promise<Cluster> =>
  startSamsa({
    name: 'samsa',
    nodes,
    program: options.program,
    set: Object.fromEntries(options.set.map((one) => one.split(/=(.*)/s).slice(0, 2))) as Record<string, string>,
    nodeArgs: options['cpu-prof'] === undefined ? [] : ['--cpu-prof', `--cpu-prof-dir=${resolve(options['cpu-prof'])}`],
  })
const { peer } = options
const starts = [ours, ...(peer === undefined ? [] : [() => startPeer(peer, nodes)])]
const results = starts.map((): Figures[] => [])

function printResults(): void {
  const [own = [], others = []] = results
  for (const what of own[0]?.keys() ?? []) {
    const valuesOf = (rounds: readonly Figures[]): number[] => rounds.map((figures) => figures.get(what) ?? NaN)
    const columns = results.map((rounds) => spread(valuesOf(rounds), 1).padEnd(26))
    const ratios = valuesOf(others).map((value, round) => (own[round]?.get(what) ?? NaN) / value)
    console.log(what.padEnd(42), ...columns, ...(others.length === 0 ? [] : [`ratio ${spread(ratios, 2)}`]))
  }
}

let cluster: Cluster | undefined
process.once('SIGINT', () => {
  printResults()
  void Promise.resolve(cluster?.end()).finally(() => process.exit(130))
})
for (let round = 0; round < Number(options.rounds); round++) {
  // Alternate which cluster runs first.
  for (const which of round % 2 === 0 ? [...starts.keys()] : [...starts.keys()].reverse()) {
    const figures: Figures = new Map()
    results[which]?.push(figures)
    const begun = performance.now()
    cluster = await (starts[which] as typeof ours)()
    figures.set('start, s', (performance.now() - begun) / 1000)
    figures.set('start, CPU s', cpuSeconds(cluster.pids))
    try {
      await measure(cluster, figures)
    } finally {
      await cluster.end()
    }
  }
}
printResults()
