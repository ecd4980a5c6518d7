/**
 * Shared by OffsetCommit and TxnOffsetCommit. Unknown partitions get individual errors, and all other partitions are
 * committed together.
 */
import { errorCode, type ErrorName } from '../../../../common/errors.ts'
import type { TopicId } from '../../../../common/ids.ts'
import type { OffsetCommitPartition } from '../../../coordinator/groups/requests.ts'
import type { MetadataImage } from '../../../metadata/image.ts'
import type { RequestContext } from '../../handler.ts'
import { findPartition, findTopic } from './topics.ts'

/** A topic of the request. */
interface RequestTopic {
  readonly name: string
  readonly topicId: TopicId
  readonly partitions: readonly {
    readonly partitionIndex: number
    readonly committedOffset: number
    readonly committedLeaderEpoch: number
    readonly committedMetadata: string | null
  }[]
}

/** A partition in the response: an error, or its index in the request to the coordinator. */
interface Slot {
  readonly partitionIndex: number
  readonly error: ErrorName
  /** The index in the request to the coordinator, or -1 if there is an error. */
  readonly at: number
}

/** The offsets to pass to the coordinator, and the position of each one in the response. */
export interface CommitPlan {
  readonly offsets: readonly OffsetCommitPartition[]
  readonly topics: readonly { readonly name: string; readonly topicId: TopicId; readonly slots: readonly Slot[] }[]
}

/** Resolves and authorizes the partitions of a commit. `byId` is true if the request identifies topics by id. */
export function planCommit(
  topics: readonly RequestTopic[],
  byId: boolean,
  image: MetadataImage,
  context: RequestContext,
): CommitPlan {
  const offsets: OffsetCommitPartition[] = []
  const planned = topics.map(({ name, topicId, partitions }) => {
    const topic = findTopic(image, { name, topicId }, byId, context, 'read')
    const slots = partitions.map(
      ({ partitionIndex, committedOffset, committedLeaderEpoch, committedMetadata }): Slot => {
        const { error } = findPartition(topic, partitionIndex)
        if (topic.found === undefined || error !== 'NONE') return { partitionIndex, error, at: -1 }
        const committed: OffsetCommitPartition = {
          topicId: topic.found.topicId,
          topic: topic.found.name,
          partition: partitionIndex,
          offset: committedOffset,
          leaderEpoch: committedLeaderEpoch,
          metadata: committedMetadata,
        }
        return { partitionIndex, error, at: offsets.push(committed) - 1 }
      },
    )
    return { name, topicId, slots }
  })
  return { offsets, topics: planned }
}

/** Builds the topics of the response, merging in the `errors` that the coordinator returned. */
export function committedTopics({ topics }: CommitPlan, errors: readonly ErrorName[]) {
  return topics.map(({ name, topicId, slots }) => ({
    name,
    topicId,
    partitions: slots.map(({ partitionIndex, error, at }) => ({
      partitionIndex,
      errorCode: errorCode(errors[at] ?? error),
    })),
  }))
}
