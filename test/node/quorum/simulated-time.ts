/** A clock that only the test advances. It fires timers in order, and lets promises settle in between. */
import { setImmediate as turn } from 'node:timers/promises'
import type { Clock, Timer } from '../../../lib/common/deps.ts'

interface Alarm {
  readonly atMs: number
  readonly call: () => void
}

/** A simulated clock. */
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
    const alarm = { atMs: this.#nowMs + Math.max(0, delayMs), call }
    let at = this.#alarms.length
    while (at > 0 && (this.#alarms[at - 1] as Alarm).atMs > alarm.atMs) at--
    this.#alarms.splice(at, 0, alarm)
    return { cancel: () => void (this.#alarms = this.#alarms.filter((one) => one !== alarm)) }
  }

  /** The number of timers that have neither fired nor been cancelled. */
  get timers(): number {
    return this.#alarms.length
  }

  /** Fires the next timer and lets promises settle. */
  async step(): Promise<void> {
    const alarm = this.#alarms.shift()
    if (alarm === undefined) return
    this.#nowMs = Math.max(this.#nowMs, alarm.atMs)
    alarm.call()
    // Promises settle within one turn of the event loop. Reads of a real store take longer.
    await turn()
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
}
