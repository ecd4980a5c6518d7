/**
 * The clock of failure detectors, which counts only the time in which this process ran. A process that was suspended,
 * or blocked in one long call, could not read its sockets, so it must not blame its peers or its disk for the silence.
 *
 * Leases must use the real clock instead, because they end whether or not their holder runs.
 */
import type { Millis, Timestamp } from '../common/ids.ts'
import type { Clock, Timer } from '../common/deps.ts'

/** A gap between two readings of the real clock counts for at most this long. */
const maxStepMs: Millis = 100
/** The interval at which an idle process reads the real clock, so that its idle time is not mistaken for a gap. */
const tickMs: Millis = 80
/** A timer that is this late may have become due while its messages were waiting in the sockets. */
const lateMs: Millis = 20

/** The running time of one node. Its timers fire only after the sockets have been read. */
export class RunningClock implements Clock {
  /** Called with the length of each gap that was not counted in full. It must not throw. */
  onPause: ((pauseMs: Millis) => void) | undefined
  /** Called at least ten times a second, with the real time by which the call is late. It must not throw. */
  onTick: ((delayMs: Millis) => void) | undefined
  readonly #real: Clock
  #readAt: Millis
  /** The total real time that was not counted. */
  #skippedMs: Millis = 0
  #tickTimer: Timer | undefined
  /** The real time at which the next tick is due, or Infinity after `close`. */
  #tickDueAt: Millis = 0

  constructor(real: Clock) {
    this.#real = real
    this.#readAt = real.monotonic()
    this.#scheduleTick()
  }

  now(): Timestamp {
    return this.#real.now()
  }

  monotonic(): Millis {
    const real = this.#real.monotonic()
    const gapMs = real - this.#readAt
    this.#readAt = real
    if (gapMs > maxStepMs) {
      this.#skippedMs += gapMs - maxStepMs
      this.onPause?.(gapMs)
    }
    return real - this.#skippedMs
  }

  /** The total time for which this process has not run. */
  get pausedMs(): Millis {
    this.monotonic()
    return this.#skippedMs
  }

  after(delayMs: Millis, callback: () => void): Timer {
    const deadline = this.monotonic() + delayMs
    let skippedMs = this.#skippedMs
    let isCancelled = false
    const check = (): void => {
      const leftMs = deadline - this.monotonic()
      // Wakeups are most of an idle node's CPU time, so a tick that is due soon shares this one.
      if (this.#tickDueAt - this.#readAt < tickMs / 2) this.#tick()
      const wasInterrupted = skippedMs !== this.#skippedMs
      skippedMs = this.#skippedMs
      if (wasInterrupted && leftMs > 0) timer = this.#real.after(leftMs, check)
      // Immediates run after the event loop has polled its sockets.
      else if (wasInterrupted || leftMs < -lateMs) setImmediate(() => isCancelled || callback())
      else callback()
    }
    let timer = this.#real.after(delayMs, check)
    return {
      cancel: () => {
        isCancelled = true
        timer.cancel()
      },
    }
  }

  close(): void {
    this.#tickTimer?.cancel()
    this.#tickDueAt = Infinity
  }

  #tick(): void {
    this.monotonic()
    const delayMs = this.#readAt - this.#tickDueAt
    this.#scheduleTick()
    this.onTick?.(delayMs)
  }

  #scheduleTick(): void {
    this.#tickTimer?.cancel()
    this.#tickDueAt = this.#readAt + tickMs
    this.#tickTimer = this.#real.after(tickMs, () => this.#tick())
  }
}
