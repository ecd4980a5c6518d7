/** Counts the partitions that are offline or under-replicated, for the health indicator of the web UI. */
import { describeTopicsConfigs } from '../../../client/admin/configs.ts'
import { optional } from '../../../client/explain/partition-observer.ts'
import { withTimeLimit } from '../../../client/time-limit.ts'
import type { Millis, NodeId } from '../../../common/ids.ts'
import type { Clock } from '../../../common/deps.ts'
import { problemsOf } from '../../../common/partition-problems.ts'
import { summaryOf, type TopicSummary } from '../api/topics.ts'
import type { Kafka } from '../kafka.ts'
import type { TopicWithAdding } from '../types.ts'
import type { Topology } from './topology.ts'

const maxListed = 6
/** How long `min.insync.replicas` is cached. A change of that config does not change the topology. */
const minimumsMs: Millis = 5000
const maxWaitMs: Millis = 1000
/**
 * How long a result is cached, per partition. Scaling the cache time keeps CPU usage independent of the cluster size.
 */
const freshMsPerPartition: Millis = 2

/** The state of all partitions that the user may describe, including the partitions of internal topics. */
export interface PartitionHealth {
  /** The number of topics, not counting internal ones. */
  readonly topics: number
  readonly partitions: number
  readonly underReplicated: number
  readonly offline: number
  /** The number of partitions that each node leads. */
  readonly leaders: Readonly<Record<NodeId, number>>
  /** The number of topics with offline or under-replicated partitions, and the worst of these topics. */
  readonly affectedTopics: number
  readonly worst: readonly AffectedTopic[]
}

/** A topic with offline or under-replicated partitions. */
export interface AffectedTopic extends TopicSummary {
  /** The number of partitions with fewer replicas in sync than `min.insync.replicas`. */
  readonly underMinIsr: number
}

/** Reads and caches the health of all partitions. One instance is shared by all streams. */
export class PartitionHealthReader {
  readonly #topology: Topology
  readonly #kafka: Kafka
  readonly #clock: Clock
  #cached: { readonly health: PartitionHealth; readonly state: string; readonly at: Millis } | undefined
  #staleAt: Millis = -Infinity

  constructor(topology: Topology, kafka: Kafka) {
    this.#topology = topology
    this.#kafka = kafka
    this.#clock = kafka.deps.clock
  }

  /** Returns the current health. Throws ResponseError and ClientError. */
  async read(): Promise<PartitionHealth> {
    const isFresh = this.#topology.isPolled && this.#clock.monotonic() < this.#staleAt
    if (this.#cached !== undefined && isFresh) return this.#cached.health
    const topics = await this.#topology.topics()
    const { state } = this.#topology
    const at = this.#clock.monotonic()
    if (
      this.#cached?.state !== state ||
      (this.#cached.health.affectedTopics > 0 && at - this.#cached.at > minimumsMs)
    ) {
      const all = [...topics.values()]
      this.#cached = { health: healthOf(all, await this.#minimumsOf(all)), state, at }
    }
    this.#staleAt = this.#clock.monotonic() + this.#cached.health.partitions * freshMsPerPartition
    return this.#cached.health
  }

  /** Returns `min.insync.replicas` of the topics with a replica outside the ISR, as far as a broker reports it. */
  async #minimumsOf(topics: readonly TopicWithAdding[]): Promise<ReadonlyMap<string, number>> {
    const names = topics
      .filter(({ partitions }) => partitions.some(({ isr, replicas }) => isr.length < replicas.length))
      .map(({ name }) => name)
    if (names.length === 0) return new Map()
    const request = describeTopicsConfigs(this.#kafka.cluster, names, ['min.insync.replicas'], 0)
    const configs = await optional(withTimeLimit(this.#clock, maxWaitMs, 'no response', request))
    return new Map(Array.from(configs ?? [], ([name, [config]]) => [name, Number(config?.value ?? 1)]))
  }
}

function healthOf(topics: readonly TopicWithAdding[], minimums: ReadonlyMap<string, number>): PartitionHealth {
  const leaders: Record<NodeId, number> = {}
  for (const { partitions } of topics)
    for (const { leader } of partitions) if (leader >= 0) leaders[leader] = (leaders[leader] ?? 0) + 1
  const summaries = topics.map((topic): AffectedTopic => {
    const minimum = minimums.get(topic.name)
    const below =
      minimum === undefined
        ? []
        : topic.partitions.filter((one) => problemsOf({ adding: [], ...one }, minimum).underMinIsr)
    return { ...summaryOf(topic), underMinIsr: below.length }
  })
  const total = (name: 'partitions' | 'underReplicated' | 'offline'): number =>
    summaries.reduce((sum, summary) => sum + summary[name], 0)
  const affected = summaries.filter(({ offline, underReplicated }) => offline + underReplicated > 0)
  affected.sort(
    (a, b) =>
      b.offline - a.offline ||
      Number(b.underMinIsr > 0) - Number(a.underMinIsr > 0) ||
      Number(a.internal) - Number(b.internal) ||
      b.underMinIsr - a.underMinIsr ||
      b.underReplicated - a.underReplicated,
  )
  return {
    topics: summaries.filter(({ internal }) => !internal).length,
    partitions: total('partitions'),
    underReplicated: total('underReplicated'),
    offline: total('offline'),
    leaders,
    affectedTopics: affected.length,
    worst: affected.slice(0, maxListed),
  }
}
