/**
 * Starts appends in call order, but lets other work run between slow appends. A small request may hold hundreds of
 * batches that are large when decompressed, and lz4 frees its memory only between turns of the event loop.
 */
import type { Millis } from '../../../common/ids.ts'
import type { Clock } from '../../../common/deps.ts'

/** Once appends have taken this long in one event loop turn, further appends wait for the next turn. */
const maxTurnMs: Millis = 100

/** Limits the time that a broker spends on appends in one turn of the event loop. */
export class AppendPacer {
  readonly #clock: Clock
  /** Time spent on appends in this turn. */
  #spentMs: Millis = 0
  #waiting: (() => void)[] = []

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Calls `append` immediately, or in a later turn if this turn's time is used up. */
  start<T>(append: () => Promise<T>): Promise<T> {
    if (this.#spentMs < maxTurnMs && this.#waiting.length === 0) return this.#run(append)
    return new Promise((resolve) => {
      this.#waiting.push(() => resolve(this.#run(append)))
    })
  }

  #run<T>(append: () => Promise<T>): Promise<T> {
    const began = this.#clock.monotonic()
    const appended = append()
    const tookMs = this.#clock.monotonic() - began
    if (this.#spentMs === 0 && tookMs > 0) setImmediate(() => this.#nextTurn())
    this.#spentMs += tookMs
    return appended
  }

  #nextTurn(): void {
    this.#spentMs = 0
    const waiting = this.#waiting
    let index = 0
    while (index < waiting.length && this.#spentMs < maxTurnMs) waiting[index++]?.()
    if (index > 0) this.#waiting = waiting.slice(index)
  }
}
