/** Counts the partitions that are offline or under-replicated, for the health indicator of the web UI. */
import type { Millis, NodeId } from '../../../common/ids.ts'
import type { Clock } from '../../../common/deps.ts'
import { summaryOf, type TopicSummary } from '../api/topics.ts'
import type { TopicWithAdding } from '../types.ts'
import type { Topology } from './topology.ts'

const maxListed = 6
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
  readonly worst: readonly TopicSummary[]
}

/** Reads and caches the health of all partitions. One instance is shared by all streams. */
export class PartitionHealthReader {
  readonly #topology: Topology
  readonly #clock: Clock
  #cached: { readonly health: PartitionHealth; readonly state: string } | undefined
  #staleAt: Millis = -Infinity

  constructor(topology: Topology, clock: Clock) {
    this.#topology = topology
    this.#clock = clock
  }

  /** Returns the current health. Throws ResponseError and ClientError. */
  async read(): Promise<PartitionHealth> {
    const isFresh = this.#topology.isPolled && this.#clock.monotonic() < this.#staleAt
    if (this.#cached !== undefined && isFresh) return this.#cached.health
    const topics = await this.#topology.topics()
    const { state } = this.#topology
    if (this.#cached?.state !== state) this.#cached = { health: healthOf([...topics.values()]), state }
    this.#staleAt = this.#clock.monotonic() + this.#cached.health.partitions * freshMsPerPartition
    return this.#cached.health
  }
}

function healthOf(topics: readonly TopicWithAdding[]): PartitionHealth {
  const leaders: Record<NodeId, number> = {}
  for (const { partitions } of topics)
    for (const { leader } of partitions) if (leader >= 0) leaders[leader] = (leaders[leader] ?? 0) + 1
  const summaries = topics.map(summaryOf)
  const total = (name: 'partitions' | 'underReplicated' | 'offline'): number =>
    summaries.reduce((sum, summary) => sum + summary[name], 0)
  const affected = summaries.filter(({ offline, underReplicated }) => offline + underReplicated > 0)
  affected.sort(
    (a, b) => b.offline - a.offline || Number(a.internal) - Number(b.internal) || b.underReplicated - a.underReplicated,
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
