/** The faults of a run against an application: first the crash points, and then random faults. */
import type { Millis } from '../../../common/ids.ts'
import {
  type CrashPoint,
  isCrashPoint,
  isRandomKind,
  provocationOf,
  splitPoint,
  type TestedKind,
} from '../core/application/crash-points.ts'
import type { Behaviour, InputEvent, Profile } from '../core/application/events.ts'
import { placeName } from '../core/application/observation.ts'
import { commitWaitMs } from '../core/application/profile.ts'
import { findLossWindow, hasSkipped, looksWrong, pendingInputs } from '../core/application/windows.ts'
import { drawSchedule, type FaultKind, type PlannedFault, type SchedulePlan } from '../core/schedule.ts'
import { CrashPointAttempt, type CrashPointDeps } from './crash-point-attempt.ts'
import type { Pace } from './feeder.ts'
import type { Results } from './results.ts'

/** The faults of a run, and the behaviour that the application must keep under them. */
export interface FaultPlan {
  readonly kinds: readonly TestedKind[]
  /** The crash points, in the order in which they are tried. */
  readonly points: readonly CrashPoint[]
  /** A fault to repeat until the output is wrong, instead of all others. */
  readonly only?: CrashPoint | FaultKind | undefined
  /** How long the run sends records and injects faults. */
  readonly durationMs: Millis
  /** The mean time between two random faults. */
  readonly pauseMs: Millis
  readonly normal: Behaviour
  readonly profile: Profile
}

/** The parts of a run that its faults use. */
export interface FaultPhaseDeps extends CrashPointDeps {
  readonly results: Results
  readonly signal: AbortSignal
  readonly schedule: Pick<SchedulePlan, 'seed' | 'nodes' | 'partitions'>
  readonly startMs: Millis
  readonly patienceMs: Millis
}

/** The share of the run that crash points may take, if there are also random faults. */
const crashPointShare = 0.75

/** The kill that is aimed at a commit that is ahead of the output, and how often it is tried. */
const aimed = { point: 'after-offset-commit:kill', attempts: 3 } as const

/** How long the records that a fault has delayed are awaited, once later records have their output. */
const catchUpMs: Millis = 1000

/** How long input is held back before a crash point, so that the fault interrupts a batch of several records. */
const backlogMs: Millis = 500

/**
 * With more records in flight, a commit is more likely to be ahead of the output. A repeat sends less while the
 * application lags, because it has no verdict until the backlog is processed.
 */
const paces = { aiming: 5, lagging: 0.1 } as const

function needsBacklog(point: CrashPoint): boolean {
  const { action } = splitPoint(point)
  return provocationOf(point) === undefined && (action === 'kill' || action === 'stop' || action === 'rebalance')
}

/** The faults of one run. */
export class FaultPhase {
  readonly #plan: FaultPlan
  readonly #deps: FaultPhaseDeps
  #endsAt: Millis = Infinity
  /** The time at which the last breakpoint was set. */
  #armedAt: Millis = 0
  /** The time at which the last fault was over. */
  #healedAt: Millis = 0
  /** Whether input must be held back. It is at the start, so that the first request cannot miss its breakpoint. */
  #holdsInput: boolean
  /** Whether a kill is waiting for a commit that is ahead of the output. */
  #isAiming = false

  constructor(plan: FaultPlan, deps: FaultPhaseDeps) {
    this.#plan = plan
    this.#deps = deps
    this.#holdsInput = plan.points.length > 0
  }

