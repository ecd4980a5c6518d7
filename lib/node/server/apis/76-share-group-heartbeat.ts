/**
 * ShareGroupHeartbeat (76), version 1 (KIP-932).
 *
 * Members use this request to join a share group, to stay in it and to leave it. Unlike in Kafka, the first response
 * already has an assignment, because it waits until the state of the partitions exists.
 */
import { ApiError } from '../../../common/errors.ts'
import { shareGroupHeartbeat } from '../../../protocol/schemas/76-share-group-heartbeat.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { authorize } from '../security/authorization.ts'
import { messageOf } from './shared/error-messages.ts'
import { authorizeGroup, callerOf, heartbeatFailure } from './shared/groups.ts'
import { requireMemberId, requireShareGroups } from './shared/share-groups.ts'

export function shareGroupHeartbeatApi(services: Services): ApiHandler {
  const { broker, random } = services
  return defineApi({
    schema: shareGroupHeartbeat,
    async handle(request, context) {
      requireShareGroups(services)
      authorizeGroup(context, 'read', request.groupId)
      const memberId = requireMemberId(request.memberId)
      if (
        request.subscribedTopicNames?.every((name) => authorize(context, 'describe', { type: 'topic', name })) === false
      )
        throw new ApiError('TOPIC_AUTHORIZATION_FAILED', messageOf('TOPIC_AUTHORIZATION_FAILED'))
      if (request.groupId === '') throw new ApiError('INVALID_REQUEST', "GroupId can't be empty.")
      const { memberEpoch, heartbeatIntervalMs, assignment } = await broker.share.groups.heartbeat(
        { kind: 'shareHeartbeat', ...request },
        callerOf(context, random),
      )
      return {
        errorCode: 0,
        memberId,
        memberEpoch,
        heartbeatIntervalMs,
        assignment: assignment === undefined ? null : { topicPartitions: assignment },
      }
    },
    errorResponse: (_request, error, message) => heartbeatFailure(error, message),
  })
}
