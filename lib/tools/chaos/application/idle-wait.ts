/** Decides when a run against an application is over, after its last record has been sent. */
import type { Clock } from '../../../common/deps.ts'
import type { Cluster } from '../../../client/cluster.ts'
import type { Millis } from '../../../common/ids.ts'
import { completeness, endingOf, type Progress, transactionMs } from '../core/application/ending.ts'
import type { Ending } from '../core/application/events.ts'
import { arePendingFinal } from '../core/application/windows.ts'
import { delay } from '../../../io/delay.ts'
import type { TopicWatch } from '../topic-watch.ts'
import type { Consumption } from './consumption.ts'
import type { FailureProof } from './failure-proof.ts'
import type { Follower } from './follower.ts'
import type { GroupWatch } from './group-watch.ts'
import type { WatchedProcesses } from './processes.ts'
import type { ApplicationRecorder } from './recorder.ts'
import type { RequestWatch } from './request-watch.ts'
import type { ResultPoller } from './result-poller.ts'
import type { Results } from './results.ts'
import { ApplicationNotReadingError, type ApplicationRunOptions } from './run-types.ts'
import type { StateWatch } from './state-watch.ts'
import { endsOfTopics, topicsWithOpenTransactions } from './topics.ts'

/** The parts of a run that exist while the application is running. */
export interface Watchers {
  readonly adminClient: Cluster
  readonly processes: WatchedProcesses
  readonly groups: GroupWatch
  readonly requests: RequestWatch
  readonly follower: Follower
  readonly watch: TopicWatch
  readonly poller: ResultPoller | undefined
  readonly consumption: Consumption
}

/**
 * How long the run without faults waits after its last record if the application shows no sign of reading its input.
 */
const unreadMs: Millis = 4000

interface IdleDeps {
  readonly clock: Clock
  readonly signal: AbortSignal
  readonly recorder: ApplicationRecorder
  readonly results: Results
  readonly state: StateWatch | undefined
  readonly proof: FailureProof | undefined
  /** Whether the input consists of requests instead of records. */
  readonly sendsRequests: boolean
  throwIfExited(): void
  reportUnread(): Promise<void>
  writtenTopics(): Promise<readonly string[]>
}

/** The wait at the end of one run. */
export class IdleWait {
  readonly #options: ApplicationRunOptions
  readonly #deps: IdleDeps
  phase: 'waiting' | 'blocked' = 'waiting'
  /** The topics that had open transactions at the last check. */
  openTransactions: readonly string[] = []

  constructor(options: ApplicationRunOptions, deps: IdleDeps) {
    this.#options = options
    this.#deps = deps
  }

