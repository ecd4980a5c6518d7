/**
 * The retention rules, as in Kafka's `deleteOldSegments`. Whole segments below the high watermark are deleted, oldest
 * first. A segment is deleted by size if the rest of the log still reaches `retention.bytes`, and by time if its newest
 * record is older than `retention.ms`.
 */
import type { Millis, Offset, Timestamp } from '../../../common/ids.ts'
import type { LogSegment } from '../../../../storage/types.ts'

/** The retention limits of one log. */
export interface RetentionLimits {
  /** The time limit and the size limit. -1 means unlimited. */
  readonly retentionMs: Millis
  readonly retentionBytes: number
  readonly highWatermark: Offset
  readonly now: Timestamp
  /** Returns when a segment was last written to. It is used for segments whose records have no timestamps. */
  readonly lastWritten: (segment: LogSegment) => Timestamp
}

/** The segments to delete. */
export interface Deletion {
  /** The new log start. */
  readonly to: Offset
  /** Whether the active segment is deleted too, in which case a new segment must be rolled first. */
  readonly includesActive: boolean
  /** The number of segments deleted by size, and the number of additional segments deleted by time. */
  readonly bySize: number
  readonly byTime: number
}

/** Plans which segments to delete. Returns undefined if there are none. */
export function planDeletion(segments: readonly LogSegment[], limits: RetentionLimits): Deletion | undefined {
  const bySize = countBySize(segments, limits)
  const byTime = countByTime(segments, bySize, limits)
  const last = segments[bySize + byTime - 1]
  if (last === undefined) return undefined
  return { to: last.endOffset, includesActive: bySize + byTime === segments.length, bySize, byTime }
}

function countBySize(segments: readonly LogSegment[], limits: RetentionLimits): number {
  if (limits.retentionBytes < 0) return 0
  let over = segments.reduce((sum, segment) => sum + segment.sizeBytes, 0) - limits.retentionBytes
  let count = 0
  for (const segment of segments) {
    over -= segment.sizeBytes
    if (over < 0 || !canDelete(segments, count, limits)) break
    count++
  }
  return count
}

function countByTime(segments: readonly LogSegment[], from: number, limits: RetentionLimits): number {
  if (limits.retentionMs < 0) return 0
  let count = 0
  for (; canDelete(segments, from + count, limits); count++) {
    const segment = segments[from + count] as LogSegment
    const newest = segment.maxTimestamp >= 0 ? segment.maxTimestamp : limits.lastWritten(segment)
    // A timestamp in the future prevents the deletion of its segment and all later segments.
    if (limits.now - newest <= limits.retentionMs) break
  }
  return count
}

/** Whether a segment may be deleted. It must be below the high watermark, and must not be an empty active segment. */
function canDelete(segments: readonly LogSegment[], index: number, { highWatermark }: RetentionLimits): boolean {
  const segment = segments[index]
  if (segment === undefined || segment.endOffset > highWatermark) return false
  return index < segments.length - 1 || segment.endOffset > segment.baseOffset
}
