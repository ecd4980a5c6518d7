/** Formats numbers, sizes and times. */
import { bytes as sizeText, duration as durationText } from '../../../common/quantities.ts'

const short = new Intl.NumberFormat(undefined, { notation: 'compact', maximumSignificantDigits: 3 })
const whole = new Intl.NumberFormat()
const clockTime = new Intl.DateTimeFormat(undefined, {
  hour: '2-digit',
  minute: '2-digit',
  second: '2-digit',
  hourCycle: 'h23',
})
const dateTime = new Intl.DateTimeFormat(undefined, { dateStyle: 'medium', timeStyle: 'medium' })

/** The latest time that a Date can represent. */
const maxDateMs = 8.64e15

const { compare } = new Intl.Collator(undefined, { numeric: true })

/** Returns the values in natural order of their names, with "t2" before "t10". */
export function byName<T extends { readonly name: string }>(items: ReadonlyMap<string, T> | undefined): readonly T[] {
  return [...(items?.values() ?? [])].sort((a, b) => compare(a.name, b.name))
}

/** Formats a number as in "12,345", or a dash if it is unknown. */
export function count(value: number | null | undefined): string {
  return value === null || value === undefined ? '–' : whole.format(value)
}

/** Formats a number as in "12.3K". */
export function compact(value: number): string {
  return short.format(value)
}

/** The display names of the schema formats. */
export const formatNames = { AVRO: 'Avro', PROTOBUF: 'Protobuf', JSON: 'JSON Schema' } as const

/** Converts the first letter to upper case. */
export function capitalized(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1)
}

/** Formats a count with its noun, as in "3 topics". An unknown count is a dash. */
export function plural(value: number | null, noun: string): string {
  return `${count(value)} ${noun}${value === 1 ? '' : 's'}`
}

/** Formats a size as in "1.5 MB", in the same units as the command line. */
export function bytes(value: number | null | undefined): string {
  return value === null || value === undefined ? '–' : sizeText(value)
}

/** Formats a rate as in "33" or "0.2", or a dash if it is unknown. */
export function perSecond(value: number | null | undefined): string {
  if (value === null || value === undefined) return '–'
  return value > 0 && value < 10 ? value.toFixed(1) : whole.format(Math.round(value))
}

/** Formats a duration as the command line does, but without a zero at the end: "40 s", "7 d". */
export function duration(ms: number | null | undefined): string {
  if (ms === null || ms === undefined) return '–'
  return durationText(ms).replace(/\.0(?= s)| 0 (?:min|h)$/, '')
}

/** Formats a time as in "14:03:07". */
export function time(at: number): string {
  return clockTime.format(at)
}

/** Formats a time, adding the date unless the time is within 12 hours of now. */
export function shortMoment(at: number): string {
  return Math.abs(Date.now() - at) < 12 * 3_600_000 ? time(at) : moment(at)
}

/** Formats a date and time. */
export function moment(at: number): string {
  return dateTime.format(at)
}

/** Formats a timestamp as in "2026-01-31T12:00:00.123Z". Returns an empty string for a record without a timestamp. */
export function utc(at: number): string {
  return at < 0 || at > maxDateMs ? '' : new Date(at).toISOString()
}

/** Whether a topic with this cleanup policy may have fewer records than offsets. */
export function isCompacted(cleanup: string | null | undefined): boolean {
  return cleanup?.includes('compact') === true
}

/** Returns the value of a form field, or an empty string if there is none. */
export function fieldOf(form: FormData, name: string): string {
  const value = form.get(name)
  return typeof value === 'string' ? value : ''
}
