/**
 * The real timers and clocks. The build substitutes them for the globals in the modules that applications import, so
 * that a test's fake timers neither stop the nodes of `createCluster()` nor change the time that they see.
 */
import { performance } from 'node:perf_hooks'
import { runInNewContext } from 'node:vm'

type GlobalName = `${'set' | 'clear'}${'Timeout' | 'Interval' | 'Immediate'}` | 'queueMicrotask'

/**
 * Returns the original function. If Jest or Vitest replaced the function before this module was loaded, the original is
 * taken from their fake clock.
 */
function original<Name extends GlobalName>(name: Name): (typeof globalThis)[Name] {
  const current: (typeof globalThis)[Name] & { readonly clock?: Record<string, unknown> } = globalThis[name]
  return (current.clock?.[`_${name}`] as (typeof globalThis)[Name] | undefined) ?? current
}

const { now } = globalThis.Date
const isNative = Function.prototype.toString.call(now).includes('[native code]')
const wallClock = isNative ? now : (runInNewContext('Date.now') as () => number)
// Use the inherited `now`, because fake timers shadow it with an own property. In Bun, `now` is not inherited.
const inherited = Object.getPrototypeOf(performance) as Partial<typeof performance>
const monotonicClock = (inherited.now ?? performance.now).bind(performance)

export const setTimeout = original('setTimeout')
export const setInterval = original('setInterval')
export const setImmediate = original('setImmediate')
export const clearTimeout = original('clearTimeout')
export const clearInterval = original('clearInterval')
export const clearImmediate = original('clearImmediate')
export const queueMicrotask = original('queueMicrotask')
// `global.setImmediate` is substituted too, because memory-level uses that spelling.
export { setImmediate as 'global.setImmediate', wallClock as 'Date.now', monotonicClock as 'performance.now' }
