/** Collects what a query notices about its data: failed conversions, mixed types, and fields without values. */
import { isPlainSpelling, typed } from './comparison.ts'
import { booleanOf, isoTimeOf, numberOf, numericOf, timeOf } from './values.ts'
import { isContainer, isNumeric, jsonText, type Value } from '../values/value.ts'
import type { Numeric } from '../values/numbers.ts'
import { DeclaredNumber } from '../values/declared-number.ts'
import { isPlainTime } from '../common/time-text.ts'

/** Tracks whether a field was read and whether it ever had a value, in order to detect misspelled names. */
export interface FieldUse {
  isRead: boolean
  hasValue: boolean
}

interface Problem {
  count: number
  readonly example: string
}

/** The observations of one query. Their number depends only on the query's text. */
export interface Observations {
  /** The fields that the query reads, keyed by name. */
  readonly fields: Map<string, FieldUse>
  /** The problems, keyed by their message template. */
  readonly problems: Map<string, Problem>
  /** Called at the 1st, 10th, 100th… occurrence of a problem, because a continuous query has no end to report at. */
  readonly onWarning?: ((text: string) => void) | undefined
  /** Called before an unavailable value becomes null. A persistent query throws, and skips its record. */
  onUnavailable?: (field: string) => void
}

/** The way to get the large values that change data capture has omitted. */
export const unavailableRemedy =
  'PostgreSQL omits unchanged large (TOAST) values. Run "alter table … replica identity full", and then "samsa connect snapshot".'

/** Creates empty observations. */
export function newObservations(onWarning?: Observations['onWarning']): Observations {
  return { fields: new Map(), problems: new Map(), onWarning }
}

/** Counts one occurrence of a problem with a value, and returns null. */
export type Report = (value: Value) => null

const maxExampleLength = 80

/** Creates a report. In the template, {n} is the count, {value} an example, and {a|b} a singular and a plural. */
export function reporter({ problems, onWarning }: Observations, template: string): Report {
  return (value) => {
    let problem = problems.get(template)
    if (problem === undefined)
      problems.set(template, (problem = { count: 0, example: jsonText(value).slice(0, maxExampleLength) }))
    if (Number.isInteger(Math.log10(++problem.count))) onWarning?.(problemText(template, problem))
    return null
  }
}

function problemText(template: string, { count, example }: Problem): string {
  return template
    .replace(/\{([a-z ]*)\|([a-z ]*)\}/g, count === 1 ? '$1' : '$2')
    .replace('{n}', String(count))
    .replace('{value}', () => example)
}

/** Returns a message for each problem. */
export function problemTexts({ problems }: Observations): readonly string[] {
  return Array.from(problems, ([template, problem]) => problemText(template, problem))
}

/** Conversions that report each failure. Null is converted to null. */
export interface Conversions {
  readonly number: (value: Value) => Numeric | null
  readonly time: (value: Value) => Date | null
  readonly boolean: (value: Value) => boolean | null
}

/** Creates the conversions for the operator or function that `subject` names. */
export function conversions(observations: Observations, subject: string, nowMs: number): Conversions {
  const checked = <T>(type: string, convert: (value: Value) => T | null): ((value: Value) => T | null) => {
    const report = reporter(observations, `${subject} could not convert {n} value{|s} to a ${type}, such as {value}.`)
    return (value) => (value === null ? null : (convert(value) ?? report(value)))
  }
  return {
    number: checked('number', numericOf),
    time: checked('time', (value) => timeOf(value, nowMs)),
    boolean: checked('boolean', booleanOf),
  }
}

/** Returns a check for the times of PostgreSQL that cannot be parsed, such as `infinity` or a year BC. */
export function remoteTimeCheck(observations: Observations, subject: string): (left: Value, right: Value) => void {
  const report = reporter(
    observations,
    `${subject} compared a time outside the years 1 to 9999 as text, such as {value}.`,
  )
  const remote = /^(?:-?infinity$|(?:[+-]\d{4,6}|\d{5,6})-\d\d-\d\d[T ]\d\d:|\d{4}-\d\d-\d\d .* BC$)/
  return (left, right) => {
    if (typeof left !== 'string' || typeof right !== 'string' || left === right) return
    if (remote.test(left)) report(left)
    else if (remote.test(right)) report(right)
  }
}

/** Returns a check for strings whose order as text is probably not the order that the query means. */
export function textOrderCheck(observations: Observations, subject: string): (left: Value, right: Value) => void {
  const report = reporter(
    observations,
    `${subject} compared numbers or times as text, such as {value}. Convert them with ::number or ::time.`,
  )
  const [decimal, longInteger] = [/^-?\d+\.\d+$/, /^\d{16,19}$/]
  const checkRemote = remoteTimeCheck(observations, subject)
  return (left, right) => {
    if (typeof left !== 'string' || typeof right !== 'string') return
    checkRemote(left, right)
    if (left[4] === '-') return
    const isMisordered = decimal.test(left) && decimal.test(right) && left < right !== Number(left) < Number(right)
    if (isMisordered || (longInteger.test(left) && isoTimeOf(right) !== null)) report([left, right])
  }
}

/** Returns a check for declared numbers that can be equal, but have different keys. */
function spellingCheck(observations: Observations, subject: string, use: string): (left: Value, right: Value) => void {
  const report = reporter(
    observations,
    `${subject} has values with different scales or units, such as {value}. Convert them with ::number or ::time.`,
  )
  return (left, right) => {
    if (!(left instanceof DeclaredNumber && right instanceof DeclaredNumber)) return
    const hasZeros = left.scale !== right.scale && [left, right].some(({ plain }) => /\.\d*0$/.test(String(plain)))
    if (left.unit !== right.unit || (hasZeros && use === 'grouped')) report([left, right])
  }
}

function typeOf(value: Value): string {
  return isNumeric(value) ? 'number' : value instanceof Date ? 'time' : isContainer(value) ? 'container' : typeof value
}

/** The type that matters for each use of a value, or undefined if the value is handled correctly next to any type. */
const relevantTypes = {
  sorted: typeOf,
  grouped: (value: Value) =>
    typeof value === 'string' && (isPlainSpelling(value) || (numberOf(value) ?? booleanOf(value)) === null)
      ? undefined
      : typeOf(value),
  joined: (value: Value) =>
    typeof value === 'string' && (numberOf(value) ?? booleanOf(value)) !== null ? undefined : typeOf(value),
} as const

const maxAccepted = 256

/** Returns an identity function that reports values whose mixed types can make a result differ from `=` or `<`. */
export function typeWatcher(
  observations: Observations,
  subject: string,
  use: keyof typeof relevantTypes,
): (value: Value) => Value {
  const report = reporter(
    observations,
    `${subject} has values of different types, such as {value}. Convert them with ::number, ::text or ::time.`,
  )
  const check = use === 'sorted' ? textOrderCheck(observations, subject) : spellingCheck(observations, subject, use)
  let previous: Value = null
  let first: string | undefined
  /** Some values that need no further check. Most keys repeat. */
  const accepted = new Set<Value>()
  return (value) => {
    if (typeof value === 'string' ? first === 'time' && isPlainTime(value) : typeof value === first) return value
    if (value === null || accepted.has(value)) return value
    check(previous, value)
    previous = value
    const type = relevantTypes[use](typed(value))
    first ??= type
    if (type !== undefined && type !== first) report(value)
    else if (accepted.size < maxAccepted && typeof value === 'string') accepted.add(value)
    return value
  }
}
