/** Stores the group epoch and the target assignment of consumer groups and streams groups. */
import type { Millis } from '../../../../common/ids.ts'
import type { Operation } from '../operation.ts'
import type { TopicsView } from '../shard-types.ts'
import type { ReconciledGroup } from './group.ts'
import { isSameSet, type PartitionSet } from './partition-set.ts'

/** The epoch that precedes a new group's first epoch. */
export const firstEpoch = 1

/** Starts a rebalance. */
export function bumpEpoch(op: Operation, group: ReconciledGroup, hash: bigint): void {
  group.rebalanceStartedMs ??= op.now.monotonicMs
  const value = { epoch: Math.max(firstEpoch, group.epoch) + 1, metadataHash: hash }
  op.apply({ kind: group.recordKinds.group, groupId: group.groupId, value })
}

/** Whether the assignment interval has passed since the last target assignment. */
export function isAssignmentDue(op: Operation, group: ReconciledGroup, intervalMs: Millis): boolean {
  const passed = op.now.wallMs - group.targetTimestamp
  return passed >= intervalMs || passed < 0 // negative if the clock was set back
}

/** Stores the target assignment for the group epoch, as far as it has changed. */
export function storeTargets(op: Operation, group: ReconciledGroup, targets: ReadonlyMap<string, PartitionSet>): void {
  const { groupId, recordKinds, epoch } = group
  for (const [memberId, partitions] of targets) {
    if (group.hasTarget(memberId) && isSameSet(partitions, group.targetOf(memberId))) continue
    op.apply({ kind: recordKinds.target, groupId, memberId, value: { partitions } })
  }
  op.apply({
    kind: recordKinds.targetEpoch,
    groupId,
    value: { assignmentEpoch: epoch, assignmentTimestamp: op.now.wallMs },
  })
}

/**
 * Stores when the group became empty, so that a short stop does not expire the old commits of quiet partitions. The
 * target assignment is the only record with a time. That time is backdated, so that it delays no new member.
 */
export function startOffsetRetention(op: Operation, group: ReconciledGroup, assignmentIntervalMs: Millis): void {
  const { groupId, recordKinds, targetEpoch, targetTimestamp } = group
  const assignmentTimestamp = op.now.wallMs - assignmentIntervalMs
  if (assignmentTimestamp <= targetTimestamp || op.offsets.isEmpty(groupId)) return
  op.apply({ kind: recordKinds.targetEpoch, groupId, value: { assignmentEpoch: targetEpoch, assignmentTimestamp } })
}

/** Reports the end of a rebalance once all members have reached the group epoch. */
export function reportFinishedRebalance(op: Operation, group: ReconciledGroup): void {
  const { groupId, epoch, members, stateName, rebalanceStartedMs } = group
  if (rebalanceStartedMs === undefined || (stateName !== 'Stable' && stateName !== 'Empty')) return
  group.rebalanceStartedMs = undefined
  op.events.push({ groupId, epoch, members: members.size, ms: op.now.monotonicMs - rebalanceStartedMs })
}

/**
 * Computes a signed 64-bit hash of the names, ids and partition counts of the existing topics, independent of their
 * order. It is 0 without topics, and is compared only with earlier results of this function.
 */
export function metadataHash(names: Iterable<string>, topics: TopicsView): bigint {
  const lines: string[] = []
  for (const name of names) {
    const count = topics.partitionCount(name)
    const topicId = topics.topicId(name)
    if (count !== undefined && topicId !== undefined) lines.push(`${name} ${topicId} ${count}\n`)
  }
  if (lines.length === 0) return 0n
  return hashText(lines.sort().join(''))
}

/** Two multiplicative 32-bit hashes with different constants, mixed at the end. */
export function hashText(text: string): bigint {
  let [high, low] = [0x6a09e667, 0xbb67ae85 | 0]
  for (let index = 0; index < text.length; index++) {
    const unit = text.charCodeAt(index)
    high = Math.imul(high ^ unit, 0x9e3779b1)
    low = Math.imul(low ^ unit, 0x85ebca77)
  }
  high = Math.imul(high ^ (high >>> 16), 0xc2b2ae3d) ^ Math.imul(low ^ (low >>> 13), 0x27d4eb2f)
  low = Math.imul(low ^ (low >>> 16), 0xc2b2ae3d) ^ Math.imul(high ^ (high >>> 13), 0x27d4eb2f)
  return BigInt.asIntN(64, (BigInt(high >>> 0) << 32n) | BigInt(low >>> 0))
}
