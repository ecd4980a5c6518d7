/** Timeouts that apply regardless of whether a request is waiting for a hung broker, a connection or a retry. */
import type { Millis } from '../common/ids.ts'
import type { Clock, Timer } from '../common/deps.ts'
import { ClientError } from './errors.ts'

/**
 * Interval between checks for a new leader while a response is overdue. The first check also allows for the request's
 * own maximum wait.
 */
export const leaderCheckMs: Millis = 1500

/** Waits for `work`, or rejects with a ClientError of kind `timeout` after `limitMs`. The work is not cancelled. */
export async function withTimeLimit<T>(clock: Clock, limitMs: Millis, message: string, work: Promise<T>): Promise<T> {
  if (limitMs === Infinity) return work
  let fail = (_: Error): void => undefined
  const late = new Promise<never>((_, reject) => (fail = reject))
  const timer = clock.after(limitMs, () => fail(new ClientError('timeout', message)))
  try {
    return await Promise.race([work, late])
  } finally {
    timer.cancel()
  }
}

/** Waits for `response` while polling `check`, and calls `onMoved` once if a check returns true. */
export async function withWatch<T>(
  clock: Clock,
  firstCheckMs: Millis,
  response: Promise<T>,
  check: () => Promise<boolean>,
  onMoved: () => void,
): Promise<T> {
  let timer: Timer | undefined
  let isOver = false
  const checkAfter = (ms: Millis): void => {
    timer = clock.after(ms, () => {
      void check().then((moved) => {
        if (isOver) return
        if (moved) onMoved()
        else checkAfter(leaderCheckMs)
      })
    })
  }
  checkAfter(firstCheckMs)
  try {
    return await response
  } finally {
    isOver = true
    timer?.cancel()
  }
}
