/**
 * Keeps a task running by restarting it with exponential backoff after a failure. A config error is retried too, at the
 * maximum backoff, because something that the config refers to, such as a password file, may appear later.
 */
import { backoffMs } from '../../common/backoff.ts'
import type { Clock } from '../../common/deps.ts'
import { ConfigError, RetryError } from './types.ts'
import { delay } from '../../io/delay.ts'

/** The backoff limits. The backoff is reset once a task has run for longer than the maximum. */
const restartMs = { first: 1000, max: 60_000 }

type Work = (signal: AbortSignal) => Promise<void>
type FailureListener = (error: unknown, retryMs: number) => void

/** Runs one task, starting as soon as it is constructed. */
export class TaskRunner {
  readonly #end = new AbortController()
  readonly #done: Promise<void>

  constructor(work: Work, clock: Clock, failed: FailureListener) {
    this.#done = this.#run(work, clock, failed)
  }

  get isStopped(): boolean {
    return this.#end.signal.aborted
  }

  /** Stops the task, and resolves once its in-flight work has finished. */
  async stop(): Promise<void> {
    this.#end.abort()
    await this.#done
  }

  async #run(work: Work, clock: Clock, failed: FailureListener): Promise<void> {
    const { signal } = this.#end
    for (let failures = 1; !signal.aborted; failures++) {
      const begunAt = clock.monotonic()
      try {
        // A normal return means that a source has nothing more to read, so it is not restarted.
        return await work(signal)
      } catch (error) {
        if (signal.aborted) return
        if (clock.monotonic() - begunAt >= restartMs.max) failures = 1
        const requestedMs = error instanceof RetryError ? error.afterMs : undefined
        const initialMs = error instanceof ConfigError ? restartMs.max : restartMs.first
        const retryMs = requestedMs ?? backoffMs(failures, initialMs, restartMs.max)
        failed(error, retryMs)
        await delay(clock, retryMs, signal)
      }
    }
  }
}
