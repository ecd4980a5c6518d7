/** The conversions between the types of SQL values. */
import { doubleOf, ExactNumber, type Numeric, parseExact } from '../values/numbers.ts'
import { isContainer, isNumeric, jsonText, type Value } from '../values/value.ts'
import { CalendarDate, timeOfCount, timeOfText } from '../values/times.ts'
import { DeclaredNumber, isCountedTime } from '../values/declared-number.ts'
import { isPlainTime } from '../common/time-text.ts'

/** A query parses the same strings repeatedly: its literals, and the fields of the current record. */
const recentTimes = new Map<string, Date | null>()
const maxRecentTimes = 128

/** Returns a time, or parses text that is an ISO 8601 date or time, which is how JSON stores them. Otherwise null. */
export function isoTimeOf(value: Value): Date | null {
  if (typeof value !== 'string') return value instanceof Date ? value : null
  if (value[4] !== '-' || value[7] !== '-') return null
  if (isPlainTime(value)) return new Date(value)
  let time = recentTimes.get(value)
  if (time === undefined) {
    if (recentTimes.size >= maxRecentTimes) recentTimes.clear()
    recentTimes.set(value, (time = timeOf(value, NaN)))
  }
  return time
}

/** Converts a value to a string. Null becomes the empty string. */
export function textOf(value: Value): string {
  if (value === null) return ''
  if (value instanceof Date)
    return value instanceof CalendarDate ? value.toISOString().slice(0, -14) : value.toISOString()
  return isContainer(value) ? jsonText(value) : String(value)
}

/** Converts a number, or text such as `true`, `no` or `1`, to a boolean. Returns null if that is not possible. */
export function booleanOf(value: Value): boolean | null {
  if (typeof value === 'boolean') return value
  if (typeof value !== 'string') return isNumeric(value) ? doubleOf(value) !== 0 : null
  return /^(true|t|yes|y|1)$/i.test(value) ? true : /^(false|f|no|n|0)$/i.test(value) ? false : null
}

/**
 * Converts a value, including a numeric string, to a double or an ExactNumber. Returns null if that is not possible.
 */
export function numericOf(value: Value): Numeric | null {
  if (typeof value === 'number') return value
  if (isCountedTime(value)) return numericOf(value.plain)
  if (value instanceof DeclaredNumber) return new ExactNumber(value)
  if (value instanceof ExactNumber) return value
  return (typeof value === 'string' && value.length > 15 ? parseExact(value) : undefined) ?? numberOf(value)
}

/** Converts a value, including a numeric string, to a double. Returns null if that is not possible. */
export function numberOf(value: Value): number | null {
  if (typeof value === 'number') return value
  if (value instanceof ExactNumber) return doubleOf(value)
  if (typeof value === 'boolean') return Number(value)
  if (value instanceof Date) return value.getTime()
  if (typeof value !== 'string' || value.trim() === '') return null
  const number = Number(value)
  return Number.isNaN(number) ? null : number
}

/** Converts a time, string or number to a time. Returns null if that is not possible. */
export function timeOf(value: Value, nowMs: number): Date | null {
  if (value instanceof Date) return value
  if (isCountedTime(value)) return timeOfCount(value)
  return typeof value === 'string' || isNumeric(value) ? timeOfText(String(value), nowMs) : null
}
