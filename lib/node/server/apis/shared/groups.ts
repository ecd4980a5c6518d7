/** Functions shared by the group APIs: caller identity, authorization and per-group errors. */
import type { AclOperation } from '../../../../common/acls.ts'
import { ApiError, errorCode, type ErrorName } from '../../../../common/errors.ts'
import type { Random } from '../../../../common/deps.ts'
import type { Caller } from '../../../coordinator/groups/requests.ts'
import type { TopicPartitions } from '../../../coordinator/groups/records.ts'
import type { MetadataImage } from '../../../metadata/image.ts'
import type { RequestContext } from '../../handler.ts'
import { authorize } from '../../security/authorization.ts'
import { messageOf } from './error-messages.ts'

/** Describes the caller to the coordinator, including a random id in case it becomes a new member. */
export function callerOf(context: RequestContext, random: Random): Caller {
  const { clientId, host, authorizer } = context
  return {
    clientId: clientId ?? '',
    // Kafka formats client addresses with a leading slash.
    clientHost: `/${host}`,
    randomId: random.uuid(),
    ...(authorizer === undefined
      ? {}
      : { mayDescribe: (name: string) => authorize(context, 'describe', { type: 'topic', name }) }),
  }
}

/** Throws GROUP_AUTHORIZATION_FAILED unless the operation is allowed. */
export function authorizeGroup(context: RequestContext, operation: AclOperation, groupId: string): void {
  if (!authorize(context, operation, { type: 'group', name: groupId }))
    throw new ApiError('GROUP_AUTHORIZATION_FAILED', messageOf('GROUP_AUTHORIZATION_FAILED'))
}

/** Throws INVALID_GROUP_ID for the empty id, which is valid only for groups that just store offsets. */
export function requireGroupId(groupId: string): void {
  if (groupId === '') throw new ApiError('INVALID_GROUP_ID', messageOf('INVALID_GROUP_ID'))
}

/** Runs `work` and maps an ApiError with `onError`, so that an error in one group does not fail the others. */
export async function catchApiError<T>(work: () => Promise<T>, onError: (error: ApiError) => T): Promise<T> {
  try {
    return await work()
  } catch (error) {
    if (error instanceof ApiError) return onError(error)
    throw error
  }
}

/** Copies data that outlives the request, because a view would keep the whole frame in memory. */
export function copyOf(bytes: Buffer): Buffer {
  const copy = Buffer.allocUnsafeSlow(bytes.length)
  bytes.copy(copy)
  return copy
}

/** Kafka has no message for these errors. */
const errorsWithoutMessage: readonly ErrorName[] = [
  'NOT_COORDINATOR',
  'COORDINATOR_NOT_AVAILABLE',
  'COORDINATOR_LOAD_IN_PROGRESS',
]

/** Builds the response to a failed heartbeat of a consumer, share or streams group. */
export function heartbeatFailure(error: ErrorName, message: string | null) {
  return {
    errorCode: errorCode(error),
    errorMessage: errorsWithoutMessage.includes(error) ? null : message,
    memberId: null,
    memberEpoch: 0,
    heartbeatIntervalMs: 0,
    assignment: null,
  }
}

/** Kafka's message for a group whose assignments include a topic that the client may not see. */
export const hiddenTopicsMessage = 'The group has described topic(s) that the client is not authorized to describe.'

/** Adds the topic names to a set of partitions, and omits deleted topics. */
export function withNames(assignment: readonly TopicPartitions[], { topicsById }: MetadataImage) {
  return assignment.flatMap(({ topicId, partitions }) => {
    const topicName = topicsById.get(topicId)?.name
    return topicName === undefined ? [] : [{ topicId, topicName, partitions }]
  })
}
