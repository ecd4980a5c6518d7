/** The active controller's part of the lease: the metadata that each broker must apply before it may renew. */
import { assert } from '../../common/assert.ts'
import type { NodeId, Offset } from '../../common/ids.ts'
import type { MetadataImage, PartitionImage } from '../metadata/image.ts'
import type { MetadataRecord } from '../metadata/records.ts'

/** The conditions in the response to a heartbeat. Controllers of earlier releases send fewer of them, or none. */
export interface Grant {
  /** The end of the last change that may have taken a leadership from the broker, or access from its clients. */
  readonly leaseEndOffset?: Offset | undefined
  /** The end of the last change that has taken leaderships from the broker because of a fault. */
  readonly handoverEndOffset?: Offset | undefined
  readonly committedEndOffset?: Offset | undefined
}

const accessRecords = new Set<MetadataRecord['type']>(['acl', 'removeAcl', 'scramCredential', 'removeScramCredential'])

function partitionsLosingLeader(record: MetadataRecord, { topicsById }: MetadataImage): readonly PartitionImage[] {
  if (record.type === 'removeTopic') return topicsById.get(record.topicId)?.partitions ?? []
  if (record.type !== 'partitionChange' || record.leader === undefined) return []
  return topicsById.get(record.topicId)?.partitions.slice(record.partition, record.partition + 1) ?? []
}

/** The changes that have taken leaderships from brokers in one epoch of the controller. */
export class Grants {
  readonly #epochStart: Offset
  /** The end of the last change that every broker must apply. */
  #commonEnd: Offset
  readonly #lossEnds = new Map<NodeId, Offset>()
  readonly #handoverEnds = new Map<NodeId, Offset>()

  /** Any entry below `epochStart` may have taken a leadership. */
  constructor(epochStart: Offset) {
    this.#epochStart = epochStart
    this.#commonEnd = epochStart
  }

  /** Records a decision about the image `before`. `faulty` is the broker whose fault has caused it, if there is one. */
  appended(records: readonly MetadataRecord[], before: MetadataImage, endOffset: Offset, faulty?: NodeId): void {
    assert(endOffset > this.#epochStart, 'a decision follows the start of its epoch')
    if (faulty !== undefined) this.#handoverEnds.set(faulty, endOffset)
    for (const record of records) {
      if (accessRecords.has(record.type)) this.#commonEnd = endOffset
      for (const { leader } of partitionsLosingLeader(record, before))
        if (leader >= 0) this.#lossEnds.set(leader, endOffset)
    }
  }

  /** Returns the conditions for a broker that has replayed the metadata below `replayedEnd`. */
  grant(brokerId: NodeId, replayedEnd: Offset, committedEndOffset: Offset): Required<Grant> {
    const handoverEnd = this.#handoverEnds.get(brokerId) ?? 0
    return {
      leaseEndOffset: Math.max(this.#lossEnds.get(brokerId) ?? 0, this.#commonEnd),
      handoverEndOffset: handoverEnd > replayedEnd ? handoverEnd : undefined,
      committedEndOffset,
    }
  }
}
