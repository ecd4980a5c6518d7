/** Reads the application's state with the command of `--state` or `--check`, and waits until it stops changing. */
import { createHash } from 'node:crypto'
import type { Clock } from '../../../common/deps.ts'
import type { Millis } from '../../../common/ids.ts'
import type { CrashPoint } from '../core/application/crash-points.ts'
import type { Profile, StateOption } from '../core/application/events.ts'
import { commitWaitMs } from '../core/application/profile.ts'
import type { MadeRecord } from '../core/application/sample.ts'
import type { Checkpoint } from '../core/application/state.ts'
import { delay } from '../../../io/delay.ts'
import type { Consumption } from './consumption.ts'
import type { ApplicationRecorder } from './recorder.ts'
import type { Results } from './results.ts'

/** The command that reads the state. */
export interface StateCommand {
  readonly option: StateOption
  /** Returns the rows of the state. `input` returns the records that the application has been given. */
  read(input: () => readonly MadeRecord[]): Promise<readonly string[]>
}

interface StateWatchDeps {
  readonly recorder: ApplicationRecorder
  readonly results: Results
  readonly consumption: Consumption
  readonly clock: Clock
  readonly signal: AbortSignal
}

/** The pause between two runs of the command. */
const intervalMs: Millis = 100

/** How long the state must stay the same if no commit shows that the application is done. */
const quietMs: Millis = 1500

/** How long the command is retried at the end, because a database may be locked while the application writes. */
const retryMs: Millis = 5000

/** Returns a digest of the rows that does not depend on their order. */
export function digestOf(rows: readonly string[]): string {
  return createHash('sha256').update(rows.toSorted().join('\n')).digest('base64')
}

/** Reads the application's state during one run, and records checkpoints of that state. */
export class StateWatch {
  readonly #command: StateCommand
  readonly #deps: StateWatchDeps
  readonly checkpoints: Checkpoint[] = []
  /** The rows that were read last, their digest, and the time at which they were first read. */
  rows: readonly string[] = []
  digest = ''
  changedAt: Millis = 0

  constructor(command: StateCommand, deps: StateWatchDeps) {
    this.#command = command
    this.#deps = deps
  }

  /** Whether the command of `--check` has rejected the state that was read last. */
  get failsCheck(): boolean {
    return this.#command.option === '--check' && this.rows.length > 0
  }

  /** Whether the command of `--check` has accepted the state that was read last. */
  get passesCheck(): boolean {
    return this.#command.option === '--check' && this.digest === digestOf([])
  }

  /** Reads the state, and returns whether it is unchanged. Errors are tolerated, because a table may be locked. */
  async poll(): Promise<boolean> {
    try {
      return await this.#read()
    } catch (error) {
      this.#deps.recorder.trouble(this.#command.option, error)
      return false
    }
  }

  /** Reads the final state. Throws the command's error. */
  async finish(): Promise<void> {
    const { recorder, clock } = this.#deps
    const deadline = recorder.now() + retryMs
    while (!(await this.poll())) {
      if (recorder.now() > deadline) return void (await this.#read())
      await delay(clock, intervalMs)
    }
  }

  /**
   * Waits until the application seems to have processed all input, and returns false if it has not within `limitMs`.
   * A state with the digest `expected` needs no commit to confirm it.
   */
  async settle(profile: Profile, limitMs: Millis, expected?: string): Promise<boolean> {
    const { recorder, results, consumption, clock, signal } = this.#deps
    // Allow time for the next commit. An earlier kill would make the application read a lost record again, which would
    // hide the loss.
    const waitMs = quietMs + (profile.steps.includes('offset-commit') ? commitWaitMs(profile) : 0)
    const deadline = recorder.now() + limitMs
    let stableSince: Millis | undefined
    while (!signal.aborted && recorder.now() < deadline) {
      await delay(clock, intervalMs)
      if (results.hasUnreadInput || !consumption.isFetched()) {
        stableSince = undefined
        continue
      }
      const wasConsumed = consumption.isConsumed()
      const isUnchanged = await this.poll()
      if (wasConsumed && this.digest === expected) return true
      if (!isUnchanged || stableSince === undefined) stableSince = recorder.now()
      else if (consumption.isConsumed() || this.digest === expected || recorder.now() - stableSince > waitMs)
        return true
    }
    return false
  }

  /** Remembers the state that was read last as the outcome of a crash point. */
  mark(point: CrashPoint): void {
    const { recorder, results } = this.#deps
    this.checkpoints.push({ t: recorder.now(), point, records: results.sent, digest: this.digest })
  }

  async #read(): Promise<boolean> {
    const { recorder, results } = this.#deps
    this.rows = await this.#command.read(() => results.stored.map(({ record }) => record))
    const digest = digestOf(this.rows)
    if (digest === this.digest) return true
    this.digest = digest
    this.changedAt = recorder.now()
    return false
  }
}
