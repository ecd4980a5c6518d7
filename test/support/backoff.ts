/** Checks the shape of a series of retries, without fixing its tuning constants. */
import { ok } from 'node:assert'

/** Returns the pauses between consecutive times. */
export function pausesBetween(times: readonly number[]): number[] {
  return times.slice(1).map((at, index) => at - times[index])
}

/** Throws unless the pauses are positive, never shrink, grow at least once, and stay within `limitMs`. */
export function checkBackoff(pauses: readonly number[], limitMs: number): void {
  const isOrdered = pauses.every((pause, index) => pause >= (pauses[index - 1] ?? 1) && pause <= limitMs)
  ok(isOrdered && pauses.at(-1) > pauses[0], `expected a backoff of at most ${limitMs} ms, found ${pauses.join(', ')}`)
}
