/**
 * Topic and group metrics, with the names that kafka_exporter uses. A node reports only the partitions that it leads
 * and the groups that it coordinates, so the metrics of all nodes add up. `samsa http` reports the whole cluster.
 */
import { groupLags, type GroupLag, lagOfGroup } from '../../../client/admin/lag.ts'
import { partitionBounds, type PartitionBounds } from '../../../client/admin/group-offsets.ts'
import { listGroups } from '../../../client/admin/groups.ts'
import type { NamedPartition } from '../../../client/topic-partition.ts'
import type { NodeId } from '../../../common/ids.ts'
import type { DeliveryActivity } from '../../../common/share-groups.ts'
import { type Kafka, timeoutMs } from '../kafka.ts'
import type { Topology } from '../live/topology.ts'
import type { MetricFamily, Sample } from '../../../common/metric-families.ts'
import { problemsOf } from '../../../common/partition-problems.ts'
import type { TopicWithAdding } from '../types.ts'

/** The maximum number of partitions per ListOffsets request. */
const pageSize = 1000

type Partition = NamedPartition & TopicWithAdding['partitions'][number]

/**
 * Collects the metrics, limited to what `nodeId` leads and coordinates if given. Throws ResponseError and ClientError.
 */
export async function clusterMetrics(
  kafka: Kafka,
  topology: Topology,
  nodeId: NodeId | undefined,
): Promise<readonly MetricFamily[]> {
  const partitions: Partition[] = []
  for (const { name, partitions: all } of (await topology.topics()).values())
    for (const partition of all)
      if (nodeId === undefined || partition.leader === nodeId) partitions.push({ topic: name, ...partition })
  const bounds: PartitionBounds[] = []
  for (let start = 0; start < partitions.length; start += pageSize)
    bounds.push(...(await partitionBounds(kafka.cluster, partitions.slice(start, start + pageSize), timeoutMs)))
  const groups = (await listGroups(kafka.cluster, timeoutMs)).filter(
    ({ coordinator }) => nodeId === undefined || coordinator === nodeId,
  )
  const names = groups.map(({ groupId }) => groupId)
  const lags = (await groupLags(kafka.cluster, names, timeoutMs, kafka.readableEnds)).flatMap(
    ({ result }) => result ?? [],
  )
  return [...topicFamilies(partitions, bounds), ...groupFamilies(lags)]
}

function topicFamilies(partitions: readonly Partition[], bounds: readonly PartitionBounds[]): readonly MetricFamily[] {
  const gauge = (name: string, help: string, valueOf: (partition: Partition) => number): MetricFamily => ({
    name: `kafka_topic_partition_${name}`,
    type: 'gauge',
    help,
    samples: lazily(partitions, (partition) => sampleOf(labelsOf(partition), valueOf(partition))),
  })
  const offsets = (name: string, help: string, offsetOf: (bound: PartitionBounds) => number | null): MetricFamily => ({
    name: `kafka_topic_partition_${name}`,
    type: 'gauge',
    help,
    samples: lazily(bounds, (bound) => sampleOf(labelsOf(bound), offsetOf(bound))),
  })
  return [
    gauge('leader', 'Broker that leads the partition.', ({ leader }) => leader),
    gauge('replicas', 'Number of replicas of the partition.', ({ replicas }) => replicas.length),
    gauge('in_sync_replica', 'Number of in-sync replicas of the partition.', ({ isr }) => isr.length),
    gauge('under_replicated_partition', '1 if the partition is under-replicated, otherwise 0.', (partition) =>
      Number(problemsOf({ adding: [], ...partition }, 1).underReplicated),
    ),
    offsets('current_offset', 'High watermark of the partition.', ({ end }) => end),
    offsets('oldest_offset', 'Log start offset of the partition.', ({ start }) => start),
  ]
}

