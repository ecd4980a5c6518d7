/** Handles the ConsumerGroupHeartbeat of a member that leaves. */
import { ApiError } from '../../../../common/errors.ts'
import type { ConsumerGroupHeartbeatResponse, ConsumerGroupHeartbeatRequest } from '../requests.ts'
import type { Operation } from '../operation.ts'
import { awayEpoch } from '../reconciliation/group.ts'
import { markAway, requireMember } from '../reconciliation/members.ts'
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
  if (memberEpoch === awayEpoch) markAway(op, group, memberId)
  else removeMembers(op, group, [memberId])
  return { error: 'NONE', errorMessage: null, memberId, memberEpoch, heartbeatIntervalMs: 0, assignment: undefined }
}
