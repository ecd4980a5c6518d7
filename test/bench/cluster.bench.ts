/**
 * `npm run bench`: compares Samsa with Apache Kafka, which it downloads and starts if Java and Maven are installed.
 * Both clusters are warmed up on each workload and then measured alternately. Prints the results as Markdown.
 *
 *   npm run bench -- --librdkafka PYTHON  use librdkafka, through a Python interpreter with confluent-kafka
 *   npm run bench -- --kafka-libs FOLDER  use the jars of a Kafka installation instead of downloading them
 *   npm run bench -- --peer none          measure only Samsa
 *   npm run bench -- --peer PROGRAM       compare with a cluster that the program starts and stops (see clusters.ts)
 *   npm run bench -- --peer FOLDER        compare with another build of Samsa
 *   npm run bench -- --baseline FOLDER    also measure another build of Samsa, with --baseline-node PATH as its Node.js
 *   npm run bench -- --kafka-set KEY=VALUE   change a config of Kafka, as --set does for Samsa
 *   npm run bench -- --results FILE       save the results of each workload, and skip those that the file already has
 *   npm run bench -- --publish --librdkafka PYTHON   run the manual's workloads for an hour, and update its tables;
 *                                         with --results, a further run repeats only those that have not converged
 *   npm run bench -- --only services,transactions,flushed-writes,topics   needs a JDK
 *   npm run bench -- --only round-trips,batches,large-batches,read-back,pipelined
 *   npm run bench -- --only json-lz4,json-zstd,json-gzip,many-partitions
 *   npm run bench -- --only producer-tool   Kafka's own tool; needs Java and Maven, and is not run by default
 *   npm run bench -- --only mixed,beside-gzip,beside-zstd,beside-replay   several tenants; not run by default
 *   npm run bench -- --only tls-round-trips,tls-batches --librdkafka PYTHON   needs OpenSSL; not run by default
 *   npm run bench -- --stored-gigabytes 10   first write this much to a topic that is kept
 *   npm run bench -- --stored-gigabytes 10 --store-before mixed   write it just before this workload
 *   npm run bench -- --rounds 5 --seconds 5 --warm-up-minutes 90 --min-warm-up-seconds 120 --read-megabytes 600
 *
 * The following workloads run on a new cluster in each round, without a warm-up. They start Kafka only with
 * `--peer kafka` or `--kafka-libs`.
 *
 *   npm run bench -- --only produce,read,acks1,small,lz4,steady,memory,idle,kill
 *   npm run bench -- --only produce,read --rounds 5 --nodes 1 --seconds 10 --cpu-prof DIR
 *   npm run bench -- --only steady --rate 12000 --steady-seconds 100
 *   npm run bench -- --only produce --nodes 1 --program dist-test/bench/null-node.fixture.js   a node without a store
 */
import { parseArgs } from 'node:util'
import { resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Producer } from '../../lib/client/index.ts'
import { proportionalMegabytes } from '../support/memory.ts'
import { until } from '../support/waiting.ts'
import { installKafka, startKafka } from './apache-kafka.ts'
import { applicationWorkloads } from './applications.ts'
import { type Cluster, startPeer, startSamsa } from './clusters.ts'
import { formatComparisons } from './comparison-table.ts'
import { startJavaClient, startJavaProgram } from './java-client.ts'
import { librdkafka, ownClient } from './load-client.ts'
import { mixed } from './mixed.ts'
import { besideProducer, besideReplay } from './neighbours.ts'
import { producerTool } from './producer-tool.ts'
import { isFinal, newClusters, publish, publishedWorkloads, warmUpDeadlines } from './publication.ts'
import { SavedResults, setupHash } from './saved-results.ts'
import { cpuSeconds, createTopicOn, quantile, settledCpuSeconds } from './target.ts'
import { type Amount, type Load, repeat } from './throughput.ts'
import { overTls, prepareTlsListeners, type TlsListeners } from './tls-listeners.ts'
import { compare, newSeries, type Series } from './warm-comparison.ts'
import { workloads, type WorkloadSettings } from './workloads.ts'

