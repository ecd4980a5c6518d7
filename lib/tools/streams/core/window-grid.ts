/** Computes the boundaries of tumbling and hopping windows. */
import { TimeZone } from '../../../common/time-zone.ts'
import type { FixedWindows, WindowBounds } from './graph.ts'

const dayMs = 86_400_000
/** The day number of the first Monday. Weeks start on Monday, but 1 January 1970 was a Thursday. */
const firstMonday = 4

/** The window boundaries of one step. */
export interface WindowGrid {
  /** Returns the windows that contain a time, latest first. */
  at(time: number): WindowBounds[]
  /** Returns the start of the window that has this end. */
  startOf(end: number): number
  /** Returns the first window end after `time`. */
  endAfter(time: number): number
}

/** Validates window options. Returns an error message, or undefined if they are valid. */
export function windowFault({ sizeMs, everyMs, zone }: FixedWindows): string | undefined {
  if (zone === undefined) return undefined
  if (everyMs % dayMs !== 0 || sizeMs % dayMs !== 0)
    return 'Windows with a time zone must be a whole number of days, such as 1d or 7d.'
  try {
    new TimeZone(zone)
    return undefined
  } catch {
    return `Unknown time zone "${zone}". Use a name such as Europe/Copenhagen.`
  }
}

/**
 * Creates the grid. With a time zone, windows span calendar days, which have 23 or 25 hours at a daylight saving
 * change.
 *
 * @throws {RangeError} If the time zone is unknown.
 */
export function windowGrid(windows: FixedWindows): WindowGrid {
  return windows.zone === undefined ? fixedGrid(windows) : calendarGrid(windows, new TimeZone(windows.zone))
}

function fixedGrid({ sizeMs, everyMs, offsetMs = 0 }: FixedWindows): WindowGrid {
  const lastStart = (time: number): number => Math.floor((time - offsetMs) / everyMs) * everyMs + offsetMs
  return {
    at(time) {
      const bounds: WindowBounds[] = []
      for (let start = lastStart(time); start > time - sizeMs; start -= everyMs)
        bounds.push({ start, end: start + sizeMs })
      return bounds
    },
    startOf: (end) => end - sizeMs,
    endAfter: (time) => lastStart(time - sizeMs) + everyMs + sizeMs,
  }
}

function calendarGrid({ sizeMs, everyMs, offsetMs = 0 }: FixedWindows, zone: TimeZone): WindowGrid {
  const [size, every] = [sizeMs / dayMs, everyMs / dayMs]
  const first = every % 7 === 0 ? firstMonday : 0
  /** Returns the start time of a day. Days are numbered from 1 January 1970. */
  const startOfDay = (day: number): number => zone.fromLocal(day * dayMs + offsetMs)
  const lastStart = (time: number): number => {
    const today = Math.floor((zone.toLocal(time) - offsetMs) / dayMs)
    let day = Math.floor((today - first) / every) * every + first
    // When daylight saving time ends, the last local hour of a day can occur twice.
    while (startOfDay(day + every) <= time) day += every
    while (startOfDay(day) > time) day -= every
    return day
  }
  return {
    at(time) {
      const bounds: WindowBounds[] = []
      for (let day = lastStart(time); ; day -= every) {
        const end = startOfDay(day + size)
        if (end <= time) return bounds
        bounds.push({ start: startOfDay(day), end })
      }
    },
    startOf: (end) => startOfDay(Math.round((zone.toLocal(end) - offsetMs) / dayMs) - size),
    endAfter(time) {
      let day = lastStart(time)
      while (startOfDay(day - every + size) > time) day -= every
      return startOfDay(day + size)
    },
  }
}
