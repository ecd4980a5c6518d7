/** The durable state of one share group in one partition, and how an update is merged into it. */
import type { LeaderEpoch, Offset, TopicPartition } from '../../../../common/ids.ts'
import { noUnaccepted, type UnacceptedCounts } from '../../../../common/share-groups.ts'

/** The delivery states of a record, with Kafka's codes. An archiving record is waiting for its dead letter. */
export const deliveryStates = { available: 0, acquired: 1, acknowledged: 2, archiving: 3, archived: 4 } as const

/** Identifies a share partition: the progress of one share group in one partition. */
export interface ShareKey extends TopicPartition {
  readonly groupId: string
}

/** A range of offsets. As in Kafka's protocol for share groups, both ends are inclusive. */
export interface OffsetRange {
  readonly firstOffset: Offset
  readonly lastOffset: Offset
}

/** Consecutive offsets with the same delivery state and delivery count. */
export interface StateBatch extends OffsetRange {
  readonly deliveryState: number
  readonly deliveryCount: number
  /**
   * The attempts that ended without an acknowledgement while the member was also processing other records. Any of these
   * records may have crashed the member, so the attempts do not count against the delivery limit.
   */
  readonly excusedCount: number
}

/** The progress that the leader of a partition stores. */
export interface ShareProgress extends UnacceptedCounts {
  /** All records below this offset are finished. It is -1 until the first fetch applies `share.auto.offset.reset`. */
  readonly startOffset: Offset
  /** Ascending ranges at or above the start offset. Offsets that no range covers have never been delivered. */
  readonly stateBatches: readonly StateBatch[]
}

/** The stored state of a share partition. */
export interface ShareState extends ShareProgress {
  /** Changes when the group's offsets are reset or deleted, which fences the writes that are based on the old state. */
  readonly stateEpoch: number
  /** The highest leader epoch that has read or written the state. Older leaders are fenced. */
  readonly leaderEpoch: LeaderEpoch
}

/** The state that is reported for a share partition that does not exist. */
export const noState: ShareState = { stateEpoch: 0, leaderEpoch: 0, startOffset: -1, stateBatches: [], ...noUnaccepted }

/** Returns Kafka's coordinator key of a share partition, which also selects its partition of the state topic. */
export function shareKeyText({ groupId, topicId, partition }: ShareKey): string {
  return `${groupId}:${topicId}:${partition}`
}

/** Returns the number of offsets in a range. */
export function lengthOf({ firstOffset, lastOffset }: OffsetRange): number {
  return lastOffset - firstOffset + 1
}

/** Whether the group has nothing more to do for records in this state. */
export function isFinished({ deliveryState }: StateBatch): boolean {
  return deliveryState === deliveryStates.acknowledged || deliveryState === deliveryStates.archived
}

/** Counts the finished offsets at or above the start offset, or returns -1 if there is no start offset yet. */
export function finishedCount({ startOffset, stateBatches }: ShareProgress): number {
  if (startOffset < 0) return -1
  return stateBatches.reduce((sum, batch) => sum + (isFinished(batch) ? lengthOf(batch) : 0), 0)
}

/** Forgets the progress at and above `endOffset`, so that the records there are delivered. */
export function truncateProgress(state: ShareState, endOffset: Offset): ShareState {
  const stateBatches = state.stateBatches
    .filter(({ firstOffset }) => firstOffset < endOffset)
    .map((batch) => ({ ...batch, lastOffset: Math.min(batch.lastOffset, endOffset - 1) }))
  return { ...state, startOffset: Math.min(state.startOffset, endOffset), stateBatches }
}

/**
 * Merges an update into the stored progress. The result does not depend on the order of the updates, so a write that is
 * delayed or retried can never undo an acknowledgement.
 */
export function mergeProgress(stored: ShareProgress, update: ShareProgress): ShareProgress {
  const startOffset = Math.max(stored.startOffset, update.startOffset)
  return {
    startOffset,
    stateBatches: mergeBatches(stored.stateBatches, update.stateBatches, startOffset),
    deadLettered: Math.max(stored.deadLettered, update.deadLettered),
    discarded: Math.max(stored.discarded, update.discarded),
    expired: Math.max(stored.expired, update.expired),
  }
}

function mergeBatches(left: readonly StateBatch[], right: readonly StateBatch[], from: Offset): StateBatch[] {
  const merged: StateBatch[] = []
  let [leftIndex, rightIndex, position] = [0, 0, from]
  for (;;) {
    while ((left[leftIndex]?.lastOffset ?? Infinity) < position) leftIndex++
    while ((right[rightIndex]?.lastOffset ?? Infinity) < position) rightIndex++
    const candidates = [left[leftIndex], right[rightIndex]].filter((batch) => batch !== undefined)
    if (candidates.length === 0) return merged
    const firstOffset = Math.max(position, Math.min(...candidates.map((batch) => batch.firstOffset)))
    const ends = candidates.map((batch) => (batch.firstOffset > firstOffset ? batch.firstOffset - 1 : batch.lastOffset))
    const lastOffset = Math.min(...ends)
    const batch = candidates.filter((candidate) => candidate.firstOffset <= firstOffset).reduce(later)
    appendBatch(merged, { ...batch, firstOffset, lastOffset })
    position = lastOffset + 1
  }
}

/** Returns the batch that is further along in the life of a record. */
function later(a: StateBatch, b: StateBatch): StateBatch {
  const isDecided = (batch: StateBatch): number => Number(batch.deliveryState >= deliveryStates.acknowledged)
  const order =
    isDecided(a) - isDecided(b) ||
    a.deliveryCount - b.deliveryCount ||
    a.deliveryState - b.deliveryState ||
    a.excusedCount - b.excusedCount
  return order >= 0 ? a : b
}

/** Appends a batch to an ascending list, and joins it with the last batch if the two are adjacent and equal. */
export function appendBatch(batches: StateBatch[], batch: StateBatch): void {
  const last = batches.at(-1)
  const isContinued =
    last?.lastOffset === batch.firstOffset - 1 &&
    last.deliveryState === batch.deliveryState &&
    last.deliveryCount === batch.deliveryCount &&
    last.excusedCount === batch.excusedCount
  if (isContinued) batches[batches.length - 1] = { ...last, lastOffset: batch.lastOffset }
  else batches.push(batch)
}
