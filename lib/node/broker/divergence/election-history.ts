/** Looks up the leader elections that are still recorded in this node's metadata log. */
import { type LeaderEpoch, partitionKey, type TopicPartition } from '../../../common/ids.ts'
import type { MetadataImage } from '../../metadata/image.ts'
import type { RecoveryQuorum } from './recovery-quorum.ts'

/** One scan of the log serves all concurrent queries against the same image. */
export class ElectionHistory {
  readonly #quorum: RecoveryQuorum
  #scan: { readonly image: MetadataImage; readonly changes: Promise<ReadonlyMap<string, number>> } | undefined

  constructor(quorum: RecoveryQuorum) {
    this.#quorum = quorum
  }

  /** Returns the leader epoch of a partition's last unclean election, or -1. Throws StorageError. */
  async lastUnclean(topicPartition: TopicPartition): Promise<LeaderEpoch> {
    const { image } = this.#quorum
    const scan = this.#scan?.image === image ? this.#scan : { image, changes: this.#countChanges(image) }
    this.#scan = scan
    try {
      const changes = (await scan.changes).get(partitionKey(topicPartition)) ?? Infinity
      // Records do not contain their leader epoch, so it is counted back from the epoch in the image.
      const current =
        image.topicsById.get(topicPartition.topicId)?.partitions[topicPartition.partition]?.leaderEpoch ?? 0
      return Math.max(-1, current - changes)
    } finally {
      if (this.#scan === scan) this.#scan = undefined
    }
  }

  /** Counts the leader changes of each partition since its last unclean election. */
  async #countChanges(image: MetadataImage): Promise<ReadonlyMap<string, number>> {
    const changes = new Map<string, number>()
    for await (const { offset, records } of this.#quorum.history(0)) {
      if (offset >= image.endOffset) break
      for (const record of records) {
        if (record.type !== 'partitionChange' || record.leader === undefined) continue
        const key = partitionKey(record)
        changes.set(key, record.election === 'unclean' ? 0 : (changes.get(key) ?? Infinity) + 1)
      }
    }
    return changes
  }
}
