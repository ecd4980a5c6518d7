/** Compares the offsets of groups in both clusters, to show which groups can move. */
import { unstablePartitions } from '../../client/admin/group-offsets.ts'
import { concurrentGroups, type GroupOffsets, offsetsByGroup } from '../../client/admin/offsets-by-group.ts'
import { GroupCoordinator } from '../../client/group-coordinator.ts'
import { partitionKey } from '../../client/topic-partition.ts'
import type { Millis } from '../../common/ids.ts'
import { forEachLimited } from '../../io/concurrency.ts'
import type { PartitionProgress } from './progress.ts'
import { inTarget, type Route, sourceGroups } from './route.ts'

/** The states of a group, with their meanings. */
export const groupStateTexts = {
  active: 'has members in the source',
  pending: 'has offsets in an open transaction in the source',
  behind: 'waits for its offsets to be copied',
  ready: 'can start in the target',
  moved: 'has members in the target',
  ahead: 'is further in the target: it has run there, or was reset in the source',
  unknown: 'cannot be read',
} as const

export interface GroupState {
  readonly group: string
  readonly isShare: boolean
  readonly state: keyof typeof groupStateTexts
}

/** Returns the selected groups that have offsets in these source partitions. Throws KafkaError. */
export async function readGroupStates(
  route: Route,
  partitions: readonly PartitionProgress[],
  timeoutMs: Millis,
): Promise<readonly GroupState[]> {
  const topics = [...new Set(partitions.map(({ topic }) => topic))]
  const groups = await sourceGroups(route, topics, timeoutMs)
  const ids = new Set(groups.map(({ groupId }) => groupId))
  const copies = await offsetsByGroup(route.target, new Set(topics.map(route.rename)), timeoutMs, (id) => ids.has(id))
  const copyOf = new Map(copies.map((copy) => [copy.groupId, copy]))
  const progressOf = new Map(partitions.map((progress) => [partitionKey(progress), progress]))
  const pending = new Set<string>()
  const stopped = groups.filter(({ isShare, hasMembers, error }) => !isShare && !hasMembers && error === undefined)
  await forEachLimited(stopped, concurrentGroups, async ({ groupId, offsets }) => {
    const unstable = await unstablePartitions(new GroupCoordinator(route.source, groupId), offsets, timeoutMs)
    if (unstable.length > 0) pending.add(groupId)
  })
  return groups.map((group) => {
    const { groupId, isShare } = group
    const state = pending.has(groupId) ? 'pending' : stateOf(route, group, copyOf.get(groupId), progressOf)
    return { group: groupId, isShare, state }
  })
}

function stateOf(
  route: Route,
  group: GroupOffsets,
  copy: GroupOffsets | undefined,
  progressOf: ReadonlyMap<string, PartitionProgress>,
): GroupState['state'] {
  if ((group.error ?? copy?.error) !== undefined) return 'unknown'
  if (group.hasMembers) return 'active'
  if (copy?.hasMembers === true) return 'moved'
  const copied = new Map(copy?.offsets.map((commit) => [partitionKey(commit), commit.offset]))
  const states = group.offsets.map((commit): GroupState['state'] => {
    const actual = copied.get(partitionKey(inTarget(route, commit)))
    if (actual === undefined) return 'behind'
    const progress = progressOf.get(partitionKey(commit))
    const expected = progress?.translate(commit.offset)
    if (progress?.source === undefined || progress.position === undefined || expected === undefined) return 'unknown'
    if (actual < expected || progress.position < Math.min(commit.offset, progress.source.end)) return 'behind'
    // The stored map of a renumbered copy is coarser than the one with which the offset was translated.
    return progress.keepsOffsets && actual > commit.offset ? 'ahead' : 'ready'
  })
  return (['unknown', 'behind', 'ahead'] as const).find((state) => states.includes(state)) ?? 'ready'
}
