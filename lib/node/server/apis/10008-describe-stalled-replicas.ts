/** DescribeStalledReplicas (10008), version 0, a Samsa extension. Lists the stalled followers of local leaders. */
import { ApiError, errorCode } from '../../../common/errors.ts'
import { describeStalledReplicas } from '../../../protocol/schemas/10008-describe-stalled-replicas.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { authorize } from '../security/authorization.ts'
import { messageOf } from './shared/error-messages.ts'

export function describeStalledReplicasApi({ broker }: Services): ApiHandler {
  return defineApi({
    schema: describeStalledReplicas,
    handle({ topic }, context) {
      if (!authorize(context, 'describe', { type: 'topic', name: topic }))
        throw new ApiError('TOPIC_AUTHORIZATION_FAILED', messageOf('TOPIC_AUTHORIZATION_FAILED'))
      return { errorCode: 0, replicas: broker.inspection.stalledReplicas().filter((stall) => stall.topic === topic) }
    },
    errorResponse: (_, error, errorMessage) => ({ errorCode: errorCode(error), errorMessage, replicas: [] }),
  })
}
