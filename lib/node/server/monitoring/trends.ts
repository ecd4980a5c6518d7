/** Samples the growth of this broker's replicas and the absence of other brokers, from which warnings are derived. */
import type { Clock, Timer } from '../../../common/deps.ts'
import { type Millis, type NodeId, partitionKey, type TopicId } from '../../../common/ids.ts'
import type { Steps } from '../../../common/steps.ts'
import type { Turns } from '../../../io/turns.ts'
import type { Broker } from '../../broker/types.ts'
import type { Quorum } from '../../quorum/types.ts'
import { RecentLosses } from './recent-losses.ts'

const sampleMs: Millis = 60_000
/** The number of intervals over which growth is measured. An hour evens out bursts and the deletion of segments. */
const maxIntervals = 60
/** The number of topics that an interval keeps. The growth of the others counts only towards the total. */
const maxTopicsPerInterval = 100
const maxReportedTopics = 10

interface Interval {
  readonly durationMs: Millis
  readonly topics: ReadonlyMap<TopicId, number>
  readonly otherBytes: number
}

/** The growth of a broker's replicas in the observed period. */
export interface DiskGrowth {
  readonly observedMs: Millis
  readonly growthBytes: number
  /** The topics that have grown most, in descending order. */
  readonly topics: readonly { readonly name: string; readonly growthBytes: number }[]
}

interface TrendsDeps {
  readonly quorum: Pick<Quorum, 'image' | 'subscribe' | 'history'>
  readonly broker: Pick<Broker, 'replicaSizes'>
  readonly clock: Clock
  readonly turns: Turns
}

/** The observations of one broker. They are kept only in memory. */
export class Trends {
  readonly losses: RecentLosses
  readonly #nodeId: NodeId
  readonly #deps: TrendsDeps
  readonly #intervals: Interval[] = []
  readonly #fencedAt = new Map<NodeId, Millis>()
  readonly #unsubscribe: () => void
  /** The sizes of the in-sync replicas at the last sample, by partition key. */
  #sizes: ReadonlyMap<string, number> = new Map()
  #sampledAt: Millis | undefined
  #timer: Timer

  constructor(nodeId: NodeId, deps: TrendsDeps) {
    this.#nodeId = nodeId
    this.#deps = deps
    this.losses = new RecentLosses(deps)
    this.#noteFencing(deps.quorum.image.brokers.keys())
    this.#unsubscribe = deps.quorum.subscribe((delta) => this.#noteFencing(delta.brokers))
    this.#timer = this.#scheduleSample()
  }

  /** Returns the recent growth of the topics that still exist. */
  diskGrowth(): DiskGrowth {
    const sums = new Map<string, number>()
    let [observedMs, growthBytes] = [0, 0]
    for (const { durationMs, topics, otherBytes } of this.#intervals) {
      observedMs += durationMs
      growthBytes += otherBytes
      for (const [topicId, growth] of topics) {
        const name = this.#deps.quorum.image.topicsById.get(topicId)?.name
        if (name === undefined) continue
        sums.set(name, (sums.get(name) ?? 0) + growth)
        growthBytes += growth
      }
    }
    const growing = [...sums].filter(([, growth]) => growth > 0).sort(([, a], [, b]) => b - a)
    const topics = growing.slice(0, maxReportedTopics).map(([name, growth]) => ({ name, growthBytes: growth }))
    return { observedMs: Math.round(observedMs), growthBytes, topics }
  }

  /** Returns the fenced brokers. The times are lower bounds, because they start no earlier than this process. */
  absences(): readonly { readonly nodeId: NodeId; readonly absentMs: Millis }[] {
    const now = this.#deps.clock.monotonic()
    return [...this.#fencedAt].map(([nodeId, fencedAt]) => ({ nodeId, absentMs: Math.round(now - fencedAt) }))
  }

  close(): void {
    this.#timer.cancel()
    this.#unsubscribe()
  }

  #noteFencing(ids: Iterable<NodeId>): void {
    const { quorum, clock } = this.#deps
    for (const id of ids) {
      if (quorum.image.brokers.get(id)?.fenced !== true) this.#fencedAt.delete(id)
      else if (!this.#fencedAt.has(id)) this.#fencedAt.set(id, clock.monotonic())
    }
  }

  #scheduleSample(): Timer {
    const { clock, turns } = this.#deps
    return clock.after(sampleMs, () => {
      this.#timer = this.#scheduleSample()
      void turns.complete('disk growth', this.#sample())
      // Read the elections before a snapshot replaces them. After an error, the next request retries and reports it.
      this.losses.list().catch(() => undefined)
    })
  }

  *#sample(): Steps {
    const { quorum, broker, clock } = this.#deps
    const sizes = new Map<string, number>()
    const growth = new Map<TopicId, number>()
    for (const { topicPartition, sizeBytes } of broker.replicaSizes()) {
      yield
      const { topicId, partition } = topicPartition
      // A replica that is catching up grows quickly, but only once.
      if (quorum.image.topicsById.get(topicId)?.partitions[partition]?.isr.includes(this.#nodeId) !== true) continue
      const key = partitionKey(topicPartition)
      sizes.set(key, sizeBytes)
      const difference = sizeBytes - (this.#sizes.get(key) ?? sizeBytes)
      if (difference !== 0) growth.set(topicId, (growth.get(topicId) ?? 0) + difference)
    }
    const now = clock.monotonic()
    if (this.#sampledAt !== undefined) this.#addInterval(now - this.#sampledAt, growth)
    this.#sizes = sizes
    this.#sampledAt = now
  }

  #addInterval(durationMs: Millis, growth: ReadonlyMap<TopicId, number>): void {
    const largestFirst = [...growth].sort(([, a], [, b]) => Math.abs(b) - Math.abs(a))
    const otherBytes = largestFirst.slice(maxTopicsPerInterval).reduce((sum, [, bytes]) => sum + bytes, 0)
    const topics = new Map(largestFirst.slice(0, maxTopicsPerInterval))
    if (this.#intervals.push({ durationMs, topics, otherBytes }) > maxIntervals) this.#intervals.shift()
  }
}
