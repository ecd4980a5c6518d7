/**
 * DescribeCluster (60), versions 0–2.
 *
 * v1: the request has an endpoint type (KIP-919). Only brokers can be described.
 * v2: fenced brokers are included on request.
 *
 * With Samsa's tagged field `includeHidden`, the response also counts the partitions that ACLs hide from the client.
 */
import { ApiError, errorCode } from '../../../common/errors.ts'
import { describeCluster } from '../../../protocol/schemas/60-describe-cluster.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { authorizedOperations, clusterResource, operationsOmitted, authorize } from '../security/authorization.ts'
import { controllerOf, endpointOf } from './shared/topics.ts'
import { summarizeHidden } from './shared/hidden-topics.ts'

const brokers = 1
const controllers = 2

export function describeClusterApi(services: Services): ApiHandler {
  const { quorum, nodeId, clusterId, isCutOff, turns } = services
  return defineApi({
    schema: describeCluster,
    async handle(request, context) {
      if (request.endpointType === controllers) {
        throw new ApiError('MISMATCHED_ENDPOINT_TYPE', 'The request was sent to a broker, but asks for controllers.')
      }
      if (request.endpointType !== brokers)
        throw new ApiError('UNSUPPORTED_ENDPOINT_TYPE', `Unsupported endpoint type ${request.endpointType}.`)
      const shown = [...quorum.image.brokers.values()]
        .filter(({ fenced }) => !fenced || request.includeFencedBrokers)
        .sort((a, b) => a.brokerId - b.brokerId)
      const response = {
        errorCode: 0,
        clusterId,
        controllerId: controllerOf({ quorum, nodeId, isCutOff }),
        brokers: shown.flatMap((broker) => {
          const endpoint = endpointOf(broker, context.listener)
          if (endpoint === undefined) return []
          return [
            {
              brokerId: broker.brokerId,
              host: endpoint.host,
              port: endpoint.port,
              rack: broker.rack ?? null,
              isFenced: broker.fenced,
            },
          ]
        }),
        clusterAuthorizedOperations: request.includeClusterAuthorizedOperations
          ? authorizedOperations(context, clusterResource)
          : operationsOmitted,
      }
      if (!request.includeHidden || !authorize(context, 'describe', clusterResource)) return response
      return { ...response, hidden: [await turns.complete(describeCluster.name, summarizeHidden(services, context))] }
    },
    errorResponse: (_request, error, errorMessage) => ({
      errorCode: errorCode(error),
      errorMessage,
      clusterId: '',
      brokers: [],
    }),
  })
}
