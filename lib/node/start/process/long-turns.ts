/** Logs the times at which the event loop was blocked, with what is known about the cause. */
import { PerformanceObserver } from 'node:perf_hooks'
import type { Millis } from '../../../common/ids.ts'
import type { Clock, Logger, Timer } from '../../../common/deps.ts'
import { LogLimit } from '../../../common/log-limit.ts'
import type { Turns } from '../../../io/turns.ts'

const checkMs: Millis = 100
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

/** Watches the event loop of this process until `close`. */
export class LongTurns {
  readonly #deps: LongTurnDeps
  readonly #limit = new LogLimit(linesPerMinute)
  #timer: Timer | undefined
  /** The longest garbage collection since the last check. */
  #gcMs: Millis = 0
  readonly #collections = new PerformanceObserver((list) => {
    for (const { duration } of list.getEntries()) this.#gcMs = Math.max(this.#gcMs, duration)
  })

  constructor(deps: LongTurnDeps) {
    this.#deps = deps
    this.#collections.observe({ type: 'gc' })
    this.#schedule()
  }

  close(): void {
    this.#timer?.cancel()
    this.#collections.disconnect()
  }

  #schedule(): void {
    const { clock, turns } = this.#deps
    const due = clock.monotonic() + checkMs
    const cpu = process.cpuUsage()
    turns.takeLongest()
    this.#gcMs = 0
    this.#timer = clock.after(checkMs, () => {
      const delayMs = clock.monotonic() - due
      if (delayMs < longMs) return this.#schedule()
      const { user, system } = process.cpuUsage(cpu)
      // Node.js reports a garbage collection only in the turn after it.
      this.#timer = clock.after(1, () => {
        this.#log(delayMs, (user + system) / 1000)
        this.#schedule()
      })
    })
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
