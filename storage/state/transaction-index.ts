/**
 * Tracks the completed transactions of a log that matter to readers: aborted transactions, whose records consumers
 * skip, and transactions whose marker may not be replicated yet. The producer states track open transactions.
 */
import type { Offset, ProducerId } from '../../lib/common/ids.ts'
import * as recordBatch from '../../lib/common/record-batch.ts'
import { readMarker } from '../../lib/common/transaction-marker.ts'

/** A committed or aborted transaction. */
export interface EndedTransaction {
  readonly firstOffset: Offset
  /** The offset of the transaction marker. */
  readonly lastOffset: Offset
}

/** An aborted transaction. Invariant: it is in the index as long as its marker is in the log. */
export interface AbortedTransaction extends EndedTransaction {
  readonly producerId: ProducerId
  /** All transactions that ended later begin at or above this offset. */
  readonly lastStableOffset: Offset
}

/** The changes that the next checkpoint must write. */
export interface UnsavedTransactions {
  readonly added: readonly AbortedTransaction[]
  /** The marker offsets of the transactions to delete. The deletions are applied before the additions. */
  readonly obsolete: readonly Offset[]
}

/** Shared empty arrays. They save memory, because most logs have no transactions. */
const noneAborted: AbortedTransaction[] = []
Object.freeze(noneAborted)
const noneUnreplicated: EndedTransaction[] = []
Object.freeze(noneUnreplicated)
const noOffsets: readonly Offset[] = []

/** The completed transactions of one log. Both lists are ordered by marker offset. */
export class TransactionIndex {
  #aborted = noneAborted
  #unreplicated = noneUnreplicated
  /** Aborted transactions whose marker is below this offset are saved. */
  #savedTo: Offset = 0
  /** The marker offsets of saved transactions that have since been removed from this index. */
  #obsolete = noOffsets

  /** Restores the saved transactions. */
  static restore(aborted: AbortedTransaction[], unreplicated: EndedTransaction[]): TransactionIndex {
    const index = new TransactionIndex()
    if (aborted.length > 0) index.#aborted = aborted
    if (unreplicated.length > 0) index.#unreplicated = unreplicated
    index.#savedTo = (aborted.at(-1)?.lastOffset ?? -1) + 1
    return index
  }

  get aborted(): readonly AbortedTransaction[] {
    return this.#aborted
  }

  get unreplicated(): readonly EndedTransaction[] {
    return this.#unreplicated
  }

  /** The lowest first offset of the transactions whose marker may not be replicated yet. */
  get firstUnreplicatedOffset(): Offset | undefined {
    if (this.#unreplicated.length === 0) return undefined
    return this.#unreplicated.reduce((first, { firstOffset }) => Math.min(first, firstOffset), Infinity)
  }

  /**
   * Adds the transaction that `marker` ends. `firstOpenOffset` is the start of the oldest transaction that is still
   * open.
   */
  add(marker: Buffer, firstOffset: Offset, firstOpenOffset: Offset | undefined): void {
    const lastOffset = recordBatch.lastOffset(marker)
    if (this.#unreplicated === noneUnreplicated) this.#unreplicated = []
    this.#unreplicated.push({ firstOffset, lastOffset })
    if (readMarker(marker)?.outcome !== 'abort') return
    if (this.#aborted === noneAborted) this.#aborted = []
    const lastStableOffset = firstOpenOffset ?? lastOffset + 1
    this.#aborted.push({ producerId: recordBatch.producerId(marker), firstOffset, lastOffset, lastStableOffset })
  }

  /** Stops tracking the unreplicated transactions whose marker is now below the high watermark. */
  replicated(highWatermark: Offset): void {
    if (this.#unreplicated.length === 0) return
    this.#unreplicated = this.#unreplicated.filter(({ lastOffset }) => lastOffset >= highWatermark)
  }

  /** Returns the aborted transactions that have records in [from, to). */
  abortedBetween(from: Offset, to: Offset): readonly AbortedTransaction[] {
    const overlapping: AbortedTransaction[] = []
    for (let i = this.#find(from); i < this.#aborted.length; i++) {
      const transaction = this.#aborted[i] as AbortedTransaction
      if (transaction.firstOffset < to) overlapping.push(transaction)
      if (transaction.lastStableOffset >= to) break
    }
    return overlapping
  }

  /** Removes the transactions whose marker was truncated. They are either open again or truncated completely. */
  truncateTo(endOffset: Offset): void {
    this.#unreplicated = this.#unreplicated.filter(({ lastOffset }) => lastOffset < endOffset)
    this.#filter(this.#find(endOffset), this.#aborted.length, () => false)
    this.#savedTo = Math.min(this.#savedTo, endOffset)
  }

  /** Takes over the transactions of another index, for a log that starts at `startOffset`. */
  replaceWith(other: TransactionIndex, startOffset: Offset): void {
    this.truncateTo(0)
    this.#aborted = other.#aborted
    this.#unreplicated = other.#unreplicated
    this.deleteTo(startOffset)
  }

  /** Removes the aborted transactions whose marker is below the new log start. */
  deleteTo(startOffset: Offset): void {
    this.#filter(0, this.#find(startOffset), () => false)
  }

  /**
   * Removes the aborted transactions in [from, to) whose marker was removed or emptied by compaction. Compaction does
   * this only after it has removed the transaction's data.
   */
  replaced(from: Offset, to: Offset, hasRecord: (offset: Offset) => boolean): void {
    this.#filter(this.#find(from), this.#find(to), ({ lastOffset }) => hasRecord(lastOffset))
  }

  /** Returns the unsaved changes and marks them as saved. If the checkpoint fails, pass them to `saveAgain`. */
  takeUnsaved(): UnsavedTransactions {
    const unsaved = { added: this.#aborted.slice(this.#find(this.#savedTo)), obsolete: this.#obsolete }
    this.#obsolete = noOffsets
    this.#savedTo = (unsaved.added.at(-1)?.lastOffset ?? this.#savedTo - 1) + 1
    return unsaved
  }

  saveAgain({ added, obsolete }: UnsavedTransactions): void {
    this.#obsolete = [...obsolete, ...this.#obsolete]
    this.#savedTo = Math.min(this.#savedTo, added[0]?.lastOffset ?? Infinity)
  }

  /** Returns the index of the first aborted transaction whose marker is at or above `offset`. */
  #find(offset: Offset): number {
    let [low, high] = [0, this.#aborted.length]
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((this.#aborted[middle] as AbortedTransaction).lastOffset >= offset) high = middle
      else low = middle + 1
    }
    return low
  }

  /** Removes the aborted transactions at indexes [from, to) for which `isKept` returns false. */
  #filter(from: number, to: number, isKept: (transaction: AbortedTransaction) => boolean): void {
    const kept: AbortedTransaction[] = []
    const obsolete: Offset[] = []
    for (let i = from; i < to; i++) {
      const aborted = this.#aborted[i] as AbortedTransaction
      if (isKept(aborted)) kept.push(aborted)
      else if (aborted.lastOffset < this.#savedTo) obsolete.push(aborted.lastOffset)
    }
    if (kept.length >= to - from) return
    this.#aborted.splice(from, to - from, ...kept)
    this.#obsolete = this.#obsolete.concat(obsolete)
  }
}
