/** The two clusters of a mirror, and the traces that a migration leaves in the target. */
import { type GroupOffsets, currentPositions, offsetsByGroup } from '../../client/admin/offsets-by-group.ts'
import type { CommittedOffset } from '../../client/admin/group-offsets.ts'
import { setGroupPositions } from '../../client/admin/group-positions.ts'
import type { Cluster } from '../../client/cluster.ts'
import { KafkaError } from '../../client/errors.ts'
import type { NamedPartition } from '../../client/topic-partition.ts'
import type { Millis, Offset, TopicId } from '../../common/ids.ts'
import { retainMarker } from '../../common/retained-offsets.ts'

/** The source, the target, and the names that connect them. */
export interface Route {
  readonly source: Cluster
  readonly target: Cluster
  /** The mirror's group. It coordinates the processes in the source, and stores renumbered progress in the target. */
  readonly groupId: string
  readonly rename: (topic: string) => string
  /** Whether the offsets of this group are copied. */
  readonly translates: (groupId: string) => boolean
}

/** Returns the partition of the target that receives a partition of the source. */
export function inTarget({ rename }: Route, { topic, partition }: NamedPartition): NamedPartition {
  return { topic: rename(topic), partition }
}

/** Names a partition in a message. */
export function partitionName({ topic, partition }: NamedPartition): string {
  return `${topic}/${partition}`
}

/** Whether a group belongs to the mirror itself. */
export function isOwnGroup(route: Route, groupId: string): boolean {
  return [route.groupId, cutoverGroup(route.groupId), parkingGroup(route.groupId)].includes(groupId)
}

/** Whether an offset is a position, mark or note of any mirror. It describes another log, and is never copied. */
export function isMirrorOffset({ metadata }: CommittedOffset): boolean {
  return metadata.endsWith(`@${retainMarker}`) || metadata.startsWith(`${retainMarker} mirror:`)
}

/** Returns the selected groups of the source that have offsets in these topics, or cannot be read. */
export async function sourceGroups(
  route: Route,
  topics: readonly string[],
  timeoutMs: Millis,
): Promise<readonly GroupOffsets[]> {
  const isSelected = (groupId: string): boolean => !isOwnGroup(route, groupId) && route.translates(groupId)
  const groups = await offsetsByGroup(route.source, new Set(topics), timeoutMs, isSelected)
  return groups.filter(({ offsets, error }) => !offsets.every(isMirrorOffset) || error !== undefined)
}

/** Returns the value of `samsa.restoring` that reserves a topic for the copy of this source topic. */
export function reservationFor(clusterId: string | null, topicId: TopicId): string {
  return `mirror:${clusterId}:${topicId}`
}

/** Whether a mirror has set this value of `samsa.restoring`. */
export function isMirrorReservation(reservation: string): boolean {
  return reservation.startsWith('mirror:')
}

/** Returns the id of the source topic in a reservation. */
export function reservedTopicId(reservation: string): TopicId {
  return reservation.slice(reservation.lastIndexOf(':') + 1)
}

/** The offset up to which a partition was found to equal the source that `reservation` names. */
export interface CutoverMark extends NamedPartition {
  readonly offset: Offset
  readonly reservation: string
}

/** The marks have their own group, because a mirror in the opposite direction joins the mirror's group. */
function cutoverGroup(groupId: string): string {
  return `${groupId}-cutover`
}

/** Returns the group that stores the reasons why topics are parked. */
export function parkingGroup(groupId: string): string {
  return `${groupId}-parked`
}

/** Stores marks in the target. Throws KafkaError. */
export function writeCutoverMarks(
  { target, groupId }: Pick<Route, 'target' | 'groupId'>,
  marks: readonly CutoverMark[],
  timeoutMs: Millis,
): Promise<void> {
  const offsets = marks.map(({ reservation, ...mark }) => ({ ...mark, metadata: `${retainMarker} ${reservation}` }))
  return setGroupPositions(target, { groupId: cutoverGroup(groupId), isShare: false }, offsets, timeoutMs)
}

/** Returns the marks that cutovers have stored in a cluster. Throws KafkaError. */
export async function readCutoverMarks(
  cluster: Cluster,
  groupId: string,
  timeoutMs: Millis,
): Promise<readonly CutoverMark[]> {
  const markOf = ({ topic, partition, offset, metadata }: CommittedOffset): CutoverMark => ({
    topic,
    partition,
    offset,
    reservation: metadata.slice(retainMarker.length + 1),
  })
  return (await ownOffsets(cluster, cutoverGroup(groupId), timeoutMs)).map(markOf)
}

/** Returns the offsets of one of the mirror's own groups. Throws KafkaError. */
export async function ownOffsets(
  cluster: Cluster,
  groupId: string,
  timeoutMs: Millis,
): Promise<readonly CommittedOffset[]> {
  try {
    return await currentPositions(cluster, { groupId, isShare: false }, timeoutMs)
  } catch (error) {
    // A mirror that only copies needs no access to these groups. Without marks, existing records are a conflict.
    if (error instanceof KafkaError && error.code === 'GROUP_AUTHORIZATION_FAILED') return []
    throw error
  }
}
