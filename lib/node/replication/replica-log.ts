/**
 * The log as the replication core sees it. The core reads it on every call and keeps no copy. Its caller carries out an
 * effect on the log before it calls the core again, so the log shows the effect from then on; the disk may follow
 * later.
 */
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
  /** The largest epoch that is not above `epoch`, with the end of its records; undefined if there is no such epoch. */
  recordsEndFor(epoch: LeaderEpoch, logEndOffset: Offset): EpochEnd | undefined
}

/** Invariant: logStartOffset ≤ storedEndOffset ≤ logEndOffset. */
export interface ReplicaLog {
  /** First readable offset. */
  readonly logStartOffset: Offset
  /** Exclusive; includes records that are still being written. */
  readonly logEndOffset: Offset
  /**
   * Exclusive end of the written records: they survive the death of the process, and their offsets are never reused in
   * this epoch.
   */
  readonly storedEndOffset: Offset
  /**
   * First offset that compaction has not cleaned; at least the log start. Records below may have been removed in favour
   * of later ones below it.
   */
  readonly cleanedTo: Offset
  /** Compaction may have removed tombstones and transaction markers below this offset, here or on an earlier leader. */
  readonly purgedTo: Offset
  readonly epochs: EpochHistory
}
