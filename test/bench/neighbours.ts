/** Measures the latency of a small producer next to a tenant that saturates the cluster. */
import { once } from 'node:events'
import { resolve } from 'node:path'
import { Worker } from 'node:worker_threads'
import { cpuSeconds, createTopicOn, deleteTopicOn, type Leader, quantile, type Target } from './target.ts'
import { type Amount, repeat, writeFast } from './throughput.ts'
import { type Trial, withTopic, type Workload, type WorkloadSettings } from './workloads.ts'

/** The load of the saturating tenant: compressed batches, or reads of a whole topic. */
export interface NeighbourJob {
  readonly kind: 'gzip' | 'zstd' | 'replay'
  readonly target: Target
  readonly topic: string
  readonly leaders: readonly Leader[]
  readonly seconds: number
}

const neighbourPartitions = 24
const smallLoad = { partitions: 3, recordBytes: 100, recordsPerSecond: 500, warmUpSeconds: 1 } as const

function measure(job: Omit<NeighbourJob, 'seconds'>, { client, seconds }: WorkloadSettings): Promise<Trial> {
  const { name, addresses, pids } = job.target
  return withTopic(job.target, smallLoad.partitions, async (topic, leaders) => {
    const cpuBefore = cpuSeconds(pids)
    // The neighbour must outlast the small producer, which also needs time to connect.
    const workerData = { ...job, target: { name, addresses, pids }, seconds: smallLoad.warmUpSeconds + seconds + 1 }
    const neighbour = new Worker(resolve('dist-test/bench/neighbour.fixture.js'), { workerData })
    await once(neighbour, 'message')
    const [[amount], { acknowledged }] = await Promise.all([
      once(neighbour, 'message') as Promise<[Amount]>,
      client.writeSteadily(job.target, { ...smallLoad, topic, seconds }, leaders),
    ])
    const results = {
      'p50 latency, ms': quantile(acknowledged, 0.5),
      'p99 latency, ms': quantile(acknowledged, 0.99),
      'neighbour, uncompressed MB/s': amount.bytes / 1e6 / amount.seconds,
    }
    return { cost: (cpuSeconds(pids) - cpuBefore) / amount.bytes, results }
  })
}

/** The neighbour writes batches of 1 MB of JSON as fast as possible. */
export function besideProducer(kind: 'gzip' | 'zstd', settings: WorkloadSettings): Workload {
  const run = (target: Target): Promise<Trial> =>
    withTopic(target, neighbourPartitions, (topic, leaders) => measure({ kind, target, topic, leaders }, settings))
  return { title: `small producer next to ${kind} batches`, prepare: (target) => ({ run: () => run(target) }) }
}

/** The neighbour reads a topic again and again. Its batches have the default size of Kafka's producer. */
export function besideReplay(settings: WorkloadSettings): Workload {
  return {
    title: 'small producer next to a replay',
    async prepare(target) {
      const topic = 'replayed'
      const leaders = await createTopicOn(target, topic, neighbourPartitions)
      const load = { topic, acks: -1, recordBytes: 1000, batchBytes: 16_384, codec: 'none', seconds: 1 } as const
      await repeat(
        () => writeFast(target, load, leaders),
        ({ bytes }) => bytes >= settings.readBytes,
      )
      return {
        run: () => measure({ kind: 'replay', target, topic, leaders }, settings),
        end: () => deleteTopicOn(target, topic),
      }
    },
  }
}
