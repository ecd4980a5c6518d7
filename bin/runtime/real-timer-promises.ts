/** Replaces node:timers/promises in the modules that applications import, because fake timers patch it too. */
import type { TimerOptions } from 'node:timers'
import * as real from './real-timers.ts'

export const setImmediate = (): Promise<void> => new Promise((resolve) => real.setImmediate(resolve))

export function setTimeout<T>(delayMs: number, value?: T, { ref, signal }: TimerOptions = {}): Promise<T | undefined> {
  return new Promise((resolve, reject) => {
    const abort = (): void => {
      real.clearTimeout(timer)
      reject(Object.assign(new Error('The operation was aborted', { cause: signal?.reason }), { name: 'AbortError' }))
    }
    const timer = real.setTimeout(() => {
      signal?.removeEventListener('abort', abort)
      resolve(value)
    }, delayMs)
    if (ref === false) timer.unref()
    if (signal?.aborted === true) abort()
    else signal?.addEventListener('abort', abort, { once: true })
  })
}
