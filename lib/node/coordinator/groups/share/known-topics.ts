/**
 * The topics that a share group knows by name. `share.auto.offset.reset` applies only to the partitions that existed
 * when the group first used the name. Later partitions start at offset 0, because all their records are new to the
 * group (KAFKA-20742). Unlike in Kafka, this includes topics that are created or recreated after the group subscribed.
 */
import { type TopicId, zeroUuid } from '../../../../common/ids.ts'
import { isSameList } from '../../../../common/lists.ts'
import { type PartitionSet, partitionSet } from '../reconciliation/partition-set.ts'
import type { Operation } from '../operation.ts'
import type { KnownTopic } from '../records.ts'
import type { ShareGroup } from './group.ts'

/** Limits the names of missing topics that a group remembers, because all topics are stored in one record. */
const maxMissingTopics = 1000

/** Returns the known topics as they are now, including the partitions that were added since they were stored. */
export function currentTopics(op: Operation, group: ShareGroup): readonly KnownTopic[] {
  return group.knownTopics.map((known) => {
    const { topicName } = known
    const topicId = op.topics.topicId(topicName) ?? known.topicId
    const firstAddedPartition = topicId === known.topicId ? known.firstAddedPartition : 0
    const stored = new Set(known.partitions)
    const partitions = partitionsOf(op, topicName).filter((index) => index >= firstAddedPartition || stored.has(index))
    return { topicId, topicName, partitions, firstAddedPartition }
  })
}

/** Returns the partitions that start at offset 0. */
export function addedPartitions(topics: readonly KnownTopic[]): PartitionSet {
  return partitionSet(
    topics.map(({ topicId, partitions, firstAddedPartition }) => ({
      topicId,
      partitions: partitions.filter((partition) => partition >= firstAddedPartition),
    })),
  )
}

/** Returns the partitions of a topic, or none if it does not exist. */
export function partitionsOf({ topics }: Operation, topicName: string): readonly number[] {
  return Array.from({ length: topics.partitionCount(topicName) ?? 0 }, (_, partition) => partition)
}

/** Stores that the group may have state in these partitions, which are listed by topic name. */
export function rememberTopics(op: Operation, group: ShareGroup, used: ReadonlyMap<string, readonly number[]>): void {
  const topics = new Map(currentTopics(op, group).map((topic) => [topic.topicName, topic]))
  for (const [topicName, partitions] of used) {
    const known = topics.get(topicName)
    topics.set(topicName, {
      topicId: op.topics.topicId(topicName) ?? known?.topicId ?? zeroUuid,
      topicName,
      partitions: [...new Set([...(known?.partitions ?? []), ...partitions])].sort((a, b) => a - b),
      firstAddedPartition: known?.firstAddedPartition ?? op.topics.partitionCount(topicName) ?? 0,
    })
  }
  const all = [...topics.values()]
  const forgotten = new Set(all.filter(({ partitions }) => partitions.length === 0).slice(0, -maxMissingTopics))
  store(
    op,
    group,
    all.filter((topic) => !forgotten.has(topic)),
  )
}

/** Forgets topics whose state has been deleted, so that `share.auto.offset.reset` applies to them again. */
export function forgetTopics(op: Operation, group: ShareGroup, topicIds: ReadonlySet<TopicId>): void {
  store(
    op,
    group,
    currentTopics(op, group).filter(({ topicId }) => !topicIds.has(topicId)),
  )
}

function store(op: Operation, { groupId, knownTopics }: ShareGroup, topics: readonly KnownTopic[]): void {
  const isStored = (topic: KnownTopic, index: number): boolean => {
    const stored = knownTopics[index]
    return stored?.topicId === topic.topicId && isSameList(stored.partitions, topic.partitions)
  }
  if (topics.length !== knownTopics.length || !topics.every(isStored))
    op.apply({ kind: 'sharePartitions', groupId, value: { topics } })
}
