/** A delay that can be ended early. */
import type { Millis } from '../common/ids.ts'
import type { Clock, Timer } from '../common/deps.ts'

/** An interruptible sleep that supports one waiter at a time. */
export class InterruptibleDelay {
  readonly #clock: Clock
  #timer: Timer | undefined
  #resolve: (() => void) | undefined
  /** True if `wake` was called without a waiter, so the next `wait` returns immediately. */
  #woken = false

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Resolves after `ms` or on `wake`. */
  wait(ms: Millis): Promise<void> {
    if (this.#woken || ms <= 0) {
      this.#woken = false
      return Promise.resolve()
    }
    return new Promise((resolve) => {
      this.#resolve = resolve
      this.#timer = this.#clock.after(ms, () => this.#end())
    })
  }

  /** Ends the current wait, or else the next one. */
  wake(): void {
    if (this.#resolve === undefined) this.#woken = true
    else this.#end()
  }

  #end(): void {
    const resolve = this.#resolve
    this.#timer?.cancel()
    this.#resolve = undefined
    resolve?.()
  }
}
