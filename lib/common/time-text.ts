/** Parses times and durations from user input and record data. */

const plainTime =
  /^\d{4}-(?!02-(?:29|3)|(?:0[469]|11)-31)(?:0[1-9]|1[0-2])-(?:0[1-9]|[12]\d|3[01])T(?:[01]\d|2[0-3]):[0-5]\d:[0-5]\d(?:\.\d{3})?Z$/

/**
 * Whether text is certainly a valid time in the most common form, 2026-01-31T12:00:00.000Z, with or without the
 * fraction. Such strings of equal length sort as their times do. A leap day is left to the full parser.
 */
export function isPlainTime(text: string): boolean {
  return plainTime.test(text)
}

/**
 * Parses a time into milliseconds since the Unix epoch. Accepts ISO 8601 (UTC by default), a number (see `epochMs`), or
 * a duration before now. Returns undefined for anything else.
 */
export function parseTime(text: string, nowMs: number): number | undefined {
  if (isPlainTime(text)) return Date.parse(text)
  const trimmed = text.trim()
  const age = parseDurationMs(trimmed.replace(/ ago$/, ''))
  if (age !== undefined) return nowMs - age
  if (/^@?\d+(\.\d*)?(e\+?\d+)?$/i.test(trimmed)) return epochMs(Number(trimmed.replace('@', '')))
  // The format of email and HTTP headers: Fri, 18 Dec 2026 15:07:49 GMT.
  const isNamed = /^[a-z]{3}, \d\d? [a-z]{3} \d{4} [\d:]+ (GMT|UTC|[+-]\d{4})$/i.test(trimmed)
  return isNamed ? Date.parse(trimmed) : isoMs(trimmed)
}

/**
 * Converts a Unix time to milliseconds, inferring its unit (seconds to nanoseconds) so that the year is between 1973
 * and 5138. Returns undefined if no unit fits.
 */
export function epochMs(value: number): number | undefined {
  if (!(value >= 1e8 && value < 1e20)) return undefined
  const ms = value < 1e11 ? value * 1000 : value < 1e14 ? value : value < 1e17 ? value / 1000 : value / 1e6
  // Truncate to milliseconds, allowing for floating-point error in the multiplication.
  return Math.floor(ms + 0.001)
}

/** Whether text starts with a date that exists, such as 2026-01-31. `Date.parse` would accept February 30. */
export function isCalendarDay(text: string): boolean {
  if (/^\d{4}-(?:0[1-9]|1[0-2])-(?:0[1-9]|1\d|2[0-8])/.test(text)) return true
  return /^\d{4}-\d\d-\d\d/.test(text) && new Date(text.slice(0, 10)).getUTCDate() === Number(text.slice(8, 10))
}

function isoMs(text: string): number | undefined {
  const match =
    /^(\d{4}-\d\d)(-\d\d)?(?:(?:T| +)(\d\d:\d\d)(:\d\d)?(?:[.,](\d+))?)? ?(?:(Z|UTC|GMT)|([+-]\d\d):?(\d\d)?)?$/i.exec(
      text,
    )
  if (match === null) return undefined
  const [, month = '', day = '-01', minute = '00:00', second = ':00', fraction = '0', , hours = '+00', minutes = '00'] =
    match
  const local = `${month}${day}T${minute}${second}.${fraction.slice(0, 3)}`
  if (!isCalendarDay(local) || minute >= '24' || Number.isNaN(Date.parse(`${local}Z`))) return undefined
  return Date.parse(`${local}${hours}:${minutes}`)
}

const unitsMs: Readonly<Record<string, number>> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 }

const withUnit = /^(\d+(?:\.\d+)?) ?(?:(ms|s|m|h|d)|(?:(s)ec(?:ond)?|(m)in(?:ute)?|(h)our|(d)ay)s?)$/
const isoDuration = /^P(?=.)(?:(\d+)D)?(?:T(?=\d)(?:(\d+)H)?(?:(\d+)M)?(?:(\d+(?:\.\d+)?)S)?)?$/

/**
 * Parses a duration with a unit, such as `90s`, `10min` or `3 days`, or in ISO 8601, such as `P1DT2H`. Returns
 * undefined for anything else, including a plain number, whose unit only the caller knows.
 */
export function parseDurationMs(text: string): number | undefined {
  const trimmed = text.trim()
  const [, count, ...units] = withUnit.exec(trimmed) ?? []
  if (count !== undefined) return Number(count) * (unitsMs[units.join('')] ?? 0)
  const iso = isoDuration.exec(trimmed)
  if (iso === null) return undefined
  const [days = 0, hours = 0, minutes = 0, seconds = 0] = iso
    .slice(1)
    .map((part: string | undefined) => Number(part ?? 0))
  return ((days * 24 + hours) * 60 + minutes) * 60_000 + seconds * 1000
}

/** The longest timeout that a timer of Node.js or a field of Kafka's protocol can hold, which is almost 25 days. */
export const longestTimeoutMs = 0x7fffffff
