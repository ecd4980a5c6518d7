/** Gathers what the cluster knows about the partitions, the coordinator and the clients of a group. */
import { inspectionRack } from '../../common/inspection.ts'
import { problemsOf } from '../../common/partition-problems.ts'
import type { Problem } from '../../common/health/problem.ts'
import type { PartitionFacts } from '../../common/health/facts.ts'
import { type ErrorName, errorName } from '../../common/errors.ts'
import type { Millis, NodeId } from '../../common/ids.ts'
import { addTo } from '../../common/lists.ts'
import { partitionOfKey } from '../../common/partition-of-key.ts'
import type { GroupLag, PartitionLag } from '../admin/lag.ts'
import { describeHidden } from '../admin/hidden-topics.ts'
import type { Cluster } from '../cluster.ts'
import { fetchOnce } from '../consumer/fetch-once.ts'
import { withHealth } from '../health/collector.ts'
import { partitionFacts } from '../health/partition-facts.ts'
import { withTimeLimit } from '../time-limit.ts'
import { type NamedPartition, partitionKey } from '../topic-partition.ts'
import { type ClientActivity, clientActivity } from './client-activity.ts'
import { optional } from './partition-observer.ts'

/** The state of a partition that the group depends on. */
export type KnownPartition = PartitionFacts & NamedPartition

/** The cluster's side of a diagnosis. A part that could not be read is empty. */
export interface ClusterEvidence {
  readonly partitions: readonly KnownPartition[]
  /** The partitions of the internal topics that store the group's progress. */
  readonly coordinators: readonly KnownPartition[]
  /** The partitions that return an error at the group's position. */
  readonly unreadable: readonly (NamedPartition & { readonly offset: number; readonly error: ErrorName })[]
  readonly clients: ClientActivity | undefined
}

const offsetsTopic = '__consumer_offsets'
const shareStateTopic = '__share_group_state'
const optionalMs: Millis = 3000
/** Each probe reads one batch, so their number is limited. The brokers' own rejections cover the other partitions. */
const maxProbes = 200

/** Observes the cluster. `lag` is undefined if the group could not be described. */
export async function observeCluster(
  cluster: Cluster,
  groupId: string,
  lag: GroupLag | undefined,
): Promise<ClusterEvidence> {
  const within = <T>(work: Promise<T>): Promise<T | undefined> =>
    optional(withTimeLimit(cluster.deps.clock, 2 * optionalMs, 'no response', work))
  const own = new Set(lag?.partitions.map(partitionKey))
  const names = new Set([
    offsetsTopic,
    ...(lag?.group.type === 'share' ? [shareStateTopic] : []),
    ...(lag?.partitions.map(({ topic }) => topic) ?? []),
  ])
  const all = (await within(readPartitions(cluster, names))) ?? []
  const partitions = all.filter((partition) => own.has(partitionKey(partition)))
  const offsets = all.filter(({ topic }) => topic === offsetsTopic)
  const [unreadable = [], clients] = await Promise.all([
    within(probe(cluster, lag?.partitions ?? [], partitions)),
    within(clientActivity(cluster, groupId, lag?.group)),
  ])
  return {
    partitions,
    coordinators: [
      ...offsets.filter(({ partition }) => partition === partitionOfKey(groupId, offsets.length)),
      ...all.filter(({ topic }) => topic === shareStateTopic),
    ],
    unreadable,
    clients,
  }
}

/** Returns all partitions with too few replicas in sync, by their key. A failure returns none. */
export async function partitionsBelowMinimum(cluster: Cluster): Promise<ReadonlyMap<string, KnownPartition>> {
  const all = (await optional(readPartitions(cluster, 'outOfSync'))) ?? []
  const below = all.filter((partition) => problemsOf(partition, partition.minInsyncReplicas).underMinIsr)
  return new Map(below.map((partition) => [partitionKey(partition), partition]))
}

async function readPartitions(
  cluster: Cluster,
  names: ReadonlySet<string> | 'outOfSync',
): Promise<readonly KnownPartition[]> {
  // Asking for all topics causes no denial for an internal topic that is hidden.
  const visible = (await cluster.metadata(null)).topics.filter(({ name, partitions }) =>
    names === 'outOfSync' ? partitions.some(({ isr, replicas }) => isr.length < replicas.length) : names.has(name),
  )
  if (visible.length === 0) return []
  const facts = await partitionFacts(cluster, { visible, hidden: await describeHidden(cluster, 0) }, 'outOfSync', 0)
  return facts.filter((partition): partition is KnownPartition => partition.partition !== undefined)
}

async function probe(
  cluster: Cluster,
  lags: readonly PartitionLag[],
  partitions: readonly KnownPartition[],
): Promise<ClusterEvidence['unreadable']> {
  const leaders = new Map(partitions.map((partition) => [partitionKey(partition), partition.leader]))
  const waiting = lags
    .map(({ topic, partition, committed, start, end }) => ({
      topic,
      partition,
      end,
      fetchOffset: Math.max(committed ?? 0, start ?? 0),
    }))
    .filter(({ fetchOffset, end }) => fetchOffset < (end ?? 0))
  const byLeader = new Map<NodeId, (typeof waiting)[number][]>()
  for (const entry of waiting.slice(0, maxProbes)) addTo(byLeader, leaders.get(partitionKey(entry)) ?? -1, entry)
  byLeader.delete(-1)
  const found: ClusterEvidence['unreadable'][number][] = []
  const probeLeader = async ([leader, led]: [NodeId, (typeof waiting)[number][]]): Promise<void> => {
    const connection = await cluster.broker(leader, 'spare')
    // A broker reads a whole batch only for the first partition of a request.
    for (const { topic, partition, fetchOffset: offset } of led) {
      const fetches = [{ topic, partition, fetchOffset: offset, partitionMaxBytes: 1 }]
      const response = await fetchOnce(connection, fetches, {
        maxBytes: 1,
        isolation: 'readUncommitted',
        rackId: inspectionRack,
        timeoutMs: optionalMs,
      })
      const error = errorName(response.partitions[0]?.errorCode ?? 0)
      if (error === 'KAFKA_STORAGE_ERROR' || error === 'CORRUPT_MESSAGE')
        found.push({ topic, partition, offset, error })
    }
  }
  await Promise.all([...byLeader].map((entry) => optional(probeLeader(entry))))
  return found
}

/** Returns the problems of the cluster, as `samsa status` reports them. */
export function clusterProblems(cluster: Cluster): Promise<readonly Problem[]> {
  const options = { timeoutMs: optionalMs, requiredFetch: 'recent', local: [] } as const
  return withHealth(cluster, options, ({ health }) => health.problems)
}
