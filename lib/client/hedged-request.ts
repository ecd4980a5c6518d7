/** Hedged requests, so that one hung broker does not block a request that another broker could handle. */
import type { Millis } from '../common/ids.ts'
import type { Clock, Timer } from '../common/deps.ts'

/**
 * Resolves with the first success. The next attempt starts when the previous one fails or takes longer than `hedgeMs`.
 * If all fail, rejects with an AggregateError of the failures in the order in which they occurred.
 */
export function firstResponse<T>(attempts: readonly (() => Promise<T>)[], clock: Clock, hedgeMs: Millis): Promise<T> {
  return new Promise((resolve, reject) => {
    const failures: unknown[] = []
    let started = 0
    let timer: Timer | undefined
    let isOver = false
    const start = (): void => {
      timer?.cancel()
      const attempt = attempts[started]
      if (attempt === undefined || isOver) return
      started++
      if (started < attempts.length) timer = clock.after(hedgeMs, start)
      attempt().then(
        (result) => {
          isOver = true
          timer?.cancel()
          resolve(result)
        },
        (failure: unknown) => {
          failures.push(failure)
          if (failures.length === attempts.length) reject(new AggregateError(failures))
          else start()
        },
      )
    }
    if (attempts.length === 0) reject(new AggregateError(failures))
    else start()
  })
}
