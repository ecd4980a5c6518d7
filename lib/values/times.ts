/** Dates and times with up to nanosecond precision. A time without a zone is in UTC. */
import type { CountedTime } from './declared-number.ts'
import { parseTime } from '../common/time-text.ts'

/** The number of milliseconds in a day. */
export const dayMs = 86_400_000

function nanosIn(text: string): number {
  return Number(/:\d\d[.,]\d{3}(\d{1,6})/.exec(text)?.[1]?.padEnd(6, '0') ?? 0)
}

/** A time that keeps its text, and the digits that a Date would drop. */
export class ExactTime extends Date {
  /** The nanoseconds after the millisecond. */
  readonly nanos: number
  readonly #text: string

  constructor(ms: number, text: string) {
    super(ms)
    this.nanos = nanosIn(text)
    this.#text = text
  }

  override toISOString(): string {
    return this.#text
  }

  override toJSON(): string {
    return this.#text
  }
}

/** The result of `::date`: midnight UTC, whose text has no time of day. */
export class CalendarDate extends Date {}

/** Returns the nanoseconds after the millisecond. */
export function nanosOf(time: Date): number {
  return time instanceof ExactTime ? time.nanos : 0
}

/** Creates a time from milliseconds and the nanoseconds after them. Returns null if the time is out of range. */
export function timeAt(ms: number, nanos: number): Date | null {
  const date = dateOf(ms)
  if (date === null || nanos === 0) return date
  return new ExactTime(ms, date.toISOString().replace('Z', `${String(nanos).padStart(6, '0').replace(/000$/, '')}Z`))
}

/** Converts milliseconds to a Date, or returns null if they are out of range, as with a timestamp in nanoseconds. */
export function dateOf(ms: number): Date | null {
  const date = new Date(ms)
  return Number.isNaN(date.getTime()) ? null : date
}

/** Returns the nanoseconds since the Unix epoch. */
export function epochNanos(time: Date | CountedTime): bigint {
  return time instanceof Date ? BigInt(time.getTime()) * 1_000_000n + BigInt(nanosOf(time)) : time.unscaled * time.unit
}

/** Converts a count of units to a time. Returns null if it is out of range, as infinity is. */
export function timeOfCount(count: CountedTime): Date | null {
  const total = epochNanos(count)
  const nanos = ((total % 1_000_000n) + 1_000_000n) % 1_000_000n
  const time = timeAt(Number((total - nanos) / 1_000_000n), Number(nanos))
  return time !== null && count.type === 'date:days' ? new CalendarDate(time) : time
}

/** Parses text as `parseTime` does, and keeps the digits after the millisecond. Returns null if it is not a time. */
export function timeOfText(text: string, nowMs: number): Date | null {
  const ms = parseTime(text, nowMs)
  return ms === undefined ? null : timeAt(ms, nanosIn(text))
}
