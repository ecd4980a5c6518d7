/**
 * ListPartitionReassignments (46), version 0 (KIP-455). Lists the ongoing reassignments of all topics or of the given
 * partitions, based on this node's metadata. Unknown partitions are omitted.
 */
import { errorCode } from '../../../common/errors.ts'
import { isReassigning } from '../../controller/reassignment.ts'
import type { PartitionImage, TopicImage } from '../../metadata/image.ts'
import { listPartitionReassignments } from '../../../protocol/schemas/46-list-partition-reassignments.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { requireCluster } from '../security/authorization.ts'

export function listPartitionReassignmentsApi({ quorum }: Services): ApiHandler {
  return defineApi({
    schema: listPartitionReassignments,
    handle(request, context) {
      requireCluster(context, 'describe')
      const { topicsByName } = quorum.image
      const topics =
        request.topics === null
          ? Array.from(topicsByName.values(), (topic) => reassigningIn(topic, topic.partitions))
          : request.topics.flatMap(({ name, partitionIndexes }) => {
              const topic = topicsByName.get(name)
              return topic === undefined
                ? []
                : reassigningIn(
                    topic,
                    [...new Set(partitionIndexes)].flatMap((index) => topic.partitions[index] ?? []),
                  )
            })
      return { errorCode: 0, errorMessage: null, topics: topics.filter(({ partitions }) => partitions.length > 0) }
    },
    errorResponse: (_, error, message) => ({ errorCode: errorCode(error), errorMessage: message, topics: [] }),
  })
}

function reassigningIn({ name }: TopicImage, partitions: readonly PartitionImage[]) {
  return {
    name,
    partitions: partitions.filter(isReassigning).map(({ partition, replicas, addingReplicas, removingReplicas }) => ({
      partitionIndex: partition,
      replicas,
      addingReplicas,
      removingReplicas,
    })),
  }
}
