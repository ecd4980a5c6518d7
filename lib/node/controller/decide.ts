/** Dispatches each request to its handler. The handler sees a metadata image that includes all earlier decisions. */
import { unreachable } from '../../common/assert.ts'
import type { MetadataImage } from '../metadata/image.ts'
import { alterConfigs } from './alter-configs.ts'
import { alterPartition } from './alter-partition.ts'
import { alterPartitionReassignments } from './alter-partition-reassignments.ts'
import { alterCredentials, alterQuotas, createAcls, deleteAcls } from './alter-security.ts'
import { listFaults } from './bad-links.ts'
import { balanceLeaders } from './balance-leaders.ts'
import { electBestReplicas } from './best-replica.ts'
import { brokerHeartbeat, fenceBroker, registerBroker, unregisterBroker } from './brokers.ts'
import { challengeLeader } from './challenge-leader.ts'
import { createPartitions } from './create-partitions.ts'
import { createTopics } from './create-topics.ts'
import type { Decision, DecisionInputs } from './decision.ts'
import { deleteTopics } from './delete-topics.ts'
import { electLeaders } from './elect-leaders.ts'
import { updateFeatures } from './features.ts'
import { allocateProducerIds } from './allocate-producer-ids.ts'
import { raiseReplicas } from './raise-replicas.ts'
import { replaceSlowLeader } from './replace-slow-leader.ts'
import type { ControllerResponse, ControllerResponses, DecidedRequest } from './requests.ts'
import { resignReplicas } from './resign-replicas.ts'
import { ApiError } from '../../common/errors.ts'
import type { Steps } from '../../common/steps.ts'

/** Computes the decision for `request`, without side effects. Throws ApiError if the whole request is rejected. */
export function* decide<R extends DecidedRequest>(
  image: MetadataImage,
  request: R,
  inputs: DecisionInputs,
): Steps<Decision<ControllerResponse<R>>> {
  // TypeScript cannot correlate the kind of the request with the type of the response.
  return (yield* decideKind(image, request, inputs)) as Decision<ControllerResponse<R>>
}

function* decideKind(
  image: MetadataImage,
  request: DecidedRequest,
  inputs: DecisionInputs,
): Steps<Decision<ControllerResponses[DecidedRequest['kind']]>> {
  switch (request.kind) {
    case 'createTopics':
      return yield* createTopics(image, request, inputs)
    case 'deleteTopics':
      return deleteTopics(image, request)
    case 'createPartitions':
      return yield* createPartitions(image, request, inputs)
    case 'alterConfigs':
      return yield* alterConfigs(image, request, inputs)
    case 'allocateProducerIds':
      return allocateProducerIds(image, request, inputs)
    case 'registerBroker':
      return yield* registerBroker(image, request, inputs)
    case 'unregisterBroker':
      return yield* unregisterBroker(image, request, inputs)
    case 'brokerHeartbeat':
      return yield* brokerHeartbeat(image, request, inputs)
    case 'fenceBroker':
      return yield* fenceBroker(image, request, inputs)
    case 'listFaults':
      return listFaults(image, inputs)
    case 'replaceSlowLeader':
      return yield* replaceSlowLeader(image, request, inputs)
    case 'alterPartition':
      return alterPartition(image, request, inputs)
    case 'electLeaders':
      return yield* electLeaders(image, request, inputs)
    case 'balanceLeaders':
      return yield* balanceLeaders(image, inputs)
    case 'alterPartitionReassignments':
      return yield* alterPartitionReassignments(image, request, inputs)
    case 'raiseReplicas':
      return yield* raiseReplicas(image, request, inputs)
    case 'reportLogs':
    case 'compareLogs':
      return yield* electBestReplicas(image, inputs)
    case 'challengeLeader':
      return challengeLeader(image, request, inputs)
    case 'resignReplicas':
      return resignReplicas(image, request, inputs)
    case 'raiseLeaderEpochs':
      throw new ApiError('INVALID_REQUEST', 'the logs of this broker belong to another history')
    case 'updateFeatures':
      return updateFeatures(image, request, inputs)
    case 'createAcls':
      return yield* createAcls(image, request)
    case 'deleteAcls':
      return yield* deleteAcls(image, request)
    case 'alterCredentials':
      return alterCredentials(image, request)
    case 'alterQuotas':
      return alterQuotas(image, request)
    default:
      return unreachable(request)
  }
}
