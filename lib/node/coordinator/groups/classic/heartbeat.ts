/** Handles heartbeats of a classic group. */
import type { ErrorName } from '../../../../common/errors.ts'
import type { HeartbeatRequest, OffsetCommitRequest } from '../requests.ts'
import type { Group } from '../registry.ts'
import type { Token } from '../../shard.ts'
import type { Operation } from '../operation.ts'
import { restartSession } from './rebalance.ts'

/** Restarts the member's session. During a rebalance, the response instructs the member to rejoin. */
export function heartbeatClassicGroup(
  op: Operation,
  group: Group | undefined,
  request: HeartbeatRequest,
  token: Token,
): void {
  op.reply(token, { error: processHeartbeat(op, group, request) }, 'now')
}

function processHeartbeat(op: Operation, group: Group | undefined, request: HeartbeatRequest): ErrorName {
  if (request.groupId === '') return 'INVALID_GROUP_ID'
  if (group?.kind !== 'classic') return 'UNKNOWN_MEMBER_ID'
  const error = group.checkMember(request.memberId, request.groupInstanceId)
  const member = group.members.get(request.memberId)
  if (error !== 'NONE' || !member) return error
  if (request.generationId !== group.generation) return 'ILLEGAL_GENERATION'
  restartSession(op, group, member, member.sessionTimeoutMs)
  return group.state === 'PreparingRebalance' ? 'REBALANCE_IN_PROGRESS' : 'NONE'
}

/** An offset commit counts as a heartbeat. */
export function restartSessionOnCommit(op: Operation, { groupId, memberId }: OffsetCommitRequest): void {
  const group = op.groups.get(groupId)
  if (group?.kind !== 'classic' || (group.state !== 'Stable' && group.state !== 'PreparingRebalance')) return
  const member = group.members.get(memberId)
  if (member) restartSession(op, group, member, member.sessionTimeoutMs)
}
