/** Collects consecutive cleaned batches into one replacement, which spans from the first changed batch to the last. */
import { releaseAll, retain } from '../../../common/buffer-pool.ts'
import type { Offset } from '../../../common/ids.ts'
import * as recordBatch from '../../../common/record-batch.ts'

/** The maximum number of batches in one replacement, because the index entry of each batch has to be rewritten. */
const maxBatches = 4096

/** Replaces the batches in [from, to) with `batches`. */
export interface Replacement {
  readonly from: Offset
  readonly to: Offset
  readonly batches: readonly Buffer[]
  readonly bytesBefore: number
  readonly bytesAfter: number
}

/** Builds one replacement. The caller adds batches until `isFull` is true. */
export class ReplacementBuilder {
  readonly #maxBytes: number
  readonly #batches: Buffer[] = []
  #from: Offset = -1
  #added = 0
  #bytesBefore = 0
  #bytesAfter = 0
  /** The state after the last changed batch. */
  #end = { to: -1, batches: 0, bytesBefore: 0, bytesAfter: 0 }

  /** `maxBytes` is the approximate size of the replacement. It may replace up to eight times as many bytes. */
  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes
  }

  /**
   * Adds a batch and its cleaned version, which is the same buffer if nothing changed and undefined if the batch is
   * removed.
   */
  add(batch: Buffer, cleaned: Buffer | undefined): void {
    if (this.#from < 0) {
      if (cleaned === batch) return
      this.#from = recordBatch.baseOffset(batch)
    }
    this.#added++
    this.#bytesBefore += batch.length
    if (cleaned !== undefined) {
      retain(cleaned)
      this.#batches.push(cleaned)
      this.#bytesAfter += cleaned.length
    }
    if (cleaned !== batch)
      this.#end = {
        to: recordBatch.nextOffset(batch),
        batches: this.#batches.length,
        bytesBefore: this.#bytesBefore,
        bytesAfter: this.#bytesAfter,
      }
  }

  /** Releases the batches, which invalidates the result of `build`. */
  close(): void {
    releaseAll(this.#batches.splice(0))
  }

  get isFull(): boolean {
    return this.#bytesAfter >= this.#maxBytes || this.#bytesBefore >= 8 * this.#maxBytes || this.#added >= maxBatches
  }

  /**
   * Returns the replacement, or undefined if nothing changed. Batches that are now below `logStartOffset` are left out.
   */
  build(logStartOffset: Offset): Replacement | undefined {
    const { to, batches, bytesBefore, bytesAfter } = this.#end
    if (to <= logStartOffset) return undefined
    const left = this.#batches.slice(0, batches).filter((batch) => recordBatch.nextOffset(batch) > logStartOffset)
    return { from: Math.max(this.#from, logStartOffset), to, batches: left, bytesBefore, bytesAfter }
  }
}
