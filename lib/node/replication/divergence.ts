/**
 * Finds where two logs diverge, using leader epochs and never high watermarks (KIP-101, KIP-279, KIP-320). If
 * compaction left a gap between two epochs, the earlier epoch ends at its last record, because records that another log
 * has in the gap may never have been committed.
 */
import { isOtherHistory } from '../../common/epoch-ids.ts'
import type { LeaderEpoch, Offset } from '../../common/ids.ts'
import type { FetchPosition } from './fetch-messages.ts'
import type { EpochEnd, ReplicaLog } from './replica-log.ts'

/** A truncation of a follower's log. `reset` deletes all records; the empty log starts at `to`. */
export interface Truncation {
  readonly kind: 'truncate' | 'reset'
  readonly to: Offset
}

/** How a follower's log compares with the leader's. */
export type Comparison =
  /** The follower's log is a prefix of the leader's log. */
  | 'agrees'
  /** Everything left in the leader's log is newer than the follower's last record, so the logs cannot be compared. */
  | 'incomparable'
  /** The end of the leader's largest epoch that is not above the follower's last epoch. */
  | EpochEnd

/** The end of a follower's log. */
type LogEnd = Pick<FetchPosition, 'fetchOffset' | 'lastFetchedEpoch' | 'lastFetchedEpochId'>

/**
 * Returns the highest epoch that the leader's log may share with the follower's. An epoch with the same number but
 * another id is not shared: it was issued both before and after a restore.
 */
export function comparableEpoch(log: ReplicaLog, { lastFetchedEpoch, lastFetchedEpochId }: LogEnd): LeaderEpoch {
  const isOther = isOtherHistory(log.epochs.ids ?? [], lastFetchedEpoch, lastFetchedEpochId)
  return isOther ? lastFetchedEpoch - 1 : lastFetchedEpoch
}

/**
 * Compares the leader's log with the log of a follower. The follower's log ends at `fetchOffset`, which is at or above
 * the log start, with a record of `lastFetchedEpoch`, which is -1 if it has no records.
 */
export function compare(log: ReplicaLog, position: LogEnd): Comparison {
  const { fetchOffset, lastFetchedEpoch } = position
  if (lastFetchedEpoch < 0) return 'agrees'
  const end = log.epochs.recordsEndFor(comparableEpoch(log, position), log.logEndOffset)
  if (end === undefined) return 'incomparable'
  return end.epoch === lastFetchedEpoch && end.endOffset >= fetchOffset ? 'agrees' : end
}

/**
 * Returns how a follower must truncate, given the epoch end that the leader returned. The logs may diverge at an even
 * lower offset, in an epoch that only one of them has, and the next response reveals that. Each round removes records,
 * so the process terminates.
 */
export function truncationFor(log: ReplicaLog, end: EpochEnd): Truncation {
  const own = log.epochs.recordsEndFor(end.epoch, log.logEndOffset)
  const ownEnd = own === undefined ? log.logStartOffset : own.endOffset
  // If both logs have the epoch, they agree only up to the end of the epoch in the shorter log.
  const to = own === undefined || own.epoch === end.epoch ? Math.min(ownEnd, end.endOffset) : ownEnd
  return to <= log.logStartOffset ? { kind: 'reset', to } : { kind: 'truncate', to }
}