const isPublishing = process.argv.includes('--publish')
const { values: options } = parseArgs({
  options: {
    nodes: { type: 'string', default: '3' },
    program: { type: 'string', default: 'bin/samsa.cjs' },
    set: { type: 'string', multiple: true, default: [] },
    'cpu-prof': { type: 'string' },
    peer: { type: 'string' },
    librdkafka: { type: 'string' },
    only: { type: 'string' },
    publish: { type: 'boolean', default: false },
    results: { type: 'string' },
    baseline: { type: 'string' },
    'baseline-node': { type: 'string' },
    'kafka-set': { type: 'string', multiple: true, default: [] },
    'kafka-libs': { type: 'string' },
    // The last rounds and the new clusters take the rest of a publication's hour.
    'warm-up-minutes': { type: 'string', default: isPublishing ? '49' : '90' },
    'min-warm-up-seconds': { type: 'string', default: isPublishing ? '30' : '120' },
    'read-megabytes': { type: 'string', default: '600' },
    'stored-gigabytes': { type: 'string', default: '0' },
    'store-before': { type: 'string' },
    rounds: { type: 'string', default: '5' },
    partitions: { type: 'string', default: '6' },
    seconds: { type: 'string', default: isPublishing ? '3' : '5' },
    rate: { type: 'string' },
    'steady-seconds': { type: 'string', default: '10' },
  },
})
const partitions = Number(options.partitions)
const nodes = Number(options.nodes)
const readBytes = Number(options['read-megabytes']) * 1e6
/** The workloads in the order in which they run. */
const allWarmWorkloads: typeof workloads = {
  'round-trips': workloads['round-trips'],
  'tls-round-trips': overTls(workloads['round-trips']),
  batches: workloads['batches'],
  'tls-batches': overTls(workloads['batches']),
  ...workloads,
  ...applicationWorkloads,
  'producer-tool': producerTool,
  mixed,
  'beside-gzip': (settings) => besideProducer('gzip', settings),
  'beside-zstd': (settings) => besideProducer('zstd', settings),
  'beside-replay': besideReplay,
}
const idleSeconds = 15
const coldLoads = ['produce', 'read', 'acks1', 'small', 'lz4', 'steady']
const coldWorkloads = [...coldLoads, 'memory', 'idle', 'kill']
const defaultNames = options.publish
  ? [...publishedWorkloads, 'memory', 'idle', 'kill']
  : Object.keys({ ...workloads, ...applicationWorkloads })
const wanted = new Set(options.only?.split(',') ?? defaultNames)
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
    recordsPerSecond: Number(options.rate ?? 5000),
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
    figures.set(`acknowledged at ${load.recordsPerSecond}/s, ${name}, ms`, quantile(acknowledged, share))
    figures.set(`consumed at ${load.recordsPerSecond}/s, ${name}, ms`, quantile(consumed, share))
  }
}

