/** The fake clocks of the tests. */
import { setImmediate as turn } from 'node:timers/promises'
import type { Clock, Timer } from '../../lib/common/deps.ts'
import { systemClock } from '../../lib/common/system-deps.ts'

interface Alarm {
  readonly atMs: number
  readonly delayMs: number
  readonly call: () => void
}

/** A clock that only the test advances. It fires timers in the order of their deadlines. */
export class SimulatedClock implements Clock {
  #nowMs = 0
  #alarms: Alarm[] = []

  now(): number {
    return 1_700_000_000_000 + this.#nowMs
  }

  monotonic(): number {
    return this.#nowMs
  }

  after(delayMs: number, call: () => void): Timer {
    const alarm = { atMs: this.#nowMs + Math.max(0, delayMs), delayMs, call }
    let at = this.#alarms.length
    while (at > 0 && (this.#alarms[at - 1] as Alarm).atMs > alarm.atMs) at--
    this.#alarms.splice(at, 0, alarm)
    return { cancel: () => void (this.#alarms = this.#alarms.filter((one) => one !== alarm)) }
  }

  /** Resolves once the test has advanced the clock by `ms`. */
  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.after(ms, resolve))
  }

  /** The number of timers that have neither fired nor been cancelled. */
  get timers(): number {
    return this.#alarms.length
  }

  /** The delays with which the pending timers were started. */
  get delays(): number[] {
    return this.#alarms.map(({ delayMs }) => delayMs)
  }

  /** Fires the pending timers that were started with this delay, without advancing time. */
  fire(delayMs: number): void {
    this.#fireAll(this.#alarms.filter((alarm) => alarm.delayMs === delayMs))
  }

  /** Jumps ahead by `ms`, and fires the timers that are due by then. Promises do not settle in between. */
  advance(ms: number): void {
    this.#nowMs += ms
    this.#fireAll(this.#alarms.filter(({ atMs }) => atMs <= this.#nowMs))
  }

  /** Fires the next timer and lets promises settle. */
  async step(): Promise<void> {
    // Promises settle within one turn of the event loop. Reads of a real store take longer.
    if (this.fireNext()) await turn()
  }

  /** Advances time without firing timers, as for a suspended process. The next step fires those that are overdue. */
  suspend(ms: number): void {
    this.#nowMs += ms
  }

  /** Advances time by `ms`. */
  async pass(ms: number): Promise<void> {
    const end = this.#nowMs + ms
    await turn()
    while (this.#alarms.length > 0 && (this.#alarms[0] as Alarm).atMs <= end) await this.step()
    this.#nowMs = end
    await turn()
  }

  /** Advances time until `condition` returns a value. Throws after `limitMs`. */
  async until<T>(what: string, condition: () => T | undefined | false, limitMs = 60_000): Promise<T> {
    const end = this.#nowMs + limitMs
    await turn()
    for (;;) {
      const found = condition()
      if (found !== undefined && found !== false) return found
      if (this.#nowMs > end || this.#alarms.length === 0)
        throw new Error(`timeout after ${limitMs} simulated ms: ${what}`)
      await this.step()
    }
  }

  /** Advances time until the promise settles. Returns its value or its error, and the time at which it settled. */
  timed<T>(promise: PromiseLike<T>): Promise<{ readonly value?: T; readonly error?: unknown; readonly at: number }> {
    let result
    promise.then(
      (value) => (result = { value, at: this.#nowMs }),
      (error: unknown) => (result = { error, at: this.#nowMs }),
    )
    return this.until('a result', () => result)
  }

  /** Advances time to the next timer and fires it. Returns false if there is no timer. */
  protected fireNext(): boolean {
    const alarm = this.#alarms.shift()
    if (alarm === undefined) return false
    this.#nowMs = Math.max(this.#nowMs, alarm.atMs)
    alarm.call()
    return true
  }

  #fireAll(alarms: readonly Alarm[]): void {
    for (const alarm of alarms) {
      // An earlier callback may have cancelled this timer.
      const index = this.#alarms.indexOf(alarm)
      if (index >= 0) this.#alarms.splice(index, 1)[0]?.call()
    }
  }
}

/** A clock that advances automatically: it jumps to the next timer in every turn of the event loop. */
export class VirtualClock extends SimulatedClock {
  #isScheduled = false

  override after(delayMs: number, call: () => void): Timer {
    this.#schedule()
    return super.after(delayMs, call)
  }

  #schedule(): void {
    if (this.#isScheduled) return
    this.#isScheduled = true
    setImmediate(() => {
      this.#isScheduled = false
      this.fireNext()
      if (this.timers > 0) this.#schedule()
    })
  }
}

const paceMs = 2
let paced: Clock | undefined

/**
 * Returns a clock that follows real time, but advances by at most 2 ms per turn of the event loop. A slow or paused
 * process therefore does not reach a timeout with less work done. It suits tests whose sockets have both ends in this
 * process. All callers share one clock, and its timers do not keep the process alive.
 */
export function pacedClock(): Clock {
  if (paced !== undefined) return paced
  const [clock, startedAt] = [new SimulatedClock(), Date.now()]
  setInterval(() => clock.advance(paceMs), paceMs).unref()
  paced = {
    now: () => startedAt + clock.monotonic(),
    monotonic: () => clock.monotonic(),
    after: (delayMs, call) => clock.after(delayMs, call),
  }
  return paced
}

/** Returns the system clock, but with no timer longer than `maxDelayMs`, so that background work runs often. */
export function hurriedClock(maxDelayMs: number): Clock {
  return { ...systemClock, after: (delayMs, call) => systemClock.after(Math.min(delayMs, maxDelayMs), call) }
}

/** Returns an `after` function whose timers wait in `timers`, whatever their delay, until the test calls them. */
export function heldTimers(timers: Set<() => void>): Clock['after'] {
  return (_, callback) => {
    const fire = () => void (timers.delete(fire) && callback())
    timers.add(fire)
    return { cancel: () => void timers.delete(fire) }
  }
}
