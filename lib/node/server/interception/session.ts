/** The state of one client that intercepts requests: its breakpoints, and the requests that it has yet to handle. */
import type { Clock } from '../../../common/deps.ts'
import type { Millis } from '../../../common/ids.ts'
import { maxFaultDelayMs } from '../../../common/faults.ts'
import type { Release, RequestFacts } from '../../../common/request-steps.ts'

/** A request to report. `holdId` is 0 unless the request is held. */
export type ReportedRequest = RequestFacts & { readonly holdId: number }

/** The requests since the previous report. */
export interface Report {
  readonly requests: readonly ReportedRequest[]
  readonly isIncomplete: boolean
}

/** The maximum number of requests and partitions in a report. Further requests are neither reported nor held. */
const maxReported = 50_000

/** One session. A request is never held for longer than `maxFaultDelayMs`, even if the session's client hangs. */
export class Session {
  /** The session's own client id. Requests with this id are not intercepted. */
  readonly clientId: string | null
  breakpoints: ReadonlySet<string> = new Set()
  isTracing = false
  readonly #clock: Clock
  readonly #held = new Map<number, (release: Release) => void>()
  #nextHoldId = 1
  #requests: ReportedRequest[] = []
  #size = 0
  #isIncomplete = false
  /** Completes the pending call of `collect`. */
  #respond: (() => void) | undefined

  constructor(clientId: string | null, clock: Clock) {
    this.clientId = clientId
    this.#clock = clock
  }

  /** Reports a request. If it is at one of the session's breakpoints, holds it until it is released. */
  visit(facts: RequestFacts): Promise<Release> | undefined {
    const isHeld = this.breakpoints.has(facts.breakpoint)
    if (facts.clientId === this.clientId || !(isHeld || this.isTracing)) return undefined
    const size = this.#size + 1 + facts.partitions.length
    if (size > maxReported) {
      this.#isIncomplete = true
      return undefined
    }
    this.#size = size
    const holdId = isHeld ? this.#nextHoldId++ : 0
    this.#requests.push({ ...facts, holdId })
    this.#respond?.()
    if (!isHeld) return undefined
    return new Promise((resolve) => {
      const timer = this.#clock.after(maxFaultDelayMs, () => this.release(holdId, 'continue'))
      this.#held.set(holdId, (release) => {
        timer.cancel()
        resolve(release)
      })
    })
  }

  /** Releases a request, unless it is no longer held. */
  release(holdId: number, release: Release): void {
    this.#held.get(holdId)?.(release)
    this.#held.delete(holdId)
  }

  /** Resolves when there is a request to report, after `maxWaitMs`, or at the next call. */
  collect(maxWaitMs: Millis): Promise<Report> {
    this.#respond?.()
    if (maxWaitMs <= 0 || this.#requests.length > 0) return Promise.resolve(this.#takeReport())
    return new Promise((resolve) => {
      const timer = this.#clock.after(maxWaitMs, () => this.#respond?.())
      this.#respond = () => {
        this.#respond = undefined
        timer.cancel()
        resolve(this.#takeReport())
      }
    })
  }

  /** Lets all held requests continue. */
  close(): void {
    this.#respond?.()
    for (const holdId of this.#held.keys()) this.release(holdId, 'continue')
  }

  #takeReport(): Report {
    const report = { requests: this.#requests, isIncomplete: this.#isIncomplete }
    this.#requests = []
    this.#size = 0
    this.#isIncomplete = false
    return report
  }
}
