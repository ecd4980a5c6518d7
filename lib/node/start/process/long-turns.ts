/** Logs the times at which the event loop was blocked, with what is known about the cause. */
import { PerformanceObserver } from 'node:perf_hooks'
import type { Millis } from '../../../common/ids.ts'
import type { Clock, Logger, Timer } from '../../../common/deps.ts'
import { LogLimit } from '../../../common/log-limit.ts'
import type { Turns } from '../../../io/turns.ts'

/** A check that is this late is logged. The shortest default timeout, for Raft's fetches, is ten times as long. */
const longMs: Millis = 100
const linesPerMinute = 6

/** Dependencies of the monitor. */
export interface LongTurnDeps {
  /** The real clock. */
  readonly clock: Clock
  readonly turns: Pick<Turns, 'takeLongest'>
  readonly logger: Logger
}

/** Watches the event loop of this process until `close`. Its owner calls `check` from a periodic timer. */
export class LongTurns {
  readonly #deps: LongTurnDeps
  readonly #limit = new LogLimit(linesPerMinute)
  /** The timer of a line that is about to be logged. */
  #timer: Timer | undefined
  /** The CPU time of the process at the last check. */
  #cpu = process.cpuUsage()
  /** The longest garbage collection since the last check. */
  #gcMs: Millis = 0
  readonly #collections = new PerformanceObserver((list) => {
    for (const { duration } of list.getEntries()) this.#gcMs = Math.max(this.#gcMs, duration)
  })

  constructor(deps: LongTurnDeps) {
    this.#deps = deps
    this.#collections.observe({ type: 'gc' })
  }

  close(): void {
    this.#timer?.cancel()
    this.#collections.disconnect()
  }

  /** Logs the time since the last check, if the timer of this one was `delayMs` late. */
  check(delayMs: Millis): void {
    if (this.#timer !== undefined) return
    if (delayMs < longMs) return this.#reset()
    const { user, system } = process.cpuUsage(this.#cpu)
    // Node.js reports a garbage collection only in the turn after it.
    this.#timer = this.#deps.clock.after(1, () => {
      this.#log(delayMs, (user + system) / 1000)
      this.#reset()
    })
  }

  #reset(): void {
    this.#timer = undefined
    this.#cpu = process.cpuUsage()
    this.#gcMs = 0
    this.#deps.turns.takeLongest()
  }

  #log(delayMs: Millis, cpuMs: Millis): void {
    const { clock, turns, logger } = this.#deps
    for (const { duration } of this.#collections.takeRecords()) this.#gcMs = Math.max(this.#gcMs, duration)
    const slice = turns.takeLongest()
    const isMainPart = (ms: Millis): boolean => ms >= delayMs / 2
    const work = slice !== undefined && isMainPart(slice.durationMs) ? slice : undefined
    const cause = !isMainPart(cpuMs)
      ? 'the process was suspended, had no free CPU, or waited for the operating system'
      : isMainPart(this.#gcMs)
        ? 'garbage collection'
        : (work?.kind ?? 'no single request or job')
    const measured = { delayMs: Math.round(delayMs), cpuMs: Math.round(cpuMs), gcMs: Math.round(this.#gcMs) }
    const during = work && { work: work.kind, workMs: Math.round(work.durationMs), remote: work.remote }
    // Each cause has its own limit, so that a busy machine does not hide a long request.
    const fields = this.#limit.admit({ cause, ...measured, ...during }, cause, clock.monotonic())
    if (fields !== undefined) logger.warn(fields, 'event loop was blocked')
  }
}
