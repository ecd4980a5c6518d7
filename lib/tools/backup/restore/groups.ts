/** Restores the offsets of consumer groups and share groups. */
import { throwError } from '../../../client/admin/changes.ts'
import { commitOffsets, type NewOffset } from '../../../client/admin/group-offsets.ts'
import { eachGroup } from '../../../client/admin/groups.ts'
import { alterShareOffsets } from '../../../client/admin/share-groups.ts'
import { GroupCoordinator } from '../../../client/group-coordinator.ts'
import { addTo } from '../../../common/lists.ts'
import { failureOf } from '../../common/failure.ts'
import type { RestoreJob } from './job.ts'

/** Returns the offsets that each group has in the restored topics. */
export function restoredOffsets({
  manifest,
  topics,
  includesGroups,
}: RestoreJob): ReadonlyMap<string, readonly NewOffset[]> {
  const byOriginalName = new Map(topics.map((topic) => [topic.originalName, topic]))
  const byGroup = new Map<string, NewOffset[]>()
  if (!includesGroups) return byGroup
  for (const { groupId, partition, metadata, ...saved } of [...manifest.consumerOffsets, ...manifest.shareOffsets]) {
    const topic = byOriginalName.get(saved.topic)
    const end = topic?.partitions[partition]?.endOffset
    if (topic !== undefined && end !== undefined)
      addTo(byGroup, groupId, { topic: topic.name, partition, offset: Math.min(saved.offset, end), metadata })
  }
  return byGroup
}

/** Commits the saved group offsets in the target cluster. Throws Failure and ClientError. */
export async function writeOffsets(job: RestoreJob): Promise<void> {
  const { cluster, timeoutMs, manifest } = job
  const byGroup = restoredOffsets(job)
  const shareGroups = new Set(manifest.shareOffsets.map(({ groupId }) => groupId))
  const outcomes = await eachGroup([...byGroup.keys()], async (groupId) => {
    const offsets = byGroup.get(groupId) ?? []
    if (shareGroups.has(groupId)) await alterShareOffsets(cluster, groupId, offsets, timeoutMs)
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
