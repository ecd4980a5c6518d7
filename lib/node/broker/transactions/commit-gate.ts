/** Delays the commit decisions of a coordinator while a backup chooses its offsets. */
import type { Clock } from '../../../common/deps.ts'
import type { Millis } from '../../../common/ids.ts'

/** A period in which new transaction commits have to wait. */
export interface CommitPause {
  /** False once the pause was ended, or has reached its time limit. */
  readonly isActive: () => boolean
  readonly end: () => void
}

/** The gate through which all commit requests of a broker pass. */
export class CommitGate {
  readonly #clock: Clock
  /** The requests that wait for the current pause, or undefined if there is no pause. */
  #waiting: (() => void)[] | undefined
  /** The number of requests that have passed the gate, and have no response yet. */
  inFlight = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Runs `commit` now, or when the current pause ends. A request therefore never waits for two pauses. */
  pass<T>(commit: () => Promise<T>): Promise<T> {
    const waiting = this.#waiting
    if (waiting !== undefined) return new Promise((resolve) => waiting.push(() => resolve(this.pass(commit))))
    const finished = (): void => void this.inFlight--
    this.inFlight++
    const result = commit()
    result.then(finished, finished)
    return result
  }

  /** Starts a pause of at most `limitMs`. Returns undefined during another pause. */
  pause(limitMs: Millis): CommitPause | undefined {
    if (this.#waiting !== undefined) return undefined
    const waiting: (() => void)[] = (this.#waiting = [])
    const isActive = (): boolean => this.#waiting === waiting
    const end = (): void => {
      if (!isActive()) return
      timer.cancel()
      this.#waiting = undefined
      for (const resume of waiting.splice(0)) resume()
    }
    const timer = this.#clock.after(limitMs, end)
    return { isActive, end }
  }
}
