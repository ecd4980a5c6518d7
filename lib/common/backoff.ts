/** The exponential backoff that all retries share. */
import type { Millis } from './ids.ts'

/** Returns the backoff after `failures` consecutive failures: 0 after none, then `firstMs`, doubling up to `maxMs`. */
export function backoffMs(failures: number, firstMs: Millis, maxMs: Millis): Millis {
  return failures === 0 ? 0 : Math.min(maxMs, firstMs * 2 ** Math.min(failures - 1, 30))
}
