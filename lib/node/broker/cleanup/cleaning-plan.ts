/**
 * Plans the compaction of a log like Kafka's cleaner. Only whole segments below the active segment are compacted, and
 * only if a large enough share of them is dirty, which means not compacted yet.
 */
import type { Millis, Offset, Timestamp } from '../../../common/ids.ts'
import type { LogSegment } from '../../../../storage/types.ts'

/** A log with `cleanup.policy=compact`. */
export interface CompactedLog {
  /** The segments, of which the last is the active segment. */
  readonly segments: readonly LogSegment[]
  /** First dirty offset; at least the log start. */
  readonly cleanedTo: Offset
  /** The last stable offset. Records at or above it are not compacted. */
  readonly lastStableOffset: Offset
  readonly minCompactionLagMs: Millis
  readonly maxCompactionLagMs: Millis
  readonly minCleanableDirtyRatio: number
}

/** The range of a log to compact, and how urgent that is. */
export interface CleaningPlan {
  /** The dirty range is [from, to). Its keys are collected, then everything below `to` is cleaned. */
  readonly from: Offset
  readonly to: Offset
  /** The fraction of the bytes below `to` that is dirty. */
  readonly dirtyRatio: number
  /** Whether the dirty ratio or `max.compaction.lag.ms` requires a compaction now. */
  readonly isNeeded: boolean
}

/** Plans the next compaction, if a log has dirty segments. `past` returns the timestamp of a record of an age. */
export function planCleaning(log: CompactedLog, past: (ageMs: Millis) => Timestamp): CleaningPlan | undefined {
  const { cleanedTo, segments } = log
  const isDirty = (segment: LogSegment): boolean => segment.endOffset > cleanedTo
  const isTooYoung = (segment: LogSegment): boolean =>
    log.minCompactionLagMs > 0 && segment.maxTimestamp > past(log.minCompactionLagMs)
  const closed = segments.slice(0, -1)
  const end = closed.findIndex(
    (segment) => segment.endOffset > log.lastStableOffset || (isDirty(segment) && isTooYoung(segment)),
  )
  const cleanable = end === -1 ? closed : closed.slice(0, end)
  const dirty = cleanable.filter(isDirty)
  const last = dirty.at(-1)
  const [total, dirtyBytes] = [bytesOf(cleanable), bytesOf(dirty)]
  if (last === undefined || dirtyBytes === 0) return undefined
  const dirtyRatio = dirtyBytes / total
  const isOverdue = dirty.some(
    ({ firstTimestamp }) => firstTimestamp > 0 && firstTimestamp < past(log.maxCompactionLagMs),
  )
  const from = Math.max(cleanedTo, segments[0]?.baseOffset ?? 0)
  return { from, to: last.endOffset, dirtyRatio, isNeeded: isOverdue || dirtyRatio > log.minCleanableDirtyRatio }
}

/**
 * Plans a compaction up to the end of the tombstones that a corrupt replica has purged, regardless of the segments and
 * the dirty ratio. That replica cannot use this log's batches while they may have the values that it has deleted.
 * The plan may end inside a batch.
 */
export function planRequestedCleaning(
  { cleanedTo, lastStableOffset }: Pick<CompactedLog, 'cleanedTo' | 'lastStableOffset'>,
  to: Offset,
): CleaningPlan | undefined {
  return cleanedTo < to && to <= lastStableOffset ? { from: cleanedTo, to, dirtyRatio: 1, isNeeded: true } : undefined
}

function bytesOf(segments: readonly LogSegment[]): number {
  return segments.reduce((sum, segment) => sum + segment.sizeBytes, 0)
}
