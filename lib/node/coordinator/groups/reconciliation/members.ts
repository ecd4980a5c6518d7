/** Lookup of members by id and instance id, and replacement of static members. */
import { ApiError } from '../../../../common/errors.ts'
import type { ConsumerMember } from '../records.ts'
import type { Operation } from '../operation.ts'
import { noPartitions } from './partition-set.ts'
import { type ConsumerGroup, memberTombstones } from './group.ts'
import { cancelTimers } from './member-timers.ts'

/** Returns the member that a request identifies. Throws UNKNOWN_MEMBER_ID, or FENCED_INSTANCE_ID if it was replaced. */
export function requireMember(group: ConsumerGroup, memberId: string, instanceId: string | null): ConsumerMember {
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
export function replaceStaticMember(op: Operation, group: ConsumerGroup, oldId: string, memberId: string): void {
  const { groupId } = group
  const member = group.members.get(oldId)
  if (!member) return
  const { assigned } = group.currentOf(oldId)
  const target = group.targetOf(oldId)
  cancelTimers(op, group, oldId)
  if (oldId !== memberId) for (const record of memberTombstones(groupId, oldId)) op.apply(record)
  op.apply({ kind: 'consumerMember', groupId, memberId, value: member })
  op.apply({ kind: 'targetAssignmentMember', groupId, memberId, value: { partitions: target } })
  op.apply({
    kind: 'currentAssignment',
    groupId,
    memberId,
    value: { memberEpoch: 0, previousMemberEpoch: 0, state: 'stable', assigned, pendingRevocation: noPartitions },
  })
}
