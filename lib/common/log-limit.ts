/** The rate limit for log messages that may repeat. */
import type { Millis } from './ids.ts'

/**
 * The maximum number of distinct messages that are tracked. It bounds memory use if messages contain variable parts.
 */
const maxMessages = 1000

interface Period {
  readonly startMs: Millis
  lines: number
}

/** Admits each message at most `maxLines` times per period. */
export class LogLimit {
  readonly #maxLines: number
  readonly #periodMs: Millis
  readonly #periods = new Map<string, Period>()

  constructor(maxLines: number, periodMs: Millis = 60_000) {
    this.#maxLines = maxLines
    this.#periodMs = periodMs
  }

  /**
   * Returns the fields to log with `message`, or undefined if the line must be suppressed. The first line of the next
   * period reports the number of suppressed lines in its `suppressed` field.
   */
  admit(fields: object, message: string, nowMs: Millis): object | undefined {
    const period = this.#periods.get(message)
    if (period !== undefined && nowMs - period.startMs < this.#periodMs)
      return ++period.lines <= this.#maxLines ? fields : undefined
    if (this.#periods.size >= maxMessages) this.#periods.clear()
    this.#periods.set(message, { startMs: nowMs, lines: 1 })
    const suppressed = (period?.lines ?? 0) - this.#maxLines
    return suppressed > 0 ? { ...fields, suppressed } : fields
  }
}
