/**
 * The log as the replication core sees it. The core reads it on every call and keeps no copy. Its caller applies each
 * effect to the log before calling the core again, although the change may reach the disk later.
 */
import type { IdentifiedEpoch } from '../../common/epoch-ids.ts'
import type { LeaderEpoch, Offset } from '../../common/ids.ts'

/** A leader epoch and the exclusive end of its records. */
export interface EpochEnd {
  readonly epoch: LeaderEpoch
  readonly endOffset: Offset
}

/** The leader epochs in a log (KIP-101, KIP-279). */
export interface EpochHistory {
  /** Epoch of the last record; undefined in a log without records. */
  readonly latest: LeaderEpoch | undefined
  /** The ids of the latest epochs, as far as they are known. */
  readonly ids?: readonly IdentifiedEpoch[]
  /** The largest epoch that is not above `epoch`, with the end of its records; undefined if there is no such epoch. */
  recordsEndFor(epoch: LeaderEpoch, logEndOffset: Offset): EpochEnd | undefined
}

/** Invariant: logStartOffset ≤ storedEndOffset ≤ logEndOffset. */
export interface ReplicaLog {
  /** First readable offset. */
  readonly logStartOffset: Offset
  /** The log end offset (exclusive), including records that are still being written. */
  readonly logEndOffset: Offset
  /**
   * The end (exclusive) of the written records. They survive a crash of the process, and their offsets are never reused
   * in this epoch.
   */
  readonly storedEndOffset: Offset
  /**
   * The first offset that compaction has not cleaned, which is at least the log start. Records below it may have been
   * removed because newer records, also below this offset, supersede them.
   */
  readonly cleanedTo: Offset
  /** Compaction may have removed tombstones and transaction markers below this offset, here or on an earlier leader. */
  readonly purgedTo: Offset
  readonly epochs: EpochHistory
}
