/** Tracks the producers that are waiting until all in-sync replicas of a partition have their records (acks=all). */
import { assert } from '../../../common/assert.ts'
import type { ErrorName } from '../../../common/errors.ts'
import type { Millis, Offset } from '../../../common/ids.ts'
import type { Clock, Timer } from '../../../common/deps.ts'

/** Receives the outcome of a wait. It is called in the middle of a replica's state change (lib/io/later.ts). */
export type WaitDone = (error: ErrorName) => void

interface AckWait {
  readonly endOffset: Offset
  readonly deadline: Millis
  readonly done: WaitDone
}

/** A shared empty array for all partitions that have never had a waiting producer. */
const noWaits: AckWait[] = []
Object.freeze(noWaits)

/** The pending acknowledgements of one partition. */
export class AckWaits {
  readonly #clock: Clock
  /**
   * The waits, sorted by end offset. This is usually the call order, because only retried batches arrive out of order.
   */
  #waits = noWaits
  /**
   * One timer checks all deadlines, and fires no later than the earliest one. It keeps running when a wait ends, so
   * that a request does not need its own timer.
   */
  #sweep: Timer | undefined
  #sweepAt: Millis = Infinity

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /**
   * Waits until `end` is called for an offset of at least `endOffset`, and calls `done` with the error passed to it,
   * or with REQUEST_TIMED_OUT after the timeout.
   */
  add(endOffset: Offset, timeoutMs: Millis, done: WaitDone): void {
    const now = this.#clock.monotonic()
    const wait = { endOffset, deadline: now + Math.max(timeoutMs, 0), done }
    if (this.#waits === noWaits) this.#waits = []
    const waits = this.#waits
    let index = waits.length
    while (index > 0 && (waits[index - 1] as AckWait).endOffset > endOffset) index--
    if (index === waits.length) waits.push(wait)
    else waits.splice(index, 0, wait)
    if (wait.deadline < this.#sweepAt) this.#scheduleSweep(wait.deadline, now)
  }

  /** Ends the waits for offsets up to `upTo`. */
  end(error: ErrorName, upTo: Offset): void {
    const waits = this.#waits
    let count = 0
    while (count < waits.length && (waits[count] as AckWait).endOffset <= upTo) count++
    if (count > 0) for (const wait of waits.splice(0, count)) wait.done(error)
  }

  /** Ends the waits for offsets above `offset`. */
  endAbove(error: ErrorName, offset: Offset): void {
    const first = this.#waits.findLastIndex((wait) => wait.endOffset <= offset) + 1
    if (first < this.#waits.length) for (const wait of this.#waits.splice(first)) wait.done(error)
  }

  /** Ends all waits, and stops the timer. */
  endAll(error: ErrorName): void {
    this.#sweep?.cancel()
    this.#sweepAt = Infinity
    this.end(error, Infinity)
  }

  #scheduleSweep(at: Millis, now: Millis): void {
    this.#sweep?.cancel()
    this.#sweepAt = at
    this.#sweep = this.#clock.after(at - now, () => this.#expire(at))
  }

  #expire(dueAt: Millis): void {
    assert(
      this.#waits.every(({ endOffset }, at, all) => endOffset >= (all[at - 1] ?? { endOffset }).endOffset),
      'waits must be sorted, or a committed batch would wait for a later one',
    )
    const now = Math.max(dueAt, this.#clock.monotonic())
    const expired = this.#waits.filter(({ deadline }) => deadline <= now)
    this.#waits = this.#waits.filter(({ deadline }) => deadline > now)
    this.#sweepAt = Infinity
    const next = this.#waits.reduce((earliest, { deadline }) => Math.min(earliest, deadline), Infinity)
    if (next < Infinity) this.#scheduleSweep(next, now)
    for (const wait of expired) wait.done('REQUEST_TIMED_OUT')
  }
}
