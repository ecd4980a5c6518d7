/**
 * The undo records of a log's recent appends. They let a rollback or a truncation restore the producer states without
 * reading any batch, so its cost depends only on the batches that it removes.
 */
import type { Offset } from '../../lib/common/ids.ts'
import { firstIndex } from '../index/search.ts'
import type { EpochStart } from './leader-epochs.ts'
import type { ProducerState, ProducerStates } from './producer-states.ts'

/** The previous state of an append's producer, and the previous epochs if the append started a new epoch. */
export interface Undo {
  readonly end: Offset
  /** The producer id, or -1. */
  readonly id: number
  readonly before: ProducerState | undefined
  readonly epochs: readonly EpochStart[] | undefined
}

/** The maximum number of undo records for stored appends, in case the high watermark does not advance. */
const maxStoredRecords = 1 << 14

/** A shared empty array. It saves memory, because most logs of a large cluster are idle. */
const noUndo: Undo[] = []
Object.freeze(noUndo)

/** The undo records of one log, oldest first. */
export class RecentAppends {
  #records = noUndo
  /** Invariant: every batch with a producer id that ends above this offset has an undo record. */
  completeFrom: Offset = 0

  /** An offset above which no batch with a producer id ends. */
  get producersEnd(): Offset {
    return this.#records.findLast(({ id }) => id >= 0)?.end ?? this.completeFrom
  }

  add(undo: Undo): void {
    if (this.#records === noUndo) this.#records = []
    this.#records.push(undo)
  }

  /** Limits the number of records, given that the appends up to `end` are stored. */
  stored(end: Offset): void {
    if ((this.#records[maxStoredRecords]?.end ?? Infinity) <= end)
      this.forgetTo((this.#records[this.#indexAbove(end) - maxStoredRecords / 2] as Undo).end)
  }

  /** Drops the records of the appends up to `end`, which must be stored. */
  forgetTo(end: Offset): void {
    const records = this.#records
    let count = 0
    for (let undo = records[0]; undo !== undefined && undo.end <= end; undo = records[++count])
      if (undo.id >= 0) this.completeFrom = undo.end
    if (count === records.length) this.#records = noUndo
    else if (count > 0) records.splice(0, count)
  }

  /** Returns the epochs before the first append above `end` that started an epoch, if there is such an append. */
  epochsAt(end: Offset): readonly EpochStart[] | undefined {
    return this.#records.slice(this.#indexAbove(end)).find(({ epochs }) => epochs !== undefined)?.epochs
  }

  /**
   * Undoes the appends above `end` in `producers`. Returns whether that has changed a producer, or 'incomplete' if
   * records are missing, so that the caller must rebuild the producer states.
   */
  undoTo(end: Offset, producers: ProducerStates): 'changed' | 'unchanged' | 'incomplete' {
    const undone = this.#records === noUndo ? [] : this.#records.splice(this.#indexAbove(end))
    if (end < this.completeFrom) {
      this.completeFrom = end
      return 'incomplete'
    }
    const ofProducers = undone.filter(({ id }) => id >= 0).reverse()
    for (const { id, before } of ofProducers) producers.restore(id, before)
    return ofProducers.length > 0 ? 'changed' : 'unchanged'
  }

  #indexAbove(offset: Offset): number {
    return firstIndex(this.#records, ({ end }) => end > offset)
  }
}
