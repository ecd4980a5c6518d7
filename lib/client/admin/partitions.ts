/** Describes topics, including the eligible leader replicas (ELR) of their partitions (KIP-966). */
import { errorName } from '../../common/errors.ts'
import type { Millis, NodeId } from '../../common/ids.ts'
import type { ResponseOf } from '../../protocol/schema.ts'
import { describeTopicPartitions as describeTopicPartitionsApi } from '../../protocol/schemas/75-describe-topic-partitions.ts'
import type { Cluster, PartitionInfo, TopicInfo } from '../cluster.ts'

/** A partition with its ELR lists, which are null for brokers older than Kafka 3.8. */
export interface PartitionDescription extends PartitionInfo {
  readonly elr: readonly NodeId[] | null
  readonly lastKnownElr: readonly NodeId[] | null
}

/** A topic whose partitions include their ELR lists. */
export interface TopicDescription extends Omit<TopicInfo, 'partitions'> {
  readonly partitions: readonly PartitionDescription[]
}

/** Maximum number of partitions per response. */
const pageSize = 2000

/**
 * Describes the given topics, or all topics if `names` is null. Topic-level errors are returned in the topic's entry.
 * Throws ResponseError and ClientError.
 */
export async function describeTopics(
  cluster: Cluster,
  names: readonly string[] | null,
  timeoutMs: Millis,
): Promise<readonly TopicDescription[]> {
  return cluster.retry(timeoutMs, async () => {
    const connection = await cluster.anyBroker()
    if (!connection.supports(describeTopicPartitionsApi)) {
      const { topics } = await cluster.metadata(names)
      return topics.map((topic) => {
        const partitions = topic.partitions.map((partition) => ({ ...partition, elr: null, lastKnownElr: null }))
        return { ...topic, partitions }
      })
    }
    // Do not send an empty list, which the API interprets as all topics.
    if (names?.length === 0) return []
    const topics = (names ?? []).map((name) => ({ name }))
    const topicsByName = new Map<string, Described>()
    let cursor: Cursor | null = null
    do {
      const page: Page = await connection.request(describeTopicPartitionsApi, {
        topics,
        responsePartitionLimit: pageSize,
        cursor,
      })
      for (const { name, errorCode, topicId, isInternal, partitions } of page.topics) {
        const key = name ?? ''
        const topic: Described = topicsByName.get(key) ?? {
          name: key,
          id: topicId,
          error: errorName(errorCode),
          internal: isInternal,
          partitions: [],
        }
        topicsByName.set(key, topic)
        topic.partitions.push(...partitions.map(partitionOf))
      }
      cursor = page.nextCursor !== null && isAfter(cursor, page.nextCursor) ? page.nextCursor : null
    } while (cursor !== null)
    return [...topicsByName.values()]
  })
}

type Page = ResponseOf<typeof describeTopicPartitionsApi>

interface Described extends Omit<TopicDescription, 'partitions'> {
  readonly partitions: PartitionDescription[]
}

function partitionOf(fields: Page['topics'][number]['partitions'][number]): PartitionDescription {
  return {
    partition: fields.partitionIndex,
    error: fields.leaderId < 0 ? 'LEADER_NOT_AVAILABLE' : errorName(fields.errorCode),
    leader: fields.leaderId,
    leaderEpoch: fields.leaderEpoch,
    replicas: fields.replicaNodes,
    isr: fields.isrNodes,
    offline: fields.offlineReplicas,
    elr: fields.eligibleLeaderReplicas ?? [],
    lastKnownElr: fields.lastKnownElr ?? [],
  }
}

interface Cursor {
  readonly topicName: string
  readonly partitionIndex: number
}

/** Whether the cursor has advanced. This check prevents endless paging with a faulty broker. */
function isAfter(before: Cursor | null, next: Cursor): boolean {
  if (before === null || next.topicName > before.topicName) return true
  return next.topicName === before.topicName && next.partitionIndex > before.partitionIndex
}
