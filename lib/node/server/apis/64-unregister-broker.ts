/** UnregisterBroker (64), version 0: removes the registration of a broker that will not return. */
import { errorCode } from '../../../common/errors.ts'
import { unregisterBroker } from '../../../protocol/schemas/64-unregister-broker.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { requireCluster } from '../security/authorization.ts'
import { controllerTimeoutMs } from './shared/controller-timeout.ts'

export function unregisterBrokerApi({ quorum }: Services): ApiHandler {
  return defineApi({
    schema: unregisterBroker,
    async handle({ brokerId }, context) {
      requireCluster(context, 'alter')
      await quorum.request({ kind: 'unregisterBroker', brokerId }, controllerTimeoutMs, context)
      return { errorCode: 0, errorMessage: null }
    },
    errorResponse: (_request, error, errorMessage) => ({ errorCode: errorCode(error), errorMessage }),
  })
}
