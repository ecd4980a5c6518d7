/** Restores the offsets of consumer groups and share groups. */
import { throwError } from '../../../client/admin/changes.ts'
import { commitOffsets, type NewOffset } from '../../../client/admin/group-offsets.ts'
import { eachGroup } from '../../../client/admin/groups.ts'
import { alterShareOffsets } from '../../../client/admin/share-groups.ts'
import { GroupCoordinator } from '../../../client/group-coordinator.ts'
import { addTo } from '../../../common/lists.ts'
import { failureOf } from '../../common/failure.ts'
import type { RestoreJob } from './job.ts'

/** The offsets that a restore commits for a group. */
export interface PlannedGroup {
  readonly groupId: string
  readonly isShareGroup: boolean
  readonly offsets: readonly NewOffset[]
}

/** Returns the offsets that each group has in the restored topics, limited to the ends of the restored logs. */
export function planGroups({ manifest, topics, includesGroups, warn }: RestoreJob): readonly PlannedGroup[] {
  if (!includesGroups) return []
  const byOriginalName = new Map(topics.map((topic) => [topic.originalName, topic]))
  const byGroup = new Map<string, NewOffset[]>()
  const rewound = new Set<string>()
  for (const { groupId, partition, metadata, ...saved } of [...manifest.consumerOffsets, ...manifest.shareOffsets]) {
    const topic = byOriginalName.get(saved.topic)
    const end = topic?.partitions[partition]?.endOffset
    if (topic === undefined || end === undefined) continue
    if (saved.offset > end) rewound.add(groupId)
    addTo(byGroup, groupId, { topic: topic.name, partition, offset: Math.min(saved.offset, end), metadata })
  }
  for (const groupId of rewound)
    warn(
      `group "${groupId}" has read beyond the restored records, and resumes at their end. To process earlier records again, use "samsa group reset".`,
    )
  const shareGroups = new Set(manifest.shareOffsets.map(({ groupId }) => groupId))
  return Array.from(byGroup, ([groupId, offsets]) => ({ groupId, isShareGroup: shareGroups.has(groupId), offsets }))
}

/** Commits the planned offsets in the target cluster. Throws Failure and ClientError. */
export async function writeOffsets({ cluster, timeoutMs }: RestoreJob, groups: readonly PlannedGroup[]): Promise<void> {
  const byId = new Map(groups.map((group) => [group.groupId, group]))
  const outcomes = await eachGroup([...byId.keys()], async (groupId) => {
    const { isShareGroup, offsets } = byId.get(groupId) as PlannedGroup
    if (isShareGroup) await alterShareOffsets(cluster, groupId, offsets, timeoutMs)
    else throwError(await commitOffsets(new GroupCoordinator(cluster, groupId), offsets, timeoutMs))
  })
  for (const { name, error } of outcomes) {
    if (error === undefined) continue
    const hasMembers = error.error === 'UNKNOWN_MEMBER_ID' || error.error === 'NON_EMPTY_GROUP'
    throw failureOf(error).with({
      message: `cannot restore the offsets of group "${name}": ${hasMembers ? 'it has members.' : failureOf(error).message}`,
      advice: `${hasMembers ? 'Stop its consumers, or use' : 'Use'} --skip-groups to restore no offsets.`,
    })
  }
}
