/**
 * Computes consumer lag: the number of offsets between the committed offset and the last record that a consumer will
 * receive. The lag is therefore 0 if only transaction markers, aborted records, or gaps left by compaction and
 * retention remain. The lag of a share group comes from the broker, and is the number of offsets that are not finished.
 */
import { isProgramMetadata } from '../../common/retained-offsets.ts'
import { assert } from '../../common/assert.ts'
import type { Millis, Offset } from '../../common/ids.ts'
import type { DeliveryActivity, UnacceptedCounts } from '../../common/share-groups.ts'
import { forEachStep, mapSteps, type Steps } from '../../common/steps.ts'
import { completeInSlices } from '../../io/shared-loop.ts'
import type { Outcome } from './changes.ts'
import type { Cluster } from '../cluster.ts'
import { GroupCoordinator } from '../group-coordinator.ts'
import { type PartitionBounds, partitionBounds, viewOffsets } from './group-offsets.ts'
import { type NamedPartition, partitionKey } from '../topic-partition.ts'
import { describeGroup, eachGroup, type GroupDescription, type GroupMember } from './groups.ts'
import { type GroupState, readManyGroups } from './many-groups.ts'
import { ReadableEnds, type UnreadRange } from './readable-ends.ts'
import { type ShareOffsets, viewShareOffsets } from './share-groups.ts'
import type { Gap } from './views.ts'
import { plural } from '../../common/quantities.ts'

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
  /** The number of further topics with offsets, which the user may not describe. */
  readonly hiddenTopics: number
  /** Set for the group of a stream program or a SQL statement. */
  readonly isProgram?: true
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
  const { deps } = cluster
  const many = await readManyGroups(cluster, groupIds)
  const states = await eachGroup(groupIds, async (groupId) => {
    const state = many.get(groupId) ?? (await readGroup(cluster, groupId, timeoutMs))
    return {
      ...state,
      ...(state.group.type === 'share' ? await viewShareOffsets(cluster, groupId, timeoutMs) : { shared: [] }),
    }
  })
  const groups = states.flatMap(({ result }) => result ?? [])
  const all = await completeInSlices(deps, partitionsOf(groups))
  const bounds = await partitionBounds(cluster, all, Math.min(timeoutMs, maxBoundsMs))
  const boundsByKey = await completeInSlices(deps, byKey(bounds))
  const unread = await completeInSlices(deps, unreadRanges(groups, boundsByKey))
  const readable = await ends.find(unread, Math.min(timeoutMs, maxBoundsMs))
  const lags: Outcome<GroupLag>[] = []
  for (const { name, error, result } of states)
    lags.push(
      error === undefined
        ? { name, result: await completeInSlices(deps, lagOf(result, boundsByKey, readable)) }
        : { name, error },
    )
  return lags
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
  if (group.type === 'share') return { group, committed: [], hiddenTopics: 0 }
  return { group, ...(await viewOffsets(new GroupCoordinator(cluster, groupId), timeoutMs)) }
}

/** Whether the lag could not be read. A partition in which nothing is committed has no lag that could be read. */
export function isLagUnknown({ lag, end, committed }: PartitionLag): boolean {
  return lag === null && (end === null || committed !== null)
}

/** Returns the gap in a group's list of partitions. */
export function gapInLag({ hiddenTopics }: GroupLag): Gap | undefined {
  return hiddenTopics > 0
    ? { kind: 'hidden', message: `ACLs hide ${plural(hiddenTopics, 'topic')} of the group from this user.` }
    : undefined
}

/** Returns the total lag of a group, or null if a part of it is unknown or hidden, or if nothing is committed. */
export function lagOfGroup({ partitions, hiddenTopics }: Omit<GroupLag, 'group'>): number | null {
  return hiddenTopics > 0 ? null : totalLag(partitions)
}

/** Returns the total lag of some partitions, or null if a part of it is unknown, or if nothing is committed. */
export function totalLag(partitions: readonly PartitionLag[]): number | null {
  return partitions.some(isLagUnknown) ? null : knownLag(partitions)
}

/** Returns the sum of the known lags, which is only a lower bound, or null if none is known. */
export function knownLag(partitions: readonly PartitionLag[]): number | null {
  const lags = partitions.flatMap(({ lag }) => (lag === null ? [] : [lag]))
  return lags.length === 0 ? null : lags.reduce((sum, lag) => sum + lag, 0)
}

/** Returns each partition's unconsumed range, starting at the offset of the group that is furthest behind. */
function* unreadRanges(
  groups: readonly GroupOffsets[],
  bounds: ReadonlyMap<string, PartitionBounds>,
): Steps<readonly UnreadRange[]> {
  const ranges = new Map<string, UnreadRange>()
  for (const { committed } of groups)
    yield* forEachStep(committed, ({ topic, partition, offset }) => {
      const key = partitionKey({ topic, partition })
      const { start = null, end = null } = bounds.get(key) ?? {}
      const from = Math.max(offset, start ?? 0)
      if (end !== null && from < Math.min(end, ranges.get(key)?.from ?? Infinity))
        ranges.set(key, { topic, partition, from, end })
    })
  return [...ranges.values()]
}

interface GroupOffsets extends GroupState {
  readonly shared: readonly ShareOffsets[]
}

/** Returns the partitions that the groups read or have offsets for. */
function* partitionsOf(groups: readonly GroupOffsets[]): Steps<NamedPartition[]> {
  const partitions = new Map<string, NamedPartition>()
  for (const { group, committed, shared } of groups)
    for (const entries of [committed, shared, ...group.members.map(assignedTo)])
      yield* forEachStep<NamedPartition>(entries, ({ topic, partition }) =>
        partitions.set(partitionKey({ topic, partition }), { topic, partition }),
      )
  return [...partitions.values()]
}

function* byKey<T extends NamedPartition>(entries: readonly T[]): Steps<ReadonlyMap<string, T>> {
  const map = new Map<string, T>()
  yield* forEachStep(entries, (entry) => map.set(partitionKey(entry), entry))
  return map
}

function byPartition(a: NamedPartition, b: NamedPartition): number {
  return a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1
}

function assignedTo({ assignment }: GroupMember): readonly NamedPartition[] {
  return assignment.flatMap(({ topic, partitions }) => partitions.map((partition) => ({ topic, partition })))
}

function* lagOf(
  state: GroupOffsets,
  bounds: ReadonlyMap<string, PartitionBounds>,
  readable: ReadonlyMap<string, Offset>,
): Steps<GroupLag> {
  const { group, hiddenTopics } = state
  const readers = new Map<string, GroupMember>()
  for (const member of group.members)
    yield* forEachStep(assignedTo(member), (partition) => readers.set(partitionKey(partition), member))
  const offsets = yield* byKey(state.committed)
  const shareOffsets = yield* byKey(state.shared)
  const partitions = (yield* partitionsOf([state])).sort(byPartition)
  return {
    group,
    hiddenTopics,
    ...(isProgramMetadata(state.committed[0]?.metadata ?? '') && { isProgram: true }),
    partitions: yield* mapSteps(partitions, (partition): PartitionLag => {
      const key = partitionKey(partition)
      const { start = null, end = null } = bounds.get(key) ?? {}
      if (group.type === 'share') {
        const { startOffset = null, lag = null, unaccepted = null, activity = null } = shareOffsets.get(key) ?? {}
        return { ...partition, start, end, committed: startOffset, lag, member: readers.get(key), unaccepted, activity }
      }
      const offset = offsets.get(key)?.offset ?? null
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