function groupFamilies(lags: readonly GroupLag[]): readonly MetricFamily[] {
  const perPartition = (valueOf: (partition: GroupLag['partitions'][number]) => number | null): Iterable<Sample> =>
    lazily(lags, ({ group, partitions }) =>
      lazily(partitions, (entry) => sampleOf({ consumergroup: group.groupId, ...labelsOf(entry) }, valueOf(entry))),
    )
  const groups = (valueOf: (lag: GroupLag) => number | null): Iterable<Sample> =>
    lazily(lags, (lag) => sampleOf({ consumergroup: lag.group.groupId }, valueOf(lag)))
  const name = 'kafka_consumergroup'
  return [
    {
      name: `${name}_current_offset`,
      type: 'gauge',
      help: 'Committed offset of the group.',
      samples: perPartition(({ committed }) => committed),
    },
    {
      name: `${name}_lag`,
      type: 'gauge',
      help: 'Number of offsets between the committed offset and the last readable record.',
      samples: perPartition(({ lag }) => lag),
    },
    {
      name: `${name}_lag_sum`,
      type: 'gauge',
      help: 'Total lag of the group across all partitions.',
      samples: groups(lagOfGroup),
    },
    {
      name: `${name}_members`,
      type: 'gauge',
      help: 'Number of members in the group.',
      samples: groups(({ group }) => group.members.length),
    },
    ...(lags.some(({ group }) => group.type === 'share') ? [unacceptedFamily(lags), ...inFlightFamilies(lags)] : []),
  ]
}

function unacceptedFamily(lags: readonly GroupLag[]): MetricFamily {
  const outcomes = { deadLettered: 'dead_lettered', discarded: 'discarded', expired: 'expired' } as const
  return {
    name: 'samsa_share_group_unaccepted_records_total',
    type: 'counter',
    help: 'Number of records that a share group has passed without accepting them.',
    samples: lazily(lags, ({ group, partitions }) =>
      lazily(partitions, (entry) =>
        Object.entries(outcomes).flatMap(([name, outcome]) =>
          sampleOf(
            { consumergroup: group.groupId, ...labelsOf(entry), outcome },
            entry.unaccepted?.[name as keyof typeof outcomes] ?? null,
          ),
        ),
      ),
    ),
  }
}

function inFlightFamilies(lags: readonly GroupLag[]): readonly MetricFamily[] {
  const perActivity = (
    sampleFor: (activity: DeliveryActivity, labels: NonNullable<Sample['labels']>) => Sample,
  ): Iterable<Sample> =>
    lazily(lags, ({ group, partitions }) =>
      lazily(partitions, (entry) =>
        entry.activity ? [sampleFor(entry.activity, { consumergroup: group.groupId, ...labelsOf(entry) })] : [],
      ),
    )
  return [
    {
      name: 'samsa_share_group_in_progress_records',
      type: 'gauge',
      help: 'Number of records that the members of a share group hold.',
      samples: perActivity(({ inProgress }, labels) => ({ labels, value: inProgress })),
    },
    {
      name: 'samsa_share_group_blocked_dead_letters',
      type: 'gauge',
      help: 'Number of failed records that are kept because their dead letters cannot be written.',
      samples: perActivity(({ deadLetterProblem: problem, awaitingDeadLetter }, labels) => ({
        labels: { ...labels, cause: problem?.cause ?? 'none' },
        value: problem === null ? 0 : awaitingDeadLetter,
      })),
    },
  ]
}

/** Like `flatMap`, but creates each sample only when it is written, so that a scrape runs in slices. */
function* lazily<T>(items: readonly T[], samplesOf: (item: T) => Iterable<Sample>): Iterable<Sample> {
  for (const item of items) yield* samplesOf(item)
}

function labelsOf({ topic, partition }: NamedPartition) {
  return { topic, partition }
}

function sampleOf(labels: NonNullable<Sample['labels']>, value: number | null): readonly Sample[] {
  return value === null ? [] : [{ labels, value }]
}
