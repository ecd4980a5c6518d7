/**
 * Compares two builds with many partitions that all receive records. The topic is kept between runs, so that creating
 * and deleting its partitions is not measured. Requires Linux.
 *
 *   node dist-test/bench/active-partitions.bench.js --peer FOLDER [--partitions 1000] [--rounds 5] [--seconds 4]
 */
import { parseArgs } from 'node:util'
import { type Cluster, startPeer, startSamsa } from './clusters.ts'
import { formatComparisons } from './comparison-table.ts'
import { writeSteadily } from './latency.ts'
import { createTopicOn, type Leader, type Target } from './target.ts'
import { writeFast } from './throughput.ts'
import { compare, type Comparison } from './warm-comparison.ts'
import { measureLatency, measureThroughput, type Trial, type Workload } from './workloads.ts'

const { values: options } = parseArgs({
  options: {
    peer: { type: 'string' },
    partitions: { type: 'string', default: '1000' },
    rounds: { type: 'string', default: '5' },
    seconds: { type: 'string', default: '4' },
    'warm-up-seconds': { type: 'string', default: '120' },
  },
})
const [partitions, seconds] = [Number(options.partitions), Number(options.seconds)]

type Run = (target: Target, topic: string, leaders: readonly Leader[]) => Promise<Trial>

const workload = (title: string, topic: string, run: Run): Workload => ({
  title,
  async prepare(target) {
    const leaders = await createTopicOn(target, topic, partitions)
    return { run: () => run(target, topic, leaders) }
  },
})
const workloads = [
  workload('a 1 KB batch for every partition in each request', 'wide', (target, topic, leaders) => {
    const load = { topic, acks: -1, recordBytes: 1000, batchBytes: 1000, codec: 'none', seconds } as const
    return measureThroughput(target, () => writeFast(target, load, leaders))
  }),
  workload('1,000 single records/s, to each partition in turn', 'sparse', (target, topic, leaders) => {
    const load = { topic, partitions, recordBytes: 1000, recordsPerSecond: 1000, warmUpSeconds: 1, seconds }
    return measureLatency(target, load, () => writeSteadily(target, load, leaders))
  }),
]

const clusters: Cluster[] = []
try {
  clusters.push(await startSamsa({ name: 'Samsa', nodes: 3, program: 'bin/samsa.cjs' }))
  if (options.peer !== undefined) clusters.push(await startPeer(options.peer, 3))
  const warmUpSeconds = Number(options['warm-up-seconds'])
  const schedule = { rounds: Number(options.rounds), warmUpSeconds, minWarmUpSeconds: 0 }
  const comparisons: Comparison[] = []
  for (const one of workloads) comparisons.push(await compare(one, clusters, schedule))
  console.log(formatComparisons(comparisons))
} finally {
  for (const cluster of clusters) await cluster.end()
}
