/** Finds the brokers from which a metadata change has taken a leadership. */
import type { NodeId } from '../../common/ids.ts'
import type { MetadataDelta, MetadataImage } from './image.ts'

/** Returns the brokers that led a partition in `before`, and no longer lead it in `after`. */
export function replacedLeaders(
  before: MetadataImage,
  after: MetadataImage,
  delta: MetadataDelta,
): ReadonlySet<NodeId> {
  const replaced = new Set<NodeId>()
  for (const topicId of delta.topics) {
    const partitions = after.topicsById.get(topicId)?.partitions
    for (const { partition, leader } of before.topicsById.get(topicId)?.partitions ?? [])
      if (leader >= 0 && partitions?.[partition]?.leader !== leader) replaced.add(leader)
  }
  return replaced
}
