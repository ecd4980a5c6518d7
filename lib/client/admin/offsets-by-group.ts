/** The committed offsets of all consumer groups. */
import type { Millis } from '../../common/ids.ts'
import type { Cluster } from '../cluster.ts'
import { GroupCoordinator } from '../group-coordinator.ts'
import { type CommittedOffset, fetchOffsets } from './group-offsets.ts'
import { eachGroup, listGroups } from './groups.ts'

/**
 * Returns the committed offsets for these topics, keyed by group id. Groups that have none, or that `includesGroup`
 * rejects, are omitted. Throws ResponseError and ClientError.
 */
export async function offsetsByGroup(
  cluster: Cluster,
  topics: ReadonlySet<string>,
  timeoutMs: Millis,
  includesGroup: (groupId: string) => boolean = () => true,
): Promise<ReadonlyMap<string, readonly CommittedOffset[]>> {
  const groups = (await listGroups(cluster, timeoutMs)).filter(
    ({ groupId, type }) => (type === 'classic' || type === 'consumer') && includesGroup(groupId),
  )
  const outcomes = await eachGroup(
    groups.map(({ groupId }) => groupId),
    (groupId) => fetchOffsets(new GroupCoordinator(cluster, groupId), null, timeoutMs),
  )
  const byGroup = new Map<string, readonly CommittedOffset[]>()
  for (const { name, result, error } of outcomes) {
    // The group was deleted after it was listed.
    if (error?.error === 'GROUP_ID_NOT_FOUND') continue
    if (error !== undefined) throw error
    const offsets = result.filter(({ topic }) => topics.has(topic))
    if (offsets.length > 0) byGroup.set(name, offsets)
  }
  return byGroup
}
