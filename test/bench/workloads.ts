/** The workloads on which warm clusters are compared. Every write uses `acks=all`. */
import type { CodecName } from '../../lib/protocol/records/codecs.ts'
import { eventBatch } from './json-events.ts'
import type { Latencies, SteadyLoad } from './latency.ts'
import type { BulkClient, JavaProgram, LoadClient } from './load-client.ts'
import { createTopicOn, deleteTopicOn, type Leader, quantile, settledCpuSeconds, type Target } from './target.ts'
import { type Amount, type Load, repeat, type RoundTrips, writeBatches } from './throughput.ts'

/** The results of one run of a workload. */
export interface Trial {
  /** The nodes' CPU time per unit of work. The warm-up ends when this value stops falling. */
  readonly cost: number
  /** Results by a label that names the measurement and its unit. */
  readonly results: Readonly<Record<string, number>>
}

/** A workload that is ready to run on one cluster any number of times. */
export interface PreparedWorkload {
  run(): Promise<Trial>
  /** Deletes the data that the runs shared. */
  end?(): Promise<void>
}

export interface Workload {
  readonly title: string
  /** The minimum warm-up time of a JVM, for a workload whose results plateau for a long time before they improve. */
  readonly minJvmWarmUpSeconds?: number
  prepare(target: Target): Promise<PreparedWorkload> | PreparedWorkload
}

export interface WorkloadSettings {
  readonly client: LoadClient
  /** The client for large batches and for reading. */
  readonly bulkClient: BulkClient
  readonly javaApplications?: JavaProgram
  readonly partitions: number
  /** Duration of one run. */
  readonly seconds: number
  readonly recordsPerSecond: number
  /** Minimum size of the topic that is read back. */
  readonly readBytes: number
}

const recordBytes = 1000
let topicCount = 0
export const newTopicName = (): string => `benchmark-${++topicCount}`

/** Runs `work` on a new topic, and deletes the topic afterwards so that a long warm-up does not fill the disk. */
export async function withTopic<T>(
  target: Target,
  partitions: number,
  work: (topic: string, leaders: readonly Leader[]) => Promise<T>,
): Promise<T> {
  const topic = newTopicName()
  const result = await work(topic, await createTopicOn(target, topic, partitions))
  await deleteTopicOn(target, topic)
  return result
}

/** Returns the result of `work`, and the CPU seconds that the nodes use until they are idle again. */
export async function withCpu<T>({ pids }: Target, work: () => Promise<T>): Promise<readonly [T, number]> {
  const before = await settledCpuSeconds(pids, 200)
  const result = await work()
  return [result, (await settledCpuSeconds(pids, 200)) - before]
}

/** Returns the throughput of `work`, and the nodes' CPU time per GB. */
export async function measureThroughput(target: Target, work: () => Promise<Amount>): Promise<Trial> {
  const [{ bytes, seconds }, cpu] = await withCpu(target, work)
  const cost = cpu / (bytes / 1e9)
  return { cost, results: { 'MB/s': bytes / 1e6 / seconds, 'CPU s/GB': cost } }
}

/** Returns the rate of `work`, and the nodes' CPU time per record. */
export async function measureRoundTrips(target: Target, work: () => Promise<RoundTrips>): Promise<Trial> {
  const [{ records, seconds }, cpu] = await withCpu(target, work)
  const cost = (cpu * 1e6) / records
  return { cost, results: { 'round trips/s': records / seconds, 'CPU µs/record': cost } }
}

/** Returns the latency of the acknowledgements in `work`, and the nodes' CPU time per record. */
export async function measureLatency(target: Target, load: SteadyLoad, work: () => Promise<Latencies>): Promise<Trial> {
  const [{ acknowledged }, cpu] = await withCpu(target, work)
  const cost = (cpu * 1e6) / (load.recordsPerSecond * (load.warmUpSeconds + load.seconds))
  const [p50, p99] = [quantile(acknowledged, 0.5), quantile(acknowledged, 0.99)]
  return { cost, results: { 'p50 latency, ms': p50, 'p99 latency, ms': p99, 'CPU µs/record': cost } }
}

const bulkLoad = (topic: string, batchBytes: number, seconds: number): Load => ({
  topic,
  acks: -1,
  recordBytes,
  batchBytes,
  codec: 'none',
  seconds,
})

