/** Converts dates and times of any schema or format to SQL text. All values are in UTC, like the connection. */
import { JsonNumber } from '../../../../values/json.ts'
import { dayMs } from '../../../../values/times.ts'
import { logicalTypes } from '../../schema-json.ts'
import type { Data, Schema } from '../../types.ts'
import { dateText, daysOf, microsOf, timestampText, timeText } from '../postgres/times.ts'

/** The kinds of date and time columns. */
export type TimeKind = 'date' | 'time' | 'timestamp'

const dayMicros = BigInt(dayMs) * 1000n
const nanoseconds = 0n
/** For each logical type, the length of its unit in microseconds and the kind of value. */
const units: Readonly<Record<string, readonly [bigint, TimeKind]>> = {
  [logicalTypes.date.name]: [dayMicros, 'date'],
  [logicalTypes.time.name]: [1000n, 'time'],
  [logicalTypes.timestamp.name]: [1000n, 'timestamp'],
  'io.debezium.time.Date': [dayMicros, 'date'],
  'io.debezium.time.Time': [1000n, 'time'],
  'io.debezium.time.MicroTime': [1n, 'time'],
  'io.debezium.time.NanoTime': [nanoseconds, 'time'],
  'io.debezium.time.Timestamp': [1000n, 'timestamp'],
  'io.debezium.time.MicroTimestamp': [1n, 'timestamp'],
  'io.debezium.time.NanoTimestamp': [nanoseconds, 'timestamp'],
}

/** Returns the kind of time that a schema represents, or undefined if it is not a time. */
export function timeKind(schema: Schema | undefined): TimeKind | undefined {
  return units[schema?.name ?? '']?.[1]
}

/** Returns the length in microseconds of the unit of a number that has no logical type, or 0 for nanoseconds. */
export type UnitOf = (count: number, kind: TimeKind) => bigint

/** The most common format, in UTC, which databases accept without conversion. */
const plainTimestamp = /^(?!0000)(\d{4}-\d\d-\d\d)[T ]((?:[01]\d|2[0-3]):[0-5]\d:[0-5]\d(?:\.\d{1,6})?)Z?$/

/**
 * Formats data for a date or time column. Returns undefined if the format is
 * not recognized, in which case the database may still be able to parse it.
 */
export function textOfTime(
  data: Data,
  schema: Schema | undefined,
  kind: TimeKind,
  unitOf?: UnitOf,
): string | undefined {
  const [, day, time] = (kind === 'timestamp' && typeof data === 'string' && plainTimestamp.exec(data)) || []
  if (day !== undefined) return `${day} ${time}`
  // A key that is a single number may have been read as text.
  const isCount = typeof data === 'string' && timeKind(schema) !== undefined && /^-?\d+$/.test(data)
  const value = isCount ? BigInt(data) : data instanceof JsonNumber ? Number(data.text) : data
  const micros = typeof value === 'string' ? microsOfText(value, kind) : microsOfNumber(value, schema, kind, unitOf)
  if (micros === undefined || typeof micros === 'string') return micros
  if (kind === 'timestamp') return timestampText(micros)
  const days = Number((micros - (micros < 0n ? dayMicros - 1n : 0n)) / dayMicros)
  if (kind === 'date') return dateText(days)
  return timeText(Number(micros === dayMicros ? micros : micros - BigInt(days) * dayMicros))
}

function microsOfNumber(
  data: Data,
  schema: Schema | undefined,
  kind: TimeKind,
  unitOf?: UnitOf,
): bigint | string | undefined {
  if (data instanceof Date) return BigInt(data.getTime()) * 1000n
  if (typeof data === 'number' ? !Number.isFinite(data) : typeof data !== 'bigint') return undefined
  const [unit] = units[schema?.name ?? ''] ?? [unitOf?.(Number(data), kind)]
  if (unit === undefined) return undefined
  if (typeof data === 'number' && !Number.isInteger(data)) return BigInt(Math.round(data * (Number(unit) || 0.001)))
  const count = BigInt(data as number | bigint)
  // Infinite dates are handled separately, because they are outside the range of PostgreSQL's timestamps.
  if (unit === dayMicros && /infinity/.test(dateText(Number(count)))) return dateText(Number(count))
  return unit === nanoseconds ? count / 1000n : count * unit
}

const notation =
  /^\s*(?:([+-]?\d{4,})(-\d\d-\d\d))?[T ]?(?:(\d\d:\d\d)(:\d\d)?(?:[.,](\d{1,9}))?)?\s*(?:Z|([+-])(\d\d):?(\d\d)?)?( BC)?\s*$/i
/** The latest year that PostgreSQL supports. In string form, Debezium represents infinity as a later year. */
const lastYear = 294_276

function microsOfText(text: string, kind: TimeKind): bigint | string | undefined {
  if (/^\s*[+-]?infinity\s*$/i.test(text)) return text.includes('-') ? '-infinity' : 'infinity'
  const [, year, day, time, seconds = ':00', fraction = '', side, hours, minutes = '0', before] =
    notation.exec(text) ?? []
  if (kind === 'time' ? time === undefined : year === undefined) return undefined
  if (Math.abs(Number(year ?? 0)) > lastYear && kind !== 'date') return Number(year) < 0 ? '-infinity' : 'infinity'
  const isBefore = before !== undefined || Number(year) <= 0
  const absolute = before === undefined && isBefore ? 1 - Number(year) : Number(year)
  const date = `${String(absolute).padStart(4, '0')}${day}${isBefore ? ' BC' : ''}`
  // Leave an invalid day of the month for the database to reject.
  if (kind !== 'time' && dateText(daysOf(date)) !== date) return undefined
  const offset = side === undefined ? 0 : (side === '-' ? -1 : 1) * (Number(hours) * 60 + Number(minutes))
  const within = `${time ?? '00:00'}${seconds}.${fraction.slice(0, 6) || '0'}`
  const [first, era = ''] = kind === 'time' ? ['1970-01-01'] : date.split(/(?= BC)/)
  return BigInt(microsOf(`${first} ${within}${era}`)) - BigInt(offset) * 60_000_000n
}
