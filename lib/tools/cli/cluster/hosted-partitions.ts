/** Finds the partitions of nodes. */
import type { Cluster } from '../../../client/cluster.ts'

/** Returns the partitions that have a replica on any of the nodes. Throws ResponseError and ClientError. */
export async function partitionsOn(cluster: Cluster, ids: readonly number[], timeoutMs: number) {
  const { topics } = await cluster.retry(timeoutMs, () => cluster.metadata(null))
  return topics.flatMap(({ name: topic, partitions }) =>
    partitions.flatMap((info) => (info.replicas.some((id) => ids.includes(id)) ? { ...info, topic } : [])),
  )
}