  /** Waits until the application is idle or stuck. */
  async run(watchers: Watchers, usesGroup: boolean): Promise<Ending> {
    const { signal, recorder, results, state, proof } = this.#deps
    const { groups, poller, follower, adminClient, consumption } = watchers
    const { faults, startMs, patienceMs } = this.#options
    const since = recorder.now()
    let [activeAt, wasRejoining] = [since, false]
    for (; !signal.aborted; await delay(this.#deps.clock, 100)) {
      this.#deps.throwIfExited()
      await state?.poll()
      const now = recorder.now()
      const isRejoining = usesGroup && !consumption.isAssigned()
      const isFirstRejoin = wasRejoining && !isRejoining && now - since < startMs + groups.longestSessionMs
      if (isFirstRejoin) activeAt = now
      wasRejoining = isRejoining
      if (faults === undefined && !usesGroup && now - since > unreadMs && (await this.#isSilent(watchers))) {
        await this.#deps.reportUnread()
        throw new ApplicationNotReadingError()
      }
      const output = this.#completeness(watchers)
      const isConsumed = !this.#deps.sendsRequests ? consumption.isConsumed() : output !== 'incomplete'
      // Ignore state changes long after the last commit. A state that contains the current time never stops changing.
      const lastChangeAt = isConsumed ? Math.max(since, groups.committedAt) + patienceMs : Infinity
      const changedAt = Math.min(state?.changedAt ?? 0, lastChangeAt)
      const progress = {
        output,
        isConsumed,
        isRejoining,
        quietMs: now - Math.max(activeAt, results.lastAt, groups.committedAt, changedAt),
        stagnantMs: now - Math.max(activeAt, results.lastNewAt, Math.min(changedAt, groups.committedAt)),
        mayHaveDeadMember: faults !== undefined && now - since < Math.max(startMs, groups.longestSessionMs + 5000),
      } as const
      const isLooping = proof?.kind === 'crash loop' && now - results.lastNewAt > patienceMs
      const isBroken = faults === undefined ? poller?.isFailing === true : isLooping
      const ending = isBroken
        ? 'stuck'
        : this.#isFailureFinal(watchers, isRejoining)
          ? 'idle'
          : endingOf(progress, patienceMs, faults !== undefined)
      if (ending === undefined && this.phase !== 'blocked') continue
      // The transaction of a killed process hides all later output until it times out.
      this.openTransactions = await topicsWithOpenTransactions(adminClient)
      const isOpen = this.openTransactions.length > 0
      // Output that is stored but not read back yet must not count as missing.
      await follower.reach(await endsOfTopics(adminClient, 'readCommitted'), signal)
      const { lastNewAt } = results
      const isSettled = lastNewAt <= now && !signal.aborted
      if (isSettled && isOpen && now - Math.max(since, lastNewAt) > transactionMs) return 'stuck'
      if (isSettled && !isOpen && this.phase !== 'blocked' && ending !== undefined) return ending
      this.phase = isOpen ? 'blocked' : 'waiting'
      activeAt = now
    }
    return 'interrupted'
  }

  #completeness({ consumption }: Watchers): Progress['output'] {
    const { recorder, results, state } = this.#deps
    const { faults } = this.#options
    const output = results.hasUnreadInput ? 'incomplete' : completeness(recorder.seen, faults?.normal)
    if (state === undefined || output === 'incomplete') return output
    if (state.passesCheck && consumption.isConsumed()) return output
    // The application's state does not show whether all input was processed. After faults, report it as incomplete if
    // the application commits offsets, so that the run waits as long as it would for missing output.
    const awaitsCommit = faults !== undefined && recorder.seen.commits.size > 0
    return consumption.isFetched() && !awaitsCommit ? 'plausible' : 'incomplete'
  }

  /**
   * Returns whether a run that has proven or repeated a failure can end, because the application has moved past all
   * records that lack output. The proof or the original run has already shown that such output does not arrive late.
   */
  #isFailureFinal({ consumption }: Watchers, isRejoining: boolean): boolean {
    const { recorder, results, state, proof } = this.#deps
    const { isRepeat, faults } = this.#options
    const proven = proof?.kind
    const isPlainRepeat = isRepeat === true && state === undefined && !this.#deps.sendsRequests
    if ((proven === undefined && !isPlainRepeat) || isRejoining || results.hasUnreadInput) return false
    if (proven === 'wrong state') return true
    if (proven === 'wrong output' && !isPlainRepeat) return completeness(recorder.seen, faults?.normal) === 'complete'
    const latest = [recorder.seen.lastInput, recorder.seen.processes.at(-1)].map((event) => event?.t ?? 0)
    const quietMs = recorder.now() - Math.max(...latest, results.lastAt)
    return quietMs > 500 + 2 * (faults?.profile.latencyMs ?? 0) && arePendingFinal(recorder.seen, consumption.skippedTo)
  }

  /** Returns whether the application has shown no sign of reading its input. */
  async #isSilent({ groups }: Watchers): Promise<boolean> {
    const { recorder, results } = this.#deps
    if (this.#deps.sendsRequests || recorder.seen.deliveries.size > 0) return false
    const hasCommitted = [...recorder.seen.commits.values()].flat().some(({ t }) => t >= 0)
    if (groups.assigned.size > 0 || hasCommitted || results.linked > 0) return false
    return (await this.#deps.writtenTopics()).length === 0
  }
}
