/** The equality and order of values, which comparisons, groups, `distinct` and joins share. */
import { compareNumbers, ExactNumber, type Numeric, parseExact } from '../values/numbers.ts'
import { booleanOf, isoTimeOf, numberOf, numericOf, timeOf } from './values.ts'
import { isContainer, isNumeric, type Value } from '../values/value.ts'
import { epochNanos, nanosOf, timeAt } from '../values/times.ts'
import { DeclaredNumber, isCountedTime } from '../values/declared-number.ts'
import { isPlainTime } from '../common/time-text.ts'

/** Gives a string the type that JSON could not express: a time, or a long integer that the parser has quoted. */
export function typed(value: Value): Value {
  if (typeof value !== 'string') return value
  return (value.length > 15 && /^-?[1-9]\d+$/.test(value) ? parseExact(value) : isoTimeOf(value)) ?? value
}

const high = /[\uD800-\uFFFF]/

/** Compares by code point, which differs from the order of JavaScript only if both strings have high code units. */
function compareText(left: string, right: string): number {
  if (left === right) return 0
  const difference = high.test(left) && high.test(right) ? Buffer.compare(Buffer.from(left), Buffer.from(right)) : 0
  return difference || (left < right ? -1 : 1)
}

/** Compares the values that need no conversion, and returns undefined for all others. */
function compareDirectly(first: Value, second: Value): number | undefined {
  if (first === second) return 0
  if (typeof first === 'number' && typeof second === 'number') return compareNumbers(first, second)
  if (first instanceof Date && second instanceof Date)
    return first.getTime() - second.getTime() || nanosOf(first) - nanosOf(second)
  if (typeof first !== 'string' || typeof second !== 'string' || first.length !== second.length) return undefined
  return isPlainTime(first) && isPlainTime(second) ? (first < second ? -1 : 1) : undefined
}

/**
 * Compares two values. Returns null if either is null or they are not comparable. A string is converted if the other
 * value is a number, boolean or time, because JSON data contains `"7"` as often as `7`.
 */
export function compare(first: Value, second: Value, nowMs: number): number | null {
  if (first === null || second === null) return null
  const direct = compareDirectly(first, second)
  if (direct !== undefined) return direct
  const left = typed(first)
  const right = typed(second)
  const byUnit = isCountedTime(left) || isCountedTime(right) ? compareCounts(left, right, nowMs) : undefined
  if (byUnit !== undefined) return byUnit
  if (typeof first === 'string' && typeof second === 'string') {
    const isTyped = (left instanceof Date && right instanceof Date) || (isNumeric(left) && isNumeric(right))
    if (!isTyped) return compareText(first, second)
  }
  if (left instanceof Date || right instanceof Date) {
    const a = timeOf(left, nowMs)
    const b = timeOf(right, nowMs)
    return a === null || b === null ? null : compare(a, b, nowMs)
  }
  if (isContainer(left) || isContainer(right))
    return isContainer(left) && isContainer(right) ? compareContainers(left, right) : null
  const convert = typeof left === 'boolean' || typeof right === 'boolean' ? numberOrBoolean : numericOf
  const [a, b] = [convert(left), convert(right)]
  return a === null || b === null ? null : compareNumbers(a, b)
}

/** Compares a count of units with another time. Returns undefined if the other value is a number or is not a time. */
function compareCounts(left: Value, right: Value, nowMs: number): number | undefined {
  const isOfDay = [left, right].some((value) => isCountedTime(value) && value.type.startsWith('time:'))
  const [a = null, b = null] = [left, right].map((value) => {
    if (value instanceof Date || isCountedTime(value)) return value
    if (typeof value !== 'string' || numberOf(value) !== null) return null
    return timeOf(isOfDay ? `1970-01-01 ${value}` : value, nowMs)
  })
  return a === null || b === null ? undefined : Number(epochNanos(a) - epochNanos(b))
}

function numberOrBoolean(value: Value): Numeric | null {
  return numericOf(value) ?? numericOf(booleanOf(value))
}

function compareContainers(left: Value, right: Value): number {
  const byKey = compareText(keyOf(left), keyOf(right))
  if (byKey === 0 || !Array.isArray(left) || !Array.isArray(right)) return byKey
  for (let index = 0; index < Math.min(left.length, right.length); index++) {
    const difference = order(left[index] as Value, right[index] as Value)
    if (difference !== 0) return difference
  }
  return left.length - right.length || byKey
}

function rankOf(value: Value): number {
  return value === null ? 4 : isContainer(value) ? 3 : typeof value === 'string' ? 2 : Number(value instanceof Date)
}

/** The total order for `order by`: numbers, times, strings, objects and arrays, and finally null. */
export function order(first: Value, second: Value): number {
  const direct = compareDirectly(first, second)
  if (direct !== undefined) return direct
  const left = typed(first)
  const right = typed(second)
  // Older records and stored state can have the same field without its declared type.
  const isDeclared = left instanceof DeclaredNumber || right instanceof DeclaredNumber
  const difference = isDeclared ? compare(left, right, NaN) : null
  if (difference !== null) return difference
  return rankOf(left) - rankOf(right) || (compare(left, right, 0) ?? 0)
}

/** Whether text is the shortest spelling of a number or boolean, and therefore has the same `keyOf`. */
export function isPlainSpelling(text: string): boolean {
  return /^(?:0|-?(?:[1-9]\d*|(?:0|[1-9]\d*)\.\d*[1-9])|true|false)$/.test(text)
}

/**
 * Returns the canonical JSON of a value, which identifies its group. Values with the same key are equal. The converse
 * cannot hold for other spellings of a number: "07" and "7" both equal 7, but are different strings.
 *
 * Persistent queries store these keys, so their format must not change.
 */
export function keyOf(value: Value): string {
  if (typeof value === 'string') {
    // Most keys are words, which need neither conversion nor escaping.
    if (/^(?!true$|false$)[A-Za-z][\w .-]*$/.test(value)) return `"${value}"`
    const time = isoTimeOf(value)
    return time !== null ? keyOf(time) : isPlainSpelling(value) ? value : JSON.stringify(value)
  }
  if (typeof value === 'number') {
    const text = String(value)
    return text.includes('e') ? (parseExact(text)?.shortest() ?? text) : text
  }
  if (value === null || typeof value === 'boolean') return String(value)
  if (value instanceof DeclaredNumber) return keyOf(value.plain)
  if (value instanceof ExactNumber) return value.shortest()
  if (value instanceof Date) return JSON.stringify(timeAt(value.getTime(), nanosOf(value)))
  if (Array.isArray(value)) return `[${value.length === 1 ? keyOf(value[0] as Value) : value.map(keyOf).join()}]`
  const members = Object.entries(value).map(([name, member]) => `${JSON.stringify(name)}:${keyOf(member)}`)
  return `{${members.sort().join()}}`
}

/** Returns a key that all spellings of a value share. A join finds its candidates by this key, and compares them. */
export function searchKeyOf(value: Value): string {
  return keyOf(numberOrBoolean(typed(value)) ?? value)
}
