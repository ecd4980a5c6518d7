/** A sleep function that uses the injected clock. */
import type { Millis } from '../../common/ids.ts'
import type { Clock } from '../../common/deps.ts'

/** Resolves after `delayMs`. */
export function pause(clock: Clock, delayMs: Millis): Promise<void> {
  return new Promise((resolve) => void clock.after(delayMs, resolve))
}
