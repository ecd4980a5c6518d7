/** DescribeThrottledClients (10006), version 0, a Samsa extension. Lists the clients that this node is throttling. */
import { errorCode } from '../../../common/errors.ts'
import { describeThrottledClients } from '../../../protocol/schemas/10006-describe-throttled-clients.ts'
import { requireCluster } from '../security/authorization.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'

export function describeThrottledClientsApi({ throttledClients, clock }: Services): ApiHandler {
  return defineApi({
    schema: describeThrottledClients,
    handle(_, context) {
      requireCluster(context, 'describeConfigs')
      const now = clock.monotonic()
      const clients = throttledClients
        .current()
        .map(({ user, clientId, quota, sinceMs }) => ({ user, clientId, quota, agoMs: Math.round(now - sinceMs) }))
      return { errorCode: 0, clients }
    },
    errorResponse: (_, error, errorMessage) => ({ errorCode: errorCode(error), errorMessage, clients: [] }),
  })
}
