/**
 * Tracks the ids of the metadata log's epochs, and detects a leader whose log does not continue this replica's
 * committed entries. Raft alone rules that out, but not if a majority of the voters is restored from backups.
 */
import { type EpochId, idOfEpoch, isOtherHistory } from '../../common/epoch-ids.ts'
import type { Epoch, Offset } from '../../common/ids.ts'
import type { Log } from '../../../raft/log.ts'
import type { FetchResult } from '../../../raft/messages.ts'
import type { Lineage, LineageEpoch, MetadataStore } from '../../../storage/types.ts'

/** The number of epochs to keep. The lineage is part of every write, and of every response that truncates a log. */
const maxEpochs = 64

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

  get epochs(): readonly LineageEpoch[] {
    return this.#epochs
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

  /** Whether a leader's response, which has the leader's lineage, proves that its log belongs to another history. */
  isForked(ofLeader: readonly LineageEpoch[], result: FetchResult): boolean {
    const [oldest] = ofLeader
    if (oldest === undefined || (result.kind !== 'diverging' && result.kind !== 'snapshot')) return false
    if (this.#epochs.some(({ epoch, id }) => isOtherHistory(ofLeader, epoch, id))) return true
    const committedEnd = this.#committedEnd
    if (result.kind === 'diverging')
      return this.#log.truncationOffset({ epoch: result.epoch, offset: result.endOffset }) < committedEnd
    const committedEpoch = this.#log.epochs.epochAt(committedEnd - 1)
    if (committedEnd === 0 || (committedEpoch < oldest.epoch && oldest.startOffset > 0)) return false
    // After an upgrade, the oldest epoch appears to begin at the log start, although it may have begun earlier.
    if (committedEnd <= oldest.startOffset) return committedEpoch > oldest.epoch
    return ofLeader.findLast(({ startOffset }) => startOffset < committedEnd)?.epoch !== committedEpoch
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
