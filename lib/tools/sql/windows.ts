/** Time windows: `tumble(1m)`, `tumble(1d, 'Europe/Copenhagen')`, `hop(10m, 1m)` and `session(30m)`. */
import type { WindowKind } from '../streams/core/graph.ts'
import { windowFault } from '../streams/core/window-grid.ts'
import { type Call, type Expression, SqlError } from '../../sql/syntax.ts'

const weekMs = 7 * 86_400_000

const forms: Readonly<Record<string, string>> = {
  tumble: "Write tumble(10m), or tumble(1d, 'Europe/Copenhagen', 5h) for days that start at 05:00 in that time zone.",
  hop: 'Write hop(10m, 1m) for 10-minute windows that advance every minute.',
  session: 'Write session(10m).',
}

/** Parses a window function call. Throws SqlError. */
export function windowsOf(call: Call): WindowKind {
  const isZone = (arg: Expression): boolean => arg.kind === 'value' && typeof arg.value === 'string'
  const zone = call.name === 'session' ? undefined : call.args.find(isZone)
  const [sizeMs = 0, second = sizeMs] = call.args.filter((arg) => arg !== zone).map(durationOf)
  const { length } = call.args.filter((arg) => arg !== zone)
  if (call.name === 'hop' ? length !== 2 : length !== 1 && (call.name === 'session' || length !== 2))
    throw new SqlError(forms[call.name] ?? '', call)
  if (call.name === 'session') return { gapMs: sizeMs }
  const everyMs = call.name === 'hop' ? second : sizeMs
  const windows = {
    sizeMs,
    everyMs,
    offsetMs: call.name === 'tumble' && length === 2 ? second : 0,
    // Weeks start on Monday, even if no time zone is given.
    zone: zone?.kind === 'value' ? String(zone.value) : everyMs % weekMs === 0 ? 'UTC' : undefined,
  }
  const fault = windowFault(windows)
  if (fault !== undefined) throw new SqlError(fault, zone ?? call)
  return windows
}

function durationOf(expression: Expression): number {
  if (expression.kind === 'duration' && expression.ms > 0) return expression.ms
  throw new SqlError('A window needs a duration, such as 10m.', expression)
}
