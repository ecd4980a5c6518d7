/** Handles SyncGroup for a classic group. The leader sends the assignment, and the other members wait for it. */
import { noBytes } from './protocols.ts'
import type { SyncGroupRequest, SyncGroupResponse } from '../requests.ts'
import type { Group } from '../registry.ts'
import type { ReplyWhen, Token } from '../../shard.ts'
import type { Operation } from '../operation.ts'
import type { ErrorName } from '../../../../common/errors.ts'
import type { ClassicGroup, ClassicMember } from './group.ts'
import { removePendingSync, reportFinishedRebalance, rejectAssignment, restartSession, syncError } from './rebalance.ts'
import { groupMetadataRecord } from './group-record.ts'

/** Responds with the member's assignment once that assignment is committed. */
export function syncClassicGroup(
  op: Operation,
  group: Group | undefined,
  request: SyncGroupRequest,
  token: Token,
): void {
  const respond = (syncResponse: SyncGroupResponse, when: ReplyWhen): void => op.reply(token, syncResponse, when)
  if (request.groupId === '') return respond(syncError('INVALID_GROUP_ID'), 'now')
  if (group?.kind !== 'classic') return respond(syncError('UNKNOWN_MEMBER_ID'), 'now')
  const error = checkSync(group, request)
  const member = group.members.get(request.memberId)
  if (error !== 'NONE' || !member) return respond(syncError(error), 'now')
  switch (group.state) {
    case 'Empty':
      return respond(syncError('UNKNOWN_MEMBER_ID'), 'now')
    case 'PreparingRebalance':
      return respond(syncError('REBALANCE_IN_PROGRESS'), 'now')
    case 'CompletingRebalance':
      if (member.awaitingSync !== undefined) op.reply(member.awaitingSync, syncError('REBALANCE_IN_PROGRESS'), 'now')
      member.awaitingSync = token
      removePendingSync(op, group, member.memberId)
      if (group.leader === member.memberId) storeAssignment(op, group, request)
      return
    case 'Stable':
      removePendingSync(op, group, member.memberId)
      restartSession(op, group, member, member.sessionTimeoutMs)
      return respond(syncResponse(group, member), 'committed')
  }
}

function checkSync(group: ClassicGroup, request: SyncGroupRequest): ErrorName {
  const error = group.checkMember(request.memberId, request.groupInstanceId)
  if (error !== 'NONE') return error
  if (request.generationId !== group.generation) return 'ILLEGAL_GENERATION'
  const differs = (requested: string | null, selected: string | undefined): boolean =>
    requested !== null && selected !== undefined && requested !== selected
  const isInconsistent =
    differs(request.protocolType, group.protocolType) || differs(request.protocolName, group.protocolName)
  return isInconsistent ? 'INCONSISTENT_GROUP_PROTOCOL' : 'NONE'
}

/**
 * Stores the leader's assignment. Members that it omits get an empty assignment. As in Kafka, an assignment that makes
 * the group's record too large is rejected.
 */
function storeAssignment(op: Operation, group: ClassicGroup, request: SyncGroupRequest): void {
  for (const member of group.members.values()) member.assignment = noBytes
  for (const { memberId, assignment } of request.assignments) {
    const member = group.members.get(memberId)
    if (member) member.assignment = assignment
  }
  if (!op.hasRoomFor([groupMetadataRecord(group)])) return rejectAssignment(op, group)
  group.transitionTo('Stable', op.now.wallMs)
  op.append(groupMetadataRecord(group))
  reportFinishedRebalance(op, group)
  for (const member of group.members.values()) {
    if (member.awaitingSync === undefined) continue
    op.reply(member.awaitingSync, syncResponse(group, member), 'committed')
    member.awaitingSync = undefined
    restartSession(op, group, member, member.sessionTimeoutMs)
  }
}

function syncResponse(group: ClassicGroup, member: ClassicMember): SyncGroupResponse {
  return {
    error: 'NONE',
    protocolType: group.protocolType ?? null,
    protocolName: group.protocolName ?? null,
    assignment: member.assignment,
  }
}
