/** Converts Avro's dates, times and timestamps to and from ISO 8601 text, without rounding. */
import { fragmentOf, type JsonOutput } from '../json-output.ts'
import type { TimeType } from './logical-types.ts'
import { isCalendarDay } from '../../common/time-text.ts'

const secondsPerDay = 86_400
/** The range of days for the years 0000 to 9999. Days outside this range are written as numbers. */
const firstDay = -719_528
const lastDay = 2_932_896

/** Returns a function that writes a value of the type as a JSON string. */
export function timeWriter({ kind, digits }: TimeType): (value: number | bigint, output: JsonOutput) => void {
  const unitsPerSecond = 10 ** digits
  // Consecutive records usually have the same date.
  let cachedDay = Number.NaN
  let cachedDate = fragmentOf('')
  return (value, output) => {
    const whole =
      typeof value === 'number' ? Math.trunc(value / unitsPerSecond) : Number(value / BigInt(unitsPerSecond))
    const remainder =
      typeof value === 'number' ? value - whole * unitsPerSecond : Number(value % BigInt(unitsPerSecond))
    const seconds = remainder < 0 ? whole - 1 : whole
    const day = kind === 'date' ? seconds : Math.floor(seconds / secondsPerDay)
    if (kind === 'time' ? day !== 0 : day < firstDay || day > lastDay) return output.ascii(String(value))
    if (day !== cachedDay) {
      const date = new Date(day * secondsPerDay * 1000).toISOString()
      cachedDate = fragmentOf(`"${date.slice(0, kind === 'time' ? 0 : kind === 'date' ? 10 : 11)}`)
      cachedDay = day
    }
    if (kind !== 'time') output.mark('time')
    output.fragment(cachedDate)
    if (kind !== 'date') {
      const ofDay = (seconds - day * secondsPerDay) | 0
      output.digits(ofDay / 3600, 2)
      output.byte(0x3a)
      output.digits(((ofDay / 60) | 0) % 60, 2)
      output.byte(0x3a)
      output.digits(ofDay % 60, 2)
      output.byte(0x2e)
      output.digits(remainder < 0 ? remainder + unitsPerSecond : remainder, digits)
    }
    if (kind === 'timestamp') output.byte(0x5a)
    output.byte(0x22)
  }
}

const timestampPattern =
  /^(\d{4}-\d\d-\d\d)(?:[Tt ]([01]\d|2[0-3]):([0-5]\d)(?::([0-5]\d)(?:\.(\d{1,9}))?)?([Zz]|[+-]\d\d:?\d\d)?)?$/

/**
 * Parses ISO 8601 text. A timestamp without a zone is in UTC. Returns undefined if the text is invalid, or more precise
 * than the type.
 */
export function parseAvroTime(text: string, { kind, digits }: TimeType): bigint | undefined {
  const match = timestampPattern.exec(kind === 'time' ? `1970-01-01T${text}` : text)
  if (match === null) return undefined
  const [, date = '', hours = '0', minutes = '0', seconds = '0', fraction = '', zone = 'Z'] = match
  const midnightMs = Date.parse(date)
  if (!isCalendarDay(date)) return undefined
  const zoneMinutes = zone.length === 1 ? 0 : Number(zone.slice(1, 3)) * 60 + Number(zone.slice(-2))
  if (/[1-9]/.test(fraction.slice(digits)) || (zoneMinutes !== 0 && kind !== 'timestamp')) return undefined
  const minuteOfDay = Number(hours) * 60 + Number(minutes) + (zone.startsWith('-') ? zoneMinutes : -zoneMinutes)
  const total = midnightMs / 1000 + minuteOfDay * 60 + Number(seconds)
  if (kind === 'date') return total % secondsPerDay === 0 ? BigInt(total / secondsPerDay) : undefined
  return BigInt(total) * 10n ** BigInt(digits) + BigInt(fraction.slice(0, digits).padEnd(digits, '0'))
}
