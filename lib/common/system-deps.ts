/** The system clock and random source. Most modules must not import them, and receive them as dependencies instead. */
import { randomBytes, randomInt } from 'node:crypto'
import { zeroUuid } from './ids.ts'
import type { Clock, Random } from './deps.ts'

/** The real clock. Its timers do not keep the process alive. */
export const systemClock: Clock = {
  now: Date.now,
  // The global `performance` is a getter, which a node would otherwise call twenty times for each request.
  monotonic: performance.now.bind(performance),
  after(delayMs, callback) {
    // setTimeout fires immediately if the delay exceeds 31 bits.
    const timer = setTimeout(callback, Math.min(Math.max(0, delayMs), 0x7fffffff))
    timer.unref()
    return { cancel: () => clearTimeout(timer) }
  },
}

/** Emits a process warning, which Node.js prints to stderr by default. */
export function warn(message: string): void {
  process.emitWarning(message, 'SamsaWarning')
}

/** Keeps the process alive while a client is waiting only on timers. Call the returned function to allow it to exit. */
export function keepProcessAlive(): () => void {
  const timer = setInterval(() => undefined, 0x7fffffff)
  return () => clearInterval(timer)
}

const exitCallbacks = new Set<() => void>()

function runExitCallbacks(): void {
  for (const callback of exitCallbacks) callback()
}

/**
 * Registers a callback that runs when the event loop becomes empty, but not on a signal or `process.exit`. Work that it
 * starts keeps the process alive as usual. Call the returned function to unregister it.
 */
export function beforeProcessEnds(callback: () => void): () => void {
  // Share one listener, because Node.js warns about more than ten.
  if (exitCallbacks.size === 0) process.on('beforeExit', runExitCallbacks)
  exitCallbacks.add(callback)
  return () => {
    exitCallbacks.delete(callback)
    if (exitCallbacks.size === 0) process.off('beforeExit', runExitCallbacks)
  }
}

const uuidBytes = 16
/** Fetching random bytes in bulk is much cheaper than fetching them for each UUID. */
let spare = Buffer.alloc(0)

/** A cryptographically secure random source. */
export const systemRandom: Random = {
  below: (bound) => randomInt(bound),
  uuid() {
    for (;;) {
      if (spare.length < uuidBytes) spare = randomBytes(256 * uuidBytes)
      const text = spare.toString('base64url', 0, uuidBytes)
      spare = spare.subarray(uuidBytes)
      if (text !== zeroUuid && !text.startsWith('-')) return text
    }
  },
}
