/** Runs interruptible jobs one at a time, so that no job sees the unfinished work of another. */
import type { Millis } from '../common/ids.ts'
import type { Steps } from '../common/steps.ts'
import type { Turns } from './turns.ts'

/** Jobs that other nodes wait for are 'urgent', and overtake the 'normal' jobs that have not started yet. */
export type Priority = 'urgent' | 'normal'

/** The time for which short jobs may follow each other in one turn. */
const maxSeriesMs: Millis = 4

/** A queue of jobs. Its callers bound its length. */
export class SerialJobs {
  readonly #turns: Turns
  readonly #waiting: Readonly<Record<Priority, (() => void)[]>> = { urgent: [], normal: [] }
  #isBusy = false
  #seriesBegan: Millis = 0

  constructor(turns: Turns) {
    this.#turns = turns
  }

  /** Runs a job after the earlier ones. A short job in an empty queue returns or throws without a promise. */
  run<T>(kind: string, steps: Steps<T>, priority: Priority = 'normal'): T | Promise<T> {
    if (this.#isBusy)
      return new Promise<void>((resolve) => this.#waiting[priority].push(resolve)).then(() => this.#start(kind, steps))
    this.#seriesBegan = this.#turns.clock.monotonic()
    return this.#start(kind, steps)
  }

  #start<T>(kind: string, steps: Steps<T>): T | Promise<T> {
    this.#isBusy = true
    let result: T | Promise<T> | undefined
    try {
      result = this.#turns.hurry(kind, steps)
      return result instanceof Promise ? result.finally(() => this.#startNext()) : result
    } finally {
      if (!(result instanceof Promise)) this.#startNext()
    }
  }

  /** Starts the next job, in a later turn if the series is long, because thousands may be waiting. */
  #startNext(): void {
    const next = this.#waiting.urgent.shift() ?? this.#waiting.normal.shift()
    if (next === undefined) this.#isBusy = false
    else if (this.#turns.clock.monotonic() - this.#seriesBegan < maxSeriesMs) next()
    else
      setImmediate(() => {
        this.#seriesBegan = this.#turns.clock.monotonic()
        next()
      })
  }
}
