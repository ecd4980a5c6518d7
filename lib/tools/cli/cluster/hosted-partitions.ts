/** Finds the partitions of nodes. */
import type { Cluster } from '../../../client/cluster.ts'
import { viewTopics } from '../../../client/admin/views.ts'

/** The number of a partition whose topic the user may not describe. */
export const hiddenPartition = -1

/** Returns the partitions with a replica on these nodes, even hidden ones. Throws ResponseError and ClientError. */
export async function partitionsOn(cluster: Cluster, ids: readonly number[], timeoutMs: number) {
  const { visible, hidden } = await viewTopics(cluster, 'topics', timeoutMs)
  return [
    ...visible.flatMap(({ name: topic, partitions }) => partitions.map((info) => ({ ...info, topic }))),
    ...hidden.partitions.map((facts) => ({ ...facts, partition: hiddenPartition })),
  ].filter(({ replicas }) => replicas.some((id) => ids.includes(id)))
}