function roundTrips({ client, seconds }: WorkloadSettings): Workload {
  const run = (target: Target): Promise<Trial> =>
    withTopic(target, 1, (topic, leaders) =>
      measureRoundTrips(target, () => client.writeOneAtATime(target, { topic, recordBytes: 100, seconds }, leaders)),
    )
  return { title: `one 100 B record at a time (${client.name})`, prepare: (target) => ({ run: () => run(target) }) }
}

function batches(client: BulkClient, kilobytes: number, { partitions, seconds }: WorkloadSettings): Workload {
  const run = (target: Target): Promise<Trial> =>
    withTopic(target, partitions, (topic, leaders) =>
      measureThroughput(target, () => client.write(target, bulkLoad(topic, kilobytes * 1024, seconds), leaders)),
    )
  return {
    title: `1 KB records in ${kilobytes} KB batches (${client.name})`,
    prepare: (target) => ({ run: () => run(target) }),
  }
}

function compressedJson(codec: CodecName, { partitions, seconds }: WorkloadSettings): Workload {
  const run = (target: Target): Promise<Trial> =>
    withTopic(target, partitions, async (topic, leaders) => {
      const { batch, valueBytes } = await eventBatch(300, codec)
      return measureThroughput(target, () =>
        writeBatches(target, { topic, acks: -1, seconds, connections: 1 }, leaders, batch, valueBytes),
      )
    })
  return { title: `JSON in ${codec}, 300 events per batch`, prepare: (target) => ({ run: () => run(target) }) }
}

function manyPartitions({ seconds }: WorkloadSettings): Workload {
  return {
    title: '999 active partitions, 5 events per batch',
    async prepare(target) {
      const load = { topic: newTopicName(), acks: -1, seconds, connections: 1, perRequest: 30 }
      const leaders = await createTopicOn(target, load.topic, 999)
      const { batch, valueBytes } = await eventBatch(5, 'none')
      return {
        run: () => measureThroughput(target, () => writeBatches(target, load, leaders, batch, valueBytes)),
        end: () => deleteTopicOn(target, load.topic),
      }
    },
  }
}

function readBack({ bulkClient, partitions, seconds, readBytes }: WorkloadSettings): Workload {
  return {
    title: `reading 512 KB batches (${bulkClient.name})`,
    async prepare(target) {
      const topic = newTopicName()
      const leaders = await createTopicOn(target, topic, partitions)
      const write = (): Promise<Amount> => bulkClient.write(target, bulkLoad(topic, 512 * 1024, 1), leaders)
      const written = await repeat(write, ({ bytes }) => bytes >= readBytes)
      const read = (): Promise<Amount> => bulkClient.read(target, topic, leaders, written)
      return {
        run: () => measureThroughput(target, () => repeat(read, (total) => total.seconds >= 0.75 * seconds)),
        end: () => deleteTopicOn(target, topic),
      }
    },
  }
}

function pipelined({ client, partitions, seconds, recordsPerSecond }: WorkloadSettings): Workload {
  const run = (target: Target): Promise<Trial> =>
    withTopic(target, partitions, (topic, leaders) => {
      // The first second is not measured, because the client is still connecting to the nodes.
      const load = { topic, partitions, recordBytes, recordsPerSecond, warmUpSeconds: 1, seconds }
      return measureLatency(target, load, () => client.writeSteadily(target, load, leaders))
    })
  return {
    title: `${recordsPerSecond.toLocaleString('en-US')} single records/s, pipelined (${client.name})`,
    prepare: (target) => ({ run: () => run(target) }),
  }
}

/** The workloads by their names in `--only`, in the order in which they run. */
export const workloads: Readonly<Record<string, (settings: WorkloadSettings) => Workload>> = {
  'round-trips': roundTrips,
  batches: (settings) => batches(settings.client, 128, settings),
  'large-batches': (settings) => batches(settings.bulkClient, 512, settings),
  'read-back': readBack,
  pipelined,
  'json-lz4': (settings) => compressedJson('lz4', settings),
  'json-zstd': (settings) => compressedJson('zstd', settings),
  'json-gzip': (settings) => compressedJson('gzip', settings),
  'many-partitions': manyPartitions,
}
