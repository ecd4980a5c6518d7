/** The faults of a run against an application: first the crash points, and then random faults. */
import type { Millis } from '../../../common/ids.ts'
import { isCallPoint, splitCallPoint } from '../core/application/call-points.ts'
import {
  actionOf,
  batchDelaysMs,
  isBatchPoint,
  momentOf,
  type CrashPoint,
  isClientPoint,
  isCrashPoint,
  isRandomKind,
  poisonPoint,
  provocationOf,
  type TestedKind,
} from '../core/application/crash-points.ts'
import type { Behaviour, Profile } from '../core/application/events.ts'
import { commitWaitMs } from '../core/application/profile.ts'
import { findLossWindow, looksWrong, pendingInputs, skippedInputs } from '../core/application/windows.ts'
import { drawSchedule, type PlannedFault, type SchedulePlan } from '../core/schedule.ts'
import { type Attempt, type CrashPointDeps, reachMs } from './attempt.ts'
import { batchAttempt } from './batch-attempt.ts'
import { callAttempt } from './call-attempt.ts'
import { clientAttempt } from './client-attempt.ts'
import type { FailureProof } from './failure-proof.ts'
import type { Pace } from './feeder.ts'
import { backlogMs, InputPace, paces, usualLagMs } from './input-pace.ts'
import { poisonAttempt } from './poison-attempt.ts'
import { RequestAttempt } from './request-attempt.ts'
import type { Results } from './results.ts'
import type { StateWatch } from './state-watch.ts'
import type { FaultKind } from '../../../common/fault-table.ts'

/** The faults of a run, and the behaviour that the application must keep under them. */
export interface FaultPlan {
  readonly kinds: readonly TestedKind[]
  /** The crash points, in the order in which they are tried. */
  readonly points: readonly CrashPoint[]
  /** The crash points that the user has excluded. */
  readonly skipped?: readonly string[] | undefined
  /** A fault to repeat until the output is wrong, instead of all others. */
  readonly only?: CrashPoint | FaultKind | undefined
  /** How long the run sends records and injects faults. */
  readonly durationMs: Millis
  /** Whether the run lasts until all crash points were tried. `durationMs` is then only a limit. */
  readonly isExhaustive?: boolean
  /** The value of the record that the application cannot parse, instead of truncated JSON. */
  readonly poison?: string | undefined
  /** Whether incomplete coverage fails the run. */
  readonly requiresCoverage?: boolean
  /** The mean time between two random faults. */
  readonly pauseMs: Millis
  readonly normal: Behaviour
  readonly profile: Profile
}

/** The parts of a run that its faults use. */
export interface FaultPhaseDeps extends CrashPointDeps {
  readonly results: Results
  readonly state: StateWatch | undefined
  readonly proof: FailureProof
  /** Returns the last time at which the application was seen to work. */
  readonly activeAt: () => Millis
  /** Returns whether the cluster and the application have both worked normally since a time. */
  readonly isHealthy: (sinceMs: Millis) => boolean
  readonly signal: AbortSignal
  readonly schedule: Pick<SchedulePlan, 'seed' | 'nodes' | 'partitions'>
  readonly startMs: Millis
  readonly patienceMs: Millis
}

/** The share of the run that crash points may take, if there are also random faults. */
const crashPointShare = 0.75

/** An exhaustive run ends with the random faults of this period, without the pauses between them. */
const exhaustiveRandomMs: Millis = 15_000

/** The crash point to retry, and how often, if the application commits offsets before it writes their output. */
const aimed = { point: 'after-offset-commit:kill', attempts: 3 } as const

/** After a recovery, stop waiting for delayed records once none of them has got its output for this long. */
const catchUpMs: Millis = 1000

/** Before a burst, the input pauses for at least this long, and until the earlier records are finished. */
const minIdleMs: Millis = 50

/**
 * The factors for the backlog of a point in the middle of a batch. A fast application would finish a small batch before
 * the signal arrives, so the backlog doubles until the restarted application needs `quickMs` to work it off.
 */
const batchFactors = { min: 2, max: 24, quickMs: 700 } as const

function needsBacklog(point: CrashPoint): boolean {
  return provocationOf(point) === undefined && ['kill', 'stop', 'rebalance'].includes(actionOf(point))
}

