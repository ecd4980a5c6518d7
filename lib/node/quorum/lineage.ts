/** Tracks the epochs of the metadata log with their ids, including those that a snapshot has replaced. */
import { type EpochId, idOfEpoch } from '../../common/epoch-ids.ts'
import type { Epoch, Offset } from '../../common/ids.ts'
import type { Log } from '../../../raft/log.ts'
import type { Lineage, LineageEpoch, MetadataStore } from '../../../storage/types.ts'
import type { History } from './fork-proof.ts'

/** The number of epochs to keep. The lineage is part of every write, and of every message in an election. */
const maxEpochs = 256

/** Whether a release that does not know lineages was the last to write the log. */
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
    // An earlier release may have added and compacted epochs, and a gap in the lineage would look like a fork.
    this.#epochs = isWrittenByEarlierRelease(store) ? epochs.filter(({ epoch }) => epoch >= first) : epochs
    this.#storedCommittedEnd = Math.min(committedEnd, log.endOffset)
    this.#update([])
  }

  /** The lineage from the epoch of the last committed entry, which is enough for frequent messages. */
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

  /** Follows a change of the log. `known` has the ids of the epochs that the change may have added. */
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
