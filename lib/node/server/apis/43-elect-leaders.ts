/**
 * ElectLeaders (43), versions 0–2.
 *
 * Election type 0 elects the preferred leader (KIP-183). A null partition list selects all partitions, and the response
 * then omits the partitions that needed no election.
 *
 * v1: election type 1 elects any live replica if there is no leader, which may lose records (KIP-460).
 */
import { addTo } from '../../../common/lists.ts'
import { errorCode, type ErrorName } from '../../../common/errors.ts'
import type { ElectionType } from '../../controller/requests.ts'
import type { RequestOf, ResponseInput } from '../../../protocol/schema.ts'
import { electLeaders } from '../../../protocol/schemas/43-elect-leaders.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { requireCluster } from '../security/authorization.ts'
import { controllerTimeoutOf } from './shared/controller-timeout.ts'

type Request = RequestOf<typeof electLeaders>
type Response = ResponseInput<typeof electLeaders>
type TopicResponse = Response['replicaElectionResults'][number]

/** Election types, indexed by protocol code. Version 0 always uses the first type. */
export const electionTypes: readonly ElectionType[] = ['preferred', 'unclean']

export function electLeadersApi({ quorum }: Services): ApiHandler {
  return defineApi({
    schema: electLeaders,
    async handle(request, context) {
      const { electionType, topicPartitions, timeoutMs } = request
      requireCluster(context, 'alter')
      const election = electionTypes[electionType]
      if (election === undefined) return failure(request, 'INVALID_REQUEST', `Unknown election type ${electionType}`)
      const requested =
        topicPartitions?.flatMap(({ topic, partitions }) => partitions.map((partition) => ({ topic, partition }))) ??
        null
      const { partitions } = await quorum.request(
        { kind: 'electLeaders', election, partitions: requested },
        controllerTimeoutOf(timeoutMs),
        context,
      )
      const responses = partitions.map(
        ({ topic, partition, failed }) =>
          ({ topic, partition, error: failed?.error ?? 'NONE', message: failed?.message ?? null }) as const,
      )
      return { errorCode: 0, replicaElectionResults: byTopic(responses) }
    },
    errorResponse: failure,
  })
}

interface PartitionResponse {
  readonly topic: string
  readonly partition: number
  readonly error: ErrorName
  readonly message: string | null
}

function byTopic(responses: readonly PartitionResponse[]): TopicResponse[] {
  const topics = new Map<string, TopicResponse['partitionResult'][number][]>()
  for (const { topic, partition, error, message } of responses)
    addTo(topics, topic, { partitionId: partition, errorCode: errorCode(error), errorMessage: message })
  return Array.from(topics, ([topic, partitionResult]) => ({ topic, partitionResult }))
}

/** Reports the error both at the top level and for each requested partition, as Kafka does. */
function failure({ topicPartitions }: Request, error: ErrorName, message: string): Response {
  const named = (topicPartitions ?? []).flatMap(({ topic, partitions }) =>
    partitions.map((partition) => ({ topic, partition, error, message })),
  )
  return { errorCode: errorCode(error), replicaElectionResults: byTopic(named) }
}
