/** Handles OffsetFetch for one group. An unknown group has no offsets, which is not an error. */
import { zeroUuid } from '../../../../common/ids.ts'
import type { CommittedOffset } from '../records.ts'
import type { OffsetFetchResponse, OffsetFetchRequest } from '../requests.ts'
import type { TopicsView } from '../shard-types.ts'
import type { Operation } from '../operation.ts'

type FetchedPartition = OffsetFetchResponse['topics'][number]['partitions'][number]

/** OffsetFetch. With `requireStable`, partitions with a pending offset get UNSTABLE_OFFSET_COMMIT (KIP-447). */
export function fetchOffsets(op: Operation, request: OffsetFetchRequest): OffsetFetchResponse {
  const { groupId, memberId, memberEpoch } = request
  const error = op.groups.get(groupId)?.checkFetch(memberId, memberEpoch) ?? 'NONE'
  if (error !== 'NONE') return { error, topics: [] }
  const topics = request.topics ? fetchRequested(op, groupId, request.topics) : fetchAll(op, groupId)
  if (!request.requireStable || !op.offsets.pending.hasGroup(groupId)) return { error: 'NONE', topics }
  const stable = topics.map(({ topic, partitions }) => ({
    topic,
    partitions: partitions.map((result) =>
      op.offsets.pending.has(groupId, topic, result.partition) ? unstable(result) : result,
    ),
  }))
  return { error: 'NONE', topics: stable }
}

function unstable({ partition }: FetchedPartition): FetchedPartition {
  return { ...fetched(partition, undefined), error: 'UNSTABLE_OFFSET_COMMIT' }
}

function fetchRequested(
  op: Operation,
  groupId: string,
  topics: NonNullable<OffsetFetchRequest['topics']>,
): OffsetFetchResponse['topics'] {
  const offsets = op.offsets.of(groupId)
  return topics.map(({ topic, partitions }) => {
    const ofTopic = offsets.get(topic)
    return {
      topic,
      partitions: partitions.map((partition) => {
        const committed = ofTopic?.get(partition)
        return committed && isOfTopic(committed, topic, op.topics)
          ? withLoss(op, topic, partition, committed)
          : fetched(partition, undefined)
      }),
    }
  })
}

function fetchAll(op: Operation, groupId: string): OffsetFetchResponse['topics'] {
  const topics: { topic: string; partitions: FetchedPartition[] }[] = []
  for (const [topic, ofTopic] of op.offsets.of(groupId)) {
    const partitions: FetchedPartition[] = []
    for (const [partition, committed] of ofTopic)
      if (isOfTopic(committed, topic, op.topics)) partitions.push(withLoss(op, topic, partition, committed))
    if (partitions.length > 0) topics.push({ topic, partitions })
  }
  return topics
}

/** Marks an offset that may refer to lost records, so that the broker limits it. */
function withLoss(
  { topics }: Operation,
  topic: string,
  partition: number,
  committed: CommittedOffset,
): FetchedPartition {
  const { commitEpoch: lostAfter } = committed
  const result = fetched(partition, committed)
  return lostAfter !== undefined && topics.mayHaveLostSince(topic, partition, lostAfter)
    ? { ...result, lostAfter }
    : result
}

function fetched(partition: number, committed: CommittedOffset | undefined): FetchedPartition {
  if (!committed) return { partition, offset: -1, leaderEpoch: -1, metadata: '', error: 'NONE' }
  return {
    partition,
    offset: committed.offset,
    leaderEpoch: committed.leaderEpoch,
    metadata: committed.metadata,
    error: 'NONE',
    ...(committed.inheritedFrom === undefined ? {} : { inheritedFrom: committed.inheritedFrom }),
  }
}

/** Whether an offset belongs to the current topic of that name, not to a deleted one. */
export function isOfTopic(committed: CommittedOffset, topic: string, topics: TopicsView): boolean {
  if (committed.topicId === zeroUuid) return true
  const now = topics.topicId(topic)
  return now === undefined || now === committed.topicId
}
