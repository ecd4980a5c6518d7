/**
 * Advances the time of a Raft core without waking up for every tick. The core counts the ticks that have passed before
 * it handles an event, and the ticker sleeps until the first tick that can have an effect.
 */
import type { Clock, Timer } from '../../common/deps.ts'
import type { Millis, Ticks } from '../../common/ids.ts'

/** Limits the ticks that the core must count in one step. Only a replica without any peer sleeps for this long. */
const maxSleepMs: Millis = 60_000

/** Dependencies of a ticker. */
export interface TickerDeps {
  readonly clock: Clock
  readonly tickMs: Millis
  /** Returns the number of the first tick that can have an effect, which is 1 for the next tick, or Infinity. */
  readonly ticksUntilDue: () => Ticks
  /** Returns the time at which `run` must be called for another reason, or Infinity. */
  readonly wakeAt: () => Millis
  /** Returns the number of the first tick that must wait for the messages in the sockets, because it may time out. */
  readonly ticksUntilTimeout: () => Ticks
  /** Performs ticks before an event. */
  readonly skip: (ticks: Ticks) => void
  /** Performs the ticks that are due, and then calls `schedule`. */
  readonly run: (ticks: Ticks) => void
}

/** The timer of one replica. */
export class Ticker {
  readonly #deps: TickerDeps
  /** The time up to which the core has got its ticks. */
  #tickedAt: Millis
  /** The number of ticks that the core has got. */
  #count: Ticks = 0
  /** The value of `#count` for which the timer is set. */
  #dueCount: Ticks | undefined
  #timer: Timer | undefined

  constructor(deps: TickerDeps) {
    this.#deps = deps
    this.#tickedAt = deps.clock.monotonic()
  }

  /** The time that the core has not counted yet. */
  get uncountedMs(): Millis {
    return this.#deps.clock.monotonic() - this.#tickedAt
  }

  /**
   * Counts the ticks before an event, so that a timeout that the event starts lasts in full. A tick that may time out
   * is left to the timer.
   */
  catchUp(): void {
    const passed = this.#passed
    if (passed > 0) this.#deps.skip(this.#take(Math.min(passed, this.#deps.ticksUntilTimeout() - 1)))
  }

  /** Sets the timer after an event, which may have moved the next deadline. */
  schedule(): void {
    const { clock, tickMs, ticksUntilDue, wakeAt, run } = this.#deps
    const wakeTicks = Math.max(1, Math.ceil(Math.min(wakeAt() - this.#tickedAt, maxSleepMs) / tickMs))
    const ticks = Math.min(ticksUntilDue(), wakeTicks)
    if (this.#count + ticks === this.#dueCount) return
    this.#dueCount = this.#count + ticks
    this.#timer?.cancel()
    this.#timer = clock.after(Math.max(0, Math.ceil(ticks * tickMs - this.uncountedMs)), () => {
      const left = (this.#dueCount ?? 0) - this.#count
      this.#dueCount = undefined
      // A timer may fire a millisecond early, which is not worth another wakeup.
      run(this.#take(Math.max(this.#passed, left)))
    })
  }

  close(): void {
    this.#timer?.cancel()
  }

  get #passed(): Ticks {
    return Math.floor(this.uncountedMs / this.#deps.tickMs)
  }

  #take(ticks: Ticks): Ticks {
    this.#count += ticks
    this.#tickedAt += ticks * this.#deps.tickMs
    return ticks
  }
}
