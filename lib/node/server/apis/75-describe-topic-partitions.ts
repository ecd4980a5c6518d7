/**
 * DescribeTopicPartitions (75), version 0 (KIP-966). Returns partitions in pages, ordered by topic name. A page has at
 * least one partition, and the cursor points to the first partition of the next page. An empty topic list selects all
 * topics. Otherwise, the list must include the cursor's topic.
 */
import { topicNameProblem } from '../../../common/topic-names.ts'
import { errorCode, type ErrorName } from '../../../common/errors.ts'
import { zeroUuid } from '../../../common/ids.ts'
import { byCodeUnits } from '../../../common/lists.ts'
import { isInternalTopic } from '../../../config/internal-topics.ts'
import type { MetadataImage, PartitionImage } from '../../metadata/image.ts'
import type { ResponseInput } from '../../../protocol/schema.ts'
import { describeTopicPartitions } from '../../../protocol/schemas/75-describe-topic-partitions.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { authorize, authorizedOperations, operationsOmitted } from '../security/authorization.ts'
import { isOffline } from './shared/topics.ts'

type Response = ResponseInput<typeof describeTopicPartitions>
type TopicResponse = Response['topics'][number]

export function describeTopicPartitionsApi({ quorum, config }: Services): ApiHandler {
  return defineApi({
    schema: describeTopicPartitions,
    handle(request, context) {
      const { cursor } = request
      const named = request.topics.map(({ name }) => name)
      const isElsewhere = named.length > 0 && cursor !== null && !named.includes(cursor.topicName)
      if (isElsewhere || (cursor !== null && cursor.partitionIndex < 0))
        return { topics: named.map((name) => failure(name, 'INVALID_REQUEST', operationsOmitted)) }
      const { image } = quorum
      const from = cursor?.topicName ?? ''
      const isVisible = (name: string): boolean => authorize(context, 'describe', { type: 'topic', name })
      const names = (named.length > 0 ? [...new Set(named)] : [...image.topicsByName.keys()].filter(isVisible))
        .filter((name) => name >= from)
        .sort(byCodeUnits)
      const limit = Math.max(1, Math.min(request.responsePartitionLimit, config['max.request.partition.size.limit']))
      const topics: TopicResponse[] = []
      let remaining = limit
      for (const name of names) {
        if (!isVisible(name)) {
          topics.push(failure(name, 'TOPIC_AUTHORIZATION_FAILED', operationsOmitted))
          continue
        }
        const operations = authorizedOperations(context, { type: 'topic', name })
        const topic = image.topicsByName.get(name)
        if (topic === undefined) {
          topics.push(
            failure(
              name,
              topicNameProblem(name) === undefined ? 'UNKNOWN_TOPIC_OR_PARTITION' : 'INVALID_TOPIC_EXCEPTION',
              operations,
            ),
          )
          continue
        }
        const first = name === from ? (cursor?.partitionIndex ?? 0) : 0
        if (remaining === 0) return { topics, nextCursor: { topicName: name, partitionIndex: first } }
        const page = topic.partitions.slice(first, first + remaining)
        remaining -= page.length
        topics.push({
          errorCode: 0,
          name,
          topicId: topic.topicId,
          isInternal: isInternalTopic(name),
          partitions: page.map((partition) => describe(image, partition)),
          topicAuthorizedOperations: operations,
        })
        const next = first + page.length
        if (next < topic.partitions.length) return { topics, nextCursor: { topicName: name, partitionIndex: next } }
      }
      return { topics, nextCursor: null }
    },
    errorResponse(request, error) {
      return { topics: request.topics.map(({ name }) => failure(name, error, operationsOmitted)) }
    },
  })
}

function describe(image: MetadataImage, partition: PartitionImage) {
  const { leader, replicas } = partition
  return {
    // Unlike in Metadata, a missing leader is not an error.
    errorCode: 0,
    partitionIndex: partition.partition,
    leaderId: isOffline(image, leader) ? -1 : leader,
    leaderEpoch: partition.leaderEpoch,
    replicaNodes: replicas,
    isrNodes: partition.isr,
    eligibleLeaderReplicas: partition.elr,
    lastKnownElr: partition.lastKnownElr,
    offlineReplicas: replicas.filter((replica) => isOffline(image, replica)),
  }
}

function failure(name: string, error: ErrorName, topicAuthorizedOperations: number): TopicResponse {
  return {
    errorCode: errorCode(error),
    name,
    topicId: zeroUuid,
    isInternal: false,
    partitions: [],
    topicAuthorizedOperations,
  }
}
