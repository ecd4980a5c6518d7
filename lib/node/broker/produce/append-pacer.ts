/**
 * Starts appends in call order, but lets other work run between slow appends. A small request may hold hundreds of
 * batches that are large when decompressed, and lz4 frees its memory only between turns of the event loop.
 */
import type { Millis } from '../../../common/ids.ts'
import type { Clock } from '../../../common/deps.ts'

/** Each time that appends have taken this long, further appends wait for the next turn of the event loop. */
const maxTurnMs: Millis = 100

/** Limits the time that a broker spends on appends in one turn of the event loop. */
export class AppendPacer<Append> {
  readonly #clock: Clock
  readonly #run: (append: Append) => void
  /**
   * Time spent on appends since the last pause. It may span many turns, because noticing each new turn would cost more
   * than a needless pause does.
   */
  #spentMs: Millis = 0
  #waiting: Append[] = []

  /** `run` must not throw. */
  constructor(clock: Clock, run: (append: Append) => void) {
    this.#clock = clock
    this.#run = run
  }

  /** Runs an append immediately, or in a later turn if this turn's time is used up. */
  start(append: Append): void {
    if (this.#spentMs >= maxTurnMs) return void this.#waiting.push(append)
    const began = this.#clock.monotonic()
    this.#run(append)
    this.#spentMs += this.#clock.monotonic() - began
    if (this.#spentMs >= maxTurnMs) setImmediate(() => this.#nextTurn())
  }

  #nextTurn(): void {
    const waiting = this.#waiting
    this.#spentMs = 0
    this.#waiting = []
    let started = 0
    while (started < waiting.length && this.#spentMs < maxTurnMs) this.start(waiting[started++] as Append)
    this.#waiting = waiting.slice(started)
  }
}
