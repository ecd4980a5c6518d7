/** Replaces the Node.js globals for clocks and timers. */
import type { Timestamp } from '../../../lib/common/ids.ts'
import type { Event } from '../world/process.ts'
import { currentWorld } from '../world/world.ts'

class SimulatedDate extends globalThis.Date {
  constructor(...given: [] | [value: number | string]) {
    super(given.length === 0 ? SimulatedDate.now() : given[0])
  }

  static override now(): Timestamp {
    return currentWorld().wallClock()
  }
}

export { SimulatedDate as Date }

export const performance = { now: () => currentWorld().monotonic() }

/** Replaces the handle that Node.js timer functions return. */
class Timer {
  event: Event

  constructor(event: Event) {
    this.event = event
  }

  ref(): this {
    return this
  }

  unref(): this {
    return this
  }
}

export const setTimeout = (callback: () => void, delayMs = 0): Timer =>
  new Timer(currentWorld().after(Math.max(1, delayMs), callback))

export const setImmediate = (callback: () => void): Timer => new Timer(currentWorld().after(0, callback))

export function setInterval(callback: () => void, delayMs: number): Timer {
  const again = (): void => {
    timer.event = currentWorld().after(Math.max(1, delayMs), again)
    callback()
  }
  const timer = new Timer(currentWorld().after(Math.max(1, delayMs), again))
  return timer
}

export function clearTimeout(timer: Timer | undefined): void {
  if (timer !== undefined) timer.event.run = undefined
}

export { clearTimeout as clearImmediate, clearTimeout as clearInterval }
