/** SQL values, and their conversion and comparison. */
import { parseTime } from '../common/time-text.ts'

/** A JSON value or a time. A missing field is null, never undefined. */
export type Value = null | boolean | number | string | Date | readonly Value[] | { readonly [name: string]: Value }

/** Parses JSON. Integers that would lose precision as numbers become strings. */
export function parseJson(text: string): Value {
  const exact = /\d{16}/.test(text)
    ? text.replace(/"(?:[^"\\]|\\.)*"|(?<![\d.])-?\d{16,}(?![\d.eE])/g, (part) =>
        part.startsWith('"') ? part : `"${part}"`,
      )
    : text
  return JSON.parse(exact) as Value
}

/** Converts a value to a string. Null becomes the empty string. */
export function textOf(value: Value): string {
  if (value === null) return ''
  if (value instanceof Date) return value.toISOString()
  return typeof value === 'object' ? JSON.stringify(value) : String(value)
}

/** Returns a string that is the same for two values only if they are equal, for use as a grouping key. */
export function keyOf(value: Value): string {
  // A length prefix makes strings unambiguous, and is faster than quoting them.
  if (typeof value === 'string') return `${value.length}:${value}`
  return value instanceof Date ? `@${value.getTime()}` : JSON.stringify(value)
}

/** Converts a value, including a numeric string, to a number. Returns null if that is not possible. */
export function numberOf(value: Value): number | null {
  if (typeof value === 'number') return value
  if (typeof value === 'boolean') return Number(value)
  if (value instanceof Date) return value.getTime()
  if (typeof value !== 'string' || value.trim() === '') return null
  const number = Number(value)
  return Number.isNaN(number) ? null : number
}

/** Converts a time, string or number to a time. Returns null if that is not possible. */
export function timeOf(value: Value, nowMs: number): Date | null {
  if (value instanceof Date) return value
  if (typeof value !== 'string' && typeof value !== 'number') return null
  const ms = parseTime(String(value), nowMs)
  return ms === undefined ? null : dateOf(ms)
}

/** Converts milliseconds to a Date, or returns null if they are out of range, as with a timestamp in nanoseconds. */
export function dateOf(ms: number): Date | null {
  const date = new Date(ms)
  return Number.isNaN(date.getTime()) ? null : date
}

/** Converts a long integer that `parseJson` turned into a string to a bigint. Other values are returned unchanged. */
function exact(value: Value): Value | bigint {
  return typeof value === 'string' && value.length > 15 && /^-?\d+$/.test(value) ? BigInt(value) : value
}

/**
 * Compares two values. Returns null if either is null or they are not comparable. A string is converted if the other
 * value is a number or time, because JSON data contains `"7"` as often as `7`.
 */
export function compare(left: Value, right: Value, nowMs: number): number | null {
  if (left === null || right === null) return null
  if (left instanceof Date || right instanceof Date) {
    const [a, b] = [timeOf(left, nowMs), timeOf(right, nowMs)]
    return a === null || b === null ? null : a.getTime() - b.getTime()
  }
  if (typeof left === 'string' && typeof right === 'string') {
    const [a, b] = [exact(left), exact(right)]
    if (typeof a === 'bigint' && typeof b === 'bigint') return a < b ? -1 : Number(a > b)
    return left < right ? -1 : Number(left > right)
  }
  if (typeof left === 'object' || typeof right === 'object') return keyOf(left) === keyOf(right) ? 0 : null
  const [a, b] = [numberOf(left), numberOf(right)]
  return a === null || b === null ? null : a - b
}

/** The total order for `order by`: numbers, times, strings, objects and arrays, and finally null. */
export function order(first: Value, second: Value): number {
  const [left, right] = [exact(first), exact(second)]
  const rank = (value: Value | bigint): number =>
    value === null ? 4 : value instanceof Date ? 1 : typeof value === 'string' ? 2 : typeof value === 'object' ? 3 : 0
  const ranks = rank(left) - rank(right)
  if (ranks !== 0) return ranks
  const [a, b] = typeof left === 'object' && !(left instanceof Date) ? [keyOf(first), keyOf(second)] : [left, right]
  if (a === null || b === null) return 0
  return a < b ? -1 : Number(a > b)
}
