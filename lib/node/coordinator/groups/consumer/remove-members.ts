/** Removes members that leave, or that exceed their session timeout or rebalance timeout. */
import type { Operation } from '../operation.ts'
import { downgrade, mayDowngrade } from './downgrade.ts'
import { maybeBumpEpoch, reportFinishedRebalance } from './group-epoch.ts'
import { type ConsumerGroup, memberTombstones } from './group.ts'
import { cancelTimers, postponeTimer, startTimer } from './member-timers.ts'
import { refreshRegexes } from './regexes.ts'

/**
 * Removes members and frees their partitions immediately, because a member that has timed out must consider itself
 * fenced. If only classic members are left and the migration policy allows it, the group becomes a classic group.
 */
export function removeMembers(op: Operation, group: ConsumerGroup, memberIds: readonly string[]): void {
  for (const memberId of memberIds) {
    cancelTimers(op, group, memberId)
    for (const record of memberTombstones(group.groupId, memberId)) op.apply(record)
  }
  if (mayDowngrade(op, group)) return downgrade(op, group)
  refreshRegexes(op, group)
  maybeBumpEpoch(op, group, true)
  reportFinishedRebalance(op, group)
  if (group.isEmpty) startOffsetRetention(op, group)
}

/**
 * Stores when the group became empty, so that a short stop does not expire the old commits of quiet partitions. The
 * target assignment is the only record with a time. That time is backdated, so that it delays no new member.
 */
function startOffsetRetention(op: Operation, { groupId, targetEpoch, targetTimestamp }: ConsumerGroup): void {
  const assignmentTimestamp = op.now.wallMs - op.settingsOf(groupId).consumerAssignmentIntervalMs
  if (assignmentTimestamp <= targetTimestamp || op.offsets.isEmpty(groupId)) return
  op.apply({ kind: 'targetAssignment', groupId, value: { assignmentEpoch: targetEpoch, assignmentTimestamp } })
}

/** Starts a member's session, or extends it after a heartbeat. */
export function restartSession(op: Operation, group: ConsumerGroup, memberId: string): void {
  const timeoutMs =
    group.members.get(memberId)?.classic?.sessionTimeoutMs ?? op.settingsOf(group.groupId).consumerSessionTimeoutMs
  if (postponeTimer(op, group, memberId, 'session', timeoutMs)) return
  startTimer(op, group, memberId, 'session', timeoutMs, (later) => removeMembers(later, group, [memberId]))
}

/**
 * A member that does not revoke its partitions within its rebalance timeout is removed, so that the partitions can be
 * reassigned.
 */
export function startRevocationTimeout(op: Operation, group: ConsumerGroup, memberId: string): void {
  const { memberEpoch } = group.currentOf(memberId)
  startTimer(op, group, memberId, 'revocation', group.members.get(memberId)?.rebalanceTimeoutMs ?? 0, (later) => {
    const current = group.currentOf(memberId)
    if (current.state === 'unrevokedPartitions' && current.memberEpoch === memberEpoch)
      removeMembers(later, group, [memberId])
  })
}
