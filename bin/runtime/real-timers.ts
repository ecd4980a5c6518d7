/**
 * The real timers and clocks. The build substitutes them for the globals in the modules that applications import, so
 * that a test's fake timers neither stop the nodes of `createCluster()` nor change the time that they see.
 */
import { performance } from 'node:perf_hooks'
import { runInNewContext } from 'node:vm'

type GlobalName = `${'set' | 'clear'}${'Timeout' | 'Interval' | 'Immediate'}` | 'queueMicrotask'

/** Returns the original function. If Jest or Vitest faked it before this module was loaded, their clock has kept it. */
function original<Name extends GlobalName>(name: Name): (typeof globalThis)[Name] {
  const current: (typeof globalThis)[Name] & { readonly clock?: Record<string, unknown> } = globalThis[name]
  return (current.clock?.[`_${name}`] as (typeof globalThis)[Name] | undefined) ?? current
}

const { now } = globalThis.Date
const isNative = Function.prototype.toString.call(now).includes('[native code]')
const wallClock = isNative ? now : (runInNewContext('Date.now') as () => number)
// Fake timers mark the objects that they replace with their clock.
const monotonicClock = 'clock' in performance ? () => process.uptime() * 1000 : performance.now.bind(performance)

export const setTimeout = original('setTimeout')
export const setInterval = original('setInterval')
export const setImmediate = original('setImmediate')
export const clearTimeout = original('clearTimeout')
export const clearInterval = original('clearInterval')
export const clearImmediate = original('clearImmediate')
export const queueMicrotask = original('queueMicrotask')
export { wallClock as 'Date.now', monotonicClock as 'performance.now' }
