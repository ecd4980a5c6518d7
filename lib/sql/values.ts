/** SQL values, and their conversion. */
import { parseTime } from '../common/time-text.ts'
import type { TypedString } from '../schema/json-output.ts'
import { doubleOf, ExactNumber, type Numeric, parseExact } from './numbers.ts'

/** A JSON value, an exact number or a time. A missing field is null, never undefined. */
export type Value = null | boolean | Numeric | string | Date | readonly Value[] | { readonly [name: string]: Value }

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

/** A query parses the same strings repeatedly: its literals, and the fields of the current record. */
const recentTimes = new Map<string, Date | null>()
const maxRecentTimes = 128

/** Returns a time, or parses text that is an ISO 8601 date or time, which is how JSON stores them. Otherwise null. */
export function isoTimeOf(value: Value): Date | null {
  if (typeof value !== 'string') return value instanceof Date ? value : null
  if (value[4] !== '-' || value[7] !== '-') return null
  let time = recentTimes.get(value)
  if (time === undefined) {
    if (recentTimes.size >= maxRecentTimes) recentTimes.clear()
    recentTimes.set(value, (time = timeOf(value, NaN)))
  }
  return time
}

/** Whether a value is an object or an array. */
export function isContainer(value: Value): value is readonly Value[] | { readonly [name: string]: Value } {
  return typeof value === 'object' && value !== null && !(value instanceof Date || value instanceof ExactNumber)
}

/** Prefixes that carry a string's type through JSON.parse. They are lone surrogates, which UTF-8 cannot contain. */
const typePrefixes = { number: '\ud800', time: '\ud801' } as const

/** Parses the JSON of a decoded record. The strings that its schema defines as numbers or times get those types. */
export function parseDecoded(json: Buffer, typed: readonly TypedString[], parse = parseJson): Value {
  if (typed.length === 0) return parse(json.toString())
  let text = ''
  let start = 0
  for (const { at, type } of typed) text += json.toString('utf8', start, (start = at + 1)) + typePrefixes[type]
  return withTypes(parse(text + json.toString('utf8', start)))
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
  return JSON.parse(/\d{16}/.test(text) ? quoteLongIntegers(text, '') : text) as Value
}

/** Parses JSON. Integers that would lose precision as numbers become exact numbers, unlike strings of digits. */
export function parseTypedJson(text: string): Value {
  if (!/\d{16}/.test(text)) return JSON.parse(text) as Value
  return withTypes(JSON.parse(quoteLongIntegers(text, typePrefixes.number)) as Value)
}

function quoteLongIntegers(json: string, prefix: string): string {
  return json.replace(/"(?:[^"\\]|\\.)*"|(?<![\d.])-?\d{16,}(?![\d.eE])/g, (part) =>
    part.startsWith('"') ? part : `"${prefix}${part}"`,
  )
}

/** Parses text as JSON, or returns the text if it is not valid JSON. */
export function jsonOrText(text: string, parse = parseJson): Value {
  if (!/^\s*[[{"\d\-tfn]/.test(text)) return text
  try {
    // This also removes a byte order mark.
    return parse(text.trimStart())
  } catch {
    return text
  }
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
  const text = String(value)
  // Date.parse is much faster for the most common form, but would accept February 30.
  if (/^\d{4}-\d\d-([01]\d|2[0-8])T([01]\d|2[0-3]):\d\d:\d\d(\.\d{3})?Z$/.test(text)) return dateOf(Date.parse(text))
  const ms = parseTime(text, nowMs)
  return ms === undefined ? null : timeAt(ms, nanosIn(text))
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
