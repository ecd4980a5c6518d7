/** Tracks the producers that are waiting until all in-sync replicas of a partition have their records (acks=all). */
import type { ErrorName } from '../../../common/errors.ts'
import type { Millis, Offset } from '../../../common/ids.ts'
import type { Clock, Timer } from '../../../common/deps.ts'

interface AckWait {
  readonly endOffset: Offset
  readonly resolve: (error: ErrorName) => void
  readonly timer: Timer
}

/** A shared empty array for all partitions without waiting producers. */
const noWaits: AckWait[] = []
Object.freeze(noWaits)

/** The pending acknowledgements of one partition. */
export class AckWaits {
  readonly #clock: Clock
  /**
   * The waits, sorted by end offset. This is usually the call order, because only retried batches arrive out of order.
   */
  #waits = noWaits

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /**
   * Waits until `end` is called for an offset of at least `endOffset`, and resolves with the error passed to it.
   * Resolves with REQUEST_TIMED_OUT after the timeout.
   */
  add(endOffset: Offset, timeoutMs: Millis): Promise<ErrorName> {
    return new Promise((resolve) => {
      const timer = this.#clock.after(Math.max(timeoutMs, 0), () => {
        this.#waits = this.#waits.filter((wait) => wait.timer !== timer)
        resolve('REQUEST_TIMED_OUT')
      })
      if (this.#waits === noWaits) this.#waits = []
      const waits = this.#waits
      let index = waits.length
      while (index > 0 && (waits[index - 1] as AckWait).endOffset > endOffset) index--
      waits.splice(index, 0, { endOffset, resolve, timer })
    })
  }

  /** Ends the waits for offsets up to `upTo`. */
  end(error: ErrorName, upTo: Offset): void {
    const waits = this.#waits
    let count = 0
    while (count < waits.length && (waits[count] as AckWait).endOffset <= upTo) count++
    if (count > 0) this.#resolve(waits.splice(0, count), error)
  }

  /** Ends the waits for offsets above `offset`. */
  endAbove(error: ErrorName, offset: Offset): void {
    const first = this.#waits.findLastIndex((wait) => wait.endOffset <= offset) + 1
    if (first < this.#waits.length) this.#resolve(this.#waits.splice(first), error)
  }

  #resolve(ended: readonly AckWait[], error: ErrorName): void {
    if (this.#waits.length === 0) this.#waits = noWaits
    for (const wait of ended) {
      wait.timer.cancel()
      wait.resolve(error)
    }
  }
}
