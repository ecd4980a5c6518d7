/**
 * Limits the time that client requests and background jobs take in one turn of the event loop. Raft, heartbeats,
 * replication and produce acknowledgements need no permission, so they never wait for more than one budget.
 *
 * Work runs immediately while the budget lasts. Further work waits in one queue for each *kind* of work, such as an
 * API. The kinds share the following turns equally, so that a storm of one API does not delay the others.
 *
 * Time is measured in *slices*. A slice lasts until the end of its pass (pass.ts), and a slice that was queued also
 * includes the promise callbacks that it triggers.
 */
import type { Millis } from '../common/ids.ts'
import type { Clock } from '../common/deps.ts'
import type { Steps } from '../common/steps.ts'
import { Task } from './pass.ts'

/** The default budget of one turn. */
const defaultBudgetMs: Millis = 10
/** The time for which one connection or job may continue before it must let others run. */
const sliceMs: Millis = 2
/** The time that one urgent job gets in each turn. It is deducted from the budget of the queues. */
const urgentSliceMs: Millis = 8

/** A measured slice. */
export interface Slice {
  readonly kind: string
  /** The address of the client, if the slice served a request. */
  readonly remote: string | undefined
  readonly durationMs: Millis
}

interface QueuedWork {
  readonly run: () => void
  /** The turn in which the work was queued. It runs in a later turn, after the sockets have been read again. */
  readonly turn: number
  next: QueuedWork | undefined
}

interface Queue {
  first: QueuedWork
  last: QueuedWork
  /** The time that this kind has used since it reached the front of the rotation. */
  usedMs: Millis
}

const resolved = Promise.resolve()

/** The scheduler of one node. Its queues are bounded, because a connection or a job queues one step at a time. */
export class Turns {
  readonly clock: Clock
  /** Called with the time at which a slice begins. It must not throw. */
  onWork: ((at: Millis) => void) | undefined
  readonly #budgetMs: Millis
  /**
   * The time used since the queues were last served. It may span many turns, because detecting each new turn would
   * cost more than an occasional unnecessary wait.
   */
  #spentMs: Millis = 0
  /** The part of the next budget that an unfinished urgent job or new connections need. */
  #urgentMs: Millis = 0
  /** The queues that are not empty, in the order in which they are served. */
  readonly #queues = new Map<string, Queue>()
  #turn = 0
  #isScheduled = false
  /** The kind of the current slice, or undefined between slices. */
  #kind: string | undefined
  #remote: string | undefined
  #began: Millis = 0
  #outlastsPass = false
  readonly #endOfPass = new Task(this.#end.bind(this, 'pass'))
  #longest: Slice | undefined

  /** `clock` is the real clock. At least one step runs in each turn, even with a budget of 0. */
  constructor(clock: Clock, budgetMs: Millis = defaultBudgetMs) {
    this.clock = clock
    this.#budgetMs = budgetMs
  }

  get hasBacklog(): boolean {
    return this.#queues.size > 0
  }

