/** Creates an application's topics, and looks up their end offsets. */
import { throwError } from '../../../client/admin/changes.ts'
import { latestTimestamp, listOffsets } from '../../../client/admin/offsets.ts'
import { createTopics } from '../../../client/admin/topics.ts'
import type { Cluster, TopicInfo } from '../../../client/cluster.ts'
import type { Offset } from '../../../common/ids.ts'
import { placeName } from '../core/application/observation.ts'

const timeoutMs = 15_000

/** Returns the end offset of each partition, keyed by names such as `orders/3`. Internal topics are left out. */
export async function endsOfTopics(cluster: Cluster): Promise<ReadonlyMap<string, Offset>> {
  const { topics } = await cluster.metadata(null)
  const queries = topics
    .filter(({ name }) => !name.startsWith('__'))
    .flatMap(({ name, partitions }) =>
      partitions.map(({ partition }) => ({ topic: name, partition, timestamp: latestTimestamp })),
    )
  const ends = queries.length === 0 ? [] : await listOffsets(cluster, queries, timeoutMs)
  return new Map(ends.map((end) => [placeName(end), end.offset]))
}

/**
 * Creates missing topics with this number of partitions. If `partitions` is undefined, the topics must exist. Throws
 * the broker's error.
 */
export async function requireTopics(
  cluster: Cluster,
  names: readonly string[],
  partitions: number | undefined,
): Promise<readonly TopicInfo[]> {
  const { topics } = await cluster.metadata(null)
  const missing = names.filter((name) => !topics.some((topic) => topic.name === name))
  if (partitions !== undefined && missing.length > 0) {
    const newTopics = missing.map((name) => ({ name, partitions, replicationFactor: -1, configs: {} }))
    throwError(await createTopics(cluster, newTopics, timeoutMs))
  }
  return Promise.all(names.map((name) => cluster.retryTopic(timeoutMs, () => cluster.topic(name))))
}
