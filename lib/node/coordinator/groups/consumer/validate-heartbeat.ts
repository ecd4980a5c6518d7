/** Validation of ConsumerGroupHeartbeat, before any group is involved. Most messages are Kafka's. */
import { ApiError } from '../../../../common/errors.ts'
import type { ConsumerGroupHeartbeatRequest } from '../requests.ts'
import { awayEpoch, leavingEpoch } from '../reconciliation/group.ts'

/** Limits, in characters, that keep keys and records of `__consumer_offsets` small enough to be stored. */
const longestId = 10_000
const longestSubscription = 300_000

/** Validates the fields of a heartbeat. Throws INVALID_REQUEST or UNSUPPORTED_ASSIGNOR. */
export function validateHeartbeat(request: ConsumerGroupHeartbeatRequest, assignors: readonly string[]): void {
  const { memberEpoch, serverAssignor } = request
  checkIdentity(request)
  if (memberEpoch === 0) checkJoin(request)
  checkLengths(request)
  if (serverAssignor !== null && memberEpoch > leavingEpoch && !assignors.includes(serverAssignor)) {
    throw new ApiError(
      'UNSUPPORTED_ASSIGNOR',
      `ServerAssignor ${serverAssignor} is not supported. Supported assignors: ${assignors.join(', ')}.`,
    )
  }
}

type Identity = 'groupId' | 'memberId' | 'memberEpoch' | 'instanceId' | 'rackId' | 'bringsMemberId'

/** Throws INVALID_REQUEST unless the ids and the epoch of a heartbeat are valid. */
export function checkIdentity(request: Pick<ConsumerGroupHeartbeatRequest, Identity>): void {
  const { groupId, memberId, memberEpoch, instanceId, rackId, bringsMemberId } = request
  if (groupId === '') throw invalid("GroupId can't be empty.")
  if (instanceId === '') throw invalid("InstanceId can't be empty.")
  if (rackId === '') throw invalid("RackId can't be empty.")
  if (memberId === '' && (bringsMemberId || memberEpoch !== 0)) throw invalid("MemberId can't be empty.")
  if (memberEpoch < awayEpoch) throw invalid('MemberEpoch is invalid.')
  if (memberEpoch === awayEpoch && instanceId === null) throw invalid("InstanceId can't be null.")
}

function checkJoin(request: ConsumerGroupHeartbeatRequest): void {
  const { rebalanceTimeoutMs, topicPartitions, subscribedTopicNames, subscribedTopicRegex } = request
  if (rebalanceTimeoutMs === -1) throw invalid('RebalanceTimeoutMs must be provided in first request.')
  if (topicPartitions?.length !== 0) throw invalid('TopicPartitions must be empty when (re-)joining.')
  if (subscribedTopicNames === null && subscribedTopicRegex === null) {
    throw invalid('Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when (re-)joining.')
  }
}

/** Throws INVALID_REQUEST if the ids or the subscription of a heartbeat are too long to be stored. */
export function checkLengths({
  groupId,
  memberId,
  subscribedTopicNames,
}: Pick<ConsumerGroupHeartbeatRequest, 'groupId' | 'memberId' | 'subscribedTopicNames'>): void {
  if (groupId.length > longestId || memberId.length > longestId)
    throw invalid(`GroupId and MemberId can't be longer than ${longestId}.`)
  let length = 0
  for (const name of subscribedTopicNames ?? []) length += name.length
  if (length > longestSubscription)
    throw invalid(
      `SubscribedTopicNames can't be longer than ${longestSubscription} characters in total. Use a regular expression instead.`,
    )
}

function invalid(message: string): ApiError {
  return new ApiError('INVALID_REQUEST', message)
}
