/** Throttles compaction. It yields to requests about once per millisecond, and limits the I/O rate. */
import { setImmediate } from 'node:timers/promises'
import type { Millis } from '../../../common/ids.ts'
import type { Clock } from '../../../common/deps.ts'
import { ByteBucket } from '../replication/replica-throttle.ts'

/** The maximum time between two yields, which is the latency that compaction adds to a request. */
const maxStepMs: Millis = 1
/**
 * If other work took longer than this during a yield, compaction sleeps for an equal amount of time, up to
 * `maxExtraWaitMs`. A busy node therefore compacts more slowly.
 */
const busyMs: Millis = 1
const maxExtraWaitMs: Millis = 10
/** The window of the rate limit, which determines the allowed burst. */
const windowMs: Millis = 1000

/** The throttler of a cleaner. */
export class Throttler {
  readonly #clock: Clock
  readonly #bytesPerSecond: () => number
  readonly #bucket = new ByteBucket()
  #stepBegan: Millis
  /** The callbacks that end the pending waits. */
  readonly #waits = new Set<() => void>()
  #stopped = false

  /** `bytesPerSecond` returns the limit for bytes read and written; it may change. */
  constructor(clock: Clock, bytesPerSecond: () => number) {
    this.#clock = clock
    this.#bytesPerSecond = bytesPerSecond
    this.#stepBegan = clock.monotonic()
  }

  /** Whether to call `yield` now. */
  get mustYield(): boolean {
    return this.#clock.monotonic() - this.#stepBegan >= maxStepMs
  }

  async yield(): Promise<void> {
    const began = this.#clock.monotonic()
    await setImmediate()
    const otherWorkMs = this.#clock.monotonic() - began
    if (otherWorkMs > busyMs) await this.wait(Math.min(otherWorkMs, maxExtraWaitMs))
    this.#stepBegan = this.#clock.monotonic()
  }

  /** Counts bytes that were read or written, and waits while they exceed the rate. */
  async countBytes(bytes: number): Promise<void> {
    this.#updateRate()
    this.#bucket.take(bytes, this.#clock.monotonic())
    while (!this.#stopped && this.#bucket.available(this.#clock.monotonic()) === 0) {
      await this.wait(this.#bucket.waitMs(this.#clock.monotonic()))
      this.#updateRate()
    }
    this.#stepBegan = this.#clock.monotonic()
  }

  #updateRate(): void {
    this.#bucket.configure(this.#bytesPerSecond(), windowMs, this.#clock.monotonic())
  }

  /** Resolves after `ms`, or as soon as `stop` is called. */
  wait(ms: Millis): Promise<void> {
    if (this.#stopped) return Promise.resolve()
    return new Promise((resolve) => {
      const end = (): void => {
        timer.cancel()
        this.#waits.delete(end)
        resolve()
      }
      const timer = this.#clock.after(ms, end)
      this.#waits.add(end)
    })
  }

  /** Ends all pending waits, and makes later waits return immediately. */
  stop(): void {
    this.#stopped = true
    for (const end of [...this.#waits]) end()
  }
}
