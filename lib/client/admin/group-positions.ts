/**
 * Reads and sets a group's positions: the committed offsets of a consumer group, or the start offsets of a share group.
 * All functions throw ResponseError and ClientError.
 */
import type { Millis } from '../../common/ids.ts'
import type { Cluster } from '../cluster.ts'
import { GroupCoordinator } from '../group-coordinator.ts'
import { throwError } from './changes.ts'
import { commitOffsets, type CommittedOffset, fetchOffsets, type NewOffset } from './group-offsets.ts'
import { alterShareOffsets, describeShareOffsets, type ShareOffsets } from './share-groups.ts'

/** A group whose kind is known, although it may not exist yet. */
export interface GroupOfKind {
  readonly groupId: string
  readonly isShare: boolean
}

/** Returns the position in each partition that has one. */
export async function groupPositions(
  cluster: Cluster,
  { groupId, isShare }: GroupOfKind,
  timeoutMs: Millis,
): Promise<readonly CommittedOffset[]> {
  return isShare
    ? startOffsets(await describeShareOffsets(cluster, groupId, timeoutMs))
    : fetchOffsets(new GroupCoordinator(cluster, groupId), null, timeoutMs)
}

/** Sets the positions of a group without members. */
export async function setGroupPositions(
  cluster: Cluster,
  { groupId, isShare }: GroupOfKind,
  offsets: readonly NewOffset[],
  timeoutMs: Millis,
): Promise<void> {
  if (isShare) await alterShareOffsets(cluster, groupId, offsets, timeoutMs)
  else throwError(await commitOffsets(new GroupCoordinator(cluster, groupId), offsets, timeoutMs))
}

/** Presents the start offsets of a share group as committed offsets. */
export function startOffsets(offsets: readonly ShareOffsets[]): readonly CommittedOffset[] {
  return offsets.flatMap(({ topic, partition, startOffset: offset }) =>
    offset === null ? [] : [{ topic, partition, offset, leaderEpoch: -1, metadata: '' }],
  )
}
