/** Computes the delta between two images, which listeners need when a snapshot replaces the log. */
import type { MetadataDelta, MetadataImage } from './image.ts'

/** Returns the keys of all brokers, topics and configs that differ. */
export function imageDelta(before: MetadataImage, after: MetadataImage): MetadataDelta {
  const topics = changedKeys(before.topicsById, after.topicsById)
  const deletedTopics = [...before.topicsById.values()].filter(({ topicId }) => !after.topicsById.has(topicId))
  return {
    brokers: changedKeys(before.brokers, after.brokers),
    topics,
    deletedTopics,
    configs: changedKeys(before.configs, after.configs),
  }
}

function changedKeys<K, V>(before: ReadonlyMap<K, V>, after: ReadonlyMap<K, V>): ReadonlySet<K> {
  const changed = new Set<K>()
  for (const [key, value] of before) if (!after.has(key) || !isSame(value, after.get(key))) changed.add(key)
  for (const key of after.keys()) if (!before.has(key)) changed.add(key)
  return changed
}

function isSame(a: unknown, b: unknown): boolean {
  return a === b || JSON.stringify(plain(a)) === JSON.stringify(plain(b))
}

/** Converts a config map to a sorted array, so that the comparison ignores the order of its entries. */
function plain(value: unknown): unknown {
  return value instanceof Map ? [...(value as Map<string, string>)].sort(([a], [b]) => (a < b ? -1 : 1)) : value
}
