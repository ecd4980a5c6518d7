/** Times and durations on the command line. docs/reference/command-conventions.md describes the formats. */
import { parseTime } from '../../../common/time-text.ts'
import { InvalidValue } from '../../common/values.ts'

/** The description of time formats that `--help` shows. */
export const timeHelp =
  'Times: 2026-01-31T12:00:00Z or 2026-01-31 12:00 (UTC, unless a zone follows), seconds or milliseconds since 1970, or how long ago: 90s, 10m, 2h, 3d.'

/** Parses a time option into milliseconds since the epoch. */
export function time(text: string): number {
  const parsed = parseTime(text, Date.now())
  if (parsed !== undefined && !Number.isNaN(parsed)) return parsed
  throw new InvalidValue(
    'Expected a time, such as 2026-01-31T12:00:00Z, seconds or milliseconds since 1970, or 90s, 10m, 2h or 3d ago.',
  )
}

/** Formats a timestamp as ISO 8601, or as a plain number if it is outside the range of `Date`. */
export function isoTime(ms: number): string {
  const date = new Date(ms)
  return Number.isNaN(date.getTime()) ? String(ms) : date.toISOString()
}
