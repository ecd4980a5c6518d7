/** Handles LeaveGroup for a classic group, sent by the members themselves or by an administrator (KIP-345). */
import type { ErrorName } from '../../../../common/errors.ts'
import type { LeaveGroupRequest } from '../requests.ts'
import type { Group } from '../registry.ts'
import type { Token } from '../../shard.ts'
import type { Operation } from '../operation.ts'
import type { ClassicGroup } from './group.ts'
import { maybeCompleteJoin, deleteIfUnused, triggerRebalance, removeMember, removePendingMember } from './rebalance.ts'

/** Removes each member that the request lists, and returns an error code for each. */
export function leaveClassicGroup(
  op: Operation,
  existing: Group | undefined,
  request: LeaveGroupRequest,
  token: Token,
): void {
  if (request.groupId === '') return op.reply(token, { error: 'INVALID_GROUP_ID', members: [] }, 'now')
  const group = existing?.kind === 'classic' ? existing : undefined
  const before = group?.members.size ?? 0
  const members = request.members.map(({ memberId, groupInstanceId }) => ({
    memberId,
    groupInstanceId,
    error: group ? leave(op, group, memberId, groupInstanceId) : ('UNKNOWN_MEMBER_ID' as const),
  }))
  if (group && group.members.size < before) triggerRebalance(op, group)
  else if (group) {
    maybeCompleteJoin(op, group)
    deleteIfUnused(op, group)
  }
  op.reply(token, { error: 'NONE', members }, op.hasRecords ? 'committed' : 'now')
}

function leave(op: Operation, group: ClassicGroup, memberId: string, groupInstanceId: string | null): ErrorName {
  if (group.pendingMembers.has(memberId)) {
    removePendingMember(op, group, memberId)
    return 'NONE'
  }
  // Administrators identify static members by instance id only.
  const leaving = memberId === '' && groupInstanceId !== null ? (group.staticMemberId(groupInstanceId) ?? '') : memberId
  const error = group.checkMember(leaving, groupInstanceId)
  const member = group.members.get(leaving)
  if (error === 'NONE' && member) removeMember(op, group, member)
  return error
}
