/** Finds the unclean leader elections that are still recorded in this node's metadata log. */
import { type LeaderEpoch, partitionKey } from '../../../common/ids.ts'
import type { MetadataImage } from '../../metadata/image.ts'
import type { RecoveryQuorum } from './recovery-quorum.ts'

/** Looks up unclean elections. One scan of the log serves all concurrent queries against the same image. */
export class UncleanElections {
  readonly #quorum: RecoveryQuorum
  #scan: { readonly image: MetadataImage; readonly epochs: Promise<ReadonlyMap<string, LeaderEpoch>> } | undefined

  constructor(quorum: RecoveryQuorum) {
    this.#quorum = quorum
  }

  /** Whether the partition with this key had an unclean election after `leaderEpoch`. Throws StorageError. */
  async since(key: string, leaderEpoch: LeaderEpoch): Promise<boolean> {
    const { image } = this.#quorum
    const scan = this.#scan?.image === image ? this.#scan : { image, epochs: this.#latestEpochs(image) }
    this.#scan = scan
    try {
      return ((await scan.epochs).get(key) ?? -1) > leaderEpoch
    } finally {
      if (this.#scan === scan) this.#scan = undefined
    }
  }

  /**
   * Returns the leader epoch of each partition's latest unclean election. Records do not contain their leader epoch, so
   * it is counted back from the epoch in the image.
   */
  async #latestEpochs(image: MetadataImage): Promise<ReadonlyMap<string, LeaderEpoch>> {
    const epochs = new Map<string, LeaderEpoch>()
    for await (const { offset, records } of this.#quorum.history(0)) {
      if (offset >= image.endOffset) break
      for (const record of records) {
        if (record.type !== 'partitionChange' || record.leader === undefined) continue
        const key = partitionKey(record)
        const current = image.topicsById.get(record.topicId)?.partitions[record.partition]?.leaderEpoch
        const counted = epochs.get(key)
        if (record.election === 'unclean' && current !== undefined) epochs.set(key, current)
        else if (counted !== undefined) epochs.set(key, counted - 1)
      }
    }
    return epochs
  }
}
