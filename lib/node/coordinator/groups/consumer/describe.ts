/** Handles ConsumerGroupDescribe. */
import type { ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponse } from '../requests.ts'
import type { Operation } from '../operation.ts'
import { heldPartitions } from '../reconciliation/group.ts'
import { assignorOf } from './target.ts'

/** The protocol codes of the member types. */
const memberTypes = { classic: 0, consumer: 1 } as const

/** Describes a consumer group. An unknown group, or a group of another type, gets GROUP_ID_NOT_FOUND. */
export function describeConsumerGroup(
  op: Operation,
  request: ConsumerGroupDescribeRequest,
): ConsumerGroupDescribeResponse {
  const { groupId } = request
  const group = op.groups.get(groupId)
  if (group?.kind !== 'consumer') {
    const message = group ? `Group ${groupId} is not a consumer group.` : `Group ${groupId} not found.`
    return {
      error: 'GROUP_ID_NOT_FOUND',
      errorMessage: message,
      groupState: '',
      groupEpoch: 0,
      assignmentEpoch: 0,
      assignorName: '',
      members: [],
    }
  }
  return {
    error: 'NONE',
    errorMessage: null,
    groupState: group.stateName,
    groupEpoch: group.epoch,
    assignmentEpoch: group.targetEpoch,
    assignorName: assignorOf(group, op.settingsOf(groupId)),
    members: Array.from(group.members, ([memberId, member]) => ({
      memberId,
      instanceId: member.instanceId,
      rackId: member.rackId,
      memberEpoch: group.currentOf(memberId).memberEpoch,
      clientId: member.clientId,
      clientHost: member.clientHost,
      subscribedTopicNames: member.subscribedTopicNames,
      subscribedTopicRegex: member.subscribedTopicRegex ?? '', // Kafka never sends null here
      assignment: heldPartitions(group.currentOf(memberId)),
      targetAssignment: group.targetOf(memberId),
      memberType: member.classic ? memberTypes.classic : memberTypes.consumer,
    })),
  }
}
