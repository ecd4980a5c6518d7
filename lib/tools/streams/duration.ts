/** Duration strings in the streams API. */
import { parseDurationMs } from '../../common/time-text.ts'

/** A number and its unit, such as `500ms`, `30s`, `10m`, `2h` or `7d`. */
export type Duration = `${number}${'ms' | 's' | 'm' | 'h' | 'd'}`

/** Converts a duration to milliseconds. Throws if it is invalid, since JavaScript callers have no type checking. */
export function milliseconds(duration: Duration, minimumMs = 1): number {
  const ms = parseDurationMs(duration)
  if (ms === undefined || ms < minimumMs)
    throw new Error(`"${duration}" is not a duration. Use a value such as 500ms, 30s, 10m, 2h or 7d.`)
  return ms
}
