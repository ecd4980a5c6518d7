/** Handles Ctrl-C and termination signals in long-running commands. */
import { once } from 'node:events'
import { systemClock } from '../../../common/system-deps.ts'
import { delay } from '../../../io/delay.ts'

/** Calls `stop` when one of `signals` arrives. A second signal terminates the process as usual. */
export function onInterrupt(
  stop: () => void,
  signals: readonly NodeJS.Signals[] = ['SIGINT'],
): { happened(): boolean; removeListeners(): void } {
  let happened = false
  const listener = (): void => {
    happened = true
    removeListeners()
    stop()
  }
  const removeListeners = (): void => {
    for (const signal of signals) process.off(signal, listener)
  }
  for (const signal of signals) process.on(signal, listener)
  return { happened: () => happened, removeListeners }
}

/** Resolves at SIGINT or SIGTERM. */
export function interruption(): Promise<void> {
  return new Promise((resolve) => void onInterrupt(resolve, ['SIGINT', 'SIGTERM']))
}

/** Yields the result of `read` every `intervalMs` until Ctrl-C. */
export async function* readings<T extends object>(intervalMs: number, read: () => Promise<T>): AsyncGenerator<T> {
  const ended = new AbortController()
  const { signal } = ended
  const { removeListeners } = onInterrupt(() => ended.abort())
  const interrupted = once(signal, 'abort').then(() => undefined)
  try {
    while (!signal.aborted) {
      const pause = delay(systemClock, intervalMs, signal)
      const value = await Promise.race([interrupted, read()])
      if (value === undefined) return
      yield value
      await pause
    }
  } finally {
    removeListeners()
    ended.abort()
  }
}
