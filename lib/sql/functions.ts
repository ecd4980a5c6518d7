/** Scalar functions. */
import { TimeZone } from '../common/time-zone.ts'
import { calculate, compareNumbers, doubleOf, type Numeric, rounded } from '../values/numbers.ts'
import { textOf } from './values.ts'
import type { Value } from '../values/value.ts'
import type { Conversions, Report } from './warnings.ts'
import { BoundedCache } from '../common/bounded-cache.ts'
import { dateFormat, type DateFormat } from '../values/date-format.ts'
import { messageOf } from '../common/errors.ts'

/** The services of one function call, which report the values that they cannot handle. */
interface CallContext extends Conversions {
  readonly nowMs: number
  readonly compare: (left: Value, right: Value) => number | null
  readonly invalid: Report
}

/** A scalar function. `args` is its minimum and maximum number of arguments. */
export interface RowFunction {
  readonly args: readonly [number, number]
  readonly of: (args: readonly Value[], context: CallContext) => Value
  /** Validates the constant arguments at compile time, and returns an error message. Other arguments are undefined. */
  readonly fault?: (args: readonly (Value | undefined)[]) => string | undefined
}

const many = Infinity

function text(
  change: (text: string, ...rest: readonly Value[]) => Value,
  args: RowFunction['args'] = [1, 1],
): RowFunction {
  return {
    args,
    of: ([first = null, ...rest]) => (first === null || rest.includes(null) ? null : change(textOf(first), ...rest)),
  }
}

function number(change: (value: Numeric) => Numeric): RowFunction {
  return {
    args: [1, 1],
    of: ([first = null], to) => {
      const value = to.number(first)
      return value === null ? null : change(value)
    },
  }
}

/** Converts the arguments from index `from` to integers. The result is null if one of them is not a number. */
function withIntegers(from: number, { args, of }: RowFunction): RowFunction {
  return {
    args,
    of: (values, context) => {
      const numbers = values.slice(from).map(context.number)
      if (!numbers.every((value) => value !== null)) return null
      return of([...values.slice(0, from), ...numbers.map((value) => Math.trunc(doubleOf(value)))], context)
    },
  }
}

const unitsMs: Readonly<Record<string, number>> = { millisecond: 1, second: 1000, minute: 60_000, hour: 3_600_000 }
const unitNames = [...Object.keys(unitsMs), 'day', 'week', 'month', 'quarter', 'year']

/** Normalizes a unit name, ignoring case and a plural `s`. */
function unitOf(text: string): string | undefined {
  const name = text.toLowerCase().replace(/s$/, '')
  return unitNames.includes(name) ? name : undefined
}

/** Returns the start of the calendar day, week, month, quarter or year. */
function startOf(unit: string, time: Date): number {
  const [year, month, day] = [time.getUTCFullYear(), time.getUTCMonth(), time.getUTCDate()]
  switch (unit) {
    case 'year':
      return Date.UTC(year, 0)
    case 'quarter':
      return Date.UTC(year, month - (month % 3))
    case 'month':
      return Date.UTC(year, month)
    case 'week':
      // Weeks start on Monday.
      return Date.UTC(year, month, day - ((time.getUTCDay() + 6) % 7))
    default:
      return Date.UTC(year, month, day)
  }
}

function truncated(unit: string, time: number, zone: TimeZone): number {
  const local = zone.toLocal(time)
  const size = unitsMs[unit]
  // Truncate short units in UTC, so that the hour that repeats at the end of DST remains two distinct hours.
  return size === undefined ? zone.fromLocal(startOf(unit, new Date(local))) : time - (((local % size) + size) % size)
}

const maxZones = 1000
const zones = new Map<string, TimeZone | undefined>()

function zoneOf(name: string): TimeZone | undefined {
  if (!zones.has(name)) {
    let zone
    try {
      zone = new TimeZone(name)
    } catch {
      // The time zone does not exist.
    }
    if (zones.size >= maxZones) zones.clear()
    zones.set(name, zone)
  }
  return zones.get(name)
}

function zoneFault(zone: Value | undefined): string | undefined {
  if (typeof zone !== 'string' || zoneOf(zone) !== undefined) return undefined
  return `There is no time zone "${zone}": use a name such as Europe/Copenhagen.`
}

const formats = new BoundedCache<string, DateFormat>(10_000)

