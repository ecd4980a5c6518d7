/**
 * TransferLeadership (10000), version 0, a Samsa extension. Transfers the leadership of the metadata quorum to a voter,
 * and responds once there is a new leader.
 */
import { errorCode } from '../../../common/errors.ts'
import { transferLeadership } from '../../../protocol/schemas/10000-transfer-leadership.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { requireCluster } from '../security/authorization.ts'
import { controllerTimeoutOf } from './shared/controller-timeout.ts'

export function transferLeadershipApi({ quorum }: Services): ApiHandler {
  return defineApi({
    schema: transferLeadership,
    async handle({ voterId, timeoutMs }, context) {
      requireCluster(context, 'alter')
      const { leaderId, leaderEpoch } = await quorum.request(
        { kind: 'transferLeadership', id: voterId },
        controllerTimeoutOf(timeoutMs),
        context,
      )
      return { errorCode: 0, errorMessage: null, leaderId, leaderEpoch }
    },
    errorResponse: (_request, error, errorMessage) => ({ errorCode: errorCode(error), errorMessage }),
  })
}