  /** The pace at which input must be sent now. */
  get pace(): Pace {
    const { recorder, results } = this.#deps
    if (this.#holdsInput) return 'held'
    const lagMs = recorder.now() - Math.max(results.newestInputAt, this.#armedAt)
    if (lagMs <= backlogMs + this.#plan.profile.latencyMs) return this.#isAiming ? paces.aiming : 1
    return this.#plan.only !== undefined && isCrashPoint(this.#plan.only) ? paces.lagging : 1
  }

  /** Injects the faults until the time is over. */
  async run(): Promise<void> {
    const { only, points, durationMs, kinds } = this.#plan
    const { recorder, results, injector, until, patienceMs } = this.#deps
    const [first] = points
    // Random faults start after the first result, because an application that has not started cannot lose anything.
    if (first === undefined) await until(() => results.lastAt > 0, patienceMs)
    const startedAt = recorder.now()
    this.#endsAt = startedAt + durationMs
    const isFirstReached = first !== undefined && (await this.#try(first, Math.min(patienceMs, durationMs)))
    if (only !== undefined) return this.#repeat(only)
    const randomKinds = kinds.filter(isRandomKind)
    const share = randomKinds.length === 0 ? 1 : crashPointShare
    const unreached = new Set(first === undefined || isFirstReached ? [] : [splitPoint(first).breakpoint])
    await this.#tryInOrder(points.slice(1), unreached, startedAt + share * durationMs)
    await injector.run(this.#draw(randomKinds, this.#endsAt - recorder.now()), this.#endsAt)
  }

  async #tryInOrder(points: readonly CrashPoint[], unreached: Set<string>, untilMs: Millis): Promise<void> {
    let aimedKills = 0
    for (const point of points) {
      if (this.#isOver(untilMs)) return
      const { breakpoint } = splitPoint(point)
      if (!unreached.has(breakpoint) && !(await this.#try(point))) unreached.add(breakpoint)
      while (aimedKills < aimed.attempts && !this.#isOver(untilMs) && this.#hasUnprovenWindow()) {
        aimedKills++
        await this.#try(aimed.point)
      }
    }
  }

  /** Returns whether the history shows that a kill could lose output, although none has been lost so far. */
  #hasUnprovenWindow(): boolean {
    const { seen } = this.#deps.recorder
    if (!this.#plan.points.includes(aimed.point) || findLossWindow(seen) === undefined) return false
    return !hasSkipped(seen, this.#healedAt)
  }

  async #repeat(only: CrashPoint | FaultKind): Promise<void> {
    const { recorder, injector } = this.#deps
    const isDone = (): boolean => this.#isOver(this.#endsAt) || looksWrong(recorder.seen, this.#healedAt)
    if (isCrashPoint(only)) {
      while (!isDone()) await this.#try(only)
      return
    }
    // The schedule is longer than the run, because its pauses are skipped.
    for (const fault of this.#draw([only], 10 * this.#plan.durationMs + 10_000)) {
      if (isDone()) return
      await injector.inject(fault)
      await this.#untilRecovered()
    }
  }

  #draw(kinds: readonly FaultKind[], durationMs: Millis): readonly PlannedFault[] {
    return drawSchedule({ ...this.#deps.schedule, kinds, durationMs, pauseMs: this.#plan.pauseMs })
  }

  /** Tries a crash point, waits until the application has recovered, and returns whether the point was reached. */
  async #try(point: CrashPoint, extraMs: Millis = 0): Promise<boolean> {
    const { recorder, signal, startMs, until } = this.#deps
    const attempt = new CrashPointAttempt(point, this.#plan.profile, this.#deps)
    this.#holdsInput = true
    if (needsBacklog(point)) await until(() => false, backlogMs)
    await attempt.arm()
    this.#holdsInput = false
    this.#armedAt = recorder.now()
    this.#isAiming = point === aimed.point && (this.#plan.only !== undefined || this.#hasUnprovenWindow())
    const isReached = await attempt.run(startMs, extraMs)
    this.#isAiming = false
    if (isReached || !signal.aborted) recorder.add({ e: 'point', t: recorder.now(), point, isReached })
    if (isReached || provocationOf(point) !== undefined) await this.#untilRecovered()
    return isReached
  }

  /**
   * Waits for the output of a record that was sent after the fault. Faults therefore do not overlap, and no later kill
   * revives an application that a fault has left stuck.
   */
  async #untilRecovered(): Promise<void> {
    const { recorder, results, groups, until } = this.#deps
    const [previousAt, healedAt] = [this.#healedAt, recorder.now()]
    this.#healedAt = healedAt
    await until(() => results.newestInputAt > healedAt, this.#endsAt - healedAt)
    const pending = () => pendingInputs(recorder.seen, previousAt, healedAt)
    await until(() => pending().length === 0, catchUpMs)
    if (this.#plan.only !== undefined) return
    // A kill before the next commit would make the application read a record again that it has just lost.
    const isFinal = (input: InputEvent): boolean => input.offset < (groups.committedOf(placeName(input)) ?? 0)
    await until(() => pending().every(isFinal), commitWaitMs(this.#plan.profile))
  }

  #isOver(untilMs: Millis): boolean {
    return this.#deps.signal.aborted || this.#deps.recorder.now() >= untilMs
  }
}
