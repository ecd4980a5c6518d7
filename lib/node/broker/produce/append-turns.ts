/**
 * Runs the appends of each connection in order, and lets connections take turns. A single request can have thousands of
 * batches, so taking turns between requests is not enough.
 */
import type { Later } from '../../../io/later.ts'
import type { Turns } from '../../../io/turns.ts'

const kind = 'Produce'

/** The appends of a connection that have not run yet. */
interface Backlog<Append> {
  readonly connection: object
  /** The appends of each request. */
  readonly requests: (readonly Append[])[]
  /** The index of the next append in the first request. */
  next: number
}

/** Schedules the appends of a broker. */
export class AppendTurns<Append> {
  readonly #turns: Turns
  readonly #run: (append: Append) => Later<void> | undefined
  readonly #backlogs = new Map<object, Backlog<Append>>()

  /** `run` must not throw. If it returns a Later, the connection waits for it, and the same append then runs again. */
  constructor(turns: Turns, run: (append: Append) => Later<void> | undefined) {
    this.#turns = turns
    this.#run = run
  }

  /** Runs appends after the earlier ones of their connection, and immediately if possible. */
  start(connection: object, appends: readonly Append[]): void {
    if (appends.length === 0) return
    const earlier = this.#backlogs.get(connection)
    if (earlier !== undefined) return void earlier.requests.push(appends)
    const backlog = { connection, requests: [appends], next: 0 }
    this.#backlogs.set(connection, backlog)
    if (this.#turns.mayRun(kind)) this.#serve(backlog)
    else this.#postpone(backlog)
  }

  /** Runs appends for one slice. */
  #serve(backlog: Backlog<Append>): void {
    for (;;) {
      const appends = backlog.requests[0] as readonly Append[]
      const wait = this.#run(appends[backlog.next] as Append)
      // Resume in a separate slice, because the wait may end in the middle of a replica's state change.
      if (wait !== undefined) return wait.listen(() => this.#postpone(backlog))
      if (++backlog.next === appends.length) {
        backlog.requests.shift()
        backlog.next = 0
        if (backlog.requests.length === 0) return void this.#backlogs.delete(backlog.connection)
      }
      if (!this.#turns.mayRun(kind)) return this.#postpone(backlog)
    }
  }

  #postpone(backlog: Backlog<Append>): void {
    this.#turns.defer(kind, () => this.#serve(backlog))
  }
}
