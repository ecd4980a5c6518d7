/** Handles DescribeGroups for one group. */
import { noBytes } from './protocols.ts'
import type { DescribeGroupRequest, DescribeGroupResponse } from '../requests.ts'
import type { Operation } from '../operation.ts'
import { metadataOf } from './group-record.ts'

/**
 * Describes a classic group. An unknown group, or a group of another type, is reported as Dead with GROUP_ID_NOT_FOUND.
 */
export function describeClassicGroup(op: Operation, request: DescribeGroupRequest): DescribeGroupResponse {
  const group = op.groups.get(request.groupId)
  if (group?.kind !== 'classic') {
    const message = group ? `Group ${request.groupId} is not a classic group.` : `Group ${request.groupId} not found.`
    return {
      error: 'GROUP_ID_NOT_FOUND',
      errorMessage: message,
      groupState: 'Dead',
      protocolType: '',
      protocolData: '',
      members: [],
    }
  }
  const isStable = group.state === 'Stable'
  return {
    error: 'NONE',
    errorMessage: null,
    groupState: group.stateName,
    protocolType: group.protocolTypeName,
    protocolData: isStable ? (group.protocolName ?? '') : '',
    // Metadata belongs to the selected protocol, which exists only in a stable group.
    members: Array.from(group.members.values(), (member) => ({
      memberId: member.memberId,
      groupInstanceId: member.groupInstanceId,
      clientId: member.clientId,
      clientHost: member.clientHost,
      memberMetadata: isStable ? metadataOf(member, group.protocolName) : noBytes,
      memberAssignment: member.assignment,
    })),
  }
}
