/**
 * Tracks the consumers that are waiting for a partition's records, and the sizes of the appends above its high
 * watermark.
 */
import { AssertionError } from '../../../common/assert.ts'
import type { Offset } from '../../../common/ids.ts'

/** A listener for changes in the records that a consumer may read. */
export interface ReadListener {
  /** Whether the consumer uses `read_committed` isolation. */
  readonly committedOnly: boolean
  /** Called when another `bytes` bytes have become readable. */
  grown(bytes: number): void
  /**
   * Called when something else has changed, such as the leader, the log start or an open transaction. The consumer must
   * read again.
   */
  changed(): void
}

/** The maximum number of appends whose sizes are tracked separately. Further appends are merged into the last one. */
const maxAppends = 1024

/** The waiting consumers of one partition. It allocates no memory while the partition is neither read nor written. */
export class Readers {
  #listeners: Set<ReadListener> | undefined
  /** End offsets and sizes of appends above the high watermark, oldest first. */
  #ends: Offset[] | undefined
  #sizes: number[] | undefined
  /** The last stable offset that the listeners were notified of, and whether it was below the high watermark. */
  #lastStable: Offset = 0
  #isHeldBack = false

  /** Calls `listener` on changes until `unwatch`. */
  watch(listener: ReadListener): void {
    this.#listeners ??= new Set()
    this.#listeners.add(listener)
  }

  unwatch(listener: ReadListener): void {
    this.#listeners?.delete(listener)
  }

  /** Records an append of `bytes` that ends at `endOffset`. */
  appended(endOffset: Offset, bytes: number): void {
    const ends = (this.#ends ??= [])
    const sizes = (this.#sizes ??= [])
    if (ends.length < maxAppends) {
      ends.push(endOffset)
      sizes.push(bytes)
    } else {
      ends[ends.length - 1] = endOffset
      sizes[sizes.length - 1] = (sizes.at(-1) ?? 0) + bytes
    }
  }

  /** Records that the log was truncated to `endOffset`. */
  truncatedTo(endOffset: Offset): void {
    while ((this.#ends?.at(-1) ?? -1) > endOffset) {
      this.#ends?.pop()
      this.#sizes?.pop()
    }
  }

  /** Sets the offsets without notifying the listeners, after the log was opened or truncated. */
  resetOffsets(highWatermark: Offset, lastStable: Offset): void {
    this.#lastStable = lastStable
    this.#isHeldBack = lastStable < highWatermark
  }

  /** Notifies the listeners that the high watermark has advanced to `to`. */
  highWatermarkRaised(to: Offset, lastStable: Offset): void {
    if (lastStable < this.#lastStable) throw new AssertionError('only a truncation lowers the last stable offset')
    const bytes = this.#takeUpTo(to)
    // While a transaction holds back the last stable offset, the new bytes say nothing about committed records.
    const isHeldBack = this.#isHeldBack || lastStable < to
    const hasAdvanced = lastStable > this.#lastStable
    this.#lastStable = lastStable
    this.#isHeldBack = lastStable < to
    if (this.#listeners === undefined || this.#listeners.size === 0) return
    for (const listener of this.#listeners) {
      if (listener.committedOnly && isHeldBack) {
        if (hasAdvanced) listener.changed()
      } else if (bytes > 0) listener.grown(bytes)
      // The sizes of records appended by an earlier process are unknown.
      else listener.changed()
    }
  }

  /** Removes the appends that end at or below `offset`, and returns their total size. */
  #takeUpTo(offset: Offset): number {
    const [ends, sizes] = [this.#ends, this.#sizes]
    if (ends === undefined || sizes === undefined) return 0
    let [count, bytes] = [0, 0]
    while (count < ends.length && (ends[count] as Offset) <= offset) bytes += sizes[count++] as number
    if (count === ends.length) this.#ends = this.#sizes = undefined
    else if (count > 0) {
      ends.splice(0, count)
      sizes.splice(0, count)
    }
    return bytes
  }

  /** Notifies the listeners of a change other than the high watermark. */
  changed(): void {
    for (const listener of [...(this.#listeners ?? [])]) listener.changed()
  }
}
