/** The description of one segment file, in memory and in the index database. */
import type { Offset, Timestamp } from '../../lib/common/ids.ts'
import type { LogNumber } from '../leveldb/keys.ts'
import type { StoreLimits } from '../limits.ts'

/** The fields that determine the path of a segment file. */
export interface FileIdentity {
  readonly log: LogNumber
  /** Distinguishes the file from the file that it replaces. */
  readonly id: number
  /** The base offset of the first batch. */
  readonly from: Offset
}

/** A segment file. */
export interface SegmentFile extends FileIdentity {
  /** The end offset of the last batch (exclusive). */
  to: Offset
  /** The length of the file, or 0 if it is to be deleted. A saved length has been flushed. */
  bytes: number
  /** The number of batches, which may be too high after a truncation. */
  batches: number
  /** True if some batches of the file were deleted or compacted. See rewrite-policy.ts for when it is rewritten. */
  isStale: boolean
  /** The time at which the drain first found the file stale, or undefined if it has not yet. */
  staleSince: Timestamp | undefined
  /** The size of the log's batches in [from, to) if the file is stale, or undefined if the drain must compute it. */
  liveBytes: number | undefined
  /** True if the file may be longer than `bytes`, after a truncation or a failed write. */
  hasExcess: boolean
  /**
   * The component that may append to the file. A file of an earlier process has none, because an unreported writeback
   * error may have made its last page unwritable (see journal/failed-writes.ts).
   */
  writer: 'direct' | 'drain' | undefined
}

/** The stored form of a file: `from`, `to`, `bytes`, `batches`, `isStale` and `staleSince`, which 0.4.0 ignores. */
export type FileRecord = readonly [Offset, Offset, number, number, boolean, Timestamp?]

export function fileRecordOf({ from, to, bytes, batches, isStale, staleSince }: SegmentFile): FileRecord {
  return staleSince === undefined
    ? [from, to, bytes, batches, isStale]
    : [from, to, bytes, batches, isStale, staleSince]
}

export function restoreFile(log: LogNumber, id: number, record: FileRecord): SegmentFile {
  const [from, to, bytes, batches, isStale, staleSince] = record
  return { ...emptyFile({ log, id, from }, undefined), to, bytes, batches, isStale, staleSince }
}

/** Returns the entry for a file that has no batches yet. */
export function emptyFile({ log, id, from }: FileIdentity, writer: SegmentFile['writer']): SegmentFile {
  return {
    log,
    id,
    from,
    to: from,
    bytes: 0,
    batches: 0,
    isStale: false,
    staleSince: undefined,
    liveBytes: undefined,
    hasExcess: false,
    writer,
  }
}

/**
 * Whether a file can take one more batch. A file continues beyond its first segment only while it is small. Tiny
 * segments therefore share a file, and deleting a segment never requires copying much of the next one.
 */
export function hasRoom(
  { bytes, batches }: Pick<SegmentFile, 'bytes' | 'batches'>,
  isLaterSegment: boolean,
  { fileBytes, fileBatches, smallFileBytes }: StoreLimits,
): boolean {
  return bytes < fileBytes && batches < fileBatches && (!isLaterSegment || bytes < smallFileBytes)
}
