/**
 * AlterPartitionReassignments (45), versions 0–1 (KIP-455). Starts reassignments, or cancels them if the replica list
 * is null. The response does not wait for them to complete.
 *
 * v1: `allowReplicationFactorChange` is supported (KIP-860).
 */
import { errorCode } from '../../../common/errors.ts'
import type { ItemError } from '../../controller/item-error.ts'
import type { ResponseInput } from '../../../protocol/schema.ts'
import { alterPartitionReassignments } from '../../../protocol/schemas/45-alter-partition-reassignments.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { requireCluster } from '../security/authorization.ts'
import { controllerTimeoutOf } from './shared/controller-timeout.ts'

type Response = ResponseInput<typeof alterPartitionReassignments>
type PartitionResponse = Response['responses'][number]['partitions'][number]

export function alterPartitionReassignmentsApi({ quorum }: Services): ApiHandler {
  return defineApi({
    schema: alterPartitionReassignments,
    async handle(request, context) {
      const { topics, timeoutMs, allowReplicationFactorChange } = request
      requireCluster(context, 'alter')
      const requested = topics.flatMap(({ name: topic, partitions }) =>
        partitions.map(({ partitionIndex: partition, replicas }) => ({ topic, partition, replicas })),
      )
      // Kafka's message for an empty request is empty, not null.
      if (requested.length === 0) return { allowReplicationFactorChange, errorCode: 0, errorMessage: '', responses: [] }
      const reassignment = {
        kind: 'alterPartitionReassignments',
        partitions: requested,
        allowReplicationFactorChange,
      } as const
      const { partitions } = await quorum.request(reassignment, controllerTimeoutOf(timeoutMs), context)
      const responses = new Map<string, PartitionResponse[]>(topics.map(({ name }) => [name, []]))
      for (const { topic, partition, failed } of partitions)
        responses.get(topic)?.push(partitionResponse(partition, failed))
      const topicResponses = Array.from(responses, ([name, responses]) => ({ name, partitions: responses }))
      return { allowReplicationFactorChange, errorCode: 0, errorMessage: null, responses: topicResponses }
    },
    errorResponse: ({ allowReplicationFactorChange }, error, errorMessage) => ({
      allowReplicationFactorChange,
      errorCode: errorCode(error),
      errorMessage,
      responses: [],
    }),
  })
}

function partitionResponse(partitionIndex: number, failed: ItemError | undefined): PartitionResponse {
  if (failed === undefined) return { partitionIndex, errorCode: 0, errorMessage: null }
  // Kafka has no message for this error.
  return {
    partitionIndex,
    errorCode: errorCode(failed.error),
    errorMessage: failed.error === 'NO_REASSIGNMENT_IN_PROGRESS' ? null : failed.message,
  }
}
