/** The time of one window or join, which decides whether a record is late. */
import type { Context, OperatorHost } from './steps.ts'
import { timeOf, timeText } from './time.ts'
import { lastBucket, type StateStore } from './types.ts'

/** A few times that an operator keeps in the last bucket of its store. */
export class SavedTimes {
  /** The times when the task started. There are none in a new store, or in a store of version 0.6. */
  readonly restored: readonly number[]
  readonly #state: StateStore
  readonly #store: string
  #text: string | undefined

  constructor(state: StateStore, store: string) {
    this.#state = state
    this.#store = store
    this.#text = state.get(store, lastBucket, '')?.toString()
    this.restored = this.#text?.split(' ').map(timeOf) ?? []
  }

  save(times: readonly number[]): void {
    const text = times.map(timeText).join(' ')
    if (text !== this.#text) this.#state.put(this.#store, lastBucket, '', text)
    this.#text = text
  }
}

/** An input of an operator. Only joins have a second one. */
export type Side = 0 | 1

/**
 * The task's time, limited for each input to the highest event time that has reached it. As in Kafka Streams, a record
 * that a filter removes, or that goes to another operator, then makes nothing late here.
 *
 * That limit does not apply to final results, which must not wait for the next matching record. Nor does it apply to
 * the records of several upstream tasks, where it would depend on which of them is faster.
 */
export class StepTime {
  /** The operator has closed everything up to this time. It is saved, so a longer grace period reopens nothing. */
  closedTo: number
  readonly #delayMs: number
  readonly #saved: SavedTimes
  readonly #reached: [number, number]
  #taskTime = -Infinity

  constructor(store: string, delayMs: number, host: OperatorHost, results: 'updates' | 'final') {
    this.#delayMs = delayMs
    this.#saved = new SavedTimes(host.state, store)
    const [closedTo = -Infinity, left = host.time, right = host.time] = this.#saved.restored
    // Resetting the offsets also resets the task's time.
    this.closedTo = Math.min(closedTo, host.time)
    this.#reached = results === 'final' || host.hasSeveralWriters ? [Infinity, Infinity] : [left, right]
  }

  /** Notes the task's time, which the caller has already delayed. */
  advance(taskTime: number): void {
    this.#taskTime = taskTime
  }

  /** Notes that a record has reached an input. */
  reach({ time }: Context, side: Side = 0): void {
    if (time > this.#reached[side]) this.#reached[side] = time
  }

  /** Returns the time by which the state of an input expires. */
  now(side: Side = 0): number {
    return Math.min(this.#taskTime, this.#reached[side])
  }

  /** Returns the time of an input as a record sees it. The record's own partition may be ahead of the task. */
  seenBy({ seen }: Context, side: Side = 0): number {
    return Math.min(Math.max(seen - this.#delayMs, this.#taskTime), this.#reached[side])
  }

  readonly save = (): void => {
    if (this.#taskTime > -Infinity || this.#reached.some(Number.isFinite))
      this.#saved.save([this.closedTo, ...this.#reached])
  }
}
