/**
 * Tracks a task's stream time, which determines when windows close and never decreases.
 *
 * For source topics, stream time is the highest event time seen, or follows the wall clock once the input is idle.
 * Repartition topics need more care: the reading task may be fully caught up while an upstream task is still replaying
 * last year's data. Each upstream task therefore writes its own time as a marker to every partition, and the reader
 * uses the minimum. An upstream task that has never seen a record reports that, and does not hold back the readers.
 */
import { parseTime } from '../../../common/time-text.ts'
import type { Input } from './types.ts'

/** The time reported by an upstream task that has not seen any record. */
export const noRecordYet = Infinity

/** The stream time of one task. */
export class TaskTime {
  /** Whether source topics contribute to the time. Tables contribute only if the task has no other input. */
  readonly #hasOwn: boolean
  #own = -Infinity
  readonly #writers = new Map<string, number[]>()
  #now = -Infinity

  constructor(inputs: readonly Input[]) {
    for (const { kind, topic, writers } of inputs)
      if (kind === 'repartition') this.#writers.set(topic, Array<number>(writers).fill(-Infinity))
    this.#hasOwn = this.#writers.size === 0 || inputs.some(({ kind }) => kind === 'stream')
  }

  /** The highest event time seen in source topics. */
  get own(): number {
    return this.#own
  }

  /** The lowest time reported by any upstream task, or Infinity if the task reads no repartition topic. */
  get ofWriters(): number {
    let lowest = Infinity
    for (const times of this.#writers.values()) for (const time of times) if (time < lowest) lowest = time
    return lowest
  }

  /** Advances the source time to a record's timestamp or to the wall-clock time. */
  advance(time: number): void {
    if (this.#hasOwn && time > this.#own) this.#own = time
  }

  /** Applies a time marker from a repartition topic. A marker holds the upstream task's partition and its time. */
  applyMarker(topic: string, marker: string): void {
    const [writer = '', time = ''] = marker.split(' ')
    const times = this.#writers.get(topic)
    // An earlier version of the program may have had more upstream tasks.
    if (times !== undefined && Number(writer) < times.length) times[Number(writer)] = timeOf(time)
  }

  /** Returns the current stream time. `isAtEnd` is true if all source topics have been read to the end. */
  now(isAtEnd: boolean): number {
    const isEmpty = isAtEnd && this.#own === -Infinity
    const own = this.#hasOwn && !isEmpty ? this.#own : noRecordYet
    const lowest = Math.min(own, this.ofWriters)
    if (lowest === noRecordYet) return this.#now === -Infinity ? noRecordYet : this.#now
    if (lowest > this.#now) this.#now = lowest
    return this.#now
  }

  /** Serializes the time for the metadata of a committed offset. The 4 KB limit is enough for 450 upstream tasks. */
  toText(topic: string): string {
    return (this.#writers.get(topic) ?? [this.#own]).map(timeText).join(' ')
  }

  /** Restores the time that `toText` serialized. */
  restore(topic: string, text: string): void {
    if (text === '') return
    const times = text.split(' ').map(timeOf)
    const writers = this.#writers.get(topic)
    if (writers === undefined) this.advance(times[0] ?? -Infinity)
    else {
      // Upstream tasks for added partitions start at the time already reached, so that closed windows stay closed.
      const reached = Math.min(...times)
      writers.forEach((_, writer) => (writers[writer] = times[writer] ?? reached))
    }
  }
}

/** Encodes a time compactly, including the two infinite values. */
export function timeText(time: number): string {
  return Number.isFinite(time) ? time.toString(36) : time === noRecordYet ? '+' : '-'
}

/** Decodes a time that `timeText` encoded. */
export function timeOf(text: string): number {
  return text === '+' ? noRecordYet : text === '-' ? -Infinity : parseInt(text, 36)
}

/**
 * The end of the year 9999. A larger number is usually a time in microseconds, and would make all later records late.
 */
const latestTime = Date.UTC(10_000, 0) - 1

/** Converts a value to an event time. Throws TypeError if it is not a time; `subject` names it in the message. */
export function toEventTime(given: unknown, subject: string): number {
  const isNumeric =
    typeof given === 'number' || typeof given === 'bigint' || Object.prototype.toString.call(given) === '[object Date]'
  // Passing NaN as the current time makes `parseTime` reject relative times such as "5m".
  const time = Math.floor(typeof given === 'string' ? (parseTime(given, NaN) ?? NaN) : isNumeric ? Number(given) : NaN)
  if (time >= 0 && time <= latestTime) return time
  const isObject = typeof given === 'object' && given !== null && !isNumeric
  const shown = typeof given === 'string' ? `"${given}"` : isObject ? 'an object' : String(given)
  throw new TypeError(
    `${subject} is not a time: ${shown}. Use a Date, an ISO 8601 string or milliseconds since the Unix epoch, for a year from 1970 to 9999.`,
  )
}
