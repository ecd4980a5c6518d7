/** The interfaces for finding and repairing corrupt batches. */
import type { EpochId } from '../lib/common/epoch-ids.ts'
import type { LeaderEpoch, Offset, Timestamp } from '../lib/common/ids.ts'

/** The offsets [from, to). */
export interface OffsetRange {
  readonly from: Offset
  readonly to: Offset
}

/** A fault that the verification of a log has found. Both offsets are -1 if it does not affect specific offsets. */
export interface LogFault extends OffsetRange {
  readonly fault: string
}

/** The result of verifying a part of a log. */
export interface VerifiedRange {
  readonly faults: readonly LogFault[]
  readonly bytes: number
  readonly endOffset: Offset
}

/** The position of the scrubber, which visits the logs in the order of their keys. */
export interface ScrubProgress {
  /** The next batch of the current pass, or null between two passes. */
  readonly next: { readonly key: string; readonly offset: Offset } | null
  /** The end of the last complete pass, or null if there has been none. */
  readonly completedAt: Timestamp | null
}

/** A range that a log needs, with the epochs by which another replica can tell that it has the same records there. */
export interface WantedRange extends OffsetRange {
  /** The epoch of the log's first known record at or after `from`. Logs are equal until either leaves that epoch. */
  readonly epoch: LeaderEpoch
  readonly epochId: EpochId
  /** The epoch of the record before the range if the log may have lost a truncation of that record, or else -1. */
  readonly previousEpoch: LeaderEpoch
  /** The log's `purgedTo`. A replica that has not compacted that far may have values that this log has deleted. */
  readonly purgedTo: Offset
}

/** How far a log has been compacted. See `PartitionLog` for the fields. */
export interface CompactionProgress {
  readonly cleanedTo: Offset
  readonly purgedTo: Offset
}

/** A replica's statement that only compaction has removed records from the range that it sends, and how far. */
export interface SourceCompaction extends CompactionProgress {
  /** The source has no other batches than the copies from the start of the wanted range up to this offset. */
  readonly coveredTo: Offset
  /** The end of the records that may have superseded others in the source, and the epoch of the last of them. */
  readonly committedTo: Offset
  readonly committedEpoch: LeaderEpoch
}

/** The batches that another replica has at the start of a range. The buffers must not be pooled. */
export interface Copies {
  readonly batches: readonly Buffer[]
  /** Undefined if the source does not compact its log, if its gaps have other causes, or if its release is too old. */
  readonly compaction?: SourceCompaction | undefined
}

/** Yields the copies of each other replica. */
export type CopiesOf = (wanted: WantedRange) => AsyncIterable<Copies>

/** The steps of an in-place repair. They change only its corrupt ranges, and reject with a StorageError. */
export interface LogRepair {
  /**
   * Verifies the corrupt ranges again, and replaces them as far as `copiesOf` yields batches that provably fit. While
   * `mayPurge` returns false, it accepts no copy from which the source may have removed a tombstone or a marker.
   */
  replaceBatches(copiesOf: CopiesOf, mayPurge: () => boolean): Promise<void>
  /** Makes a log that may have lost its last batches an ordinary, shorter log. */
  acceptEnd(): void
  /** Rebuilds the state of a damaged log from its batches if it has all of them again, so that it accepts appends. */
  restoreState(highWatermark: Offset): Promise<void>
}
