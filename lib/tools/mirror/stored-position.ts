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
}

/** Parses the commit of any version. */
export function parsePosition({ offset, leaderEpoch, metadata }: CommittedOffset): StoredPosition {
  const [offsets = '', topicId = zeroUuid, end] = metadata.split('@')
  const writtenEnd = end === undefined ? undefined : Number(end)
  return { offset, leaderEpoch, topicId, offsets: OffsetMap.parse(offsets), writtenEnd }
}

/** Returns the metadata of a commit. Earlier versions ignore the fields that they do not know. */
export function positionMetadata(offsets: OffsetMap, topicId: TopicId, writtenEnd: Offset): string {
  return [offsets.toString(), topicId, writtenEnd, retainMarker].join('@')
}
