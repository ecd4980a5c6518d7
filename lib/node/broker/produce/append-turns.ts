/**
 * Runs the appends of each connection in order, and lets connections take turns. A single request can have thousands of
 * batches, so taking turns between requests is not enough.
 */
import type { Millis } from '../../../common/ids.ts'
import type { Clock } from '../../../common/deps.ts'
import type { Later } from '../../../io/later.ts'
import { Task, timeSliceMs } from '../../../io/pass.ts'

/** The time for the appends of all connections in one turn of the event loop, so that Raft's timers are not late. */
const maxTurnMs: Millis = 50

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
  readonly #clock: Clock
  readonly #run: (append: Append) => Later<void> | undefined
  readonly #backlogs = new Map<object, Backlog<Append>>()
  /**
   * The backlogs that continue in the next turn of the event loop. That turn is scheduled whenever the list is not
   * empty.
   */
  #ready: Backlog<Append>[] = []
  /**
   * The time spent on appends since this class last yielded to the event loop. It may span many turns, because
   * detecting each new turn would cost more than an occasional unnecessary yield.
   */
  #spentMs: Millis = 0

  /** `run` must not throw. If it returns a Later, the connection waits for it, and the same append then runs again. */
  constructor(clock: Clock, run: (append: Append) => Later<void> | undefined) {
    this.#clock = clock
    this.#run = run
  }

  /** Runs appends after the earlier ones of their connection, and immediately if possible. */
  start(connection: object, appends: readonly Append[]): void {
    if (appends.length === 0) return
    const earlier = this.#backlogs.get(connection)
    if (earlier !== undefined) return void earlier.requests.push(appends)
    const backlog = { connection, requests: [appends], next: 0 }
    this.#backlogs.set(connection, backlog)
    this.#serve(backlog)
  }

  /** Runs appends for one time slice. */
  #serve(backlog: Backlog<Append>): void {
    const began = this.#clock.monotonic()
    let now = began
    for (let appends = backlog.requests[0]; appends !== undefined; appends = backlog.requests[0]) {
      if (now - began >= timeSliceMs || this.#spentMs >= maxTurnMs) return this.#postpone(backlog)
      const wait = this.#run(appends[backlog.next] as Append)
      const before = now
      now = this.#clock.monotonic()
      this.#spentMs += now - before
      // Resume in a separate task, because the wait may end in the middle of a replica's state change.
      if (wait !== undefined) return wait.listen(() => new Task(() => this.#serve(backlog)).schedule())
      if (++backlog.next < appends.length) continue
      backlog.requests.shift()
      backlog.next = 0
    }
    this.#backlogs.delete(backlog.connection)
  }

  #postpone(backlog: Backlog<Append>): void {
    if (this.#ready.push(backlog) === 1) setImmediate(() => this.#nextTurn())
  }

  #nextTurn(): void {
    this.#spentMs = 0
    // A backlog stays in the list while it is served, so that postponing it does not schedule a second turn.
    const count = this.#ready.length
    let served = 0
    while (served < count && this.#spentMs < maxTurnMs) this.#serve(this.#ready[served++] as Backlog<Append>)
    this.#ready = this.#ready.slice(served)
    if (this.#ready.length > 0) setImmediate(() => this.#nextTurn())
  }
}
