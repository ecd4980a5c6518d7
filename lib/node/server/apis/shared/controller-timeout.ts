/** The timeouts of requests to the active controller. The changes of other clients wait longer (`waitLimitOf`). */
import type { Millis } from '../../../../common/ids.ts'

/**
 * The timeout for requests that do not specify one. It is long enough for an unresponsive controller to be replaced,
 * and short enough for the error to arrive before the client's own timeout.
 */
export const controllerTimeoutMs: Millis = 5000

/** The minimum timeout, so that a request with a timeout of 0 succeeds if the controller responds immediately. */
const minTimeoutMs: Millis = 100
/** A pending request blocks its connection, so it must not wait indefinitely. */
const maxTimeoutMs: Millis = 120_000

/** Clamps the timeout that a request specifies. */
export function controllerTimeoutOf(timeoutMs: Millis): Millis {
  return Math.min(Math.max(timeoutMs, minTimeoutMs), maxTimeoutMs)
}
