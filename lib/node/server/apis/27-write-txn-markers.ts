/**
 * WriteTxnMarkers (27), versions 1–2. Writes transaction markers to partitions that this node leads. Samsa's
 * coordinators do not use this API. It exists for `kafka-transactions abort`, which aborts hanging transactions.
 */
import { ApiError, errorCode, type ErrorName } from '../../../common/errors.ts'
import type { TopicPartition } from '../../../common/ids.ts'
import { writeTxnMarkers } from '../../../protocol/schemas/27-write-txn-markers.ts'
import type { RequestOf } from '../../../protocol/schema.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { authorize, clusterResource } from '../security/authorization.ts'

type Marker = RequestOf<typeof writeTxnMarkers>['markers'][number]

export function writeTxnMarkersApi({ broker, quorum }: Services): ApiHandler {
  const write = async (marker: Marker, partitions: readonly TopicPartition[]): Promise<readonly ErrorName[]> => {
    const { producerId, producerEpoch, coordinatorEpoch, transactionVersion, transactionResult } = marker
    const outcome = transactionResult ? 'commit' : 'abort'
    const ending = { producerId, producerEpoch, coordinatorEpoch, outcome, transactionVersion, partitions } as const
    return (await broker.writeMarkers(ending)).map(({ error }) => error)
  }
  return defineApi({
    schema: writeTxnMarkers,
    async handle({ markers }, context) {
      if (!authorize(context, 'alter', clusterResource) && !authorize(context, 'clusterAction', clusterResource))
        throw new ApiError('CLUSTER_AUTHORIZATION_FAILED')
      const responses = markers.map(async (marker) => {
        const topics = marker.topics.map(async ({ name, partitionIndexes }) => {
          const topic = quorum.image.topicsByName.get(name)
          if (topic === undefined) return topicResponse(name, partitionIndexes, () => 'UNKNOWN_TOPIC_OR_PARTITION')
          // Producers are never assigned an id above 2^53, and a marker could not store such an id exactly.
          if (!Number.isSafeInteger(marker.producerId))
            return topicResponse(name, partitionIndexes, () => 'INVALID_PRODUCER_ID_MAPPING')
          const errors = await write(
            marker,
            partitionIndexes.map((partition) => ({ topicId: topic.topicId, partition })),
          )
          return topicResponse(name, partitionIndexes, (i) => errors[i] ?? 'UNKNOWN_SERVER_ERROR')
        })
        return { producerId: marker.producerId, topics: await Promise.all(topics) }
      })
      return { markers: await Promise.all(responses) }
    },
    errorResponse: ({ markers }, error) => ({
      markers: markers.map(({ producerId, topics }) => ({
        producerId,
        topics: topics.map(({ name, partitionIndexes }) => topicResponse(name, partitionIndexes, () => error)),
      })),
    }),
  })
}

/** Builds the response for a topic. `errorOf` returns the error of its i-th partition. */
function topicResponse(name: string, partitionIndexes: readonly number[], errorOf: (i: number) => ErrorName) {
  const partitions = partitionIndexes.map((partitionIndex, i) => ({ partitionIndex, errorCode: errorCode(errorOf(i)) }))
  return { name, partitions }
}
