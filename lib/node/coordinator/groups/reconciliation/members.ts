/** Identifies, advances, replaces and removes the members of consumer groups and streams groups. */
import { assert } from '../../../../common/assert.ts'
import { ApiError } from '../../../../common/errors.ts'
import { markReached } from '../../../../common/mark.ts'
import type { Operation } from '../operation.ts'
import type { CurrentAssignment } from '../records.ts'
import { reportFinishedRebalance } from './epochs.ts'
import { awayEpoch, type ReconciledGroup, type ReconciledMember } from './group.ts'
import { cancelTimer, cancelTimers, type Expire, watchRevocation } from './member-timers.ts'
import { difference, isSameSet, isSubset, noPartitions, type PartitionSet } from './partition-set.ts'
import { reconcile, type ReconcileInput } from './reconcile.ts'

/** Returns the member that a request identifies. Throws UNKNOWN_MEMBER_ID, or FENCED_INSTANCE_ID if it was replaced. */
export function requireMember<Member extends ReconciledMember>(
  group: ReconciledGroup<Member>,
  memberId: string,
  instanceId: string | null,
): Member {
  if (instanceId !== null) {
    const holder = group.staticMemberId(instanceId)
    if (holder === undefined) throw new ApiError('UNKNOWN_MEMBER_ID', `Instance id ${instanceId} is unknown.`)
    if (holder !== memberId) {
      throw new ApiError(
        'FENCED_INSTANCE_ID',
        `Static member ${memberId} with instance id ${instanceId} was fenced by member ${holder}.`,
      )
    }
  }
  const member = group.members.get(memberId)
  if (!member) throw new ApiError('UNKNOWN_MEMBER_ID', `Member ${memberId} is not a member of group ${group.groupId}.`)
  return member
}

/**
 * Replaces a static member that has restarted, perhaps with a new id. It keeps its partitions, so that other members
 * are not affected. The member starts at epoch 0, and its first reconciliation advances it to the target epoch.
 */
export function replaceStaticMember(op: Operation, group: ReconciledGroup, oldId: string, memberId: string): void {
  const { groupId } = group
  const member = group.members.get(oldId)
  if (!member) return
  const { assigned } = group.currentOf(oldId)
  const target = group.targetOf(oldId)
  cancelTimers(op, group, oldId)
  if (oldId !== memberId) for (const record of group.memberTombstones(oldId)) op.apply(record)
  op.apply(group.memberRecord(memberId, member))
  op.apply({ kind: group.recordKinds.target, groupId, memberId, value: { partitions: target } })
  op.apply({
    kind: group.recordKinds.current,
    groupId,
    memberId,
    value: { memberEpoch: 0, previousMemberEpoch: 0, state: 'stable', assigned, pendingRevocation: noPartitions },
  })
}

/** Returns the error for a member that joins with the instance id of an active member. */
export function unreleasedInstance(memberId: string, instanceId: string, holder: string): ApiError {
  return new ApiError(
    'UNRELEASED_INSTANCE_ID',
    `Static member ${memberId} with instance id ${instanceId} cannot join the group because the instance id is owned by ${holder} member.`,
  )
}

/** Throws FENCED_MEMBER_EPOCH unless the member may continue with the epoch that it has sent. */
export function checkEpoch(
  group: ReconciledGroup,
  memberId: string,
  received: number,
  owned: PartitionSet | undefined,
): void {
  const { memberEpoch, previousMemberEpoch, assigned } = group.currentOf(memberId)
  if (received === memberEpoch) return
  // The response with the new epoch may have been lost. The retry is safe if the member owns only partitions that are
  // still assigned to it.
  if (received < memberEpoch && received === previousMemberEpoch && owned !== undefined && isSubset(owned, assigned))
    return
  throw new ApiError(
    'FENCED_MEMBER_EPOCH',
    `The ${group.kind} group member has a ${received > memberEpoch ? 'greater' : 'smaller'} member epoch (${received}) than the one \
known by the group coordinator (${memberEpoch}). The member must abandon all its partitions and rejoin.`,
  )
}

/** Moves a member one step towards its target, and stores the result if it has changed. */
export function advanceMember(
  op: Operation,
  group: ReconciledGroup,
  memberId: string,
  input: Omit<ReconcileInput, 'current' | 'targetEpoch'>,
  expire: Expire,
): void {
  const current = group.currentOf(memberId)
  const next = reconcile({ ...input, current, targetEpoch: group.targetEpoch })
  if (isSameAssignment(current, next)) return
  for (const { topicId, partitions } of difference(next.assigned, current.assigned))
    assert(
      partitions.every((partition) => input.isFree(topicId, partition)),
      'a partition must be revoked from its owner before it is assigned to another member',
    )
  op.apply({ kind: group.recordKinds.current, groupId: group.groupId, memberId, value: next })
  if (next.state === 'unrevokedPartitions') markReached('a member must revoke partitions')
  watchRevocation(op, group, memberId, expire)
  reportFinishedRebalance(op, group)
}

function isSameAssignment(a: CurrentAssignment, b: CurrentAssignment): boolean {
  return (
    a === b ||
    (a.memberEpoch === b.memberEpoch &&
      a.previousMemberEpoch === b.previousMemberEpoch &&
      a.state === b.state &&
      isSameSet(a.assigned, b.assigned) &&
      isSameSet(a.pendingRevocation, b.pendingRevocation))
  )
}

/** Keeps a static member's assignment until it returns or its session expires. Its pending revocations are complete. */
export function markAway(op: Operation, group: ReconciledGroup, memberId: string): void {
  cancelTimer(op, group, memberId, 'revocation')
  op.apply({
    kind: group.recordKinds.current,
    groupId: group.groupId,
    memberId,
    value: { ...group.currentOf(memberId), memberEpoch: awayEpoch, state: 'stable', pendingRevocation: noPartitions },
  })
}

/** Frees a member's partitions immediately, because a member that has timed out must consider itself fenced. */
export function deleteMember(op: Operation, group: ReconciledGroup, memberId: string): void {
  cancelTimers(op, group, memberId)
  for (const record of group.memberTombstones(memberId)) op.apply(record)
}
