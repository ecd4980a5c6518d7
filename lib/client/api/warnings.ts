/** Emits process warnings for applications without `onRetry`, which would otherwise appear to hang. */
import type { Millis } from '../../common/ids.ts'
import type { Clock } from '../../common/deps.ts'
import { warn } from '../../common/system-deps.ts'

/** Errors that are further apart than this belong to separate outages. A connection attempt can take 10 s. */
const outageGapMs: Millis = 15_000
/** How long an outage must last to be reported. Leader and coordinator failovers are normally faster. */
const warnAfterMs: Millis = 5000

/** Returns an `onRetry` callback that emits one warning for each persistent outage. */
export function warningsFor(clock: Clock): (error: Error) => void {
  let since: Millis = 0
  let last: Millis = -Infinity
  let hasWarned = false
  return ({ message }) => {
    const now = clock.monotonic()
    if (now - last > outageGapMs) {
      since = now
      hasWarned = false
    }
    last = now
    if (hasWarned || now - since < warnAfterMs) return
    hasWarned = true
    warn(`${message} Retrying.`)
  }
}
