/** Determines the start offsets of newly assigned partitions. */
import { type TopicId, zeroUuid } from '../../common/ids.ts'
import { earliestTimestamp, latestTimestamp, listOffsets } from '../admin/offsets.ts'
import { fetchOffsets, type Membership } from '../admin/group-offsets.ts'
import type { Cluster } from '../cluster.ts'
import { ResponseError } from '../errors.ts'
import type { GroupCoordinator } from '../group-coordinator.ts'
import { type NamedPartition, partitionKey } from '../topic-partition.ts'
import type { AssignedPartition } from './assigned-partitions.ts'
import type { GroupOptions } from './group-options.ts'
import { LeaderEpochs } from './leader-epochs.ts'

/**
 * Returns the committed offset of each partition, or else the offset given by `offsetReset`. A topic that was recreated
 * while this consumer was running is read from its start; `topicBefore` returns its previous id. Throws ResponseError
 * and ClientError.
 */
export async function startPositions(
  cluster: Cluster,
  coordinator: GroupCoordinator,
  options: GroupOptions,
  partitions: readonly NamedPartition[],
  membership: Membership | undefined,
  topicBefore: (name: string) => TopicId | undefined,
): Promise<readonly AssignedPartition[]> {
  const offsets =
    options.groupId === '' ? [] : await fetchOffsets(coordinator, partitions, options.commitTimeoutMs, membership)
  const committed = new Map(offsets.map((offset) => [partitionKey(offset), offset]))
  const uncommitted = partitions.filter((partition) => !committed.has(partitionKey(partition)))
  const recreated = await recreatedTopics(cluster, new Set(uncommitted.map(({ topic }) => topic)), topicBefore)
  const fresh = uncommitted.filter(({ topic }) => !recreated.has(topic))
  const reset = new Map(
    (await resetOffsets(cluster, options, fresh)).map((result) => [partitionKey(result), result.offset]),
  )
  return partitions.map(({ topic, partition }) => {
    const key = partitionKey({ topic, partition })
    const commit = committed.get(key)
    const start = commit?.offset ?? reset.get(key) ?? 0
    return {
      topic,
      partition,
      position: start,
      end: start,
      epochs: LeaderEpochs.committed(start, commit?.leaderEpoch ?? -1),
      committed: commit?.offset ?? -1,
      isPaused: false,
      isRevoked: false,
    }
  })
}

async function recreatedTopics(
  cluster: Cluster,
  names: ReadonlySet<string>,
  topicBefore: (name: string) => TopicId | undefined,
): Promise<ReadonlySet<string>> {
  const recreated = new Set<string>()
  for (const name of names) {
    const before = topicBefore(name)
    if (before === undefined) continue
    cluster.markStale(name)
    const { id } = await cluster.topic(name)
    if (id !== zeroUuid && id !== before) recreated.add(name)
  }
  return recreated
}

/** Looks up the offsets given by the `offsetReset` policy. Throws ResponseError and ClientError. */
export async function resetOffsets(
  cluster: Cluster,
  { groupId, offsetReset, commitTimeoutMs, consumer }: GroupOptions,
  partitions: readonly NamedPartition[],
) {
  const [first] = partitions
  if (first === undefined) return []
  if (offsetReset === 'none') {
    throw new ResponseError(
      'OFFSET_OUT_OF_RANGE',
      '',
      `Group "${groupId}" has no valid offset for partition ${first.partition} of "${first.topic}".`,
    )
  }
  const timestamp = offsetReset === 'earliest' ? earliestTimestamp : latestTimestamp
  return listOffsets(
    cluster,
    partitions.map(({ topic, partition }) => ({ topic, partition, timestamp })),
    commitTimeoutMs,
    consumer?.isolation,
  )
}
