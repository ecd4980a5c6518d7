/** `/api/usage`: the record count, size, write rate and retention of each topic. */
import { describeTopicsConfigs } from '../../../client/admin/configs.ts'
import { partitionBounds } from '../../../client/admin/group-offsets.ts'
import { replicaSizes } from '../../../client/admin/log-dirs.ts'
import type { TopicDescription } from '../../../client/admin/partitions.ts'
import { partitionKey } from '../../../client/topic-partition.ts'
import type { Millis, Offset } from '../../../common/ids.ts'
import { delay } from '../../../io/delay.ts'
import type { Kafka } from '../kafka.ts'
import type { Topology } from './topology.ts'

/** The usage of a topic. Unknown values are null. */
export interface TopicStats {
  readonly name: string
  /** The number of retained offsets. It is an upper bound on the records of a transactional or compacted topic. */
  readonly records: number | null
  /** The size of the leader replicas on disk. */
  readonly bytes: number | null
  readonly perSecond: number | null
  /** The retention time, or -1 for unlimited. */
  readonly retentionMs: number | null
  readonly cleanup: string | null
}

interface Reading {
  readonly atMs: Millis
  /** The sum of the end offsets of all partitions, keyed by topic. */
  readonly ends: ReadonlyMap<string, Offset>
}

const requestTimeoutMs: Millis = 3000
/** The minimum time for which a result is cached. A result that took long to read is cached for longer. */
const freshMs: Millis = 2000
const share = 20
/** The period over which rates are averaged. */
const ratesMs: Millis = 10_000
/** The first request takes two readings this far apart, so that it can report rates too. */
const firstMs: Millis = 300

/** Reads and caches the usage of all topics. One instance is shared by all requests. */
export class TopicUsage {
  readonly #kafka: Kafka
  readonly #topology: Topology
  #readings: readonly Reading[] = []
  #metrics: Promise<readonly TopicStats[]> | undefined
  #staleAt: Millis = 0

  constructor(kafka: Kafka, topology: Topology) {
    this.#kafka = kafka
    this.#topology = topology
  }

  /** Returns the usage of all topics. Throws ResponseError and ClientError. */
  metrics(): Promise<readonly TopicStats[]> {
    const { clock } = this.#kafka.deps
    const startedAt = clock.monotonic()
    if (this.#metrics !== undefined && startedAt < this.#staleAt) return this.#metrics
    this.#staleAt = Infinity
    const metrics = this.#read().finally(() => {
      const now = clock.monotonic()
      this.#staleAt = now + Math.max(freshMs, (now - startedAt) * share)
    })
    // Do not cache a failure.
    metrics.catch(() => (this.#metrics = undefined))
    return (this.#metrics = metrics)
  }

  async #read(): Promise<readonly TopicStats[]> {
    const { cluster, deps } = this.#kafka
    const topics = [...(await this.#topology.topics()).values()]
    if (this.#readings.length === 0) {
      await this.#bounds(topics)
      await delay(deps.clock, firstMs)
    }
    const names = topics.map(({ name }) => name)
    const [kept, sizes, configs] = await Promise.all([
      this.#bounds(topics),
      this.#sizes(topics),
      describeTopicsConfigs(cluster, names, ['retention.ms', 'cleanup.policy'], requestTimeoutMs).catch(
        () => undefined,
      ),
    ])
    const [before] = this.#readings
    const now = this.#readings.at(-1)
    return names.map((name) => {
      const valueOf = (config: string): string | null =>
        configs?.get(name)?.find((entry) => entry.name === config)?.value ?? null
      const retention = valueOf('retention.ms')
      const [then, end] = [before?.ends.get(name), now?.ends.get(name)]
      const seconds = ((now?.atMs ?? 0) - (before?.atMs ?? 0)) / 1000
      return {
        name,
        records: kept.get(name) ?? null,
        bytes: sizes.get(name) ?? null,
        perSecond: then === undefined || end === undefined || seconds <= 0 ? null : Math.max(0, (end - then) / seconds),
        retentionMs: retention === null ? null : Number(retention),
        cleanup: valueOf('cleanup.policy'),
      }
    })
  }

  /** Returns each topic's number of retained offsets. A topic is omitted if one of its leaders does not respond. */
  async #bounds(topics: readonly TopicDescription[]): Promise<ReadonlyMap<string, number>> {
    const { cluster, deps } = this.#kafka
    const named = topics.flatMap(({ name, partitions }) =>
      partitions.map(({ partition }) => ({ topic: name, partition })),
    )
    const bounds = await partitionBounds(cluster, named, requestTimeoutMs)
    const ends = new Map<string, number>()
    const kept = new Map<string, number>()
    for (const { topic, start, end } of bounds) {
      ends.set(topic, (ends.get(topic) ?? 0) + (end ?? Number.NaN))
      kept.set(topic, (kept.get(topic) ?? 0) + (end ?? Number.NaN) - (start ?? Number.NaN))
    }
    const withoutUnknown = (sums: ReadonlyMap<string, number>): ReadonlyMap<string, number> =>
      new Map([...sums].filter(([, sum]) => !Number.isNaN(sum)))
    const atMs = deps.clock.monotonic()
    const enough = this.#readings.findLastIndex((reading) => atMs - reading.atMs >= ratesMs)
    this.#readings = [...this.#readings.slice(Math.max(0, enough)), { atMs, ends: withoutUnknown(ends) }]
    return withoutUnknown(kept)
  }

  async #sizes(topics: readonly TopicDescription[]): Promise<ReadonlyMap<string, number>> {
    const { cluster } = this.#kafka
    const led = topics.flatMap(({ name, partitions }) =>
      partitions.map(({ partition, leader }) => ({ topic: name, partition, leader })),
    )
    const nodes = [...new Set(led.map(({ leader }) => leader))].filter((id) => id >= 0)
    const sizes = await Promise.all(
      nodes.map((id) =>
        replicaSizes(
          cluster,
          id,
          led.filter(({ leader }) => leader === id),
          requestTimeoutMs,
        ).catch(() => []),
      ),
    )
    const sizeByPartition = new Map(sizes.flat().map((replica) => [partitionKey(replica), replica.sizeBytes]))
    const sums = new Map<string, number>()
    for (const partition of led)
      sums.set(
        partition.topic,
        (sums.get(partition.topic) ?? 0) + (sizeByPartition.get(partitionKey(partition)) ?? Number.NaN),
      )
    return new Map([...sums].filter(([, sum]) => !Number.isNaN(sum)))
  }
}
