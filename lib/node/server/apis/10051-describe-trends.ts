/**
 * DescribeTrends (10051), version 0, a Samsa extension. Returns the growth of this broker's replicas, for how long
 * other brokers have been fenced, the node that is in maintenance mode, and recent possible losses of records.
 */
import { isToolClient } from '../../../common/client-faults.ts'
import { isRepeated } from '../../../common/client-rejections.ts'
import { errorCode } from '../../../common/errors.ts'
import { describeTrends } from '../../../protocol/schemas/10051-describe-trends.ts'
import { nodesInMaintenance } from '../../controller/broker-state.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { authorize, requireCluster } from '../security/authorization.ts'
import { rejectionsOf } from './shared/client-reports.ts'

const maxNamedPartitions = 10
const maxRejectedClients = 5

export function describeTrendsApi(services: Services): ApiHandler {
  return defineApi({
    schema: describeTrends,
    async handle(_, context) {
      requireCluster(context, 'describe')
      const { usableBytes } = await services.diskSpace()
      const losses = await services.trends.losses.list()
      const topics = [...new Set(losses.map(({ topic }) => topic))]
      const visible = new Set(topics.filter((name) => authorize(context, 'describe', { type: 'topic', name })))
      const growth = services.trends.diskGrowth()
      return {
        errorCode: 0,
        freeBytes: usableBytes,
        ...growth,
        topics: growth.topics.filter(({ name }) => authorize(context, 'describe', { type: 'topic', name })),
        absences: services.trends.absences(),
        inMaintenance: nodesInMaintenance(services.quorum.image),
        clusterMismatch: services.clusterMismatch?.() ?? null,
        rejections: services.clients
          .all()
          .filter(({ clientId, rejections }) => !isToolClient(clientId) && rejections.some(({ count }) => count > 1))
          .flatMap((client) => rejectionsOf(client, services, context).find(isRepeated) ?? [])
          .sort((a, b) => b.count - a.count)
          .slice(0, maxRejectedClients),
        lossCount: losses.length,
        lossAgeMs: losses.reduce((least, { ageMs }) => Math.min(least, ageMs), losses[0]?.ageMs ?? 0),
        // The many partitions of internal topics would hide the user's partitions.
        lossPartitions: losses
          .filter(({ topic }) => visible.has(topic))
          .sort((a, b) => Number(a.topic.startsWith('_')) - Number(b.topic.startsWith('_')))
          .slice(0, maxNamedPartitions),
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
