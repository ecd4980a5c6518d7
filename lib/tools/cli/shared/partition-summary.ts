/** Counts the partitions of a cluster by health. */
import type { Cluster, TopicInfo } from '../../../client/cluster.ts'
import type { ReplicatedPartition } from '../../../common/stop-safety.ts'
import { countProblems, type ProblemCounts } from '../../../common/partition-problems.ts'
import { partitionFacts } from '../../../client/health/partition-facts.ts'

/** Partition counts for a cluster. */
export interface PartitionSummary extends ProblemCounts {
  readonly topics: number
}

/** Counts the partitions by health. Throws ResponseError or ClientError. */
export async function summarizePartitions(
  cluster: Cluster,
  topics: readonly TopicInfo[],
  timeoutMs: number,
): Promise<PartitionSummary> {
  return { topics: topics.length, ...countProblems(await partitionFacts(cluster, topics, 'outOfSync', timeoutMs)) }
}

/** Returns the partitions with their `min.insync.replicas` and reassignments. Throws ResponseError or ClientError. */
export async function replicatedPartitions(
  cluster: Cluster,
  topics: readonly TopicInfo[],
  timeoutMs: number,
): Promise<readonly ReplicatedPartition[]> {
  const partitions = await partitionFacts(cluster, topics, 'all', timeoutMs)
  return partitions.map((facts) => ({ ...facts, name: `${facts.topic}/${facts.partition}` }))
}
