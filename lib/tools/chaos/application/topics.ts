/** Creates, fills and empties an application's topics, and looks up their end offsets. */
import { throwError } from '../../../client/admin/changes.ts'
import { committedOffsets, deleteOffsets } from '../../../client/admin/group-offsets.ts'
import { type Isolation, latestTimestamp, listOffsets } from '../../../client/admin/offsets.ts'
import { createTopics, deleteRecords } from '../../../client/admin/topics.ts'
import type { Cluster, TopicInfo } from '../../../client/cluster.ts'
import { GroupCoordinator } from '../../../client/group-coordinator.ts'
import type { NamedPartition } from '../../../client/topic-partition.ts'
import type { Offset } from '../../../common/ids.ts'
import { placeName } from '../core/application/observation.ts'

/** The timeout of each operation, including retries. A single request times out much sooner. */
const timeoutMs = 60_000

async function allTopics(cluster: Cluster): Promise<readonly TopicInfo[]> {
  return (await cluster.retry(timeoutMs, () => cluster.metadata(null))).topics
}

/** Returns the end offset of each partition, keyed by names such as `orders/3`. Internal topics are left out. */
export async function endsOfTopics(cluster: Cluster, isolation?: Isolation): Promise<ReadonlyMap<string, Offset>> {
  const queries = (await allTopics(cluster))
    .filter(({ name }) => !name.startsWith('__'))
    .flatMap(({ name, partitions }) =>
      partitions.map(({ partition }) => ({ topic: name, partition, timestamp: latestTimestamp })),
    )
  const ends = queries.length === 0 ? [] : await listOffsets(cluster, queries, timeoutMs, isolation)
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
  const topics = await allTopics(cluster)
  const missing = names.filter((name) => !topics.some((topic) => topic.name === name))
  if (partitions !== undefined && missing.length > 0) {
    const newTopics = missing.map((name) => ({ name, partitions, replicationFactor: -1, configs: {} }))
    throwError(await createTopics(cluster, newTopics, timeoutMs))
  }
  return Promise.all(names.map((name) => cluster.retryTopic(timeoutMs, () => cluster.topic(name))))
}

/** Creates the offsets topic, so that the application does not get errors while that topic is being created. */
export async function requireOffsetsTopic(cluster: Cluster, groupId: string): Promise<void> {
  const coordinator = new GroupCoordinator(cluster, groupId)
  await cluster.retry(timeoutMs, () => committedOffsets(coordinator, timeoutMs))
}

/** Returns the topics in which a partition ends later in `after` than in `before`. */
export function grownTopics(
  before: ReadonlyMap<string, Offset>,
  after: ReadonlyMap<string, Offset>,
): readonly string[] {
  const grown = [...after].filter(([partitionName, end]) => end > (before.get(partitionName) ?? 0))
  return [...new Set(grown.map(([partitionName]) => partitionName.slice(0, partitionName.lastIndexOf('/'))))]
}

/** Returns the topics in which an open transaction hides records from `read_committed` consumers. */
export async function topicsWithOpenTransactions(cluster: Cluster): Promise<readonly string[]> {
  const ends = await endsOfTopics(cluster)
  return grownTopics(await endsOfTopics(cluster, 'readCommitted'), ends)
}

/**
 * Deletes the records of these partitions, and the offsets that these groups have committed for them. The application
 * then starts as on its first deployment, while offsets that it stores outside Kafka remain valid.
 */
export async function forgetInput(
  cluster: Cluster,
  partitions: readonly NamedPartition[],
  groups: Iterable<string>,
): Promise<void> {
  await Promise.all(partitions.map(({ topic, partition }) => deleteRecords(cluster, topic, partition, -1, timeoutMs)))
  for (const group of groups) await deleteOffsets(new GroupCoordinator(cluster, group), partitions, timeoutMs)
}
