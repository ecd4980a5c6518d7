/** Converts the start position that a user types into the form that the API expects. */

/**
 * Converts a typed start position for the API. Times without a zone use the browser's time zone, not the node's.
 * "14:05" means its most recent occurrence.
 */
export function startText(typed: string, nowMs: number): string {
  const text = typed.trim()
  // Remove thousands separators, because the web UI displays offsets with them.
  if (/^-?\d{1,3}(?:[,.\s’]\d{3})+$/.test(text)) return text.replaceAll(/[^-\d]/g, '')
  const [, hours, minutes, seconds = '0'] = /^(\d{1,2}):(\d\d)(?::(\d\d))?$/.exec(text) ?? []
  if (hours !== undefined) {
    const date = new Date(nowMs)
    date.setHours(Number(hours), Number(minutes), Number(seconds), 0)
    if (date.getTime() > nowMs) date.setDate(date.getDate() - 1)
    return String(date.getTime())
  }
  const [, day, time = '00:00'] = /^(\d{4}-\d\d-\d\d)(?:[ T](\d\d:\d\d(?::\d\d(?:\.\d+)?)?))?$/.exec(text) ?? []
  const local = day === undefined ? Number.NaN : new Date(`${day}T${time}`).getTime()
  return Number.isNaN(local) ? text.toLowerCase() : String(local)
}