  /** Whether another step may run now. If not, the caller continues with `defer` or `next`. */
  mayRun(kind: string, remote?: string, budgetMs = this.#budgetMs): boolean {
    if (this.#kind === undefined) {
      if (this.#spentMs >= budgetMs) return false
      this.#kind = kind
      this.#remote = remote
      this.#began = this.clock.monotonic()
      this.#endOfPass.scheduleLast()
      this.onWork?.(this.#began)
      return true
    }
    this.#remote ??= remote
    return this.clock.monotonic() - this.#began < sliceMs
  }

  /** The opposite of `mayRun` for an async job, whose slice continues across its awaits. The job then awaits `next`. */
  mustYield(kind: string): boolean {
    if (!this.mayRun(kind)) return true
    this.includeCallbacks()
    return false
  }

  /** Begins a slice for work that never waits, so that it uses up the budget, and is named if it takes long. */
  measure(kind: string, remote?: string): void {
    if (this.#kind === undefined) this.mayRun(kind, remote, Infinity)
  }

  /** Extends the current slice over the promise callbacks that are ready, such as the rest of an async handler. */
  includeCallbacks(): void {
    if (this.#kind === undefined || this.#outlastsPass) return
    this.#outlastsPass = true
    afterCallbacks(() => this.#end('callbacks'))
  }

  /** Runs a step now if the budget allows that, and otherwise in a later turn. `run` must not throw. */
  run(kind: string, run: () => void): void {
    if (this.mayRun(kind)) run()
    else this.defer(kind, run)
  }

  /**
   * Runs `run` in a new slice, after the queued work of its kind. It must take its first step without asking `mayRun`,
   * and must not throw.
   */
  defer(kind: string, run: () => void): void {
    const work = { run, turn: this.#turn, next: undefined }
    const queue = this.#queues.get(kind)
    if (queue === undefined) this.#queues.set(kind, { first: work, last: work, usedMs: 0 })
    else queue.last = queue.last.next = work
    this.#schedule()
  }

  /**
   * Resolves in a new slice. Use it after a wait that many callers share, which would release all of them in one
   * turn.
   */
  next(kind: string): Promise<void> {
    return new Promise((resolve) => this.defer(kind, resolve))
  }

  /** Runs a job within the budget. A short job returns or throws without a promise. */
  complete<T>(kind: string, steps: Steps<T>): T | Promise<T> {
    return this.mayRun(kind) ? this.#continue(kind, steps) : this.next(kind).then(() => this.#continue(kind, steps))
  }

  #continue<T>(kind: string, steps: Steps<T>): T | Promise<T> {
    do {
      const step = steps.next()
      if (step.done === true) return step.value
    } while (this.mayRun(kind))
    return this.next(kind).then(() => this.#continue(kind, steps))
  }

  /** Like `complete`, for a job that the cluster waits for. It is sliced too, but it never waits for client work. */
  hurry<T>(kind: string, steps: Steps<T>): T | Promise<T> {
    this.measure(kind)
    const sliceLimitMs = Math.min(urgentSliceMs, this.#budgetMs)
    const deadline = this.clock.monotonic() + sliceLimitMs
    do {
      const step = steps.next()
      if (step.done === true) return step.value
    } while (this.clock.monotonic() < deadline)
    this.#urgentMs = Math.max(this.#urgentMs, sliceLimitMs)
    return new Promise((resolve) => setImmediate(resolve)).then(() => this.hurry(kind, steps))
  }

  /**
   * Limits the next turn to one step. Node.js accepts only one connection for each listener in a turn, so with full
   * turns, many new clients would time out in the backlog, and then connect again.
   */
  acceptedConnection(): void {
    if (this.#isScheduled) this.#urgentMs = this.#budgetMs
  }

  /** Returns the longest slice since the previous call. */
  takeLongest(): Slice | undefined {
    const longest = this.#longest
    this.#longest = undefined
    return longest
  }

  /** Ends the current slice after its pass or its callbacks, and returns its duration. */
  #end(after: 'pass' | 'callbacks'): Millis {
    if (after === 'pass' && this.#outlastsPass) return 0
    const durationMs = this.clock.monotonic() - this.#began
    if (this.#kind !== undefined && durationMs > (this.#longest?.durationMs ?? sliceMs))
      this.#longest = { kind: this.#kind, remote: this.#remote, durationMs }
    this.#spentMs += durationMs
    this.#kind = undefined
    this.#outlastsPass = false
    return durationMs
  }

  #schedule(): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    setImmediate(() => {
      this.#turn++
      this.#spentMs = this.#urgentMs
      this.#urgentMs = 0
      this.#serve()
    })
  }

  /** Runs the next step that is due, and then continues while the budget lasts. */
  #serve(): void {
    for (const [kind, queue] of this.#queues) {
      const { run, turn, next } = queue.first
      if (turn === this.#turn) continue
      if (next === undefined) this.#queues.delete(kind)
      else queue.first = next
      this.#kind = kind
      this.#remote = undefined
      this.#began = this.clock.monotonic()
      this.#outlastsPass = true
      afterCallbacks(() => this.#served(kind, queue))
      this.onWork?.(this.#began)
      return run()
    }
    this.#endTurn()
  }

  #served(kind: string, queue: Queue): void {
    queue.usedMs += this.#end('callbacks')
    if (queue.usedMs >= sliceMs && this.#queues.get(kind) === queue) {
      queue.usedMs = 0
      this.#queues.delete(kind)
      this.#queues.set(kind, queue)
    }
    if (this.#spentMs < this.#budgetMs) this.#serve()
    else this.#endTurn()
  }

  #endTurn(): void {
    this.#isScheduled = false
    if (this.#queues.size > 0) this.#schedule()
  }
}

/** Calls back once no promise callback is left. Node.js empties that queue before it runs the next tick. */
function afterCallbacks(callback: () => void): void {
  void resolved.then(() => process.nextTick(callback))
}
