/**
 * Chooses the windows of a backward search in a log, which can only be read forward. Windows grow exponentially, so a
 * gap in the offsets costs a logarithmic number of reads. A window that reaches across a gap into many records is
 * abandoned, and the search then bisects the gap, so it never reads much more than it needs.
 */
import type { Offset } from '../../common/ids.ts'
import { baseOffset, recordCount } from '../../common/record-batch.ts'

const growth = 8
/** The limit for the budget of a window, which bounds the memory of a search. */
const maxBudget = 100_000

/** The current window [from, to) of one search. */
export class BackwardWindows {
  from: Offset
  to: Offset
  readonly #start: Offset
  #width: number
  /** The number of records after which a window may be abandoned. */
  #budget: number
  #records = 0
  /** The offset of the batch at which a window was last abandoned. */
  #crowdedAt: Offset | undefined

  /** Starts a search for about `records` records in [start, end). */
  constructor(start: Offset, end: Offset, records: number) {
    this.#start = start
    this.#width = this.#budget = Math.max(1, Math.min(records, maxBudget))
    this.to = end
    this.from = Math.max(start, end - this.#width)
  }

  /** Counts the window's next batch. Returns false if the window should be abandoned before that batch. */
  admit(batch: Buffer): boolean {
    const isCrowded = this.#records >= this.#budget && this.to - baseOffset(batch) > this.#budget
    if (isCrowded) this.#crowdedAt = baseOffset(batch)
    this.#records += Math.max(1, recordCount(batch))
    return !isCrowded
  }

  /** Chooses the next window. The log has been searched from `to` on, which excludes an abandoned window. */
  next(to: Offset): void {
    if (to < this.to) {
      this.#budget = Math.min(Math.max(this.#budget, growth * this.#records), maxBudget)
      this.#width = Math.ceil(this.#width * Math.min(growth, this.#budget / this.#records))
    }
    if (this.#crowdedAt !== undefined && to - this.#crowdedAt <= this.#budget) {
      this.#crowdedAt = undefined
      this.#width = this.#budget
    }
    const middle = this.#crowdedAt === undefined ? 0 : this.#crowdedAt + Math.floor((to - this.#crowdedAt) / 2)
    this.from = Math.max(this.#start, middle, to - this.#width)
    this.to = to
    this.#records = 0
  }
}
