/**
 * The time that `advance()` skips. It only ages stored data; connections, requests, elections and the timestamps that
 * clients see use the real clock.
 */
import type { Millis, Timestamp } from '../../common/ids.ts'
import type { AgingClock, Clock, Timer } from '../../common/deps.ts'
import { timestampOfAge, type TimeSpan } from '../../common/data-age.ts'

/** The history of all time skips that apply to a cluster's data. */
export class SkippedTime {
  readonly #skips: Required<TimeSpan>[]

  /** `before` is the history of the cluster that the data was copied from. */
  constructor(before?: SkippedTime) {
    this.#skips = before === undefined ? [] : [...before.#skips]
  }

  /** The sum of all skips. */
  get totalMs(): Millis {
    return this.#skips.reduce((sum, { countsAsMs }) => sum + countsAsMs, 0)
  }

  /** Records a skip. `time` must be later than the timestamps of all existing records. */
  skip(time: Timestamp, ms: Millis): void {
    this.#skips.push({ from: time, to: time, countsAsMs: ms })
  }

  /** Returns the timestamp of a record that is `ageMs` old, taking the skips and the saved periods into account. */
  past(now: Timestamp, ageMs: Millis, savedPeriods: readonly TimeSpan[] = []): Timestamp {
    const spans = [...this.#skips, ...savedPeriods].sort((a, b) => a.from - b.from || a.to - b.to)
    return timestampOfAge(now, ageMs, spans)
  }
}

interface AgingTimer {
  readonly at: Millis
  readonly run: () => void
}

/** The clock that ages one node's data. Its timers schedule the periodic cleanups. */
export class TestAgingClock implements AgingClock {
  readonly #clock: Clock
  readonly #skipped: SkippedTime
  readonly #timers = new Set<AgingTimer>()
  /** Completes `advance` once every cleanup has rescheduled its timer. */
  #waiting: { readonly timers: number; readonly end: () => void } | undefined
  /** The most recent `advance` call, which the next one waits for. */
  #advanced: Promise<void> = Promise.resolve()

  constructor(clock: Clock, skipped: SkippedTime) {
    this.#clock = clock
    this.#skipped = skipped
  }

  now(): Timestamp {
    return this.#clock.now() + this.#skipped.totalMs
  }

  monotonic(): Millis {
    return this.#clock.monotonic()
  }

  past(ageMs: Millis, savedPeriods: readonly TimeSpan[] | undefined): Timestamp {
    return this.#skipped.past(this.#clock.now(), ageMs, savedPeriods)
  }

  after(delayMs: Millis, callback: () => void): Timer {
    const end = (): void => {
      real.cancel()
      this.#timers.delete(timer)
    }
    const run = (): void => {
      end()
      callback()
    }
    const timer = { at: this.#clock.monotonic() + delayMs, run }
    const real = this.#clock.after(delayMs, run)
    this.#timers.add(timer)
    if (this.#timers.size >= (this.#waiting?.timers ?? Infinity)) this.#waiting?.end()
    return { cancel: end }
  }

  /**
   * Runs each cleanup that is due within `ms` once, and resolves when all of them have rescheduled their timers.
   * Concurrent calls run sequentially.
   */
  advance(ms: Millis): Promise<void> {
    this.#advanced = this.#advanced.then(() => this.#runDue(ms))
    return this.#advanced
  }

  async #runDue(ms: Millis): Promise<void> {
    const until = this.#clock.monotonic() + ms
    const due = [...this.#timers].filter(({ at }) => at <= until)
    const timers = this.#timers.size
    for (const { run } of due) run()
    if (this.#timers.size < timers) await new Promise<void>((end) => (this.#waiting = { timers, end }))
    this.#waiting = undefined
  }

  /** Releases a pending `advance` when the node stops. */
  close(): void {
    this.#waiting?.end()
  }
}
