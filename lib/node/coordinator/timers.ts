/** Timers that do not read a clock. The caller passes in the time and runs the expired timers. */
import type { Millis } from '../../common/ids.ts'

/** A handle that `Timers.start` returns. */
export interface Timer {
  readonly deadlineMs: Millis
}

interface Entry<Context> extends Timer {
  deadlineMs: Millis
  /** Key in the heap; earlier than the deadline if the timer was postponed. */
  queuedMs: Millis
  /** A sequence number that orders timers with the same deadline. */
  readonly number: number
  isDone: boolean
  /**
   * The callback. It is replaced when the timer ends, because a cancelled entry stays in the heap, where the callback
   * would keep a group member from being garbage collected.
   */
  run: (context: Context) => void
}

const noop = (): void => undefined
/** The heap is compacted once cancelled timers exceed both this number and half of its size. */
const compactionThreshold = 64

/** A heap of timers. Each callback gets the context of the call that runs it. */
export class Timers<Context> {
  #heap: Entry<Context>[] = []
  readonly #entries = new WeakMap<Timer, Entry<Context>>()
  #started = 0
  /** Cancelled entries that are still in the heap. */
  #cancelled = 0

  /** Runs the callback once, at the deadline. */
  start(deadlineMs: Millis, run: (context: Context) => void): Timer {
    const entry: Entry<Context> = { deadlineMs, queuedMs: deadlineMs, number: this.#started++, isDone: false, run }
    this.#entries.set(entry, entry)
    this.#push(entry)
    return entry
  }

  /** Cancels a timer. Does nothing if the timer has already run or was cancelled. */
  cancel(timer: Timer | undefined): void {
    const entry = timer && this.#entries.get(timer)
    if (entry) this.#drop(entry)
    this.#settle()
  }

  #drop(entry: Entry<Context>): void {
    if (entry.isDone) return
    entry.isDone = true
    entry.run = noop
    this.#cancelled++
    if (this.#cancelled <= compactionThreshold || 2 * this.#cancelled <= this.#heap.length) return
    const left = this.#heap.filter(({ isDone }) => !isDone)
    left.sort((a, b) => (isBefore(a, b) ? -1 : 1)) // a sorted array is a heap
    this.#heap = left
    this.#cancelled = 0
  }

  /** Entries in the heap, including cancelled ones. */
  get size(): number {
    return this.#heap.length
  }

  /**
   * Sets a new deadline and returns the timer to use from now on. Moving the deadline later, as every heartbeat does,
   * is cheap.
   */
  move(timer: Timer | undefined, deadlineMs: Millis, run: (context: Context) => void): Timer {
    const entry = timer && this.#entries.get(timer)
    if (entry && !entry.isDone && deadlineMs >= entry.deadlineMs) {
      entry.deadlineMs = deadlineMs
      return entry
    }
    if (entry) this.#drop(entry)
    return this.start(deadlineMs, run)
  }

  /** Moves the deadline later. Does nothing if the timer has already run or was cancelled. */
  postpone(timer: Timer, deadlineMs: Millis): void {
    const entry = this.#entries.get(timer)
    if (entry && deadlineMs > entry.deadlineMs) entry.deadlineMs = deadlineMs
  }

  /** The earliest deadline. */
  get nextMs(): Millis | undefined {
    this.#settle()
    return this.#heap[0]?.queuedMs
  }

  /**
   * Runs at most `limit` expired timers, earliest first, and stops early if `isFull` returns true. Timers that they
   * start wait for the next call, so that each step of a long task gets a separate operation.
   */
  runDue(nowMs: Millis, limit: number, context: Context, isFull = (): boolean => false): void {
    const began = this.#started
    for (let left = limit; left > 0; left--) {
      this.#settle()
      const first = this.#heap[0]
      if (!first || first.queuedMs > nowMs || first.number >= began) return
      this.#pop()
      const { run } = first
      first.isDone = true
      first.run = noop
      run(context)
      if (isFull()) return
    }
  }

  /** Removes cancelled timers from the top of the heap, and reorders postponed ones. */
  #settle(): void {
    for (
      let first = this.#heap[0];
      first && (first.isDone || first.queuedMs < first.deadlineMs);
      first = this.#heap[0]
    ) {
      this.#pop()
      if (first.isDone) {
        this.#cancelled--
        continue
      }
      first.queuedMs = first.deadlineMs
      this.#push(first)
    }
  }

  #push(entry: Entry<Context>): void {
    const heap = this.#heap
    let index = heap.push(entry) - 1
    while (index > 0) {
      const parentIndex = (index - 1) >> 1
      const parent = heap[parentIndex]
      if (!parent || !isBefore(entry, parent)) break
      heap[index] = parent
      index = parentIndex
    }
    heap[index] = entry
  }

  #pop(): void {
    const heap = this.#heap
    const last = heap.pop()
    if (!last || heap.length === 0) return
    let index = 0
    for (;;) {
      const [left, right] = [heap[2 * index + 1], heap[2 * index + 2]]
      if (!left) break
      const child = right && isBefore(right, left) ? right : left
      if (!isBefore(child, last)) break
      heap[index] = child
      index = 2 * index + (child === left ? 1 : 2)
    }
    heap[index] = last
  }
}

function isBefore(a: Entry<unknown> | Entry<never>, b: Entry<unknown> | Entry<never>): boolean {
  return a.queuedMs < b.queuedMs || (a.queuedMs === b.queuedMs && a.number < b.number)
}
