/** Waiting with a timeout or an abort signal. */
import type { Clock } from '../../common/deps.ts'

/** Waits for a promise, but resolves with undefined once `ms` have passed or the signal is aborted. */
export function firstOf<T>(
  promise: Promise<T>,
  clock: Clock,
  ms: number | undefined,
  signal?: AbortSignal,
): Promise<T | undefined> {
  return new Promise((resolve) => {
    const settle = (outcome: () => void) => () => {
      timer?.cancel()
      // Remove the listener. With Promise.race, listeners would pile up on a signal that lives as long as the task.
      signal?.removeEventListener('abort', stop)
      outcome()
    }
    const stop = settle(() => resolve(undefined))
    const timer = ms === undefined ? undefined : clock.after(ms, stop)
    signal?.addEventListener('abort', stop)
    if (signal?.aborted === true) stop()
    const done = settle(() => resolve(promise))
    promise.then(done, done)
  })
}
