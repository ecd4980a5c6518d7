/** Reads offset ranges of partitions, either up to their current end or continuously. */
import type { Millis, Offset, Timestamp } from '../../common/ids.ts'
import { baseOffset, nextOffset } from '../../common/record-batch.ts'
import { parseTime } from '../../common/time-text.ts'
import { startsOfLast } from '../admin/last-records.ts'
import { earliestTimestamp, type Isolation, latestTimestamp, listOffsets } from '../admin/offsets.ts'
import type { Cluster } from '../cluster.ts'
import { ResponseError } from '../errors.ts'
import { type NamedPartition, partitionKey } from '../topic-partition.ts'
import { Fetcher } from './fetcher.ts'
import { truncationText } from './consumer-options.ts'
import { decodedBatch, forgetBytes, type FetchedBatch, type RecordChunk } from './fetched-batches.ts'
import { turnsOf } from '../../io/shared-loop.ts'

/** Where to start in each partition; `last` counts readable records back from the end. */
export type Start =
  | { readonly kind: 'beginning' }
  | { readonly kind: 'last'; readonly count: number }
  | { readonly kind: 'offset'; readonly offset: Offset }
  | { readonly kind: 'time'; readonly timestamp: Timestamp }

/**
 * Integers at or above this value are treated as timestamps (September 2001 in milliseconds). No log has offsets this
 * large.
 */
const firstTimestamp = 1e12

/**
 * Parses `beginning`, `end`, `-10` (the last ten records of each partition), an offset, or a time. Returns undefined
 * for anything else.
 */
export function parseStart(text: string, nowMs: Timestamp): Start | undefined {
  if (['beginning', 'start', 'earliest'].includes(text)) return { kind: 'beginning' }
  if (['end', 'latest'].includes(text)) return { kind: 'last', count: 0 }
  if (/^-\d+$/.test(text)) return { kind: 'last', count: -Number(text) }
  if (/^\d+$/.test(text) && Number(text) < firstTimestamp) return { kind: 'offset', offset: Number(text) }
  const timestamp = parseTime(text, nowMs)
  return timestamp === undefined || Number.isNaN(timestamp) ? undefined : { kind: 'time', timestamp }
}

/** The offset range [from, to) of a partition. */
export interface Range extends NamedPartition {
  readonly from: Offset
  readonly to: Offset
}

/**
 * Returns the full current range of each partition, waiting for leaders if necessary. Throws ResponseError and
 * ClientError.
 */
export async function wholeRanges(
  cluster: Cluster,
  partitions: readonly NamedPartition[],
  timeoutMs: Millis,
  isolation: Isolation = 'readCommitted',
): Promise<readonly Range[]> {
  const listAll = (timestamp: Timestamp) =>
    listOffsets(
      cluster,
      partitions.map(({ topic, partition }) => ({ topic, partition, timestamp })),
      timeoutMs,
      isolation,
    )
  const [starts, ends] = await Promise.all([listAll(earliestTimestamp), listAll(latestTimestamp)])
  return starts.map(({ topic, partition, offset }, index) => ({
    topic,
    partition,
    from: offset,
    to: ends[index]?.offset ?? offset,
  }))
}

/** Moves the start of each range to `start`, which may leave the range empty. Throws ResponseError and ClientError. */
export async function rangesFrom(
  cluster: Cluster,
  ranges: readonly Range[],
  start: Start,
  timeoutMs: Millis,
  isolation: Isolation = 'readCommitted',
): Promise<readonly Range[]> {
  const offsets = await startOffsets(cluster, ranges, start, timeoutMs, isolation)
  return ranges.map((range, index) => ({
    ...range,
    from: Math.min(Math.max(offsets[index] ?? range.to, range.from), range.to),
  }))
}

/** Ends each range before `end`, which may leave the range empty. Throws ResponseError and ClientError. */
export async function rangesUntil(
  cluster: Cluster,
  ranges: readonly Range[],
  end: Start,
  timeoutMs: Millis,
  isolation?: Isolation,
): Promise<readonly Range[]> {
  const rests = await rangesFrom(cluster, ranges, end, timeoutMs, isolation)
  return ranges.map((range, index) => ({ ...range, to: rests[index]?.from ?? range.to }))
}

async function startOffsets(
  cluster: Cluster,
  ranges: readonly Range[],
  start: Start,
  timeoutMs: Millis,
  isolation: Isolation,
): Promise<readonly Offset[]> {
  switch (start.kind) {
    case 'beginning':
      return ranges.map(({ from }) => from)
    case 'last':
      return startsOfLast(cluster, ranges, start.count, timeoutMs, isolation)
    case 'offset':
      return ranges.map(() => start.offset)
    case 'time': {
      const queries = ranges.map(({ topic, partition }) => ({ topic, partition, timestamp: start.timestamp }))
      return (await listOffsets(cluster, queries, timeoutMs)).map(({ offset }) => (offset < 0 ? Infinity : offset))
    }
  }
}

/** How long to retry before reporting an unavailable broker. */
const retryTimeoutMs: Millis = 60_000
/**
 * Fetches for many partitions are expensive, so the long-poll time grows by this much per partition, within the bounds
 * below.
 */
const waitEachMs: Millis = 2
const leastWaitMs: Millis = 500
const mostWaitMs: Millis = 5000
/**
 * Yields batches up to the end of each range, or indefinitely with `follow`, until `ended` is aborted. Use a dedicated
 * `Cluster`: brokers respond in order, so other fetches would wait behind these long polls.
 */
export async function* readBatches(
  cluster: Cluster,
  ranges: readonly Range[],
  follow: boolean,
  ended?: AbortSignal,
  isolation: Isolation = 'readCommitted',
): AsyncGenerator<FetchedBatch> {
  const active = follow ? ranges : ranges.filter(({ from, to }) => from < to)
  const ends = new Map(active.map((range) => [partitionKey(range), follow ? Infinity : range.to]))
  const consumer = new Fetcher(cluster, {
    isolation,
    retryTimeoutMs,
    maxWaitMs: follow ? Math.min(mostWaitMs, Math.max(leastWaitMs, active.length * waitEachMs)) : leastWaitMs,
    onTruncation: (truncation) => {
      // The end offset was chosen before the truncation, so the range may now cover different records or none.
      if (!follow) throw new ResponseError('OFFSET_OUT_OF_RANGE', '', truncationText(truncation))
    },
  })
  const close = (): void => consumer.close()
  ended?.addEventListener('abort', close)
  try {
    if (ended?.aborted === true) return
    consumer.assign(active.map(({ topic, partition, from }) => ({ topic, partition, offset: from })))
    const turns = turnsOf(cluster.deps)
    while (ends.size > 0) {
      const batch = await consumer.nextBatch()
      if (batch === undefined) return
      const to = ends.get(partitionKey(batch)) ?? 0
      // After compaction, the next batch may start beyond the end of the range.
      if (baseOffset(batch.bytes) < to) yield { ...batch, to }
      if (nextOffset(batch.bytes) >= to) {
        ends.delete(partitionKey(batch))
        consumer.unassign(batch.topic, batch.partition)
      }
      forgetBytes(batch)
      if (turns.mustYield('reading records')) await turns.next('reading records')
    }
  } finally {
    ended?.removeEventListener('abort', close)
    consumer.close()
  }
}

/** Like `readBatches`, but yields decoded records. */
export async function* readRanges(...args: Parameters<typeof readBatches>): AsyncGenerator<RecordChunk> {
  for await (const batch of readBatches(...args)) yield await decodedBatch(batch)
}
