/** The positions of all groups in a set of topics. */
import type { Millis } from '../../common/ids.ts'
import { forEachLimited } from '../../io/concurrency.ts'
import type { Cluster } from '../cluster.ts'
import { KafkaError } from '../errors.ts'
import { GroupCoordinator } from '../group-coordinator.ts'
import { type CommittedOffset, committedOffsets } from './group-offsets.ts'
import { type GroupOfKind, groupPositions } from './group-positions.ts'
import { listAllGroups } from './views.ts'

/** The number of groups that are read or written at the same time. */
export const concurrentGroups = 16

/** A group of any type with its positions, or with the reason why they are unknown. */
export interface GroupOffsets extends GroupOfKind {
  readonly hasMembers: boolean
  readonly offsets: readonly CommittedOffset[]
  readonly error?: KafkaError
}

/**
 * Returns the groups that `includesGroup` accepts, sorted by id, with their positions in these topics. Each group
 * succeeds or fails separately. Throws KafkaError if the groups cannot be listed.
 */
export async function offsetsByGroup(
  cluster: Cluster,
  topics: ReadonlySet<string>,
  timeoutMs: Millis,
  includesGroup: (groupId: string) => boolean = () => true,
): Promise<readonly GroupOffsets[]> {
  const listed = (await listAllGroups(cluster, timeoutMs)).filter(({ groupId }) => includesGroup(groupId))
  const groups: GroupOffsets[] = []
  await forEachLimited(listed, concurrentGroups, async ({ groupId, type, state }) => {
    const group = { groupId, isShare: type === 'share', hasMembers: state !== 'Empty' && state !== 'Dead' }
    try {
      const offsets = await currentPositions(cluster, group, timeoutMs)
      groups.push({ ...group, offsets: offsets.filter(({ topic }) => topics.has(topic)) })
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error
      groups.push({ ...group, offsets: [], error })
    }
  })
  return groups.sort((a, b) => (a.groupId < b.groupId ? -1 : 1))
}

/** Returns a group's positions without waiting for open transactions. An unknown group has none. Throws KafkaError. */
export async function currentPositions(
  cluster: Cluster,
  group: GroupOfKind,
  timeoutMs: Millis,
): Promise<readonly CommittedOffset[]> {
  try {
    if (group.isShare) return await groupPositions(cluster, group, timeoutMs)
    return await committedOffsets(new GroupCoordinator(cluster, group.groupId), timeoutMs)
  } catch (error) {
    if (error instanceof KafkaError && error.code === 'GROUP_ID_NOT_FOUND') return []
    throw error
  }
}
