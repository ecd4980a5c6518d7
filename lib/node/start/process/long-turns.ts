/** Logs the times at which the event loop was blocked, with what is known about the cause. */
import type { Millis } from '../../../common/ids.ts'
import type { Clock, Logger, Timer } from '../../../common/deps.ts'
import { LogLimit } from '../../../common/log-limit.ts'
import type { Turns } from '../../../io/turns.ts'
import type { ProcessUsage } from './process-usage.ts'

/** A check that is this late is logged. The shortest default timeout, for Raft's fetches, is ten times as long. */
const longMs: Millis = 100
const linesPerMinute = 6

/** Dependencies of the monitor. */
export interface LongTurnDeps {
  /** The real clock. */
  readonly clock: Clock
  readonly turns: Pick<Turns, 'takeLongest'>
  /** The monitor closes it. */
  readonly usage: ProcessUsage
  readonly logger: Logger
}

/** Watches the event loop of this process until `close`. Its owner calls `check` from a periodic timer. */
export class LongTurns {
  readonly #deps: LongTurnDeps
  readonly #limit = new LogLimit(linesPerMinute)
  /** The timer of a line that is about to be logged. */
  #timer: Timer | undefined
  /** The CPU time of the process at the last check. */
  #cpuMs: Millis

  constructor(deps: LongTurnDeps) {
    this.#deps = deps
    this.#cpuMs = deps.usage.cpuMs()
  }

  close(): void {
    this.#timer?.cancel()
    this.#deps.usage.close()
  }

  /** Logs the time since the last check, if the timer of this one was `delayMs` late. */
  check(delayMs: Millis): void {
    if (this.#timer !== undefined) return
    if (delayMs < longMs) return this.#reset()
    const cpuMs = this.#deps.usage.cpuMs() - this.#cpuMs
    // Node.js reports a garbage collection only in the turn after it.
    this.#timer = this.#deps.clock.after(1, () => {
      this.#log(delayMs, cpuMs)
      this.#reset()
    })
  }

  #reset(): void {
    this.#timer = undefined
    this.#cpuMs = this.#deps.usage.cpuMs()
    this.#deps.usage.takeLongestGcMs()
    this.#deps.turns.takeLongest()
  }

  #log(delayMs: Millis, cpuMs: Millis): void {
    const { clock, turns, usage, logger } = this.#deps
    const gcMs = usage.takeLongestGcMs()
    const slice = turns.takeLongest()
    const isMainPart = (ms: Millis): boolean => ms >= delayMs / 2
    const work = slice !== undefined && isMainPart(slice.durationMs) ? slice : undefined
    const cause = !isMainPart(cpuMs)
      ? 'the process was suspended, had no free CPU, or waited for the operating system'
      : isMainPart(gcMs)
        ? 'garbage collection'
        : (work?.kind ?? 'no single request or job')
    const measured = { delayMs: Math.round(delayMs), cpuMs: Math.round(cpuMs), gcMs: Math.round(gcMs) }
    const during = work && { work: work.kind, workMs: Math.round(work.durationMs), remote: work.remote }
    // Each cause has its own limit, so that a busy machine does not hide a long request.
    const fields = this.#limit.admit({ cause, ...measured, ...during }, cause, clock.monotonic())
    if (fields !== undefined) logger.warn(fields, 'event loop was blocked')
  }
}
