/**
 * Tracks the part of a log that survives a power loss, for `flush.messages` and `log.flush.before.ack`. A flush covers
 * the log as it was when the flush began. If records were truncated and replaced in the meantime, a successful flush
 * does not cover the replacement records (the ABA problem in etcd's asynchronous writes).
 */
import { assert } from '../../common/assert.ts'
import type { Offset } from '../../common/ids.ts'

/** The state of a log when a flush begins. */
export interface FlushMark {
  readonly startOffset: Offset
  readonly endOffset: Offset
  /** Number of truncations so far. */
  readonly truncations: number
}

/** Limits the memory of a replica that is truncated repeatedly. */
const maxRememberedTruncations = 8

/** Tracks the flushed end of a log. Invariant: all records currently in the log below `endOffset` are flushed. */
export class FlushedEnd {
  endOffset: Offset
  /** The flushed log start. No crash can resurrect records below it. */
  startOffset: Offset = 0
  #truncations = 0
  /**
   * The truncations that are at a lower offset than every later truncation, so their offsets increase. A flush
   * covers only the records below the lowest truncation that happened after its mark.
   */
  #lowest: { readonly number: number; readonly offset: Offset }[] = []

  constructor(endOffset: Offset) {
    this.endOffset = endOffset
  }

  /** Call before a flush begins. */
  mark(endOffset: Offset, startOffset: Offset = 0): FlushMark {
    return { startOffset, endOffset, truncations: this.#truncations }
  }

  /** Records that the flush that started at `mark` has finished. */
  flushed(mark: FlushMark): void {
    assert(mark.truncations <= this.#truncations, 'a flush mark must come from this log')
    const lowest = this.#lowest.find((truncation) => truncation.number > mark.truncations)?.offset ?? Infinity
    this.endOffset = Math.max(this.endOffset, Math.min(mark.endOffset, lowest))
    this.startOffset = Math.max(this.startOffset, Math.min(mark.startOffset, lowest))
  }

  /** Records that the log was truncated to `offset`, or was emptied and now starts there. */
  truncatedTo(offset: Offset): void {
    while ((this.#lowest.at(-1)?.offset ?? -1) >= offset) this.#lowest.pop()
    this.#lowest.push({ number: ++this.#truncations, offset })
    const [oldest, next] = this.#lowest
    // Merge the two oldest truncations. A flush that began between them then advances the flushed offset less.
    if (this.#lowest.length > maxRememberedTruncations && oldest !== undefined && next !== undefined)
      this.#lowest.splice(0, 2, { number: next.number, offset: oldest.offset })
    this.endOffset = Math.min(this.endOffset, offset)
    this.startOffset = Math.min(this.startOffset, offset)
  }
}
