/** Looks up the timestamp of the first record at or after an offset, to compute lag in time. */
import { Fetcher } from '../../../client/consumer/fetcher.ts'
import { type NamedPartition, partitionKey } from '../../../client/topic-partition.ts'
import type { Millis, Offset, Timestamp } from '../../../common/ids.ts'
import { addTo } from '../../../common/lists.ts'
import type { Kafka } from '../kafka.ts'

/** The next offset that a group will consume from a partition. */
export interface RecordPosition extends NamedPartition {
  readonly offset: Offset
}

/** The lookup timeout. Timestamps that are not found by then stay unknown. */
const searchMs: Millis = 1000
/** The cache size. Caching pays off because the offsets of stuck groups are looked up repeatedly. */
const maxCached = 10_000

/** A cache of record timestamps by offset. */
export class UnreadTimes {
  readonly #kafka: Kafka
  readonly #cache = new Map<string, Timestamp>()

  constructor(kafka: Kafka) {
    this.#kafka = kafka
  }

  /** Returns the cached timestamp, or undefined if `find` did not get it in time. */
  timeAt(position: RecordPosition): Timestamp | undefined {
    return this.#cache.get(keyOf(position))
  }

  /** Looks up the timestamps at these positions by fetching one batch for each. Never throws. */
  async find(positions: readonly RecordPosition[]): Promise<void> {
    const pending = new Map<string, RecordPosition[]>()
    for (const position of new Map(positions.map((candidate) => [keyOf(candidate), candidate])).values())
      if (this.timeAt(position) === undefined) addTo(pending, partitionKey(position), position)
    if (pending.size === 0) return
    if (this.#cache.size > maxCached) this.#cache.clear()
    const cluster = this.#kafka.connect()
    const consumer = new Fetcher(cluster, { partitionMaxBytes: 1, maxBufferedBytes: 1 })
    const limit = this.#kafka.deps.clock.after(searchMs, () => consumer.close())
    try {
      consumer.assign(Array.from(pending.values(), ([first]) => first as RecordPosition))
      while (pending.size > 0) {
        const chunk = await consumer.next()
        if (chunk === undefined) break
        const [record] = chunk.records
        const [position, next] = pending.get(partitionKey(chunk)) ?? []
        if (record === undefined || position === undefined) continue
        this.#cache.set(keyOf(position), record.timestamp)
        pending.get(partitionKey(chunk))?.shift()
        if (next === undefined) {
          pending.delete(partitionKey(chunk))
          consumer.unassign(chunk.topic, chunk.partition)
        } else consumer.seek(next, next.offset)
      }
    } catch {
      // Ignore the error. The lag in records is still useful without the lag in time.
    } finally {
      limit.cancel()
      consumer.close()
      cluster.close()
    }
  }
}

function keyOf({ topic, partition, offset }: RecordPosition): string {
  return `${topic}-${partition}@${offset}`
}
