/**
 * Decides whether a follower may truncate its log at its leader's request. It must not truncate if the leader is
 * missing records that it should have, which happens when a leader has started from an older copy of its disk.
 */
import type { LeaderEpoch, Offset, PartitionEpoch } from '../../common/ids.ts'
import { truncationFor } from './divergence.ts'
import type { FetchResult, LeaderLog } from './fetch-messages.ts'
import type { EpochEnd, EpochHistory, ReplicaLog } from './replica-log.ts'

/** A log whose epoch cache also knows where the gaps left by compaction end. */
export interface GuardedLog extends ReplicaLog {
  readonly epochs: EpochHistory & {
    readonly entries: readonly { readonly startOffset: Offset }[]
    endOffsetFor(epoch: LeaderEpoch, logEndOffset: Offset): EpochEnd | undefined
  }
}

/** A response that instructs a follower to remove records. */
export type TruncatingResult = Extract<FetchResult, { readonly kind: 'diverging' | 'outOfRange' }>

/** Records that a follower has, and that its leader should have too. */
export interface Conflict {
  /** The offset from which the leader asks the follower to remove its records. */
  readonly from: Offset
  /** Whether some of the records are below the follower's high watermark. If not, they may or may not be committed. */
  readonly isCommitted: boolean
  /**
   * The leader's partition epoch if the follower has all records that the leader has committed, and could therefore
   * replace the leader. Otherwise undefined.
   */
  readonly replaceableIn: PartitionEpoch | undefined
}

/** The state of a follower. */
export interface FollowerLog {
  readonly log: GuardedLog
  readonly highWatermark: Offset
  readonly isCompacted: boolean
  /**
   * True if the log has forked from the leader's log because of a restore. Any of its records may have been
   * acknowledged, since a high watermark is saved only periodically.
   */
  readonly isOtherHistory?: boolean
  /**
   * True if the log's last record predates a quorum recovery. The follower must then not replace the leader, because
   * groups have already resumed from the leader's log.
   */
  readonly isEarlierGeneration?: boolean
}

/** Returns the offset of the first record in an epoch above `epoch`, or the end of the log. */
export function nextEpochStart({ epochs, logEndOffset }: GuardedLog, epoch: LeaderEpoch): Offset {
  return epochs.endOffsetFor(epoch, logEndOffset)?.endOffset ?? epochs.entries[0]?.startOffset ?? logEndOffset
}

/** Returns the conflict that following `result` would cause, or undefined if the follower may truncate. */
export function conflictOf(follower: FollowerLog, result: TruncatingResult): Conflict | undefined {
  const { log, highWatermark, isCompacted } = follower
  const { leader } = result
  if (follower.isOtherHistory === true) return conflictOfHistories(log, result)
  // The leader has all these records, or has compacted them.
  if (result.kind === 'outOfRange' && result.missedTombstones === true) return undefined
  // A leader that runs an earlier release does not report its gaps, so a conflict cannot be distinguished from
  // compaction.
  if (leader === undefined && isCompacted) return undefined
  const to = result.kind === 'diverging' ? truncationFor(log, result).to : result.logStartOffset
  const from = Math.max(to, log.logStartOffset)
  if (from >= log.logEndOffset) return undefined
  const firstMissing = firstMissingOffset(log, result, from)
  if (follower.isEarlierGeneration === true) return firstMissing < log.logEndOffset ? unreplaceable(from) : undefined
  const isCommitted = firstMissing < highWatermark
  const replaceableIn = leader !== undefined && leader.highWatermark <= from ? leader.partitionEpoch : undefined
  if (isCommitted) return { from, isCommitted, replaceableIn }
  const isSuspect = leader !== undefined && replaceableIn !== undefined && continuesLeader(log, result, leader)
  return isSuspect ? { from, isCommitted, replaceableIn } : undefined
}

function conflictOfHistories(log: GuardedLog, result: TruncatingResult): Conflict | undefined {
  const from = Math.max(result.kind === 'diverging' ? truncationFor(log, result).to : 0, log.logStartOffset)
  return from < log.logEndOffset ? unreplaceable(from) : undefined
}

const unreplaceable = (from: Offset): Conflict => ({ from, isCommitted: true, replaceableIn: undefined })

/**
 * Returns the first offset that the leader is really missing, skipping offsets that compaction has removed from either
 * log.
 */
function firstMissingOffset(log: GuardedLog, result: TruncatingResult, from: Offset): Offset {
  const gapEnd = result.leader?.nextEpochStart ?? from
  if (result.kind === 'outOfRange') return Math.max(from, gapEnd)
  const firstRecord = from < result.endOffset ? Math.max(from, nextEpochStart(log, result.epoch)) : from
  return firstRecord < result.endOffset ? firstRecord : Math.max(firstRecord, gapEnd)
}

/**
 * Whether the log that the leader had at its election is a prefix of this log. The check applies only to a leader whose
 * disk may be outdated. If it holds, the follower is at least as complete as the leader. This protects committed
 * records above a high watermark that was not saved before a crash.
 */
function continuesLeader(log: GuardedLog, result: TruncatingResult, leader: LeaderLog): boolean {
  // A follower with a lower log start would resurrect deleted records.
  if (leader.unverifiedEnd < 0 || log.logStartOffset < leader.logStartOffset) return false
  if (result.kind === 'outOfRange') return leader.unverifiedEnd === leader.logStartOffset
  const own = log.epochs.recordsEndFor(result.epoch, log.logEndOffset)
  return result.endOffset === leader.unverifiedEnd && own?.epoch === result.epoch && own.endOffset >= result.endOffset
}
