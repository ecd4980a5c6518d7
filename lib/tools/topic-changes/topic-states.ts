/** Reads the current state of a cluster's topics for `topic apply` and `topic export`. */
import { describeConfigs, describeTopicsConfigs } from '../../client/admin/configs.ts'
import type { Cluster } from '../../client/cluster.ts'
import { ResponseError } from '../../client/errors.ts'
import { partitionKey } from '../../client/topic-partition.ts'
import { failureOf } from '../common/failure.ts'
import { reassignmentsIfSupported } from '../../client/admin/reassignments.ts'
import type { TopicState } from './plan.ts'

/**
 * Returns the named topics that exist, or all non-internal topics if `names` is null. These include `_schemas`, because
 * a dump or a mirror could not be decoded without it. Throws Failure.
 */
export async function readTopicStates(
  cluster: Cluster,
  names: readonly string[] | null,
  timeoutMs: number,
): Promise<ReadonlyMap<string, TopicState>> {
  // A reassignment may start or end while the metadata is read, so the list is read before and after.
  const earlier = await reassignmentsIfSupported(cluster, timeoutMs)
  const { topics, answeredBy } = await cluster.retry(timeoutMs, () => cluster.metadata(names))
  const existing = topics.filter(
    ({ error, internal }) => error !== 'UNKNOWN_TOPIC_OR_PARTITION' && (names !== null || !internal),
  )
  const failed = existing.find(({ error }) => error !== 'NONE')
  if (failed !== undefined) throw failureOf(new ResponseError(failed.error, answeredBy), failed.name)
  const [configs, reassignments] = await Promise.all([
    describeTopicsConfigs(
      cluster,
      existing.map(({ name }) => name),
      null,
      timeoutMs,
    ),
    reassignmentsIfSupported(cluster, timeoutMs),
  ])
  const moves = new Map([...earlier, ...reassignments].map((move) => [partitionKey(move), move]))
  const states = new Map<string, TopicState>()
  for (const { name, partitions } of existing) {
    const assignments = partitions.map(({ partition, replicas }) => {
      const settled = { topic: name, partition, replicas, adding: [], removing: [] }
      return moves.get(partitionKey(settled)) ?? settled
    })
    states.set(name, {
      name,
      replicas: assignments.map(({ replicas, removing }) => replicas.length - removing.length),
      resizing: assignments.filter(({ adding, removing }) => adding.length !== removing.length),
      // If the batch response omitted this topic, requesting it separately throws the specific error.
      configs: configs.get(name) ?? (await describeConfigs(cluster, { type: 'topic', name }, timeoutMs)),
    })
  }
  return states
}
