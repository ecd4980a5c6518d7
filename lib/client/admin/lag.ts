/**
 * Computes consumer lag: the number of offsets between the committed offset and the last record that a consumer will
 * receive. The lag is therefore 0 if only transaction markers, aborted records, or gaps left by compaction and
 * retention remain. The lag of a share group comes from the broker, and is the number of offsets that are not finished.
 */
import { assert } from '../../common/assert.ts'
import type { Millis, Offset } from '../../common/ids.ts'
import type { DeliveryActivity, UnacceptedCounts } from '../../common/share-groups.ts'
import type { Outcome } from './changes.ts'
import type { Cluster } from '../cluster.ts'
import { GroupCoordinator } from '../group-coordinator.ts'
import { type CommittedOffset, committedOffsets, type PartitionBounds, partitionBounds } from './group-offsets.ts'
import { type NamedPartition, partitionKey } from '../topic-partition.ts'
import { describeGroup, eachGroup, type GroupDescription, type GroupMember } from './groups.ts'
import { type GroupState, readManyGroups } from './many-groups.ts'
import { ReadableEnds, type UnreadRange } from './readable-ends.ts'
import { describeShareOffsets, type ShareOffsets } from './share-groups.ts'

/** The lag of a group in one partition. */
export interface PartitionLag extends PartitionBounds {
  /** The committed offset, or the start offset of a share group. It is null if there is none. */
  readonly committed: Offset | null
  /** The lag, or null if the committed offset or the end offset is unknown. */
  readonly lag: number | null
  /** The member that reads this partition. In a share group, it is one of the members that do. */
  readonly member: GroupMember | undefined
  /** Set only for share groups, and null if the cluster does not count these records. */
  readonly unaccepted?: UnacceptedCounts | null
  /** Set only for share groups, and null if the leader has not reported it. */
  readonly activity?: DeliveryActivity | null
}

/** A group with all partitions that it reads or has offsets for. */
export interface GroupLag {
  readonly group: GroupDescription
  /** Sorted by topic and partition. */
  readonly partitions: readonly PartitionLag[]
}

/** A short timeout, because the result is still useful without the offsets from one leader. */
const maxBoundsMs: Millis = 3000

/**
 * Returns the lag of each group, in order, requesting each partition's bounds only once. Callers that poll should reuse
 * `ends`, whose cache avoids most reads. Throws ResponseError and ClientError.
 */
export async function groupLags(
  cluster: Cluster,
  groupIds: readonly string[],
  timeoutMs: Millis,
  ends = new ReadableEnds(cluster),
): Promise<readonly Outcome<GroupLag>[]> {
  const many = await readManyGroups(cluster, groupIds)
  const states = await eachGroup(groupIds, async (groupId) => {
    const { group, committed } = many.get(groupId) ?? (await readGroup(cluster, groupId, timeoutMs))
    const shared = group.type === 'share' ? await describeShareOffsets(cluster, groupId, timeoutMs) : []
    return { group, committed, shared, partitions: partitionsOf(group, [...committed, ...shared]) }
  })
  const all = new Map(
    states.flatMap(({ result }) => result?.partitions ?? []).map((partition) => [partitionKey(partition), partition]),
  )
  const bounds = await partitionBounds(cluster, [...all.values()], Math.min(timeoutMs, maxBoundsMs))
  const boundsByKey = new Map(bounds.map((partition) => [partitionKey(partition), partition]))
  const unread = unreadRanges(
    states.flatMap(({ result }) => result?.committed ?? []),
    boundsByKey,
  )
  const readable = await ends.find(unread, Math.min(timeoutMs, maxBoundsMs))
  return states.map((state) =>
    state.error === undefined
      ? { name: state.name, result: lagOf(state.result, boundsByKey, readable) }
      : { name: state.name, error: state.error },
  )
}

