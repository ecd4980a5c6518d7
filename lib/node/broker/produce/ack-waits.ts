/** Producers of one partition that wait until all in-sync replicas hold their records (acks=all). */
import type { ErrorName } from '../../../common/errors.ts'
import type { Millis, Offset } from '../../../common/ids.ts'
import type { Clock, Timer } from '../../../common/ports.ts'

interface AckWait {
  readonly endOffset: Offset
  readonly resolve: (error: ErrorName) => void
  readonly timer: Timer
}

/** Shared by all partitions without waiting producers. */
const noWaits: AckWait[] = []
Object.freeze(noWaits)

/** One per partition. */
export class AckWaits {
  readonly #clock: Clock
  /** Sorted by end offset, which mostly is the order of the calls: only retried batches are added out of order. */
  #waits = noWaits

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Resolves with the error given to `end` once that reaches `endOffset`, or with REQUEST_TIMED_OUT. */
  add(endOffset: Offset, timeoutMs: Millis): Promise<ErrorName> {
    return new Promise((resolve) => {
      const timer = this.#clock.after(Math.max(timeoutMs, 0), () => {
        this.#waits = this.#waits.filter((wait) => wait.timer !== timer)
        resolve('REQUEST_TIMED_OUT')
      })
      if (this.#waits === noWaits) this.#waits = []
      const waits = this.#waits
      let at = waits.length
      while (at > 0 && (waits[at - 1] as AckWait).endOffset > endOffset) at--
      waits.splice(at, 0, { endOffset, resolve, timer })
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
