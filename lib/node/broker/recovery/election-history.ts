/** Looks up the leader elections that are still recorded in this node's metadata log. */
import { type LeaderEpoch, partitionKey, type TopicPartition } from '../../../common/ids.ts'
import type { MetadataImage } from '../../metadata/image.ts'
import type { RecoveryQuorum } from './recovery-quorum.ts'

/** The leader epochs in which the latest elections of each kind took place; -1 if there was none. */
export interface Elections {
  readonly lastUnclean: LeaderEpoch
  /**
   * The latest epoch that did not begin with a handover to a running member of the ISR, or whose record is no longer in
   * the log. Its leader relied on a disk, which may have been restored from a backup.
   */
  readonly lastInterruption: LeaderEpoch
}

/** The numbers of leader changes since the latest elections of each kind. */
interface ChangesSince {
  unclean: number
  interruption: number
}

/** One scan of the log serves all concurrent queries against the same image. */
export class ElectionHistory {
  readonly #quorum: RecoveryQuorum
  #scan: { readonly image: MetadataImage; readonly changes: Promise<ReadonlyMap<string, ChangesSince>> } | undefined

  constructor(quorum: RecoveryQuorum) {
    this.#quorum = quorum
  }

  /** Returns the elections of a partition. Throws StorageError. */
  async of(topicPartition: TopicPartition): Promise<Elections> {
    const { image } = this.#quorum
    const scan = this.#scan?.image === image ? this.#scan : { image, changes: this.#countChanges(image) }
    this.#scan = scan
    try {
      const { unclean = Infinity, interruption = 0 } = (await scan.changes).get(partitionKey(topicPartition)) ?? {}
      // Records do not contain their leader epoch, so it is counted back from the epoch in the image.
      const current =
        image.topicsById.get(topicPartition.topicId)?.partitions[topicPartition.partition]?.leaderEpoch ?? 0
      return { lastUnclean: Math.max(-1, current - unclean), lastInterruption: Math.max(-1, current - interruption) }
    } finally {
      if (this.#scan === scan) this.#scan = undefined
    }
  }

  async #countChanges(image: MetadataImage): Promise<ReadonlyMap<string, ChangesSince>> {
    const changes = new Map<string, ChangesSince>()
    for await (const { offset, records } of this.#quorum.history(0)) {
      if (offset >= image.endOffset) break
      for (const record of records) {
        if (record.type === 'partition')
          changes.set(partitionKey(record), { unclean: Infinity, interruption: Infinity })
        if (record.type !== 'partitionChange' || record.leader === undefined) continue
        const { unclean = Infinity, interruption = 0 } = changes.get(partitionKey(record)) ?? {}
        const isHandover = record.leader !== -1 && (record.election ?? 'inSync') === 'inSync'
        changes.set(partitionKey(record), {
          unclean: record.election === 'unclean' ? 0 : unclean + 1,
          interruption: isHandover ? interruption + 1 : 0,
        })
      }
    }
    return changes
  }
}
