/** Decides how fast records are sent to an application while faults are injected. */
import type { Millis } from '../../../common/ids.ts'
import type { Profile } from '../core/application/events.ts'
import { pendingInputs } from '../core/application/windows.ts'
import type { CrashPointDeps } from './attempt.ts'
import type { FailureProof } from './failure-proof.ts'
import type { Pace } from './feeder.ts'
import type { Results } from './results.ts'

/** The properties of a run that affect its pace. */
export interface PacePlan {
  /** The fault that the run repeats, if any. */
  readonly only?: string | undefined
  readonly isExhaustive?: boolean
  readonly profile: Profile
}

/** The parts of a run that show whether the application keeps up. */
export interface InputPaceDeps extends Pick<CrashPointDeps, 'recorder' | 'injector' | 'requests' | 'groups'> {
  readonly results: Results
  readonly proof: FailureProof
}

/** A crash point whose breakpoint has been set. */
export interface ArmedPoint {
  /** The pace while the breakpoint is awaited. */
  readonly pace: Pace
  /** Whether the point removes the members from their group. */
  readonly isRebalance: boolean
  /** Whether the run has tried no other point. */
  readonly isFirst: boolean
}

/** The input of this period is sent in one burst before a crash point, so that the fault interrupts a batch. */
export const backlogMs: Millis = 500

/** An exhaustive run lowers the rate at this lag beyond the usual one, so that the backlog does not keep growing. */
const maxExtraLagMs: Millis = 700

/** How often the backlog is measured, and how long a record may take to be read back from its input topic. */
const [backlogCheckMs, backlogMarginMs]: readonly [Millis, Millis] = [200, 3000]

/** How long records are sent singly, so that the requests to a dependency are numbered from the start of a batch. */
const singleMs: Millis = 1500

/**
 * Factors for the input rate. `aiming` applies before a kill after a commit, because with more records in flight a
 * commit is more likely to be ahead of the output. `lagging` lets an application work off its backlog.
 */
export const paces = { aiming: 5, lagging: 0.1 } as const

/** Returns the lag that does not indicate a backlog. A long latency without faults is often a backlog itself. */
export function usualLagMs({ latencyMs }: Profile): Millis {
  return Math.min(latencyMs, 400)
}

/** The pace of one run's input. */
export class InputPace {
  readonly #plan: PacePlan
  readonly #deps: InputPaceDeps
  /** A pace that overrides the adaptive one. */
  fixed: Pace | undefined
  /** The last crash point, and the time at which its breakpoint was set. */
  #armed: ArmedPoint = { pace: 1, isRebalance: false, isFirst: true }
  #armedAt: Millis = 0
  #backlog = { checkedAt: 0, ageMs: 0 }

  constructor(plan: PacePlan, deps: InputPaceDeps) {
    this.#plan = plan
    this.#deps = deps
  }

  /** Releases the input for a crash point, and adapts its rate to the application from then on. */
  arm(point: ArmedPoint): void {
    this.fixed = undefined
    this.#armed = point
    this.#armedAt = this.#deps.recorder.now()
  }

  /** Returns to the normal rate once the attempt at a crash point is over. */
  disarm(): void {
    this.#armed = { ...this.#armed, pace: 1 }
  }

  /** The pace at which input must be sent now. */
  get current(): Pace {
    const { recorder, results, injector, requests, proof } = this.#deps
    const { only, isExhaustive, profile } = this.#plan
    if (proof.signal.aborted) return 0
    if (this.fixed !== undefined) return this.fixed
    const isInjecting = injector.inForce.length > 0
    // Later records could overwrite the effect of the fault before the state is read. A rebalance takes effect only at
    // the next heartbeat, so the input continues until then, or the application would have no work in progress.
    if (recorder.seen.destinations.length === 0 && isInjecting)
      return this.#armed.isRebalance && requests.joinedAt <= this.#armedAt ? 1 : 0
    if (this.#isRestarting()) return paces.lagging
    if (this.#armed.pace === 'single') return isInjecting || recorder.now() - this.#armedAt > singleMs ? 1 : 'single'
    const lagMs = recorder.now() - Math.max(results.newestInputAt, this.#armedAt)
    if (isExhaustive === true && Math.max(lagMs, this.#backlogAgeMs()) > maxExtraLagMs + 2 * usualLagMs(profile))
      return paces.lagging
    if (lagMs <= backlogMs + profile.latencyMs) return this.#armed.pace
    return only === undefined ? 1 : paces.lagging
  }

  /**
   * Returns whether the application has received no records since it was restarted, so that more input would only delay
   * its recovery. The first crash point keeps the full rate, which exposes `auto.offset.reset=latest`.
   */
  #isRestarting(): boolean {
    const { recorder, requests, results } = this.#deps
    if (this.#armed.isFirst || recorder.seen.begun?.sendsRequests === true) return false
    return Math.max(requests.deliveredAt, results.newestInputAt) < (recorder.seen.processes.at(-1)?.t ?? 0)
  }

  /**
   * Returns the age of the oldest record that is neither processed nor committed. The newest output does not show a
   * backlog, because an application can keep up with one partition while it falls behind in the others.
   */
  #backlogAgeMs(): Millis {
    const { recorder } = this.#deps
    if (recorder.now() - this.#backlog.checkedAt > backlogCheckMs) {
      // Records that are much older than the last backlog are finished, and examining them would slow down a long run.
      const from = this.#backlog.checkedAt - this.#backlog.ageMs - backlogMarginMs
      const oldest = pendingInputs(recorder.seen, from, Infinity).find(
        (input) => !this.#deps.groups.hasCommitted(input),
      )
      this.#backlog = { checkedAt: recorder.now(), ageMs: oldest === undefined ? 0 : recorder.now() - oldest.t }
    }
    return this.#backlog.ageMs
  }
}
