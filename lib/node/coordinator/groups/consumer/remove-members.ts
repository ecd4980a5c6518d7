/** Removes members that leave, or that exceed their session timeout or rebalance timeout. */
import type { Operation } from '../operation.ts'
import { reportFinishedRebalance, startOffsetRetention } from '../reconciliation/epochs.ts'
import { extendSession } from '../reconciliation/member-timers.ts'
import { deleteMember } from '../reconciliation/members.ts'
import { downgrade, mayDowngrade } from './downgrade.ts'
import { maybeBumpEpoch } from './group-epoch.ts'
import type { ConsumerGroup } from './group.ts'
import { refreshRegexes } from './regexes.ts'

/** Removes members. If only classic members are left and the migration policy allows it, the group becomes classic. */
export function removeMembers(op: Operation, group: ConsumerGroup, memberIds: readonly string[]): void {
  for (const memberId of memberIds) deleteMember(op, group, memberId)
  if (mayDowngrade(op, group)) return downgrade(op, group)
  refreshRegexes(op, group)
  maybeBumpEpoch(op, group, true)
  reportFinishedRebalance(op, group)
  if (group.isEmpty) startOffsetRetention(op, group, op.settingsOf(group.groupId).consumerAssignmentIntervalMs)
}

/** Starts a member's session, or extends it after a heartbeat. */
export function restartSession(op: Operation, group: ConsumerGroup, memberId: string): void {
  const timeoutMs =
    group.members.get(memberId)?.classic?.sessionTimeoutMs ?? op.settingsOf(group.groupId).consumerSessionTimeoutMs
  extendSession(op, group, memberId, timeoutMs, (later) => removeMembers(later, group, [memberId]))
}
