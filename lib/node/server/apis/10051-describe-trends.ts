/**
 * DescribeTrends (10051), version 0, a Samsa extension. Returns the growth of this broker's replicas, for how long
 * other brokers have been fenced, and the node that is in maintenance mode.
 */
import { errorCode } from '../../../common/errors.ts'
import { describeTrends } from '../../../protocol/schemas/10051-describe-trends.ts'
import { nodesInMaintenance } from '../../controller/broker-state.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { authorize, requireCluster } from '../security/authorization.ts'

export function describeTrendsApi(services: Services): ApiHandler {
  return defineApi({
    schema: describeTrends,
    async handle(_, context) {
      requireCluster(context, 'describe')
      const { usableBytes } = await services.diskSpace()
      const growth = services.trends.diskGrowth()
      return {
        errorCode: 0,
        freeBytes: usableBytes,
        ...growth,
        topics: growth.topics.filter(({ name }) => authorize(context, 'describe', { type: 'topic', name })),
        absences: services.trends.absences(),
        inMaintenance: nodesInMaintenance(services.quorum.image),
      }
    },
    errorResponse: (_, error, errorMessage) => ({
      errorCode: errorCode(error),
      errorMessage,
      topics: [],
      absences: [],
      inMaintenance: [],
    }),
  })
}
