/** Tracks the lineage of the metadata log: its epochs with their ids, including epochs that a snapshot has replaced. */
import { type EpochId, idOfEpoch } from '../../common/epoch-ids.ts'
import type { Epoch, Offset } from '../../common/ids.ts'
import type { Log } from '../../../raft/log.ts'
import type { Lineage, LineageEpoch, MetadataStore } from '../../../storage/types.ts'
import type { History } from './fork-proof.ts'

/** The number of epochs to keep. The lineage is part of every write, and of every message in an election. */
const maxEpochs = 256

/** Whether the log was last written by an earlier release, which does not update the stored lineage. */
export function isWrittenByEarlierRelease({ lineage, endOffset }: MetadataStore): boolean {
  return lineage?.endOffset !== endOffset
}

/** The lineage of one replica. */
export class LogLineage {
  readonly #log: Log
  #epochs: readonly LineageEpoch[]
  readonly #storedCommittedEnd: Offset

  constructor(log: Log, store: MetadataStore) {
    const { epochs = [], committedEnd = 0 } = store.lineage ?? {}
    const first = log.epochs.epochAt(log.startOffset)
    this.#log = log
    // After an earlier release has run, keep only the epochs that are still in the log. That release may have added and
    // compacted epochs without recording them, and the gap in the lineage would look like a fork.
    this.#epochs = isWrittenByEarlierRelease(store) ? epochs.filter(({ epoch }) => epoch >= first) : epochs
    this.#storedCommittedEnd = Math.min(committedEnd, log.endOffset)
    this.#update([])
  }

  /**
   * The end of the lineage, starting at the epoch of the last committed entry. Frequent messages carry only this part.
   */
  get recent(): History {
    const committedEnd = this.#committedEnd
    const first = this.#epochs.findLastIndex(({ startOffset }) => startOffset < committedEnd)
    return { epochs: this.#epochs.slice(Math.max(0, first)), committedEnd }
  }

  /** The lineage to store with the log in its current state. */
  get stored(): Lineage {
    return { epochs: this.#epochs, committedEnd: this.#committedEnd, endOffset: this.#log.endOffset }
  }

  get #committedEnd(): Offset {
    return Math.min(Math.max(this.#storedCommittedEnd, this.#log.highWatermark), this.#log.endOffset)
  }

  /**
   * Updates the lineage after a change of the log. `known` has the ids of the epochs that the change may have added.
   */
  logChanged(known: readonly { readonly epoch: Epoch; readonly id: EpochId }[]): void {
    if ((this.#epochs.at(-1)?.epoch ?? 0) !== this.#log.epochs.last) this.#update(known)
  }

  /** Adopts the lineage of the leader whose snapshot has replaced the log. */
  snapshotInstalled(ofLeader: readonly LineageEpoch[]): void {
    this.#epochs = ofLeader
    this.#update([])
  }

  #update(known: readonly { readonly epoch: Epoch; readonly id: EpochId }[]): void {
    const inLog = this.#log.epochs.slice(0, this.#log.endOffset)
    const before = this.#epochs
    this.#epochs = [
      ...before.filter(({ epoch }) => epoch < (inLog[0]?.epoch ?? 0)),
      ...inLog.map(
        (start) => before.find(({ epoch }) => epoch === start.epoch) ?? { ...start, id: idOfEpoch(known, start.epoch) },
      ),
    ].slice(-maxEpochs)
  }
}
