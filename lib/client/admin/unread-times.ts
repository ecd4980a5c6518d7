/** Looks up the timestamp of the first record at or after an offset, to compute lag in time. */
import { inspectionRack } from '../../common/inspection.ts'
import { Fetcher } from '../consumer/fetcher.ts'
import { type NamedPartition, partitionKey } from '../topic-partition.ts'
import type { Millis, Offset, Timestamp } from '../../common/ids.ts'
import { addTo } from '../../common/lists.ts'
import type { Cluster } from '../cluster.ts'
import { type PartitionLag, totalLag } from './lag.ts'

/** The next offset that a group will consume from a partition. */
export interface RecordPosition extends NamedPartition {
  readonly offset: Offset
}

/** The lookup timeout. Timestamps that are not found by then stay unknown. */
const searchMs: Millis = 1000
/** The cache size. Caching pays off because the offsets of stuck groups are looked up repeatedly. */
const maxCached = 10_000

/** The number of partitions, highest lag first, that are searched for a group's oldest unread record. */
const agedPartitions = 5

/** A cache of record timestamps by offset. */
export class UnreadTimes {
  readonly #connect: () => Cluster
  readonly #cache = new Map<string, Timestamp>()

  /** `connect` opens a new client, which is closed after each lookup. */
  constructor(connect: () => Cluster) {
    this.#connect = connect
  }

  /** Returns the cached timestamp, or undefined if `find` did not get it in time. */
  timeAt(position: RecordPosition): Timestamp | undefined {
    return this.#cache.get(keyOf(position))
  }

  /** Returns the age of a group's oldest unread record, or null if `find` has not found it. */
  lagMsOf(partitions: readonly PartitionLag[], now: Timestamp): Millis | null {
    if (totalLag(partitions) === 0) return 0
    const times = unreadPositions(partitions).flatMap((position) => this.timeAt(position) ?? [])
    return times.length === 0 ? null : Math.max(0, now - Math.min(...times))
  }

  /** Looks up the timestamps at these positions by fetching one batch for each. Never throws. */
  async find(positions: readonly RecordPosition[]): Promise<void> {
    const pending = new Map<string, RecordPosition[]>()
    for (const position of new Map(positions.map((candidate) => [keyOf(candidate), candidate])).values())
      if (this.timeAt(position) === undefined) addTo(pending, partitionKey(position), position)
    if (pending.size === 0) return
    if (this.#cache.size > maxCached) this.#cache.clear()
    const cluster = this.#connect()
    const consumer = new Fetcher(cluster, { partitionMaxBytes: 1, maxBufferedBytes: 1, rackId: inspectionRack })
    const limit = cluster.deps.clock.after(searchMs, () => consumer.close())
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

/** Returns the next offset to be consumed in each of the partitions with the highest lag. */
export function unreadPositions(
  partitions: readonly PartitionLag[],
  count = agedPartitions,
): readonly RecordPosition[] {
  return partitions
    .filter(({ lag }) => (lag ?? 0) > 0)
    .sort((a, b) => (b.lag ?? 0) - (a.lag ?? 0))
    .slice(0, count)
    .map(({ topic, partition, committed, start }) => ({
      topic,
      partition,
      offset: Math.max(committed ?? 0, start ?? 0),
    }))
}

function keyOf({ topic, partition, offset }: RecordPosition): string {
  return `${topic}-${partition}@${offset}`
}
