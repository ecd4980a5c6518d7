/**
 * ConsumerGroupHeartbeat (68), versions 0–1 (KIP-848).
 *
 * Members use this request to join a consumer group, to stay in it and to leave it. Returns UNSUPPORTED_VERSION unless
 * both `group.version` and `group.coordinator.rebalance.protocols` enable consumer groups.
 *
 * v1: clients generate their own member ids, and can subscribe with a regular expression.
 */
import { ApiError } from '../../../common/errors.ts'
import { hasConsumerGroups } from '../../controller/features.ts'
import { consumerGroupHeartbeat } from '../../../protocol/schemas/68-consumer-group-heartbeat.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { authorize } from '../security/authorization.ts'
import { authorizeGroup, callerOf, heartbeatFailure } from './shared/groups.ts'
import { messageOf } from './shared/error-messages.ts'

const firstVersionWithOwnMemberId = 1

export function consumerGroupHeartbeatApi({ broker, quorum, config, random }: Services): ApiHandler {
  return defineApi({
    schema: consumerGroupHeartbeat,
    async handle(request, context) {
      const isEnabled =
        hasConsumerGroups(quorum.image) && config['group.coordinator.rebalance.protocols'].includes('consumer')
      if (!isEnabled) throw new ApiError('UNSUPPORTED_VERSION', 'The consumer group protocol is disabled.')
      authorizeGroup(context, 'read', request.groupId)
      if (request.groupId === '') throw new ApiError('INVALID_REQUEST', "GroupId can't be empty.")
      const mayDescribe = (name: string): boolean => authorize(context, 'describe', { type: 'topic', name })
      if (request.subscribedTopicNames?.every(mayDescribe) === false)
        throw new ApiError('TOPIC_AUTHORIZATION_FAILED', messageOf('TOPIC_AUTHORIZATION_FAILED'))
      const heartbeat = {
        kind: 'consumerGroupHeartbeat',
        ...request,
        bringsMemberId: context.apiVersion >= firstVersionWithOwnMemberId,
      } as const
      const { error, assignment, ...member } = await broker.groups.handle(
        'consumerGroupHeartbeat',
        heartbeat,
        callerOf(context, random),
        context.signal,
      )
      if (error !== 'NONE') return heartbeatFailure(error, member.errorMessage)
      return {
        errorCode: 0,
        ...member,
        assignment: assignment === undefined ? null : { topicPartitions: assignment },
      }
    },
    errorResponse: (_request, error, message) => heartbeatFailure(error, message),
  })
}
