/**
 * The event loop of simulated time. Everything that a process does is triggered by an event, such as a timer, a message
 * or a completed write. One event runs at a time, and the next starts only after the promise and `process.nextTick`
 * queues have drained. So all running code belongs to the process of the current event.
 */
import type { Millis } from '../../../lib/common/ids.ts'
import type { Causes } from './causes.ts'
import type { Event, Process } from './process.ts'

/** Number of events that run before the real event loop polls for signals and I/O. */
const eventsPerTurn = 256

/** The events of one simulation, and its clock. */
export class Events {
  now: Millis = 0
  /** How many events have run. */
  count = 0
  /** A running hash of the time and the process of every event. */
  hash = 0x811c9dc5
  /** If set, counts events by the code that caused them. */
  causes: Causes | undefined
  readonly #heap: Event[] = []
  #order = 0
  #current: Process | undefined
  readonly #onError: (owner: Process, error: unknown) => void

  /** `onError` receives the uncaught errors of simulated processes. */
  constructor(onError: (owner: Process, error: unknown) => void) {
    this.#onError = onError
  }

  /** The process that is currently running. */
  get current(): Process {
    if (this.#current === undefined) throw new Error('no simulated process is running')
    return this.#current
  }

  /** Schedules an event for `owner`, which defaults to the current process. */
  after(delayMs: Millis, run: () => void, owner = this.current): Event {
    const event: Event = { at: this.now + Math.max(0, delayMs), order: this.#order++, owner, run }
    this.#push(event)
    this.causes?.note(new Error().stack ?? '')
    return event
  }

  /** Runs events until `isDone` returns true or no events remain. */
  run(isDone: () => boolean): Promise<void> {
    let hasCrashed = false
    const crashed = (error: unknown): void => {
      hasCrashed = true
      this.#onError(this.current, error)
    }
    process.on('unhandledRejection', crashed).on('uncaughtException', crashed)
    return new Promise<void>((resolve) => {
      let hasEnded = false
      const turn = (): void => {
        hasEnded ||= isDone() || !this.#runNext()
      }
      const turns = (): void => {
        // An uncaught error postpones the remaining callbacks, which must not run in the next history.
        if (hasEnded && !hasCrashed) return resolve()
        hasCrashed = false
        // Node.js drains the promise and `process.nextTick` queues between two immediates.
        for (let i = 0; i < eventsPerTurn; i++) globalThis.setImmediate(turn)
        globalThis.setImmediate(turns)
      }
      turns()
    }).finally(() => {
      process.off('unhandledRejection', crashed).off('uncaughtException', crashed)
      this.#current = undefined
    })
  }

  #runNext(): boolean {
    for (let event = this.#pop(); event !== undefined; event = this.#pop()) {
      const { run, owner } = event
      if (run === undefined || !owner.isAlive) continue
      this.now = Math.max(this.now, event.at)
      if (owner.holds(event)) continue
      event.run = undefined
      this.#current = owner
      this.count++
      this.note(owner.number)
      this.note(this.now * 1000)
      owner.onEvent?.()
      try {
        run()
      } catch (error) {
        this.#onError(owner, error)
      }
      return true
    }
    return false
  }

  /** Adds a number to the hash. */
  note(value: number): void {
    this.hash = Math.imul(this.hash ^ (value | 0), 0x01000193) >>> 0
  }

  /** Runs a held event as soon as possible. */
  release(event: Event): void {
    event.at = this.now
    event.order = this.#order++
    this.#push(event)
  }

  #push(event: Event): void {
    const heap = this.#heap
    let at = heap.length
    while (at > 0) {
      const parent = (at - 1) >>> 1
      const above = heap[parent] as Event
      if (!isBefore(event, above)) break
      heap[at] = above
      at = parent
    }
    heap[at] = event
  }

  #pop(): Event | undefined {
    const heap = this.#heap
    const first = heap[0]
    const last = heap.pop()
    if (first === undefined || last === undefined || heap.length === 0) return first
    let at = 0
    for (;;) {
      let child = 2 * at + 1
      if (child >= heap.length) break
      if (child + 1 < heap.length && isBefore(heap[child + 1] as Event, heap[child] as Event)) child++
      if (!isBefore(heap[child] as Event, last)) break
      heap[at] = heap[child] as Event
      at = child
    }
    heap[at] = last
    return first
  }
}

function isBefore(a: Event, b: Event): boolean {
  return a.at < b.at || (a.at === b.at && a.order < b.order)
}
