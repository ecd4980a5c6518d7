/** A leader's view of one follower: its offset, the broker epoch that reported it, and when it was last caught up. */
import { assert } from '../../common/assert.ts'
import type { BrokerEpoch, Millis, NodeId, Offset, PartitionEpoch } from '../../common/ids.ts'
import { markReached } from '../../common/mark.ts'
import type { FetchPosition } from './fetch-messages.ts'

/** One follower in one leader epoch. */
export interface FollowerProgress {
  readonly id: NodeId
  /** The broker epoch of the last fetch, or -1 before the first fetch in this leader epoch. */
  brokerEpoch: BrokerEpoch
  /** The newest partition epoch that the follower has reported. */
  partitionEpoch: PartitionEpoch
  /**
   * The end (exclusive) of the records that the follower has acknowledged, or -1 before its first fetch. Invariant: it
   * never decreases while the broker epoch and the partition epoch stay the same.
   */
  heldEndOffset: Offset
  /** The log start that the follower has flushed; -1 before the first fetch. */
  logStartOffset: Offset
  /**
   * The broker epoch in which the follower fetched with an empty log, or -1. In that epoch, all its records have come
   * from this leader.
   */
  emptyInEpoch: BrokerEpoch
  /** The last time at which the follower had all records that the leader had. */
  caughtUpAt: Millis
  /** The last time at which the follower acknowledged further records. */
  advancedAt: Millis
  /**
   * Records that the leader's log ended at `endOffset` at time `at`. A follower that reaches this offset was caught up
   * as of that time. Undefined while the follower has all records.
   */
  mark: { readonly endOffset: Offset; readonly at: Millis } | undefined
}

/**
 * Returns the progress of a follower that has not fetched yet. An ISR member gets the full lag time before it is
 * considered lagging.
 */
export function initialProgress(id: NodeId, inSync: boolean, endOffset: Offset, now: Millis): FollowerProgress {
  const mark = { endOffset, at: now }
  return {
    id,
    brokerEpoch: -1,
    partitionEpoch: -1,
    heldEndOffset: -1,
    logStartOffset: -1,
    emptyInEpoch: -1,
    caughtUpAt: inSync ? now : -Infinity,
    advancedAt: -Infinity,
    mark,
  }
}

/** Records a fetch by a follower whose log is a prefix of the leader's; `endOffset` is the leader's stored end. */
export function recordFetch(
  progress: FollowerProgress,
  brokerEpoch: BrokerEpoch,
  position: FetchPosition,
  endOffset: Offset,
  now: Millis,
): void {
  assert(position.fetchOffset >= 0, 'a follower must fetch at a valid offset')
  const held = Math.min(position.heldEndOffset, position.fetchOffset)
  if (held > progress.heldEndOffset && progress.heldEndOffset >= 0) progress.advancedAt = now
  const { partitionEpoch } = position
  const start = position.heldStartOffset ?? position.logStartOffset
  if (
    brokerEpoch > progress.brokerEpoch ||
    (brokerEpoch === progress.brokerEpoch && partitionEpoch > progress.partitionEpoch)
  ) {
    // This is a new process, possibly with another disk (KAFKA-12181), or a replica that was removed and added again.
    // In either case it may have fewer records than before.
    if (progress.brokerEpoch >= 0 && brokerEpoch > progress.brokerEpoch)
      markReached('a restarted follower fetches', progress.id)
    progress.brokerEpoch = brokerEpoch
    progress.partitionEpoch = partitionEpoch
    progress.heldEndOffset = held
    progress.logStartOffset = start
  } else if (brokerEpoch === progress.brokerEpoch && partitionEpoch === progress.partitionEpoch) {
    // Requests may arrive out of order.
    progress.heldEndOffset = Math.max(progress.heldEndOffset, held)
    progress.logStartOffset = Math.max(progress.logStartOffset, start)
  } else return
  if (position.lastFetchedEpoch < 0) progress.emptyInEpoch = brokerEpoch
  updateCaughtUp(progress, endOffset, now)
}

/**
 * Updates the time at which the follower was caught up. Under constant load a follower never quite reaches the log end,
 * so marks are used to measure its lag in time.
 */
export function updateCaughtUp(progress: FollowerProgress, endOffset: Offset, now: Millis): void {
  if (progress.heldEndOffset >= endOffset) {
    progress.caughtUpAt = now
    progress.mark = undefined
  } else if (progress.mark === undefined || progress.heldEndOffset >= progress.mark.endOffset) {
    progress.caughtUpAt = Math.max(progress.caughtUpAt, progress.mark?.at ?? -Infinity)
    progress.mark = { endOffset, at: now }
  }
}

/**
 * Records that the leader's log has grown. A follower that had all records was caught up until now, so an idle
 * partition needs no messages to stay in sync.
 */
export function recordGrowth(progress: FollowerProgress, endOffset: Offset, now: Millis): void {
  if (progress.mark !== undefined || progress.heldEndOffset >= endOffset) return
  progress.caughtUpAt = now
  progress.mark = { endOffset, at: now }
}

/** Whether the follower has all records, or had them at most `lagMs` (`replica.lag.time.max.ms`) ago. */
export function isCaughtUp(progress: FollowerProgress, endOffset: Offset, now: Millis, lagMs: Millis): boolean {
  return progress.heldEndOffset >= endOffset || now - progress.caughtUpAt <= lagMs
}
