/** Sets of partitions, and operations on them. */
import type { TopicId } from '../../../../common/ids.ts'
import { isSameList } from '../../../../common/lists.ts'
import type { TopicPartitions } from '../records.ts'

/** A normalized set of partitions: topics and partitions are sorted and unique, and no topic is empty. */
export type PartitionSet = readonly TopicPartitions[]

/** The empty set. */
export const noPartitions: PartitionSet = []

/** Normalizes partition lists, which may be unsorted, empty or contain duplicates. */
export function partitionSet(parts: Iterable<TopicPartitions>): PartitionSet {
  const byTopic = new Map<TopicId, number[]>()
  for (const { topicId, partitions } of parts) {
    const existing = byTopic.get(topicId)
    if (existing) for (const partition of partitions) existing.push(partition) // a request may hold too many partitions to spread as arguments
    else byTopic.set(topicId, [...partitions])
  }
  return partitionSetOf(byTopic)
}

/** Builds a set from partition lists by topic. The lists are sorted in place. */
export function partitionSetOf(byTopic: ReadonlyMap<TopicId, number[]>): PartitionSet {
  const topics = [...byTopic].filter(([, partitions]) => partitions.length > 0).sort(([a], [b]) => (a < b ? -1 : 1))
  return topics.map(([topicId, partitions]) => ({ topicId, partitions: ascending(partitions) }))
}

function ascending(partitions: number[]): readonly number[] {
  partitions.sort((a, b) => a - b)
  return partitions.filter((partition, index) => index === 0 || partition !== partitions[index - 1])
}

/** Whether two sets are equal. */
export function isSameSet(a: PartitionSet, b: PartitionSet): boolean {
  return (
    a === b ||
    (a.length === b.length &&
      a.every(
        (topic, index) => topic.topicId === b[index]?.topicId && isSameList(topic.partitions, b[index].partitions),
      ))
  )
}

/** Returns the partitions that are in both sets. */
export function intersection(a: PartitionSet, b: PartitionSet): PartitionSet {
  const inB = lookup(b)
  return filterPartitions(a, inB)
}

/** Returns the partitions of `a` that are not in `b`. */
export function difference(a: PartitionSet, b: PartitionSet): PartitionSet {
  const inB = lookup(b)
  return filterPartitions(a, (topicId, partition) => !inB(topicId, partition))
}

/** Returns the partitions that are in either set. */
export function union(a: PartitionSet, b: PartitionSet): PartitionSet {
  if (a.length === 0) return b
  return b.length === 0 ? a : partitionSet([...a, ...b])
}

/** Returns the partitions that match a predicate. */
export function filterPartitions(
  partitions: PartitionSet,
  matches: (topicId: TopicId, partition: number) => boolean,
): PartitionSet {
  const selected = partitions.map(({ topicId, partitions: all }) => ({
    topicId,
    partitions: all.filter((partition) => matches(topicId, partition)),
  }))
  return selected.filter((topic) => topic.partitions.length > 0)
}

/** Whether `outer` contains all partitions of `inner`. */
export function isSubset(inner: PartitionSet, outer: PartitionSet): boolean {
  const inOuter = lookup(outer)
  return inner.every(({ topicId, partitions }) => partitions.every((partition) => inOuter(topicId, partition)))
}

/** Whether any partition is in both sets. */
export function intersects(a: PartitionSet, b: PartitionSet): boolean {
  const inB = lookup(b)
  return a.some(({ topicId, partitions }) => partitions.some((partition) => inB(topicId, partition)))
}

function lookup(partitions: PartitionSet): (topicId: TopicId, partition: number) => boolean {
  const byTopic = new Map(partitions.map((topic) => [topic.topicId, new Set(topic.partitions)]))
  return (topicId, partition) => byTopic.get(topicId)?.has(partition) ?? false
}
