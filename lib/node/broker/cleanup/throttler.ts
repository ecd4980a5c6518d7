/** Throttles compaction. It stays within the node's budget for each turn, and limits the I/O rate. */
import type { Millis } from '../../../common/ids.ts'
import type { Clock } from '../../../common/deps.ts'
import { ByteBucket } from '../replication/replica-throttle.ts'
import type { Turns } from '../../../io/turns.ts'

/** The window of the rate limit, which determines the allowed burst. */
const windowMs: Millis = 1000

/** The throttler of a cleaner. */
export class Throttler {
  readonly #clock: Clock
  readonly #bytesPerSecond: () => number
  readonly #bucket = new ByteBucket()
  readonly #turns: Turns
  /** The callbacks that end the pending waits. */
  readonly #waits = new Set<() => void>()
  #stopped = false

  /** `bytesPerSecond` returns the limit for bytes read and written; it may change. */
  constructor({ clock, turns }: { readonly clock: Clock; readonly turns: Turns }, bytesPerSecond: () => number) {
    this.#clock = clock
    this.#bytesPerSecond = bytesPerSecond
    this.#turns = turns
  }

  /** Whether to call `yield` now. */
  mustYield(): boolean {
    return this.#turns.mustYield('compaction')
  }

  yield(): Promise<void> {
    return this.#turns.next('compaction')
  }

  /** Counts bytes that were read or written, and waits while they exceed the rate. */
  async countBytes(bytes: number): Promise<void> {
    this.#updateRate()
    this.#bucket.take(bytes, this.#clock.monotonic())
    while (!this.#stopped && this.#bucket.available(this.#clock.monotonic()) === 0) {
      await this.wait(this.#bucket.waitMs(this.#clock.monotonic()))
      this.#updateRate()
    }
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
