/** Decides whether a renumbering mirror may share a target partition with other writers. */
import { offsetsByGroup } from '../../client/admin/offsets-by-group.ts'
import type { NamedPartition } from '../../client/topic-partition.ts'
import { type Millis, zeroUuid } from '../../common/ids.ts'
import { inTarget, isMirrorOffset, isOwnGroup, parkingGroup, type Route } from './route.ts'
import { parsePosition } from './stored-position.ts'

const timeoutMs: Millis = 30_000

/**
 * Whether other records in the target are harmless. A moved group could skip them. If a mirror also writes to the
 * source, they could circulate forever. Throws KafkaError.
 */
export async function toleratesOtherRecords(route: Route, { topic }: NamedPartition): Promise<boolean> {
  // A note only shows that a mirror in the opposite direction has failed, and not that it has written anything.
  const groups = await offsetsByGroup(
    route.source,
    new Set([topic]),
    timeoutMs,
    (id) => id !== parkingGroup(route.groupId),
  )
  return groups
    .filter(({ offsets, error }) => offsets.length > 0 || error !== undefined)
    .every(
      ({ groupId, offsets }) =>
        !offsets.some(isMirrorOffset) && (isOwnGroup(route, groupId) || !route.translates(groupId)),
    )
}

/**
 * Whether only mirrors of other topics have positions in the target. Otherwise, its records may be an earlier copy of
 * the same source, which a mirror without a position would duplicate. Throws KafkaError.
 */
export async function isFilledByOtherSources(route: Route, from: NamedPartition): Promise<boolean> {
  const { id } = await route.source.topic(from.topic)
  const groups = await offsetsByGroup(
    route.target,
    new Set([inTarget(route, from).topic]),
    timeoutMs,
    (groupId) => !isOwnGroup(route, groupId),
  )
  const sources = groups
    .flatMap(({ offsets }) => offsets.filter(({ partition }) => partition === from.partition).map(parsePosition))
    .filter(({ offsets, topicId }) => offsets !== undefined && topicId !== zeroUuid)
  return sources.length > 0 && sources.every(({ topicId }) => topicId !== id)
}
