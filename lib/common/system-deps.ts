/** The system clock and random source. Most modules must not import them, and receive them as dependencies instead. */
import { randomBytes, randomInt } from 'node:crypto'
import { zeroUuid } from './ids.ts'
import type { Clock, Random } from './deps.ts'
import { uuidsPerFetch } from './sizes.ts'
import { longestTimeoutMs } from './time-text.ts'

/** The real clock. Its timers do not keep the process alive. */
export const systemClock: Clock = {
  now: Date.now,
  // The global `performance` is a getter, which a node would otherwise call twenty times for each request.
  monotonic: performance.now.bind(performance),
  after(delayMs, callback) {
    // setTimeout fires immediately if the delay exceeds 31 bits.
    const timer = setTimeout(callback, Math.min(Math.max(0, delayMs), longestTimeoutMs))
    timer.unref()
    // Node.js still wakes up for a cancelled timer that is not referenced.
    return { cancel: () => clearTimeout(timer.ref()) }
  },
}

/** Emits a process warning, which Node.js prints to stderr by default. */
export function warn(message: string): void {
  process.emitWarning(message, 'SamsaWarning')
}

/** Keeps the process alive while a client is waiting only on timers. Call the returned function to allow it to exit. */
export function keepProcessAlive(): () => void {
  const timer = setInterval(() => undefined, longestTimeoutMs)
  return () => clearInterval(timer)
}

const uuidBytes = 16
let spare = Buffer.alloc(0)

/** A cryptographically secure random source. */
export const systemRandom: Random = {
  below: (bound) => randomInt(bound),
  uuid() {
    for (;;) {
      if (spare.length < uuidBytes) spare = randomBytes(uuidsPerFetch * uuidBytes)
      const text = spare.toString('base64url', 0, uuidBytes)
      spare = spare.subarray(uuidBytes)
      if (text !== zeroUuid && !text.startsWith('-')) return text
    }
  },
}

/** Returns the environment variables of this process. */
export function systemEnvironment(): NodeJS.ProcessEnv {
  return process.env
}
