/**
 * Enforces `maxPollIntervalMs`: detects an application that stops polling because it is slow or hung. The application
 * may be processing several tasks concurrently.
 */
import type { Millis } from '../../common/ids.ts'
import type { Clock, Timer } from '../../common/deps.ts'

/** The poll timer. It starts running on construction. */
export class PollLimit {
  readonly #clock: Clock
  readonly #limitMs: Millis
  readonly #onExceeded: () => void
  /** The start time of each task in progress, oldest first. */
  readonly #startTimes = new Map<object, Millis>()
  #isStopped = false
  #timer: Timer | undefined

  constructor(clock: Clock, limitMs: Millis, onExceeded: () => void) {
    this.#clock = clock
    this.#limitMs = limitMs
    this.#onExceeded = onExceeded
    this.#startTimes.set(this, clock.monotonic())
    this.#check()
  }

  /** Whether the application is waiting for records rather than processing them. */
  get isWaiting(): boolean {
    return this.#startTimes.size === 0
  }

  get isExceeded(): boolean {
    return this.#leftMs() <= 0
  }

  /** Marks a task as finished. Time spent waiting for records does not count toward the limit. */
  wait(task: object = this): void {
    this.#startTimes.delete(task)
  }

  /** Restarts a task's timer, when the application polls or receives records. */
  restart(task: object = this): void {
    this.#startTimes.delete(task)
    this.#startTimes.set(task, this.#clock.monotonic())
    if (this.#timer === undefined) this.#check()
  }

  /** Stops the timer permanently. */
  stop(): void {
    this.#isStopped = true
    this.#timer?.cancel()
  }

  /** Checks the oldest task and reschedules itself for that task's deadline, which avoids one timer per record. */
  #check(): void {
    this.#timer = undefined
    if (this.isWaiting || this.#isStopped || this.#limitMs === Infinity) return
    const leftMs = this.#leftMs()
    if (leftMs > 0) this.#timer = this.#clock.after(leftMs, () => this.#check())
    else this.#onExceeded()
  }

  #leftMs(): Millis {
    const [longest = Infinity] = this.#startTimes.values()
    return longest + this.#limitMs - this.#clock.monotonic()
  }
}
