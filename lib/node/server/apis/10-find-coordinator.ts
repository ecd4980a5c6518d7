/**
 * FindCoordinator (10), versions 0–6.
 *
 * Finds the coordinator of a group, a transactional id or a share partition. The first request of each kind creates the
 * internal topic. After a broker is lost, the response waits for new leaders, because clients that receive the dead
 * coordinator would not retry for a long time.
 *
 * v4: a request can include several keys.
 * v6: share partitions, whose keys have the form `group:topicId:partition` (KIP-932).
 */
import { ApiError, errorCode, type ErrorName } from '../../../common/errors.ts'
import type { ManagedTopic } from '../../../config/internal-topics.ts'
import { shareStateTopic } from '../../broker/share/types.ts'
import { offsetsTopic } from '../../broker/groups/group-coordinator.ts'
import { transactionsTopic } from '../../broker/transactions/transaction-coordinator.ts'
import type { RequestOf, ResponseInput } from '../../../protocol/schema.ts'
import { findCoordinator } from '../../../protocol/schemas/10-find-coordinator.ts'
import { type ApiHandler, defineApi, type RequestContext, type Services } from '../handler.ts'
import { authorize, requireCluster } from '../security/authorization.ts'
import { authorizeGroup, catchApiError } from './shared/groups.ts'
import { AutoCreation } from './shared/auto-creation.ts'
import { requireShareGroups } from './shared/share-groups.ts'
import { endpointOf } from './shared/topics.ts'
import { authorizeTransaction, mayUseTransaction } from './shared/transactions.ts'

type Request = RequestOf<typeof findCoordinator>
type Response = ResponseInput<typeof findCoordinator>
type Coordinator = NonNullable<Response['coordinators']>[number]

/** Kafka's key types. */
const keyType = { group: 0, transaction: 1, share: 2 } as const
const firstVersionWithSeveralKeys = 4
const firstVersionWithShareKeys = 6
const shareKey = /.:[\w-]{22}:\d{1,10}$/s

export function findCoordinatorApi(services: Services): ApiHandler {
  const { broker } = services
  const creation = new AutoCreation(services)
  return defineApi({
    schema: findCoordinator,
    async handle(request, context) {
      switch (request.keyType) {
        case keyType.group:
        case keyType.transaction:
          break
        case keyType.share:
          return findShareCoordinators(keysOf(request, context), context, creation, services)
        default:
          throw new ApiError('INVALID_REQUEST', `Unknown key type ${request.keyType}.`)
      }
      const keys = keysOf(request, context)
      const isGroup = request.keyType === keyType.group
      const mayUse = (name: string): boolean =>
        isGroup ? authorize(context, 'describe', { type: 'group', name }) : mayUseTransaction(context, 'describe', name)
      if (keys.some(mayUse)) {
        await createTopic(isGroup ? offsetsTopic : transactionsTopic, creation, services)
        await services.lostBrokersSettled?.()
      }
      const coordinators = keys.map((key) =>
        catchApiError(
          () => Promise.resolve(isGroup ? findGroup(key, context) : findTransaction(key, context)),
          ({ error, message }) => notFound(key, error, message),
        ),
      )
      return buildResponse(await Promise.all(coordinators), context)
    },
    errorResponse: (request, error, message, context) =>
      buildResponse(
        keysOf(request, context).map((key) => notFound(key, error, message)),
        context,
      ),
  })

  function findGroup(key: string, context: RequestContext): Coordinator {
    authorizeGroup(context, 'describe', key)
    return coordinatorResponse(key, broker.groups.coordinatorOf(key), context, services)
  }

  function findTransaction(key: string, context: RequestContext): Coordinator {
    authorizeTransaction(context, 'describe', key)
    return coordinatorResponse(key, broker.transactions.coordinatorOf(key), context, services)
  }
}

async function findShareCoordinators(
  keys: readonly string[],
  context: RequestContext,
  creation: AutoCreation,
  services: Services,
): Promise<Response> {
  if (context.apiVersion < firstVersionWithShareKeys)
    throw new ApiError(
      'INVALID_REQUEST',
      context.apiVersion < firstVersionWithSeveralKeys ? 'Share coordinators require version 6.' : '',
    )
  requireCluster(context, 'clusterAction')
  requireShareGroups(services)
  if (keys.some((key) => shareKey.test(key))) await createTopic(shareStateTopic, creation, services)
  const find = (key: string): Coordinator =>
    shareKey.test(key)
      ? coordinatorResponse(key, services.broker.share.coordinatorOf(key), context, services)
      : notFound(key, 'INVALID_REQUEST', '')
  return buildResponse(keys.map(find), context)
}

function coordinatorResponse(
  key: string,
  { error, nodeId }: ReturnType<Services['broker']['groups']['coordinatorOf']>,
  context: RequestContext,
  { quorum }: Services,
): Coordinator {
  const coordinator = quorum.image.brokers.get(nodeId)
  const endpoint =
    coordinator === undefined || coordinator.fenced ? undefined : endpointOf(coordinator, context.listener)
  if (error !== 'NONE' || endpoint === undefined) {
    return notFound(key, error === 'NONE' ? 'COORDINATOR_NOT_AVAILABLE' : error, 'The coordinator is not available.')
  }
  // As in Kafka, the message is the error name in single-key versions, and empty otherwise.
  const errorMessage = context.apiVersion < firstVersionWithSeveralKeys ? 'NONE' : ''
  return { key, nodeId, host: endpoint.host, port: endpoint.port, errorCode: 0, errorMessage }
}

/** Resolves when the topic exists, or cannot be created yet. */
async function createTopic(name: ManagedTopic, creation: AutoCreation, { broker, quorum }: Services): Promise<void> {
  if (quorum.image.topicsByName.has(name)) return
  // If the feature is enabled, all nodes support transactions. Otherwise, some may still run an older release.
  const hasFeature = (quorum.image.features.get('transaction.version') ?? 0) > 0
  if (name !== transactionsTopic || hasFeature || (await broker.transactions.isKnownEverywhere()))
    await creation.create([name])
}

function keysOf({ key, coordinatorKeys }: Request, { apiVersion }: RequestContext): readonly string[] {
  return apiVersion < firstVersionWithSeveralKeys ? [key] : coordinatorKeys
}

function buildResponse(coordinators: readonly Coordinator[], { apiVersion }: RequestContext): Response {
  if (apiVersion >= firstVersionWithSeveralKeys) return { coordinators }
  return { ...coordinators[0] }
}

function notFound(key: string, error: ErrorName, errorMessage: string): Coordinator {
  return { key, nodeId: -1, host: '', port: -1, errorCode: errorCode(error), errorMessage }
}
