/** What a leader knows of one follower: its offset, which broker epoch reported it, and when it was last caught up. */
import type { BrokerEpoch, Millis, NodeId, Offset, PartitionEpoch } from '../../common/ids.ts'
import type { FetchPosition } from './fetch-messages.ts'

/** One follower in one leader epoch. */
export interface FollowerProgress {
  readonly id: NodeId
  /** Broker epoch of the last fetch; -1 before the first in this leader epoch. */
  brokerEpoch: BrokerEpoch
  /** The newest partition epoch that the follower has reported. */
  partitionEpoch: PartitionEpoch
  /** Exclusive; -1 before the first fetch. Invariant: never decreases while broker and partition epoch stay. */
  heldEndOffset: Offset
  /** The log start that the follower has flushed; -1 before the first fetch. */
  logStartOffset: Offset
  /** Broker epoch of the process that fetched with an empty log, and so has all its records from this leader; or -1. */
  emptyInEpoch: BrokerEpoch
  /** When the follower last held everything the leader had at that time. */
  caughtUpAt: Millis
  /**
   * The leader's log ended at `endOffset` at the time `at`: a follower that reaches the offset was caught up at that
   * time. Undefined while it holds everything.
   */
  mark: { readonly endOffset: Offset; readonly at: Millis } | undefined
}

/** A follower that has not fetched yet. An in-sync one gets the full lag time before it counts as late. */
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
  const held = Math.min(position.heldEndOffset, position.fetchOffset)
  const { partitionEpoch } = position
  const start = position.heldStartOffset ?? position.logStartOffset
  if (
    brokerEpoch > progress.brokerEpoch ||
    (brokerEpoch === progress.brokerEpoch && partitionEpoch > progress.partitionEpoch)
  ) {
    // A new process, maybe with another disk (KAFKA-12181), or a replica that was removed and added again: it may hold
    // less.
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

/** Under constant load a follower never quite reaches the end, so marks measure how far it is behind in time. */
function updateCaughtUp(progress: FollowerProgress, endOffset: Offset, now: Millis): void {
  if (progress.heldEndOffset >= endOffset) {
    progress.caughtUpAt = now
    progress.mark = undefined
  } else if (progress.mark === undefined || progress.heldEndOffset >= progress.mark.endOffset) {
    progress.caughtUpAt = Math.max(progress.caughtUpAt, progress.mark?.at ?? -Infinity)
    progress.mark = { endOffset, at: now }
  }
}

/**
 * The leader's log grew. A follower that held everything was caught up until now, so an idle partition needs no
 * messages to stay in sync.
 */
export function recordGrowth(progress: FollowerProgress, endOffset: Offset, now: Millis): void {
  if (progress.mark !== undefined || progress.heldEndOffset >= endOffset) return
  progress.caughtUpAt = now
  progress.mark = { endOffset, at: now }
}

/** Whether the follower holds everything, or did so at most `lagMs` (`replica.lag.time.max.ms`) ago. */
export function isCaughtUp(progress: FollowerProgress, endOffset: Offset, now: Millis, lagMs: Millis): boolean {
  return progress.heldEndOffset >= endOffset || now - progress.caughtUpAt <= lagMs
}
