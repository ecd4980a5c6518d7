/** The detail in the status of a running task: its latest report, followed by its warnings. */
import type { Logger } from '../../common/deps.ts'
import { Warnings } from './warnings.ts'

/** The detail of one task. It outlives the task's restarts after failures. */
export class TaskDetail {
  readonly #logger: Logger
  readonly #publish: (detail: string) => void
  readonly #warnings = new Warnings()
  #report = ''
  #isRunning = false

  constructor(logger: Logger, publish: (detail: string) => void) {
    this.#logger = logger
    this.#publish = publish
  }

  start(): void {
    this.#isRunning = true
    this.report(this.#report)
  }

  report(text: string): void {
    this.#report = text
    if (this.#isRunning) this.#publish([text, ...this.#warnings.messages].filter((part) => part !== '').join('; '))
  }

  warn(reason: string): void {
    if (!this.#warnings.set(reason, reason)) return
    this.#logger.warn({ reason }, 'the connector has a warning')
    this.report(this.#report)
  }

  /** Keeps a failure in the status until the restarted task reports something else, since it may soon recur. */
  fail(trace: string): void {
    this.#isRunning = false
    this.#report = `restarted after: ${trace}`
  }
}