/** Returns a compiled pattern, or the reason why it is invalid. */
function formatOf(pattern: string): DateFormat | string {
  const cached = formats.get(pattern)
  if (cached !== undefined) return cached
  // The classes of Java disagree about these two forms.
  if (/MMMM|(?<!S)(?!SSS(?!S))S/.test(pattern.replace(/'[^']*'/g, '')))
    return `"${pattern}" is not a supported pattern. Write a month as M, MM or MMM, and milliseconds as SSS.`
  try {
    formats.set(pattern, dateFormat(pattern), pattern.length + 1)
    return formatOf(pattern)
  } catch (error) {
    return messageOf(error)
  }
}

/** Defines a function of a value, a pattern and an optional time zone. */
function withPattern(
  apply: (value: Value, format: DateFormat, zone: TimeZone, context: CallContext) => Value,
): RowFunction {
  return {
    args: [2, 3],
    of: ([value = null, pattern = null, zoneName = 'UTC'], context) => {
      if (value === null || pattern === null || zoneName === null) return null
      const [format, zone] = [formatOf(textOf(pattern)), zoneOf(textOf(zoneName))]
      if (typeof format === 'string') return context.invalid(pattern)
      return zone === undefined ? context.invalid(zoneName) : apply(value, format, zone, context)
    },
    fault: ([, pattern, zone]) => {
      const format = typeof pattern === 'string' && formatOf(pattern)
      return typeof format === 'string' ? format : zoneFault(zone)
    },
  }
}

/** The scalar functions, keyed by name. */
export const functions: Readonly<Record<string, RowFunction>> = {
  lower: text((value) => value.toLowerCase()),
  upper: text((value) => value.toUpperCase()),
  trim: text((value) => value.replace(/^\p{Zs}+|(?<!\p{Zs})\p{Zs}+$/gu, '')),
  length: {
    args: [1, 1],
    of: ([value = null]) => (value === null ? null : Array.isArray(value) ? value.length : [...textOf(value)].length),
  },
  substr: withIntegers(
    1,
    text(
      (value, from, size) => {
        // As in PostgreSQL, positions before the first character count toward the length.
        const first = Number(from) - 1
        const start = Math.max(0, first)
        const end = size === undefined ? undefined : Math.max(start, first + Number(size))
        // Count code points, since some characters take two UTF-16 code units.
        return /[\uD800-\uDFFF]/.test(value) ? [...value].slice(start, end).join('') : value.slice(start, end)
      },
      [2, 3],
    ),
  ),
  replace: text(
    (value, from, to) => (from === '' ? value : value.replaceAll(textOf(from ?? null), () => textOf(to ?? null))),
    [3, 3],
  ),
  split_part: withIntegers(
    2,
    text(
      (value, separator, position) => {
        const parts = separator === '' ? [value] : value.split(textOf(separator ?? null))
        const index = Number(position)
        return parts[index < 0 ? parts.length + index : index - 1] ?? ''
      },
      [3, 3],
    ),
  ),
  starts_with: text((value, start) => value.startsWith(textOf(start ?? null)), [2, 2]),
  contains: {
    args: [2, 2],
    of: ([whole = null, part = null], { compare }) => {
      if (whole === null || part === null) return null
      if (Array.isArray(whole)) return whole.some((element: Value) => compare(element, part) === 0)
      return textOf(whole).includes(textOf(part))
    },
  },
  concat: { args: [1, many], of: (args) => args.map(textOf).join('') },
  coalesce: { args: [1, many], of: (args) => args.find((value) => value !== null) ?? null },
  nullif: {
    args: [2, 2],
    of: ([first = null, second = null], { compare }) => (compare(first, second) === 0 ? null : first),
  },
  abs: number((value) => calculate('*', value, compareNumbers(value, 0) < 0 ? -1 : 1)),
  floor: number((value) => rounded(value, 'floor')),
  ceil: number((value) => rounded(value, 'ceil')),
  round: withIntegers(1, {
    args: [1, 2],
    of: ([first = null, digits = 0], to) => {
      const value = to.number(first)
      return value === null ? null : rounded(value, 'round', Number(digits))
    },
  }),
  now: { args: [0, 0], of: (_, { nowMs }) => new Date(nowMs) },
  date_trunc: {
    args: [2, 3],
    of: ([given = null, value = null, zoneName = 'UTC'], context) => {
      const time = context.time(value)
      if (time === null || given === null || zoneName === null) return null
      const [unit, zone] = [unitOf(textOf(given)), zoneOf(textOf(zoneName))]
      return unit === undefined || zone === undefined
        ? context.invalid(unit === undefined ? given : zoneName)
        : new Date(truncated(unit, time.getTime(), zone))
    },
    fault: ([unit, , zone]) => {
      if (typeof unit === 'string' && unitOf(unit) === undefined)
        return `There is no unit "${unit}": date_trunc supports ${unitNames.join(', ')}.`
      return zoneFault(zone)
    },
  },
  format_timestamp: withPattern((value, format, zone, context) => {
    const time = context.time(value)
    return time && format.format(time, zone.toLocal(time.getTime()) - time.getTime())
  }),
  parse_timestamp: withPattern((value, format, zone, { invalid }) => {
    const time = format.read(textOf(value))
    if (time?.isValid !== true) return invalid(value)
    return new Date(time.offsetMs === undefined ? zone.fromLocal(time.localMs) : time.localMs - time.offsetMs)
  }),
}

/** Aliases from other SQL dialects. */
export const synonyms: Readonly<Record<string, string>> = {
  substring: 'substr',
  char_length: 'length',
  array_length: 'length',
  ifnull: 'coalesce',
  ceiling: 'ceil',
  lcase: 'lower',
  ucase: 'upper',
}
