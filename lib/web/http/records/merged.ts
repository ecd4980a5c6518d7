/**
 * Merges the records of all partitions by timestamp, one page at a time. Records of one partition always stay in offset
 * order, so pages have no gaps and no duplicates.
 */
import type { ConsumedRecord } from '../../../client/consumer/fetched-batches.ts'
import { Fetcher } from '../../../client/consumer/fetcher.ts'
import type { Range } from '../../../client/consumer/ranges.ts'
import type { Millis, Offset } from '../../../common/ids.ts'
import type { Clock } from '../../../common/deps.ts'
import type { Kafka } from '../kafka.ts'

/**
 * The number of offsets that the first read covers, per partition and in total. Each later read of a partition covers
 * four times as many offsets as the previous read.
 */
const firstCount = 4
const firstOfAll = 200
const growth = 4
const maxPageBytes = 32 * 1024 * 1024
/** A page needs only a few records of each partition at a time. */
const fetchLimits = { maxBytes: 2 << 20, partitionMaxBytes: 128 << 10, maxBufferedBytes: 1 }
/** The timeout for a leader's response. When it expires, the page is built from the other partitions. */
const leaderTimeoutMs: Millis = 2000
const maxWaitMs: Millis = 10

/** A record and its partition. */
export interface PlacedRecord {
  readonly partition: number
  readonly record: ConsumedRecord
}

/** The order of a page: newest first or oldest first. */
export type Direction = 'newest' | 'oldest'

/** A page of records. */
export interface RecordPage {
  readonly records: readonly PlacedRecord[]
  /**
   * Where the next page in the same direction starts: exclusive end offsets for `newest`, start offsets for `oldest`.
   */
  readonly next: ReadonlyMap<number, Offset>
  /** Whether there may be more records in this direction. */
  readonly hasMore: boolean
  /** Partitions whose leader did not respond. */
  readonly silent: readonly number[]
}

/** The merge state of one partition: its unread range, and the records that were read but are not on the page yet. */
interface Part {
  readonly partition: number
  from: Offset
  to: Offset
  count: number
  /** The buffered records, in the order of the page. */
  records: ConsumedRecord[]
  /** The position just past the last record that was put on the page. */
  next: Offset
}

/** Returns the number of bytes after which a page ends early. */
export function pageBytes({ memory }: Kafka): number {
  return Math.min(maxPageBytes, Math.floor(memory.limitBytes / 2))
}

/** Reads one page from these ranges of a single topic. Throws ResponseError and ClientError. */
export async function recordPage(
  kafka: Kafka,
  ranges: readonly Range[],
  direction: Direction,
  limit: number,
  ended: AbortSignal,
): Promise<RecordPage> {
  const isNewest = direction === 'newest'
  const count = Math.max(1, Math.min(firstCount, Math.floor(firstOfAll / ranges.length)))
  const parts = ranges.map(({ partition, from, to }): Part => ({
    partition,
    from,
    to,
    count,
    records: [],
    next: isNewest ? to : from,
  }))
  const silent = new Set<Part>()
  const records: PlacedRecord[] = []
  const cluster = kafka.connect()
  // Keep the fetch wait short, because a long poll would delay the next request on this connection.
  const open = (): Fetcher => new Fetcher(cluster, { isolation: 'readCommitted', maxWaitMs, ...fetchLimits })
  let consumer = open()
  const close = (): void => consumer.close()
  ended.addEventListener('abort', close)
  let bytes = 0
  const maxBytes = pageBytes(kafka)
  try {
    while (records.length < limit && !ended.aborted) {
      const unread = parts.filter((part) => part.from < part.to && !silent.has(part))
      const empty = unread.filter((part) => part.records.length === 0)
      if (empty.length > 0) {
        if (bytes >= maxBytes && records.length > 0) break
        // Refill all partitions in one request, since the others will run out soon too, unless the records are large.
        const toFill = bytes < maxBytes / 100 ? unread : empty
        const topic = ranges[0]?.topic ?? ''
        const filled = await fill({ consumer, clock: kafka.deps.clock, topic, isNewest }, toFill)
        bytes += filled.bytes
        if (filled.silent.length > 0) consumer = open()
        for (const part of filled.silent) silent.add(part)
        continue
      }
      const part = first(parts, isNewest)
      const record = part?.records.shift()
      if (part === undefined || record === undefined) break
      part.next = isNewest ? record.offset : record.offset + 1
      records.push({ partition: part.partition, record })
    }
  } finally {
    ended.removeEventListener('abort', close)
    consumer.close()
    cluster.close()
  }
  return {
    records,
    next: new Map(parts.map(({ partition, next }) => [partition, next])),
    hasMore: parts.some((part) => part.records.length > 0 || part.from < part.to),
    silent: Array.from(silent, ({ partition }) => partition),
  }
}

interface Reading {
  readonly consumer: Fetcher
  readonly clock: Clock
  readonly topic: string
  readonly isNewest: boolean
}

/** Returns the partition whose next record is the newest or the oldest. */
function first(parts: readonly Part[], isNewest: boolean): Part | undefined {
  let best: Part | undefined
  for (const part of parts) {
    const [next] = part.records
    const [bestRecord] = best?.records ?? []
    if (next === undefined) continue
    const isBetter =
      bestRecord === undefined ||
      (isNewest ? next.timestamp > bestRecord.timestamp : next.timestamp < bestRecord.timestamp)
    if (isBetter) best = part
  }
  return best
}

/** Reads the next records of these partitions. If a leader does not respond in time, the consumer is closed. */
async function fill(
  { consumer, clock, topic, isNewest }: Reading,
  parts: readonly Part[],
): Promise<{ readonly bytes: number; readonly silent: readonly Part[] }> {
  let isLate = false
  const waiting = new Map(
    parts.map((part) => {
      const { partition, from, to, count } = part
      const range = isNewest ? { from: Math.max(from, to - count), to } : { from, to: Math.min(to, from + count) }
      return [partition, { part, range, records: [] as ConsumedRecord[] }]
    }),
  )
  const limit = clock.after(leaderTimeoutMs, () => {
    isLate = true
    consumer.close()
  })
  let bytes = 0
  try {
    consumer.assign(Array.from(waiting, ([partition, { range }]) => ({ topic, partition, offset: range.from })))
    while (waiting.size > 0) {
      const chunk = await consumer.next()
      if (chunk === undefined) break
      const pending = waiting.get(chunk.partition)
      if (pending === undefined) continue
      const { part, range, records } = pending
      for (const record of chunk.records) {
        if (record.offset >= range.to) break
        records.push(record)
        bytes += (record.key?.length ?? 0) + (record.value?.length ?? 0)
      }
      if (chunk.nextOffset < range.to) continue
      waiting.delete(chunk.partition)
      consumer.unassign(topic, chunk.partition)
      part.records.push(...(isNewest ? records.reverse() : records))
      part.count *= growth
      if (isNewest) part.to = range.from
      else part.from = range.to
    }
  } finally {
    limit.cancel()
  }
  return { bytes, silent: isLate ? Array.from(waiting.values(), ({ part }) => part) : [] }
}
