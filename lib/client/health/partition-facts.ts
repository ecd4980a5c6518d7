/** Adds the settings and reassignments on which the state of a partition depends. */
import type { PartitionFacts } from '../../common/health/facts.ts'
import type { Millis, NodeId } from '../../common/ids.ts'
import { forEachStep } from '../../common/steps.ts'
import { completeInSlices } from '../../io/shared-loop.ts'
import { describeTopicsConfigs } from '../admin/configs.ts'
import { reassignmentsIfSupported } from '../admin/reassignments.ts'
import type { Cluster, TopicInfo } from '../cluster.ts'
import { ResponseError } from '../errors.ts'
import { partitionKey } from '../topic-partition.ts'
import type { TopicsView } from '../admin/views.ts'

const none: readonly NodeId[] = []

/**
 * Returns all partitions, including the hidden ones, which have no number. With `outOfSync`, only topics with a replica
 * outside the ISR are asked for their settings. Throws ResponseError and ClientError.
 */
export async function partitionFacts(
  cluster: Cluster,
  { visible: topics, hidden }: Pick<TopicsView, 'visible' | 'hidden'>,
  detailed: 'all' | 'outOfSync',
  timeoutMs: Millis,
): Promise<readonly PartitionFacts[]> {
  const names = topics
    .filter(
      ({ partitions }) => detailed === 'all' || partitions.some(({ isr, replicas }) => isr.length < replicas.length),
    )
    .map(({ name }) => name)
  const [configs, reassignments] = await Promise.all([
    describeTopicsConfigs(cluster, names, ['min.insync.replicas'], timeoutMs),
    names.length === 0 ? [] : reassignmentsIfSupported(cluster, timeoutMs).catch(noneIfDenied),
  ])
  const moves = new Map(reassignments.map((move) => [partitionKey(move), move]))
  const facts: (PartitionFacts & { readonly partition: number })[] = []
  const add = ({ name: topic, partitions }: TopicInfo): void => {
    const minInsyncReplicas = Number(configs.get(topic)?.[0]?.value ?? hidden.minInsyncReplicas.get(topic) ?? 1)
    for (const { partition, leader, replicas, isr } of partitions) {
      const move = moves.size === 0 ? undefined : moves.get(partitionKey({ topic, partition }))
      const { adding = none, removing = none } = move ?? {}
      facts.push({ topic, partition, leader, replicas, isr, adding, removing, minInsyncReplicas })
    }
  }
  await completeInSlices(cluster.deps, forEachStep(topics, add))
  return [...facts, ...hidden.partitions]
}

/** For a user who may not list reassignments, a replica that is being added counts as out of sync. */
function noneIfDenied(error: unknown): readonly never[] {
  if (error instanceof ResponseError && error.error === 'CLUSTER_AUTHORIZATION_FAILED') return []
  throw error
}
