/** Counts the partitions of a cluster by health. */
import type { Cluster } from '../../../client/cluster.ts'
import type { ReplicatedPartition } from '../../../common/stop-safety.ts'
import type { ProblemCounts } from '../../../common/partition-problems.ts'
import { partitionFacts } from '../../../client/health/partition-facts.ts'
import type { TopicsView } from '../../../client/admin/views.ts'

/** Partition counts for a cluster. */
export interface PartitionSummary extends ProblemCounts {
  readonly topics: number
}

/** Returns the partitions with their `min.insync.replicas` and reassignments. Throws ResponseError or ClientError. */
export async function replicatedPartitions(
  cluster: Cluster,
  topics: TopicsView,
  timeoutMs: number,
): Promise<readonly ReplicatedPartition[]> {
  const partitions = await partitionFacts(cluster, topics, 'all', timeoutMs)
  return partitions.map((facts) => ({
    ...facts,
    name: facts.partition === undefined ? undefined : `${facts.topic}/${facts.partition}`,
  }))
}
