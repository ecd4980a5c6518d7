/** Validates and encodes event times. */
import { parseTime } from '../../../common/time-text.ts'

/** Encodes a time compactly, including the two infinite values. */
export function timeText(time: number): string {
  return Number.isFinite(time) ? time.toString(36) : time === Infinity ? '+' : '-'
}

/** Decodes a time that `timeText` encoded. */
export function timeOf(text: string): number {
  return text === '+' ? Infinity : text === '-' ? -Infinity : parseInt(text, 36)
}

/**
 * The end of the year 9999. A larger number is usually a time in microseconds, and would make all later records late.
 */
const latestTime = Date.UTC(10_000, 0) - 1

/** Converts a value to an event time. Throws TypeError if it is not a time; `subject` names it in the message. */
export function toEventTime(given: unknown, subject: string): number {
  const isNumeric =
    typeof given === 'number' || typeof given === 'bigint' || Object.prototype.toString.call(given) === '[object Date]'
  // Passing NaN as the current time makes `parseTime` reject relative times such as "5m".
  const time = Math.floor(typeof given === 'string' ? (parseTime(given, NaN) ?? NaN) : isNumeric ? Number(given) : NaN)
  if (time >= 0 && time <= latestTime) return time
  const isObject = typeof given === 'object' && given !== null && !isNumeric
  const shown = typeof given === 'string' ? `"${given}"` : isObject ? 'an object' : String(given)
  throw new TypeError(
    `${subject} is not a time: ${shown}. Use a Date, an ISO 8601 string or milliseconds since the Unix epoch, for a year from 1970 to 9999.`,
  )
}