/** The faults of one run. */
export class FaultPhase {
  readonly #plan: FaultPlan
  readonly #deps: FaultPhaseDeps
  readonly #pace: InputPace
  /** Whether only the state is checked, so that no output shows which records the application has processed. */
  readonly #hasOnlyState: boolean
  /** The number of attempts at each point, and the points that were reached. */
  readonly #attempts = new Map<CrashPoint, number>()
  readonly #reached = new Set<CrashPoint>()
  #startedAt: Millis = 0
  #endsAt: Millis = Infinity
  /** The time at which the last fault was over. */
  #healedAt: Millis = 0
  #aimedKills = 0
  #batchFactor: number = batchFactors.min

  constructor(plan: FaultPlan, deps: FaultPhaseDeps) {
    this.#plan = plan
    this.#deps = deps
    this.#hasOnlyState = deps.recorder.seen.destinations.length === 0
    this.#pace = new InputPace(plan, deps)
    // Input is held at the start, so that no request can miss the first breakpoint.
    this.#pace.fixed = plan.points.length > 0 ? 0 : 1
  }

  /** The pace at which input must be sent now. */
  get pace(): Pace {
    return this.#pace.current
  }

  /** Injects the faults until the time is over, or until an exhaustive run is complete. */
  async run(): Promise<void> {
    const { only, points, durationMs, kinds, isExhaustive = false } = this.#plan
    const { recorder, activeAt, injector, proof, until, patienceMs } = this.#deps
    // Random faults start after the first result, because an application that has not started cannot lose anything.
    if (points.length === 0) await until(() => activeAt() > 0, patienceMs)
    this.#startedAt = recorder.now()
    this.#endsAt = this.#startedAt + durationMs
    if (only !== undefined) return this.#repeat(only)
    const randomKinds = kinds.filter(isRandomKind)
    const randomMs =
      randomKinds.length === 0 ? 0 : isExhaustive ? exhaustiveRandomMs : (1 - crashPointShare) * durationMs
    const pointsEndAt = this.#endsAt - randomMs
    await this.#tryInOrder(points, pointsEndAt)
    if (isExhaustive) {
      // The application may have missed a breakpoint because it was still recovering from the fault before.
      await this.#tryInOrder(
        points.filter((point) => !this.#reached.has(point)),
        pointsEndAt,
      )
      return this.#injectEach(this.#draw(randomKinds, randomMs), () => this.#isOver())
    }
    if (this.#isOver()) return
    this.#pace.fixed = 1
    let hasEnded = false
    const injecting = injector.run(this.#draw(randomKinds, this.#endsAt - recorder.now()), this.#endsAt)
    const watch = async (): Promise<void> => {
      for (; !hasEnded && !this.#isOver(); await until(() => hasEnded, 500)) proof.checkOutput()
    }
    await Promise.all([injecting.finally(() => (hasEnded = true)), watch()])
  }

  async #tryInOrder(points: readonly CrashPoint[], untilMs: Millis): Promise<void> {
    const unreached = new Set<string>()
    for (const point of points.flatMap((one) => (isBatchPoint(one) ? batchDelaysMs[one].map(() => one) : [one]))) {
      if (this.#isOver(untilMs)) return
      if (!unreached.has(momentOf(point)) && !(await this.#try(point))) unreached.add(momentOf(point))
      while (this.#aimedKills < aimed.attempts && !this.#isOver(untilMs) && this.#hasUnprovenWindow()) {
        this.#aimedKills++
        await this.#try(aimed.point)
      }
    }
  }

  /** Returns whether the history shows that a kill could lose output, although none has been lost so far. */
  #hasUnprovenWindow(): boolean {
    const { seen } = this.#deps.recorder
    if (!this.#plan.points.includes(aimed.point) || findLossWindow(seen) === undefined) return false
    return skippedInputs(seen, this.#healedAt).length === 0
  }

  async #repeat(only: CrashPoint | FaultKind): Promise<void> {
    const { recorder } = this.#deps
    const isDone = (): boolean => this.#isOver() || looksWrong(recorder.seen, this.#healedAt)
    if (isCrashPoint(only)) {
      while (!isDone()) await this.#try(only)
      return
    }
    // Draw a schedule that is much longer than the run, because the pauses between faults are skipped.
    await this.#injectEach(this.#draw([only], 10 * this.#plan.durationMs + 10_000), isDone)
  }

  /** Injects each random fault as soon as the application and the cluster have recovered from the one before. */
  async #injectEach(faults: readonly PlannedFault[], isDone: () => boolean): Promise<void> {
    const { injector, recorder, isHealthy, until, startMs } = this.#deps
    this.#pace.fixed = 1
    for (const fault of faults) {
      if (isDone()) return
      await injector.inject(fault)
      const healedAt = recorder.now()
      // The full rate gives the next fault work to interrupt. After the last fault, it would only add to the backlog.
      if (fault === faults.at(-1)) this.#pace.fixed = paces.lagging
      await this.#untilRecovered()
      if (fault !== faults.at(-1)) await until(() => isDone() || isHealthy(healedAt), startMs)
    }
  }

  #draw(kinds: readonly FaultKind[], durationMs: Millis): readonly PlannedFault[] {
    return drawSchedule({ ...this.#deps.schedule, kinds, durationMs, pauseMs: this.#plan.pauseMs })
  }

  #nextAttempt(point: CrashPoint): Attempt {
    const earlier = this.#attempts.get(point) ?? 0
    this.#attempts.set(point, earlier + 1)
    if (isCallPoint(point)) return callAttempt(point, this.#plan.profile, this.#deps)
    if (isClientPoint(point)) return clientAttempt(point, this.#deps)
    if (point === poisonPoint) return poisonAttempt(this.#plan.poison, this.#deps)
    if (!isBatchPoint(point)) return new RequestAttempt(point, this.#plan.profile, this.#deps)
    return batchAttempt(point, batchDelaysMs[point][earlier % batchDelaysMs[point].length] ?? 0, this.#deps)
  }

  /** Tries a crash point, waits until the application has recovered, and returns whether the point was reached. */
  async #try(point: CrashPoint): Promise<boolean> {
    const { recorder, processes, signal, startMs, patienceMs } = this.#deps
    const { only, profile } = this.#plan
    const isProvoked = provocationOf(point) !== undefined
    // The first point gets its full time even in a short run, which would otherwise have no fault on a slow machine.
    const extraMs = isProvoked ? startMs : this.#attempts.size === 0 ? patienceMs : 0
    const attempt = this.#nextAttempt(point)
    const isSingle = isCallPoint(point) && splitCallPoint(point).number > 1
    // If only the state is checked, the application is idle here, so it needs a backlog for the fault to interrupt.
    const startsIdle = this.#hasOnlyState ? !isSingle : isCallPoint(point) || needsBacklog(point)
    this.#pace.fixed =
      startsIdle && !isSingle ? { heldMs: (isBatchPoint(point) ? this.#batchFactor : 1) * backlogMs } : 0
    if (startsIdle) await this.#untilIdle()
    await attempt.arm()
    const isAiming = point === aimed.point && (only !== undefined || this.#hasUnprovenWindow())
    this.#pace.arm({
      pace: isSingle ? 'single' : isAiming ? paces.aiming : 1,
      isRebalance: actionOf(point) === 'rebalance',
      isFirst: this.#attempts.size <= 1,
    })
    const isReached = await attempt.run(reachMs(profile) + extraMs)
    this.#pace.disarm()
    if (isReached) this.#reached.add(point)
    if (isReached || !signal.aborted) recorder.add({ e: 'point', t: recorder.now(), point, isReached })
    if (!isReached && !isProvoked) return false
    // A process that kept exiting during the fault need not wait for the rest of its restart delay.
    await processes.startAll()
    if (!this.#hasOnlyState) await this.#untilRecovered()
    await this.#checkpoint(point)
    this.#deps.proof.checkOutput()
    if (isBatchPoint(point)) this.#growBatch()
    return isReached
  }

  /** Gives the application up to twice its usual latency to finish the records that it has been sent. */
  async #untilIdle(): Promise<void> {
    const { recorder, results, until } = this.#deps
    const isFinished = (): boolean =>
      !results.hasUnreadInput &&
      recorder.seen.begun?.sendsRequests !== true &&
      pendingInputs(recorder.seen, this.#healedAt, Infinity).every((input) => this.#deps.groups.hasCommitted(input))
    await until(() => false, minIdleMs)
    await until(isFinished, Math.min(backlogMs, 2 * this.#plan.profile.latencyMs) - minIdleMs)
  }

  #growBatch(): void {
    const { recorder } = this.#deps
    const startedAt = recorder.seen.processes.at(-1)?.t ?? 0
    const fetchedAt = [...recorder.seen.deliveries.values()].map(
      (all) => all.find(({ t }) => t > startedAt)?.t ?? Infinity,
    )
    const workMs = recorder.now() - Math.min(...fetchedAt) - usualLagMs(this.#plan.profile)
    if (workMs < batchFactors.quickMs) this.#batchFactor = Math.min(batchFactors.max, 2 * this.#batchFactor)
  }

  /** Pauses the input, and records the state that a crash point has left. */
  async #checkpoint(point: CrashPoint): Promise<void> {
    const { state, proof } = this.#deps
    if (state === undefined) return
    this.#pace.fixed = 0
    const settle = (limitMs: Millis): Promise<boolean> => state.settle(this.#plan.profile, limitMs)
    if (!(await this.#awaitRecovery(settle, () => state.changedAt))) return
    await proof.awaitCheck(state, () => this.#isOver())
    state.mark(point)
  }

  /**
   * Calls `wait` until it reports a recovery. A slow application gets more time for as long as `progressAt` advances,
   * and a stuck one gets no further faults.
   */
  async #awaitRecovery(wait: (limitMs: Millis) => Promise<boolean>, progressAt: () => Millis): Promise<boolean> {
    const { recorder, groups, proof, startMs, patienceMs } = this.#deps
    const limitMs = this.#plan.isExhaustive === true ? startMs + patienceMs + groups.longestSessionMs : Infinity
    const since = recorder.now()
    while (!this.#isOver()) {
      if (await wait(Math.min(patienceMs, this.#endsAt - recorder.now()))) return true
      if (recorder.now() - Math.max(since, progressAt()) < patienceMs) continue
      proof.checkCrashLoop(since)
      if (recorder.now() - since > limitMs) this.#endsAt = recorder.now()
    }
    return false
  }

  /**
   * Waits for the output of a record that was sent after the fault. Faults therefore do not overlap, and no later kill
   * revives an application that a fault has left stuck.
   */
  async #untilRecovered(): Promise<void> {
    const { recorder, results, activeAt, proof, until } = this.#deps
    const [previousAt, healedAt] = [this.#healedAt, recorder.now()]
    this.#healedAt = healedAt
    const hasRecovered = (): boolean => (this.#hasOnlyState ? activeAt() : results.newestInputAt) > healedAt
    await this.#awaitRecovery(
      (limitMs) => until(hasRecovered, limitMs).then(hasRecovered),
      () => results.lastNewAt,
    )
    const recoveredAt = recorder.now()
    const pending = () => pendingInputs(recorder.seen, previousAt, healedAt)
    // One partition can have new output while others still have a backlog, which must not grow from fault to fault.
    const pace = this.#pace.fixed
    let before: number
    do {
      before = pending().length
      await until(() => pending().length === 0, catchUpMs)
      this.#pace.fixed = paces.lagging
    } while (pending().length < before && !this.#isOver())
    this.#pace.fixed = pace
    if (this.#plan.only !== undefined) return
    // Wait until the records without output are committed. An earlier kill would make the application read them again,
    // which would hide their loss.
    const areCommitted = (): boolean => pending().every((input) => this.#deps.groups.hasCommitted(input))
    await until(areCommitted, commitWaitMs(this.#plan.profile))
    proof.checkOutput()
    // Without later records, a partition cannot show whether the application has skipped its records or is stuck.
    this.#pace.fixed = areCommitted() ? 0 : paces.lagging
    await proof.awaitSkipped(healedAt, recoveredAt, () => this.#isOver())
    this.#pace.fixed = pace
  }

  #isOver(untilMs: Millis = Infinity): boolean {
    const { signal, proof, recorder } = this.#deps
    return signal.aborted || proof.signal.aborted || recorder.now() >= Math.min(untilMs, this.#endsAt)
  }
}