/** Measures the time from the signal that kills a partition's leader to the next acknowledged write. */
async function measureKill(cluster: Cluster, figures: Figures): Promise<void> {
  const [leader] = await createTopicOn(cluster, 'kill', 1)
  const nodeId = 1 + cluster.addresses.indexOf(leader?.address ?? '')
  await using producer = new Producer({ bootstrapServers: cluster.addresses.join(',') })
  const write = () => producer.send('kill', { value: 'x' })
  await write()
  const killed = performance.now()
  await cluster.kill(nodeId)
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
  if (wanted.has('idle')) {
    // Both systems still compile code in their first seconds.
    await sleep(15_000)
    const before = cpuSeconds(cluster.pids)
    await sleep(1000 * idleSeconds)
    figures.set('idle CPU, % of a core', (100 * (cpuSeconds(cluster.pids) - before)) / idleSeconds)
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
  if (wanted.has('memory') && coldLoads.some((name) => wanted.has(name))) {
    figures.set('memory after the load, MB', memoryOf(cluster))
    await sleep(15_000)
    figures.set('memory 15 s later, MB', memoryOf(cluster))
  }
  if (wanted.has('kill') && nodes > 1) await measureKill(cluster, figures)
}

const usesTls = [...wanted].some((name) => name.startsWith('tls-'))
const tlsListeners = async (): Promise<TlsListeners | undefined> => (usesTls ? prepareTlsListeners(nodes) : undefined)

const configsOf = (pairs: readonly string[]) => Object.fromEntries(pairs.map((one) => one.split(/=(.*)/s).slice(0, 2)))

const ours = async (): Promise<Cluster> =>
  startSamsa({
    name: 'Samsa',
    tls: await tlsListeners(),
    nodes,
    program: options.program,
    set: configsOf(options.set),
    nodeArgs: options['cpu-prof'] === undefined ? [] : ['--cpu-prof', `--cpu-prof-dir=${resolve(options['cpu-prof'])}`],
  })

function fail(message: string): never {
  console.error(message)
  process.exit(2)
}

for (const name of wanted) {
  const known = [...Object.keys(allWarmWorkloads), ...coldWorkloads]
  if (!known.includes(name)) fail(`There is no workload "${name}". The workloads are ${known.join(', ')}.`)
}
let warmWorkloads = Object.entries(allWarmWorkloads).filter(([name]) => wanted.has(name))
const storeBefore = options['store-before']
if (storeBefore !== undefined && !warmWorkloads.some(([name]) => name === storeBefore))
  fail(`--store-before must name one of the selected warm workloads, but is "${storeBefore}".`)
if (usesTls && (options.librdkafka === undefined || !['kafka', 'none', undefined].includes(options.peer)))
  fail('The TLS workloads need --librdkafka, and can only be compared with Kafka.')
const { peer = warmWorkloads.length > 0 || options['kafka-libs'] !== undefined ? 'kafka' : 'none' } = options
const kafkaLibs =
  options['kafka-libs'] ??
  (peer === 'kafka' || warmWorkloads.some(([name]) => name in applicationWorkloads) ? await installKafka() : undefined)
const starts = [ours]
if (peer !== 'kafka' && peer !== 'none') starts.push(() => startPeer(peer, nodes))
else if (peer === 'kafka' && kafkaLibs !== undefined)
  starts.push(async () => startKafka(kafkaLibs, nodes, configsOf(options['kafka-set']), await tlsListeners()))
else if (peer === 'kafka') console.error('Only Samsa is measured. To compare it with Kafka, install a JDK and Maven.')
const { baseline, 'baseline-node': runtime } = options
if (baseline !== undefined)
  starts.push(async () =>
    startSamsa({
      name: 'baseline',
      nodes,
      program: resolve(baseline, 'bin/samsa.cjs'),
      runtime,
      tls: await tlsListeners(),
    }),
  )
if (options.publish && (peer !== 'kafka' || kafkaLibs === undefined || options.only !== undefined))
  fail('--publish needs Kafka, and selects its own workloads.')
if (kafkaLibs === undefined && warmWorkloads.some(([name]) => name in applicationWorkloads)) {
  const problem = `The workloads ${Object.keys(applicationWorkloads).join(', ')} need a JDK and Maven.`
  if (options.only !== undefined) fail(problem)
  console.error(`${problem} They are skipped.`)
  warmWorkloads = warmWorkloads.filter(([name]) => !(name in applicationWorkloads))
}

const { only: _only, publish: _publish, 'warm-up-minutes': _minutes, ...setup } = options
const saved = new SavedResults(options.results, setupHash(Object.entries(setup).sort()))
const isPending = (name: string): boolean =>
  options.publish && name !== newClusters ? !isFinal(saved.comparisons[name]) : !(name in saved.comparisons)
const running = new Set<{ end(): unknown }>()

async function endAll(): Promise<void> {
  await Promise.all([...running].map(async (one) => one.end()))
  running.clear()
}

function printResults(): void {
  console.log(formatComparisons(Object.values(saved.comparisons)))
}

/** Starts the Java client, and warms it up on a temporary node so that it is equally fast for both clusters. */
async function withJavaClient(libs: string, settings: WorkloadSettings): Promise<WorkloadSettings> {
  const bulkClient = await startJavaClient(libs)
  running.add(bulkClient)
  const node = await startSamsa({ name: 'temporary node', nodes: 1, program: 'bin/samsa.cjs' })
  running.add(node)
  const leaders = await createTopicOn(node, 'client', partitions)
  const written = await bulkClient.write(node, { ...usual, topic: 'client', batchBytes: 512 * 1024 }, leaders)
  await bulkClient.read(node, 'client', leaders, written)
  await node.end()
  running.delete(node)
  return { ...settings, bulkClient }
}

/** Otherwise, only the cluster that runs the mixed workload first would get a client whose code is still cold. */
async function warmUpMixedClient(settings: WorkloadSettings): Promise<void> {
  const cluster = await startSamsa({ name: 'temporary cluster', nodes, program: 'bin/samsa.cjs' })
  running.add(cluster)
  await (await mixed(settings).prepare(cluster)).run()
  await cluster.end()
  running.delete(cluster)
}

async function storeHistory(cluster: Cluster, gigabytes: number): Promise<void> {
  if (gigabytes === 0) return
  console.error(`Writing ${gigabytes} GB to ${cluster.name}.`)
  const leaders = await createTopicOn(cluster, 'history', partitions)
  await repeat(
    () => ownClient.write(cluster, { ...usual, topic: 'history', seconds: 1 }, leaders),
    ({ bytes }) => bytes >= gigabytes * 1e9,
  )
}

async function compareWarmClusters(): Promise<void> {
  const recordsPerSecond = Number(options.rate ?? 3000)
  const basic = { client, bulkClient: client, partitions, seconds: usual.seconds, recordsPerSecond, readBytes }
  const usesJava = kafkaLibs !== undefined && (wanted.has('large-batches') || wanted.has('read-back'))
  const settings = usesJava ? await withJavaClient(kafkaLibs, basic) : basic
  if (warmWorkloads.some(([name]) => name in applicationWorkloads))
    running.add((settings.javaApplications = await startJavaProgram(kafkaLibs, 'JavaApplications.java')))
  if (wanted.has('mixed') && isPending('mixed')) await warmUpMixedClient(settings)
  const clusters: Cluster[] = []
  for (const start of starts) {
    const cluster = await start()
    running.add(cluster)
    clusters.push(cluster)
  }
  // A new JVM keeps compiling for a while, which would starve the first run on the other cluster.
  await settledCpuSeconds(clusters.flatMap(({ pids }) => pids))
  const deadlines = warmUpDeadlines(saved.comparisons, Number(options['warm-up-minutes']))
  let secondsLeft = 60 * Number(options['warm-up-minutes'])
  const measured = new Set<string>()
  for (const [index, [name]] of warmWorkloads.entries()) {
    if (name === (storeBefore ?? warmWorkloads[0][0]))
      for (const cluster of clusters) await storeHistory(cluster, Number(options['stored-gigabytes']))
    if (!isPending(name) || measured.has(name)) continue
    // If TLS and plaintext had separate rounds, a change in the machine's speed could make TLS appear faster.
    const group = warmWorkloads.filter(([other]) => [name, `tls-${name}`].includes(other))
    // An early workload may use more than an equal share, because it also warms up code that the later ones need.
    const share = Math.min(1, (2.5 * group.length) / (warmWorkloads.length - index))
    const deadline = Math.max(...group.map(([member]) => deadlines[member] ?? 0))
    const warmUpSeconds = options.publish ? 60 * deadline - process.uptime() : secondsLeft * share
    const created = group.map(([, create]) => create(settings))
    const comparisons = await compare(created, clusters, {
      rounds: Number(options.rounds),
      warmUpSeconds,
      minWarmUpSeconds: Number(options['min-warm-up-seconds']),
    })
    for (const [at, [member]] of group.entries()) {
      saved.add(member, comparisons[at])
      measured.add(member)
    }
    for (const series of comparisons.flatMap((comparison) => comparison.series)) secondsLeft -= series.warmUpSeconds
  }
  await endAll()
}

async function compareNewClusters(): Promise<void> {
  const series: Series[] = []
  for (let round = 0; round < Number(options.rounds); round++) {
    // Alternate which cluster runs first.
    for (const [which, start] of round % 2 === 0 ? [...starts.entries()] : [...starts.entries()].reverse()) {
      const figures: Figures = new Map()
      const begun = performance.now()
      const cluster = await start()
      running.add(cluster)
      figures.set('start, s', (performance.now() - begun) / 1000)
      figures.set('start, CPU s', cpuSeconds(cluster.pids))
      await measure(cluster, figures)
      await endAll()
      series[which] ??= newSeries(cluster.name)
      series[which].warm.push({ results: Object.fromEntries(figures) })
    }
  }
  saved.add(newClusters, { title: 'new cluster', series })
}

process.once('SIGINT', () => {
  printResults()
  void endAll().finally(() => process.exit(130))
})
try {
  if (warmWorkloads.some(([name]) => isPending(name))) await compareWarmClusters()
  if (coldWorkloads.some((name) => wanted.has(name)) && isPending(newClusters)) await compareNewClusters()
  const order = [...publishedWorkloads, newClusters]
  if (options.publish) publish(Object.fromEntries(order.map((name) => [name, saved.comparisons[name]])))
} finally {
  printResults()
  await endAll()
}
