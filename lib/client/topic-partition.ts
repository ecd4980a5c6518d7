/** Partitions identified by topic name rather than topic id. */
import { addTo } from '../common/lists.ts'

/** A topic name and a partition number. */
export interface NamedPartition {
  readonly topic: string
  readonly partition: number
}

/** Returns a string that identifies a partition in maps and sets. */
export function partitionKey({ topic, partition }: NamedPartition): string {
  return `${topic}-${partition}`
}

/** Groups items by topic, which is how most requests list their partitions. */
export function groupByTopic<T extends Pick<NamedPartition, 'topic'>>(
  parts: Iterable<T>,
): ReadonlyMap<string, readonly T[]> {
  const topics = new Map<string, T[]>()
  for (const part of parts) addTo(topics, part.topic, part)
  return topics
}
