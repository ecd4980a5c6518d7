/** Tracks, on the active controller, the metadata that each broker must apply before it may renew its lease. */
import type { NodeId, Offset } from '../../common/ids.ts'
import type { MetadataImage } from '../metadata/image.ts'
import type { MetadataRecord } from '../metadata/records.ts'

/** The changes that have taken leaderships from brokers in one epoch of the controller. */
export class LostLeaderships {
  readonly #epochStart: Offset
  readonly #endOffsets = new Map<NodeId, Offset>()

  /** Any entry below `epochStart` may have taken a leadership. */
  constructor(epochStart: Offset) {
    this.#epochStart = epochStart
  }

  /** Records a decision about the image `before`, whose entries end at `endOffset`. */
  appended(records: readonly MetadataRecord[], before: MetadataImage, endOffset: Offset): void {
    for (const record of records) {
      if (record.type !== 'partitionChange' || record.leader === undefined) continue
      const leader = before.topicsById.get(record.topicId)?.partitions[record.partition]?.leader ?? -1
      if (leader >= 0) this.#endOffsets.set(leader, endOffset)
    }
  }

  /** Returns the end of the last change that may have taken a leadership from the broker. */
  endOffsetOf(brokerId: NodeId): Offset {
    return this.#endOffsets.get(brokerId) ?? this.#epochStart
  }
}
