/**
 * Finds the replicas that reassignments are adding. As in `samsa status`, they do not make a partition
 * under-replicated, but a topic's description lists them like any other replica that is not in sync.
 */
import type { TopicDescription } from '../../../client/admin/partitions.ts'
import { reassignmentsIfSupported } from '../../../client/admin/reassignments.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { ClientError, ResponseError } from '../../../client/errors.ts'
import { partitionKey } from '../../../client/topic-partition.ts'
import type { Millis } from '../../../common/ids.ts'
import type { TopicWithAdding } from '../types.ts'

/** A short timeout, because the descriptions are useful without the reassignments. */
const timeoutMs: Millis = 1000

/**
 * The clients that are not allowed to list reassignments. The request is not repeated for them, because nodes log every
 * denial.
 */
const denied = new WeakSet<Cluster>()

/** Returns the topics with the replicas that are being added, or unchanged if those cannot be listed. */
export async function withAddingReplicas(
  cluster: Cluster,
  topics: readonly TopicDescription[],
): Promise<readonly TopicWithAdding[]> {
  const isInSync = topics.every(({ partitions }) =>
    partitions.every(({ isr, replicas }) => isr.length >= replicas.length),
  )
  if (isInSync || denied.has(cluster)) return topics
  const reassignments = await reassignmentsIfSupported(cluster, timeoutMs).catch((error: unknown) => {
    if (!(error instanceof ResponseError || error instanceof ClientError)) throw error
    if (error instanceof ResponseError && error.error === 'CLUSTER_AUTHORIZATION_FAILED') denied.add(cluster)
    return []
  })
  if (reassignments.length === 0) return topics
  const added = new Map(reassignments.map((reassignment) => [partitionKey(reassignment), reassignment.adding]))
  return topics.map((topic) => ({
    ...topic,
    partitions: topic.partitions.map((partition) => {
      const adding = added.get(partitionKey({ topic: topic.name, partition: partition.partition }))
      return adding === undefined ? partition : { ...partition, adding }
    }),
  }))
}
