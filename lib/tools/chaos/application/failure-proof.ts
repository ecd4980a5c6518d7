/**
 * Proves during a run that the application has failed, so that the run can end early. Missing output and wrong state
 * get as much time to be corrected as at the end of a run.
 */
import type { Millis } from '../../../common/ids.ts'
import { lateOutputMs, transactionMs } from '../core/application/ending.ts'
import { committedAt, hasWrongOutput, skippedInputs } from '../core/application/windows.ts'
import type { CrashPointDeps } from './attempt.ts'
import type { Consumption } from './consumption.ts'
import type { StateWatch } from './state-watch.ts'

/** The parts of a run that a proof observes. */
export interface FailureProofDeps extends Pick<CrashPointDeps, 'recorder' | 'groups' | 'until'> {
  readonly consumption: Consumption
  /** Returns the topics in which a transaction is open. */
  readonly openTransactions: () => Promise<readonly string[]>
  readonly patienceMs: Millis
}

/** The pause between two examinations of the whole history. */
const intervalMs: Millis = 100

/** The number of exits without progress that rules out a wait for a dead member's session. */
const crashLoopExits = 3

/** The proof of one run's failure. The caller injects no faults while it waits for a proof. */
export class FailureProof {
  readonly #deps: FailureProofDeps
  readonly #proven = new AbortController()
  /** The kind of failure that has been proven. */
  kind: 'wrong output' | 'missing output' | 'wrong state' | 'crash loop' | undefined

  constructor(deps: FailureProofDeps) {
    this.#deps = deps
  }

  /** Aborted once a failure is proven. */
  get signal(): AbortSignal {
    return this.#proven.signal
  }

  /** Looks for duplicate and reordered output. */
  checkOutput(): void {
    if (hasWrongOutput(this.#deps.recorder.seen)) this.#prove('wrong output')
  }

  /** Looks for repeated exits of an application that has made no progress for `patienceMs` since `since`. */
  checkCrashLoop(since: Millis): void {
    const exits = this.#deps.recorder.seen.processes.filter(({ what, t }) => what === 'ended' && t > since)
    if (exits.length >= crashLoopExits) this.#prove('crash loop')
  }

  /** Waits for the records that were sent until `to` and skipped. The application has worked again since `since`. */
  async awaitSkipped(to: Millis, since: Millis, isOver: () => boolean): Promise<void> {
    const { recorder, groups, openTransactions, patienceMs } = this.#deps
    const { seen } = recorder
    if (seen.begun?.expect === 'at-most-once') return
    let [progressAt, count] = [since, 0]
    for (; !isOver(); await this.#pause()) {
      const skipped = skippedInputs(seen, to)
      if (skipped.length === 0) return
      if (skipped.length < count) progressAt = recorder.now()
      count = skipped.length
      const quietSince = Math.max(progressAt, seen.processes.at(-1)?.t ?? 0)
      const lostAt = skipped
        .filter((input) => groups.hasCommitted(input))
        .reduce((first, input) => Math.min(first, committedAt(seen, input)), Infinity)
      const dueAt = Math.min(Math.max(quietSince, lostAt) + lateOutputMs(patienceMs), progressAt + patienceMs)
      if (recorder.now() <= dueAt) continue
      // The transaction of a killed process hides all later output until it times out.
      const isHidden = recorder.now() - since < transactionMs && (await openTransactions()).length > 0
      if (!isHidden) return this.#prove('missing output')
      progressAt = recorder.now()
    }
  }

  /** Waits until the state passes `--check`, or has failed it for long enough. */
  async awaitCheck(state: StateWatch, isOver: () => boolean): Promise<void> {
    const { recorder, groups, consumption, patienceMs } = this.#deps
    for (; state.failsCheck && !isOver(); await this.#pause()) {
      const waitMs = consumption.isConsumed() ? lateOutputMs(patienceMs) : patienceMs
      const isDue = recorder.now() - Math.max(state.changedAt, groups.committedAt) > waitMs
      if ((await state.poll()) && isDue) return this.#prove('wrong state')
    }
  }

  #prove(kind: FailureProof['kind']): void {
    this.kind ??= kind
    this.#proven.abort()
  }

  #pause(): Promise<void> {
    return this.#deps.until(() => false, intervalMs)
  }
}
