/** Reads the input of a reassignment plan from the cluster. */
import { type ReplicaSize, sizesOnBroker } from '../admin/log-dirs.ts'
import { reassignmentsIfSupported } from '../admin/reassignments.ts'
import { describeCluster } from '../admin/topics.ts'
import type { Cluster, TopicInfo } from '../cluster.ts'
import { partitionKey } from '../topic-partition.ts'
import type { Assignment } from './planner.ts'

/**
 * Returns the assignments of topics, omitting the replicas that a reassignment is adding or removing, as selected by
 * `excluded`.
 */
export async function currentAssignments(
  cluster: Cluster,
  topics: readonly TopicInfo[],
  timeoutMs: number,
  excluded: 'adding' | 'removing',
): Promise<readonly Assignment[]> {
  const reassignments = await reassignmentsIfSupported(cluster, timeoutMs)
  const running = new Map(reassignments.map((reassignment) => [partitionKey(reassignment), reassignment]))
  // A reassignment that has ended since `topics` was read is no longer listed, but `topics` has both of its sides.
  const names = topics.map(({ name }) => name)
  const later = await cluster.retry(timeoutMs, () => cluster.metadata(names))
  const laterReplicas = new Map(
    later.topics.flatMap(({ name: topic, partitions }) =>
      partitions.map(({ partition, replicas }) => [partitionKey({ topic, partition }), replicas] as const),
    ),
  )
  return [...topics]
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .flatMap(({ name: topic, partitions }) =>
      partitions.map(({ partition, replicas }) => {
        const key = partitionKey({ topic, partition })
        const [omitted, now = replicas] = [running.get(key)?.[excluded], laterReplicas.get(key)]
        if (omitted !== undefined) return { topic, partition, replicas: replicas.filter((id) => !omitted.includes(id)) }
        return { topic, partition, replicas: now.length < replicas.length ? now : replicas }
      }),
    )
}

/** Adds to each partition the size of its largest replica. */
export async function withSizes(
  cluster: Cluster,
  partitions: readonly Assignment[],
  timeoutMs: number,
): Promise<readonly Assignment[]> {
  const sizes = new Map<string, number>()
  for (const size of await sizesOnBrokers(cluster, partitions, timeoutMs))
    sizes.set(partitionKey(size), Math.max(size.sizeBytes, sizes.get(partitionKey(size)) ?? 0))
  return partitions.map((assignment) => ({ ...assignment, sizeBytes: sizes.get(partitionKey(assignment)) ?? 0 }))
}

/** Returns the sizes of the partitions' replicas on all brokers that respond. */
export async function sizesOnBrokers(
  cluster: Cluster,
  partitions: readonly Assignment[],
  timeoutMs: number,
): Promise<readonly ReplicaSize[]> {
  const { brokers } = await cluster.retry(timeoutMs, () => cluster.metadata([]))
  const sizes = brokers.map(({ id }) => sizesOnBroker(cluster, id, partitions, timeoutMs))
  return (await Promise.all(sizes)).flat()
}

/**
 * Returns the fenced brokers that have replicas. Balancing would move all replicas off these brokers, although they may
 * only be restarting.
 */
export async function downReplicaHosts(cluster: Cluster, timeoutMs: number): Promise<number[]> {
  const { brokers } = await describeCluster(cluster, timeoutMs)
  const { topics } = await cluster.retry(timeoutMs, () => cluster.metadata(null))
  const hosts = new Set(topics.flatMap(({ partitions }) => partitions.flatMap(({ replicas }) => replicas)))
  return brokers.flatMap(({ id, fenced }) => (fenced && hosts.has(id) ? id : []))
}
