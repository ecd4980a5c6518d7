/**
 * The epochs of a log and their start offsets, like Kafka's leader epoch cache. They are enough to find where two logs
 * diverge (KIP-101, KIP-595).
 */
import { assert } from '../lib/common/assert.ts'
import type { Epoch, Offset } from '../lib/common/ids.ts'

/** An epoch and the offset of its first entry. */
export interface EpochStart {
  readonly epoch: Epoch
  readonly startOffset: Offset
}

/** A position in a log: an end offset (exclusive) and the epoch of the entry before it. (0, 0) is the start. */
export interface Position {
  readonly offset: Offset
  readonly epoch: Epoch
}

/** The epochs of one log. Invariant: epochs and start offsets increase strictly. */
export class EpochTable {
  #starts: EpochStart[]

  /** The first of `starts` may begin before the log does. */
  constructor(starts: readonly EpochStart[] = []) {
    this.#starts = [...starts]
  }

  /** Epoch of the newest entry; 0 in a log that never had one. */
  get last(): Epoch {
    return this.#starts.at(-1)?.epoch ?? 0
  }

  /** Records an entry of `epoch` at `offset`. */
  append(epoch: Epoch, offset: Offset): void {
    const last = this.last
    assert(epoch >= last, `epoch ${epoch} after ${last}`)
    if (epoch > last) this.#starts.push({ epoch, startOffset: offset })
  }

  /** Removes everything at or after `offset`. */
  truncateTo(offset: Offset): void {
    while (this.#starts.length > 0 && (this.#starts.at(-1)?.startOffset ?? 0) >= offset) this.#starts.pop()
  }

  /** Moves the log start to `offset`. The epoch of the entry before it stays known. */
  deleteTo(offset: Offset): void {
    let covered = 0
    while ((this.#starts[covered + 1]?.startOffset ?? Infinity) < offset) covered++
    this.#starts.splice(0, covered)
  }

  /** Sets the epoch of the entry before the log start, as recorded in the snapshot. */
  setEpochBeforeStart(epoch: Epoch, startOffset: Offset): void {
    if (this.#starts[0]?.epoch === epoch) this.#starts.shift()
    this.#starts.unshift({ epoch, startOffset: startOffset - 1 })
  }

  /** Starts an empty log after a snapshot that ends at `offset` with an entry of `epoch`. */
  resetTo(offset: Offset, epoch: Epoch): void {
    this.#starts = [{ epoch, startOffset: offset - 1 }]
  }

  /** The epoch of the entry at `offset`. */
  epochAt(offset: Offset): Epoch {
    return this.#starts.findLast((start) => start.startOffset <= offset)?.epoch ?? 0
  }

  /**
   * The highest epoch of this log that is at most `epoch`, and its end offset (exclusive). Undefined when all epochs
   * here are higher: the logs then diverge before the log start.
   */
  endOf(epoch: Epoch, logEndOffset: Offset): Position | undefined {
    const i = this.#starts.findLastIndex((start) => start.epoch <= epoch)
    const start = this.#starts[i]
    return start && { epoch: start.epoch, offset: this.#starts[i + 1]?.startOffset ?? logEndOffset }
  }

  /** The epochs of the entries in [from, to); the first may begin before `from`. */
  slice(from: Offset, to: Offset): readonly EpochStart[] {
    if (from >= to) return []
    let first = this.#starts.length - 1
    while (first > 0 && (this.#starts[first]?.startOffset ?? 0) > from) first--
    let end = first + 1
    while ((this.#starts[end]?.startOffset ?? Infinity) < to) end++
    return this.#starts.slice(first, end)
  }
}
