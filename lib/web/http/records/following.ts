/** Tails a topic without gaps, including partitions that are added later or had no leader at the start. */
import type { RecordChunk } from '../../../client/consumer/fetched-batches.ts'
import type { Range, Start } from '../../../client/consumer/ranges.ts'
import { isTransient, shouldRetry } from '../../../client/errors.ts'
import type { Millis, Offset } from '../../../common/ids.ts'
import type { Kafka } from '../kafka.ts'
import { delay } from '../../../io/delay.ts'
import { only, rangesOf, readOnOwnClient, resumedRanges, type TopicRanges } from './reading.ts'
import type { MemoryHolder } from '../../../io/memory-pool.ts'

/** The interval between checks for new partitions. */
const partitionsMs: Millis = 5000
/** A topic that is still missing after this time is considered deleted, and not just being recreated. */
const deletedMs: Millis = 1000

/** The topic or partition to tail. */
export interface Followed {
  readonly topic: string
  readonly partition: number | undefined
  /**
   * The start position for partitions that initially had no leader. Partitions added later are read from the beginning.
   */
  readonly start: Start
  /** The offset or cursor to resume from. It takes precedence over `start`. */
  readonly after: string | undefined
  readonly silent: TopicRanges['silent']
}

/**
 * Yields records as they arrive, and keeps `positions` at each partition's next offset. Throws ResponseError and
 * ClientError.
 */
export async function* followRecords(
  kafka: Kafka,
  followed: Followed,
  positions: Map<number, Offset | null>,
  ended: AbortSignal,
  client: MemoryHolder,
): AsyncGenerator<RecordChunk> {
  const active = new Set(positions.keys())
  for (const { partition } of followed.silent) active.delete(partition)
  while (!ended.aborted) {
    const changed = new AbortController()
    const watching = newPartitions(kafka, followed, active, AbortSignal.any([changed.signal, ended]))
    const added = watching.finally(() => changed.abort())
    // Prevent an unhandled rejection if the reader fails before this promise is awaited.
    added.catch(() => undefined)
    const ranges = [...positions].flatMap(([partition, from]) =>
      from === null || !active.has(partition) ? [] : [{ topic: followed.topic, partition, from, to: from }],
    )
    if (ranges.length === 0) await watching
    try {
      for await (const chunk of readOnOwnClient(
        kafka,
        ranges,
        true,
        AbortSignal.any([changed.signal, ended]),
        client,
      )) {
        positions.set(chunk.partition, chunk.nextOffset)
        yield chunk
        if (changed.signal.aborted) break
      }
    } finally {
      changed.abort()
    }
    for (const { partition, from } of await added) {
      positions.set(partition, from)
      active.add(partition)
    }
  }
}

/**
 * Waits until there are more partitions to read, and resolves with them. Resolves with no partitions when
 * `stopped` is aborted. Throws ResponseError if the topic was deleted, since the reader would wait forever. Also throws
 * ClientError.
 */
async function newPartitions(
  kafka: Kafka,
  { topic, partition, start, after, silent }: Followed,
  active: ReadonlySet<number>,
  stopped: AbortSignal,
): Promise<readonly Range[]> {
  const isNew = (index: number): boolean => only(partition)(index) && !active.has(index)
  const isLate = (range: Range): boolean => silent.some((entry) => entry.partition === range.partition)
  let isMissing = false
  for (;;) {
    await delay(kafka.deps.clock, isMissing ? deletedMs : partitionsMs, stopped)
    if (stopped.aborted) return []
    try {
      const { ranges, ...rest } = await rangesOf(kafka, topic, isNew)
      isMissing = false
      if (ranges.length === 0) continue
      const late = await resumedRanges(kafka, { ...rest, ranges: ranges.filter(isLate) }, start, after)
      return [...late, ...ranges.filter((range) => !isLate(range))]
    } catch (error) {
      if (!isTransient(error) || (isMissing && !shouldRetry(error))) throw error
      isMissing = !shouldRetry(error)
    }
  }
}
