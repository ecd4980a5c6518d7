/** Counts the partitions of a cluster by health. */
import { describeTopicsConfigs } from '../../../client/admin/configs.ts'
import type { Cluster, TopicInfo } from '../../../client/cluster.ts'
import { partitionKey } from '../../../client/topic-partition.ts'
import { reassignmentsIfSupported } from '../../../client/admin/reassignments.ts'
import { problemsOf } from '../../../common/partition-problems.ts'
import type { ReplicatedPartition } from '../../../common/stop-safety.ts'

/** Partition counts for a cluster. */
export interface PartitionSummary {
  readonly topics: number
  readonly partitions: number
  /** Partitions with a replica that is out of sync. */
  readonly underReplicated: number
  /** Partitions with fewer in-sync replicas than min.insync.replicas. They reject writes with acks=all. */
  readonly underMinIsr: number
  /** Partitions without a leader. */
  readonly offline: number
}

/** Counts the partitions by health. Throws ResponseError or ClientError. */
export async function summarizePartitions(
  cluster: Cluster,
  topics: readonly TopicInfo[],
  timeoutMs: number,
): Promise<PartitionSummary> {
  const partitions = topics.flatMap((topic) => topic.partitions)
  const suspects = topics.filter((topic) => topic.partitions.some(({ isr, replicas }) => isr.length < replicas.length))
  const details = suspects.length === 0 ? [] : await replicatedPartitions(cluster, suspects, timeoutMs)
  const problems = details.map((partition) => problemsOf(partition, partition.minInsyncReplicas))
  return {
    topics: topics.length,
    partitions: partitions.length,
    underReplicated: problems.filter(({ underReplicated }) => underReplicated).length,
    underMinIsr: problems.filter(({ underMinIsr }) => underMinIsr).length,
    offline: partitions.filter(({ leader }) => leader < 0).length,
  }
}

/** Returns the partitions with their `min.insync.replicas` and reassignments. Throws ResponseError or ClientError. */
export async function replicatedPartitions(
  cluster: Cluster,
  topics: readonly TopicInfo[],
  timeoutMs: number,
): Promise<readonly ReplicatedPartition[]> {
  const names = topics.map(({ name }) => name)
  const [minIsrs, reassignments] = await Promise.all([
    describeTopicsConfigs(cluster, names, ['min.insync.replicas'], timeoutMs),
    reassignmentsIfSupported(cluster, timeoutMs),
  ])
  const adding = new Map(reassignments.map((reassignment) => [partitionKey(reassignment), reassignment.adding]))
  return topics.flatMap(({ name: topic, partitions }) =>
    partitions.map((info) => {
      const added = adding.get(partitionKey({ topic, partition: info.partition })) ?? []
      const minInsyncReplicas = Number(minIsrs.get(topic)?.[0]?.value ?? 1)
      return { ...info, name: `${topic}/${info.partition}`, adding: added, minInsyncReplicas }
    }),
  )
}
