/** SQL values, and their conversion and comparison. */
import { parseTime } from '../common/time-text.ts'
import type { TypedString } from '../schema/json-output.ts'
import { compareNumbers, doubleOf, ExactNumber, type Numeric, parseExact } from './numbers.ts'

/** A JSON value, an exact number or a time. A missing field is null, never undefined. */
export type Value = null | boolean | Numeric | string | Date | readonly Value[] | { readonly [name: string]: Value }

/** A time that keeps its text, and the digits that a Date would drop. */
class ExactTime extends Date {
  /** The nanoseconds after the millisecond. */
  readonly nanos: number
  readonly #text: string

  constructor(ms: number, text: string) {
    super(ms)
    this.nanos = Number(/:\d\d[.,]\d{3}(\d{1,6})/.exec(text)?.[1]?.padEnd(6, '0') ?? 0)
    this.#text = text
  }

  override toISOString(): string {
    return this.#text
  }
}

function nanosOf(time: Value): number {
  if (typeof time === 'string') return new ExactTime(0, time).nanos
  return time instanceof ExactTime ? time.nanos : 0
}

/** Whether a value is an object or an array. */
export function isContainer(value: Value): value is readonly Value[] | { readonly [name: string]: Value } {
  return typeof value === 'object' && value !== null && !(value instanceof Date || value instanceof ExactNumber)
}

/** Prefixes that carry a string's type through JSON.parse. They are lone surrogates, which UTF-8 cannot contain. */
const typePrefixes = { number: '\ud800', time: '\ud801' } as const

/** Parses the JSON of a decoded record. The strings that its schema defines as numbers or times get those types. */
export function parseDecoded(json: Buffer, typed: readonly TypedString[]): Value {
  if (typed.length === 0) return parseJson(json.toString())
  let text = ''
  let start = 0
  for (const { at, type } of typed) text += json.toString('utf8', start, (start = at + 1)) + typePrefixes[type]
  return withTypes(parseJson(text + json.toString('utf8', start)))
}

function withTypes(value: Value): Value {
  if (typeof value === 'string') {
    if (value.startsWith(typePrefixes.number)) return parseExact(value.slice(1)) ?? Number(value.slice(1))
    if (!value.startsWith(typePrefixes.time)) return value
    // Local timestamps and dates have no zone, and count as UTC.
    const text = value.slice(1)
    return new ExactTime(Date.parse(text.includes('T') && !text.endsWith('Z') ? `${text}Z` : text), text)
  }
  if (!isContainer(value)) return value
  const members = value as Record<string, Value>
  for (const name of Object.keys(members)) members[name] = withTypes(members[name] ?? null)
  return value
}

/** Formats a value as JSON. NaN and the infinities become strings, as they are in decoded records. */
export function jsonText(value: Value): string {
  const text = JSON.stringify(value)
  if (!text.includes('null')) return text
  return JSON.stringify(value, (_, part: unknown) =>
    typeof part === 'number' && !Number.isFinite(part) ? String(part) : part,
  )
}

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
  return isContainer(value) ? jsonText(value) : String(value)
}

/** Returns a string that is the same for two values only if they are equal, for use as a grouping key. */
export function keyOf(value: Value): string {
  // A length prefix makes strings unambiguous, and is faster than quoting them.
  if (typeof value === 'string') return `${value.length}:${value}`
  if (value instanceof ExactNumber) return value.shortest()
  return value instanceof Date ? `@${value.getTime()}.${nanosOf(value)}` : jsonText(value)
}

/**
 * Converts a value, including a numeric string, to a double or an ExactNumber. Returns null if that is not possible.
 */
export function numericOf(value: Value): Numeric | null {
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
  if (typeof value !== 'string' && !isNumeric(value)) return null
  const ms = parseTime(String(value), nowMs)
  return ms === undefined ? null : dateOf(ms)
}

/** Converts milliseconds to a Date, or returns null if they are out of range, as with a timestamp in nanoseconds. */
export function dateOf(ms: number): Date | null {
  const date = new Date(ms)
  return Number.isNaN(date.getTime()) ? null : date
}

/** Whether a value is a double or an ExactNumber. */
export function isNumeric(value: Value): value is Numeric {
  return typeof value === 'number' || value instanceof ExactNumber
}

/** Converts a long integer that `parseJson` turned into a string to a number. Other values are returned unchanged. */
function exact(value: Value): Value {
  return (
    (typeof value === 'string' && value.length > 15 && /^-?\d+$/.test(value) ? parseExact(value) : undefined) ?? value
  )
}

function compareText(left: string, right: string): number {
  return left < right ? -1 : Number(left > right)
}

/**
 * Compares two values. Returns null if either is null or they are not comparable. A string is converted if the other
 * value is a number or time, because JSON data contains `"7"` as often as `7`.
 */
export function compare(left: Value, right: Value, nowMs: number): number | null {
  if (left === null || right === null) return null
  if (left instanceof Date || right instanceof Date) {
    const [a, b] = [timeOf(left, nowMs), timeOf(right, nowMs)]
    return a === null || b === null ? null : a.getTime() - b.getTime() || nanosOf(left) - nanosOf(right)
  }
  if (typeof left === 'string' && typeof right === 'string') {
    const [a, b] = [exact(left), exact(right)]
    return isNumeric(a) && isNumeric(b) ? compareNumbers(a, b) : compareText(left, right)
  }
  if (isContainer(left) || isContainer(right)) return keyOf(left) === keyOf(right) ? 0 : null
  const [a, b] = [numericOf(left), numericOf(right)]
  return a === null || b === null ? null : compareNumbers(a, b)
}

function rankOf(value: Value): number {
  return value === null ? 4 : isContainer(value) ? 3 : typeof value === 'string' ? 2 : Number(value instanceof Date)
}

/** The total order for `order by`: numbers, times, strings, objects and arrays, and finally null. */
export function order(first: Value, second: Value): number {
  const [left, right] = [exact(first), exact(second)]
  const ranks = rankOf(left) - rankOf(right)
  if (ranks !== 0) return ranks
  return isContainer(left) ? compareText(keyOf(left), keyOf(right)) : (compare(left, right, 0) ?? 0)
}
