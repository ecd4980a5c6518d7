/**
 * Converts dates and times between numbers and PostgreSQL's ISO text format in UTC, such as "0044-03-15 12:30:00.5 BC".
 */
import { dayMs } from '../../../../values/times.ts'

/** The day numbers that PostgreSQL uses internally for infinite dates. */
const infiniteDays: Readonly<Record<string, number>> = { infinity: 2_147_483_647, '-infinity': -2_147_483_648 }
/** Debezium's values for infinite timestamps, in microseconds. */
const infiniteMicros: Readonly<Record<string, bigint>> = {
  infinity: 9_223_372_036_825_200_000n,
  '-infinity': -9_223_372_036_832_400_000n,
}
const dayMicros = 86_400_000_000
const largeDay = BigInt(dayMicros)

/** Parses a date into days since the Unix epoch. */
export function daysOf(text: string): number {
  const infinite = infiniteDays[text]
  if (infinite !== undefined) return infinite
  const end = text.indexOf('-')
  const isBc = text.endsWith(' BC')
  const year = Number(text.slice(0, end))
  return civilDays(isBc ? 1 - year : year, Number(text.slice(end + 1, end + 3)), Number(text.slice(end + 4, end + 6)))
}

/** Parses a time into microseconds since midnight. 24:00 is distinct from 00:00. */
export function microsOfDay(text: string): number {
  const seconds = Number(text.slice(0, 2)) * 3600 + Number(text.slice(3, 5)) * 60 + Number(text.slice(6, 8))
  return seconds * 1_000_000 + Number(text.slice(9).padEnd(6, '0'))
}

/** Parses a timestamp into microseconds since the Unix epoch. Returns a bigint if a number would be inexact. */
export function microsOf(text: string): number | bigint {
  const infinite = infiniteMicros[text]
  if (infinite !== undefined) return infinite
  const days = daysOf(text)
  const start = text.indexOf(' ') + 1
  const end = text.indexOf(' ', start)
  const micros = microsOfDay(text.slice(start, end < 0 ? undefined : end))
  const sum = days * dayMicros + micros
  return Number.isSafeInteger(sum) ? sum : BigInt(days) * largeDay + BigInt(micros)
}

/** Parses a timestamp into milliseconds since the Unix epoch, rounded down. */
export function msOf(text: string): number | bigint {
  const micros = microsOf(text)
  return typeof micros === 'number' ? Math.floor(micros / 1000) : (micros - (micros < 0n ? 999n : 0n)) / 1000n
}

const two = (part: number): string => String(Math.floor(part)).padStart(2, '0')

/** Formats days since the Unix epoch as a date. */
export function dateText(days: number): string {
  const [date, era] = dateParts(days)
  return date + era
}

/** Formats microseconds since midnight as a time. */
export function timeText(micros: number): string {
  const fraction = String(micros % 1_000_000).padStart(6, '0')
  return `${two(micros / 3_600_000_000)}:${two((micros / 60_000_000) % 60)}:${two((micros / 1_000_000) % 60)}.${fraction}`
}

/** Formats microseconds since the Unix epoch as a timestamp. */
export function timestampText(value: number | bigint): string {
  const isLarge = typeof value === 'bigint'
  const infinite = isLarge ? Object.entries(infiniteMicros).find(([, micros]) => micros === value) : undefined
  if (infinite !== undefined) return infinite[0]
  const days = isLarge ? Number((value - (value < 0n ? largeDay - 1n : 0n)) / largeDay) : Math.floor(value / dayMicros)
  const micros = isLarge ? Number(value - BigInt(days) * largeDay) : value - days * dayMicros
  const [date, era] = dateParts(days)
  return `${date} ${timeText(micros)}${era}`
}

/** `Date` has a smaller range than PostgreSQL, so dates are shifted by whole 400-year cycles of the calendar. */
const daysOf400Years = 146_097

function civilDays(year: number, month: number, day: number): number {
  const cycles = Math.floor(year / 400) - 5
  return Date.UTC(year - cycles * 400, month - 1, day) / dayMs + cycles * daysOf400Years
}

function dateParts(days: number): readonly [date: string, era: string] {
  if (days === infiniteDays['infinity'] || days === infiniteDays['-infinity'])
    return [days > 0 ? 'infinity' : '-infinity', '']
  const cycles = Math.floor(days / daysOf400Years)
  const date = new Date((days - cycles * daysOf400Years) * dayMs)
  const year = date.getUTCFullYear() + cycles * 400
  return [
    `${String(year > 0 ? year : 1 - year).padStart(4, '0')}-${two(date.getUTCMonth() + 1)}-${two(date.getUTCDate())}`,
    year > 0 ? '' : ' BC',
  ]
}