/** Returns the lag of one group. Throws ResponseError and ClientError. */
export async function groupLag(
  cluster: Cluster,
  groupId: string,
  timeoutMs: Millis,
  ends?: ReadableEnds,
): Promise<GroupLag> {
  const [outcome] = await groupLags(cluster, [groupId], timeoutMs, ends)
  assert(outcome !== undefined, 'each group has an outcome')
  if (outcome.error !== undefined) throw outcome.error
  return outcome.result
}

async function readGroup(cluster: Cluster, groupId: string, timeoutMs: Millis): Promise<GroupState> {
  const group = await describeGroup(cluster, groupId, timeoutMs)
  if (group.type === 'share') return { group, committed: [] }
  return { group, committed: await committedOffsets(new GroupCoordinator(cluster, groupId), timeoutMs) }
}

/** Returns the sum of all known lags, or null if none is known. */
export function totalLag(partitions: readonly { readonly lag: number | null }[]): number | null {
  const lags = partitions.flatMap(({ lag }) => (lag === null ? [] : [lag]))
  return lags.length === 0 ? null : lags.reduce((sum, lag) => sum + lag, 0)
}

/** Returns each partition's unconsumed range, starting at the offset of the group that is furthest behind. */
function unreadRanges(
  committed: readonly CommittedOffset[],
  bounds: ReadonlyMap<string, PartitionBounds>,
): readonly UnreadRange[] {
  const ranges = new Map<string, UnreadRange>()
  for (const { topic, partition, offset } of committed) {
    const key = partitionKey({ topic, partition })
    const { start = null, end = null } = bounds.get(key) ?? {}
    const from = Math.max(offset, start ?? 0)
    if (end !== null && from < Math.min(end, ranges.get(key)?.from ?? Infinity))
      ranges.set(key, { topic, partition, from, end })
  }
  return [...ranges.values()]
}

interface GroupPartitions {
  readonly group: GroupDescription
  readonly committed: readonly CommittedOffset[]
  readonly shared: readonly ShareOffsets[]
  readonly partitions: readonly NamedPartition[]
}

function partitionsOf(group: GroupDescription, withOffsets: readonly NamedPartition[]): readonly NamedPartition[] {
  const partitions = [...withOffsets, ...group.members.flatMap(assignedTo)].map(({ topic, partition }) => ({
    topic,
    partition,
  }))
  return [...new Map(partitions.map((partition) => [partitionKey(partition), partition])).values()].sort(byPartition)
}

function byPartition(a: NamedPartition, b: NamedPartition): number {
  return a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1
}

function assignedTo({ assignment }: GroupMember): readonly NamedPartition[] {
  return assignment.flatMap(({ topic, partitions }) => partitions.map((partition) => ({ topic, partition })))
}

function lagOf(
  { group, committed, shared, partitions }: GroupPartitions,
  bounds: ReadonlyMap<string, PartitionBounds>,
  readable: ReadonlyMap<string, Offset>,
): GroupLag {
  const readers = new Map(
    group.members.flatMap((member) =>
      assignedTo(member).map((partition) => [partitionKey(partition), member] as const),
    ),
  )
  const offsets = new Map(committed.map((commit) => [partitionKey(commit), commit.offset]))
  const shareOffsets = new Map(shared.map((entry) => [partitionKey(entry), entry]))
  return {
    group,
    partitions: partitions.map((partition) => {
      const key = partitionKey(partition)
      const { start = null, end = null } = bounds.get(key) ?? {}
      if (group.type === 'share') {
        const { startOffset = null, lag = null, unaccepted = null, activity = null } = shareOffsets.get(key) ?? {}
        return { ...partition, start, end, committed: startOffset, lag, member: readers.get(key), unaccepted, activity }
      }
      const offset = offsets.get(key) ?? null
      return {
        ...partition,
        start,
        end,
        committed: offset,
        lag:
          offset === null || end === null
            ? null
            : Math.max(0, (readable.get(key) ?? end) - Math.max(offset, start ?? 0)),
        member: readers.get(key),
      }
    }),
  }
}
