/** The position of a renumbered copy. It is an offset of the mirror's group in the target, with metadata. */
import type { CommittedOffset } from '../../client/admin/group-offsets.ts'
import { type LeaderEpoch, type Offset, type TopicId, zeroUuid } from '../../common/ids.ts'
import { retainMarker } from '../../common/retained-offsets.ts'
import { OffsetMap } from './offset-map.ts'

/** A position in the source partition. */
export interface SourcePosition {
  readonly offset: Offset
  /** The leader epoch of the preceding record, or -1. */
  readonly leaderEpoch: LeaderEpoch
  readonly topicId: TopicId
}

export interface StoredPosition extends SourcePosition {
  /** Undefined if an operator has set the position. */
  readonly offsets: OffsetMap | undefined
  /** The target offset above which the mirror has committed no record. Versions up to 0.5.0 did not store it. */
  readonly writtenEnd: Offset | undefined
  /**
   * In a rollback, the target offset from which `--append` has allowed records of other producers, or Infinity. No
   * group is moved beyond it. Versions up to 0.6.0 did not store it.
   */
  readonly appendedFrom: Offset | undefined
}

/** Parses the commit of any version. */
export function parsePosition({ offset, leaderEpoch, metadata }: CommittedOffset): StoredPosition {
  const [offsets = '', topicId = zeroUuid, end, appended = retainMarker] = metadata.split('@')
  const writtenEnd = end === undefined ? undefined : Number(end)
  const appendedFrom = appended === retainMarker ? undefined : Number(appended)
  return { offset, leaderEpoch, topicId, offsets: OffsetMap.parse(offsets), writtenEnd, appendedFrom }
}

/** Returns the metadata of a commit. Earlier versions ignore the fields that they do not know. */
export function positionMetadata(
  offsets: OffsetMap,
  topicId: TopicId,
  writtenEnd: Offset,
  appendedFrom: Offset | undefined,
): string {
  return [offsets.toString(), topicId, writtenEnd, appendedFrom ?? [], retainMarker].flat().join('@')
}

/**
 * Whether a position belongs to the rollback of the copy with this id, which was cut over at `mark`. Version 0.6.0
 * stored no id before the first record, but such a position of an earlier attempt is at most at the mark.
 */
export function isOfRollback({ offset, topicId }: StoredPosition, mark: Offset, copyId: TopicId): boolean {
  return topicId === copyId || (topicId === zeroUuid && offset > mark)
}

/** Returns the target offset for a group that has consumed the source up to `offset`. */
export function translateStored(
  { offsets, appendedFrom = Infinity }: StoredPosition,
  offset: Offset,
): Offset | undefined {
  return offsets && Math.min(offsets.translate(offset), appendedFrom)
}
