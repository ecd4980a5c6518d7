/**
 * The clock of failure detectors, which counts only the time in which this process ran. A process that was suspended,
 * or blocked in one long call, could not read its sockets, so it must not blame its peers or its disk for the silence.
 *
 * The clock distinguishes a pause from idle time by a timer that fires late. That timer is frequent only after recent
 * work, or after a recent pause. An idle process can miss a pause that ends before its next tick.
 *
 * Leases must use the real clock instead, because they end whether or not their holder runs.
 */
import type { Millis, Timestamp } from '../common/ids.ts'
import type { Clock, Timer } from '../common/deps.ts'
import { untilSharedWakeup } from '../common/shared-wakeups.ts'

/** The interval at which a process with work reads the real clock. */
const tickMs: Millis = 80
/** The longest interval at which an idle process reads the real clock. */
const maxIdleTickMs: Millis = 500
/** The part of the shortest timeout that is reserved for the wait of a Raft fetch, and for resuming after a pause. */
const reservedMs: Millis = 500
/** A timer that is this late may have become due while its messages were waiting in the sockets. */
const lateMs: Millis = 20
/** A gap between two readings of the real clock is never a pause up to this length. */
const maxStepMs: Millis = tickMs + lateMs
/** The time for which the ticks stay frequent after the start and after a pause, because further pauses are likely. */
const alertMs: Millis = 5000

/** The running time of one node. Its timers fire only after the sockets have been read. */
export class RunningClock implements Clock {
  /** Called with the length of each pause. In an idle process, the pause may have been longer. It must not throw. */
  onPause: ((pauseMs: Millis) => void) | undefined
  /** Called at least twice a second, with the real time by which the call is late. It must not throw. */
  onTick: ((delayMs: Millis) => void) | undefined
  readonly #real: Clock
  readonly #idleTickMs: Millis
  #readAt: Millis
  /** The total real time that was not counted. */
  #skippedMs: Millis = 0
  #tickTimer: Timer | undefined
  /** The real time at which the next tick is due. */
  #tickDueAt: Millis = 0
  /** The real time until which the ticks are frequent. */
  #alertUntil: Millis
  #isClosed = false

  /** `timeoutMs` is the shortest silence for which a peer is blamed. A missed pause never exhausts it. */
  constructor(real: Clock, timeoutMs: Millis = Infinity) {
    this.#real = real
    this.#idleTickMs = Math.min(maxIdleTickMs, timeoutMs - reservedMs)
    this.#readAt = real.monotonic()
    this.#alertUntil = this.#readAt + alertMs
    this.#scheduleTick(tickMs)
  }

  now(): Timestamp {
    return this.#real.now()
  }

  monotonic(): Millis {
    const real = this.#real.monotonic()
    // The process has had no reason to read the clock before its next tick.
    const gapMs = real - Math.max(this.#readAt, this.#tickDueAt - tickMs)
    // A long pause may have begun at any time since the last reading. A timer that is only a little late is no reason
    // to discard all that time, because that would delay the failure detectors on a busy machine.
    const unreadMs = gapMs > 2 * maxStepMs ? real - this.#readAt : gapMs
    this.#readAt = real
    if (gapMs > maxStepMs) {
      this.#skippedMs += unreadMs - maxStepMs
      this.#alertUntil = real + alertMs
      this.onPause?.(gapMs)
    }
    return real - this.#skippedMs
  }

  /** The total time for which this process has not run. */
  get pausedMs(): Millis {
    this.monotonic()
    return this.#skippedMs
  }

  /** Reports that work begins at the real time `at`, so that a pause from now on is measured in full. */
  working(at: Millis): void {
    // Pauses that repeat between the idle ticks would otherwise delay every request without ever being noticed.
    this.#alertUntil = Math.max(this.#alertUntil, at + maxIdleTickMs)
    const leftMs = this.#tickDueAt - at
    if (leftMs > tickMs || leftMs < tickMs / 2) this.#tick()
  }

  after(delayMs: Millis, callback: () => void): Timer {
    const deadline = this.monotonic() + delayMs
    let skippedMs = this.#skippedMs
    let isCancelled = false
    const check = (): void => {
      const leftMs = deadline - this.monotonic()
      // Wakeups are most of an idle node's CPU time, so a frequent tick that is due soon shares this one.
      if (this.#readAt < this.#alertUntil && this.#tickDueAt - this.#readAt < tickMs / 2) this.#tick()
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
    this.#isClosed = true
    this.#tickTimer?.cancel()
  }

  #tick(): void {
    if (this.#isClosed) return
    this.monotonic()
    const delayMs = this.#readAt - this.#tickDueAt
    const isFrequent = this.#readAt < this.#alertUntil || this.#idleTickMs <= maxStepMs
    this.#scheduleTick(isFrequent ? tickMs : untilSharedWakeup(this.#real.now(), this.#idleTickMs))
    this.onTick?.(delayMs)
  }

  #scheduleTick(delayMs: Millis): void {
    this.#tickTimer?.cancel()
    this.#tickDueAt = this.#readAt + delayMs
    this.#tickTimer = this.#real.after(delayMs, () => this.#tick())
  }
}
