/**
 * Simulated time. All that a process does follows from events: a timer, a message, a finished write. One event runs at
 * a time, and the next only when nothing is left to do for promises and `process.nextTick`. So whatever runs belongs to
 * the process of the current event.
 */
import type { Millis } from '../../../lib/common/ids.ts'
import type { Causes } from './causes.ts'
import type { Event, Process } from './process.ts'

/** Node.js runs this many events before it looks for signals and real files. */
const eventsPerTurn = 256

/** The events of one simulation, and its clock. */
export class Events {
  now: Millis = 0
  /** How many events have run. */
  count = 0
  /** Depends on every event, its time and its process. */
  hash = 0x811c9dc5
  /** If set, counts events by the code that caused them. */
  causes: Causes | undefined
  readonly #heap: Event[] = []
  #order = 0
  #current: Process | undefined
  readonly #onError: (owner: Process, error: unknown) => void

  /** `onError` gets what no process has caught. */
  constructor(onError: (owner: Process, error: unknown) => void) {
    this.#onError = onError
  }

  /** The process that runs now. */
  get current(): Process {
    if (this.#current === undefined) throw new Error('no simulated process is running')
    return this.#current
  }

  /** Lets something happen to `owner`, by default the current process. */
  after(delayMs: Millis, run: () => void, owner = this.current): Event {
    const event: Event = { at: this.now + Math.max(0, delayMs), order: this.#order++, owner, run }
    this.#push(event)
    this.causes?.note(new Error().stack ?? '')
    return event
  }

  /** Runs events until `isDone`, or until there are none. */
  run(isDone: () => boolean): Promise<void> {
    const crashed = (error: unknown): void => this.#onError(this.current, error)
    process.on('unhandledRejection', crashed)
    return new Promise<void>((resolve) => {
      let hasEnded = false
      const turn = (): void => {
        if (hasEnded) return
        if (!isDone() && this.#runNext()) return
        hasEnded = true
        resolve()
      }
      const turns = (): void => {
        if (hasEnded) return
        // Between two of them, Node.js runs everything that promises and ticks have left to do.
        for (let i = 0; i < eventsPerTurn; i++) globalThis.setImmediate(turn)
        globalThis.setImmediate(turns)
      }
      turns()
    }).finally(() => {
      process.off('unhandledRejection', crashed)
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
