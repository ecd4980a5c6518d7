/** A sleep function that uses the injected clock. */
import type { Clock } from '../common/deps.ts'
import type { Millis } from '../common/ids.ts'

/** Resolves after `ms`, or as soon as the signal is aborted. It never rejects. */
export function delay(clock: Clock, ms: Millis, signal?: AbortSignal): Promise<void> {
  if (signal === undefined) return new Promise((resolve) => void clock.after(ms, resolve))
  if (signal.aborted) return Promise.resolve()
  return new Promise((resolve) => {
    const finish = (): void => {
      timer.cancel()
      signal.removeEventListener('abort', finish)
      resolve()
    }
    const timer = clock.after(ms, finish)
    signal.addEventListener('abort', finish)
  })
}
