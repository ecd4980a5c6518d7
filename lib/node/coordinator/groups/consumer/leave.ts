/** Handles the ConsumerGroupHeartbeat of a member that leaves. */
import { ApiError } from '../../../../common/errors.ts'
import type { ConsumerGroupHeartbeatResponse, ConsumerGroupHeartbeatRequest } from '../requests.ts'
import type { Operation } from '../operation.ts'
import { noPartitions } from './partition-set.ts'
import { awayEpoch } from './group.ts'
import { requireMember } from './static-members.ts'
import { cancelTimer } from './member-timers.ts'
import { removeMembers } from './remove-members.ts'

/**
 * Removes a member; a static member may leave temporarily (epoch -2). Throws ApiError GROUP_ID_NOT_FOUND,
 * UNKNOWN_MEMBER_ID or FENCED_INSTANCE_ID.
 */
export function leave(op: Operation, request: ConsumerGroupHeartbeatRequest): ConsumerGroupHeartbeatResponse {
  const { groupId, memberId, memberEpoch, instanceId } = request
  const group = op.groups.get(groupId)
  if (group?.kind !== 'consumer') {
    throw new ApiError(
      'GROUP_ID_NOT_FOUND',
      group ? `Group ${groupId} is not a consumer group.` : `Group ${groupId} not found.`,
    )
  }
  requireMember(group, memberId, instanceId)
  if (memberEpoch === awayEpoch) {
    // The member keeps its assignment until it returns or its session expires. Its pending revocations are complete.
    const current = group.currentOf(memberId)
    cancelTimer(op, group, memberId, 'revocation')
    op.apply({
      kind: 'currentAssignment',
      groupId,
      memberId,
      value: { ...current, memberEpoch: awayEpoch, state: 'stable', pendingRevocation: noPartitions },
    })
  } else removeMembers(op, group, [memberId])
  return { error: 'NONE', errorMessage: null, memberId, memberEpoch, heartbeatIntervalMs: 0, assignment: undefined }
}
