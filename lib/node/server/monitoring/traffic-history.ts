/** The client traffic of the last few minutes, by interval and topic. It costs an idle node nothing. */
import type { Clock } from '../../../common/deps.ts'
import type { Millis, Timestamp, TopicId } from '../../../common/ids.ts'
import { addTraffic, historyMs, noTraffic, type RecentTraffic, type TrafficCounts } from '../../../common/traffic.ts'

/** Intervals start at multiples of this length, so that the intervals of different nodes can be added up. */
const intervalMs: Millis = 5000
/** A completed interval keeps the counts of at most this many topics, choosing the busiest. */
const maxTopics = 100

interface Interval {
  readonly start: Timestamp
  readonly total: TrafficCounts
  readonly byTopic: ReadonlyMap<TopicId, TrafficCounts>
  readonly hasAllTopics: boolean
}

/** Records the traffic of one node. */
export class TrafficHistory {
  readonly #clock: Clock
  readonly #since: Timestamp
  readonly #complete: Interval[] = []
  #start: Timestamp = 0
  #current = new Map<TopicId, TrafficCounts>()

  constructor(clock: Clock) {
    this.#clock = clock
    this.#since = clock.now()
  }

  /** Counts a batch that was accepted after `latencyMs`. */
  produced(topicId: TopicId, records: number, bytes: number, latencyMs: Millis): void {
    const counts = this.#countsOf(topicId)
    counts.recordsIn += records
    counts.bytesIn += bytes
    counts.batches++
    counts.totalLatencyMs += latencyMs
    if (latencyMs > counts.maxLatencyMs) counts.maxLatencyMs = latencyMs
  }

  /** Counts records that were sent to a consumer. */
  fetched(topicId: TopicId, records: number, bytes: number): void {
    const counts = this.#countsOf(topicId)
    counts.recordsOut += records
    counts.bytesOut += bytes
  }

  /** Returns the complete intervals of one topic, or the sum of all topics for null. */
  describe(topicId: TopicId | null): RecentTraffic {
    this.#advance()
    const intervals = this.#complete.flatMap(({ start, total, byTopic, hasAllTopics }) => {
      const counts = topicId === null ? total : byTopic.get(topicId)
      if (counts !== undefined) return [{ start, isKnown: true, ...counts }]
      return hasAllTopics ? [] : [{ start, isKnown: false, ...noTraffic() }]
    })
    return { since: this.#since, until: this.#start, intervalMs, intervals }
  }

  #countsOf(topicId: TopicId): TrafficCounts {
    const elapsedMs = this.#clock.now() - this.#start
    if (elapsedMs < 0 || elapsedMs >= intervalMs) this.#advance()
    let counts = this.#current.get(topicId)
    if (counts === undefined) this.#current.set(topicId, (counts = noTraffic()))
    return counts
  }

  #advance(): void {
    const start = Math.floor(this.#clock.now() / intervalMs) * intervalMs
    if (start === this.#start) return
    if (this.#current.size > 0) this.#complete.push(completed(this.#start, this.#current))
    this.#current = new Map()
    this.#start = start
    // If the clock was set back, drop the intervals that are now in the future, or they would be recorded twice.
    while ((this.#complete.at(-1)?.start ?? -Infinity) >= start) this.#complete.pop()
    while ((this.#complete[0]?.start ?? Infinity) < start - historyMs) this.#complete.shift()
  }
}

function completed(start: Timestamp, byTopic: ReadonlyMap<TopicId, TrafficCounts>): Interval {
  const total = noTraffic()
  for (const counts of byTopic.values()) addTraffic(total, counts)
  if (byTopic.size <= maxTopics) return { start, total, byTopic, hasAllTopics: true }
  const busiest = [...byTopic].sort(([, a], [, b]) => b.bytesIn + b.bytesOut - a.bytesIn - a.bytesOut)
  return { start, total, byTopic: new Map(busiest.slice(0, maxTopics)), hasAllTopics: false }
}
