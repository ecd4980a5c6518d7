/** Records the calls that a component makes to its fake dependencies, and shows which of the calls overlap. */
import { setImmediate as turn } from 'node:timers/promises'

/** A list of calls. A call that starts before an earlier call has completed is listed as "later during earlier". */
export class CallTrace {
  /** Functions that run once, just before the call with the same name completes. They may throw or wait. */
  readonly during: Record<string, (() => unknown) | undefined> = {}
  readonly #calls: string[] = []
  readonly #pending: string[] = []

  /** Records a synchronous call. */
  note(name: string): void {
    this.#calls.push(this.#pending.length === 0 ? name : `${name} during ${this.#pending.join(' and ')}`)
  }

  /** Records a call that completes in the next turn of the event loop, with the result of `complete`. */
  async call<T>(name: string, complete?: () => T | Promise<T>): Promise<T | undefined> {
    this.note(name)
    this.#pending.push(name)
    try {
      await turn()
      const hook = this.during[name]
      this.during[name] = undefined
      await hook?.()
      return await complete?.()
    } finally {
      this.#pending.splice(this.#pending.indexOf(name), 1)
    }
  }

  /** Makes the next call with this name fail. */
  fail(name: string, error: Error): void {
    this.during[name] = () => Promise.reject(error)
  }

  /** Waits until no call is in flight. Returns the calls since the last `take`. */
  async take(): Promise<string[]> {
    for (let idleTurns = 0; idleTurns < 3; idleTurns = this.#pending.length > 0 ? 0 : idleTurns + 1) await turn()
    return this.#calls.splice(0)
  }

  /** Like `take`, but also lists the end of `operation`, as "done" or as its error. */
  async of(operation: unknown): Promise<string[]> {
    await Promise.resolve(operation).then(
      () => this.note('done'),
      (error: Error & { kind?: string }) => this.note(`rejected: ${error.kind ?? error.message}`),
    )
    return this.take()
  }
}

/** A clock whose timers the test can list and fire. */
export class ManualClock {
  readonly #timers = new Set<{ readonly delayMs: number; readonly call: () => void }>()
  readonly now = (): number => 0
  readonly monotonic = (): number => 0

  after(delayMs: number, call: () => void): { cancel(): void } {
    const timer = { delayMs, call }
    this.#timers.add(timer)
    return { cancel: () => void this.#timers.delete(timer) }
  }

  /** The delays of the pending timers. */
  get delays(): number[] {
    return [...this.#timers].map(({ delayMs }) => delayMs)
  }

  /** Fires the pending timers that have this delay. */
  fire(delayMs: number): void {
    for (const timer of [...this.#timers].filter((pending) => pending.delayMs === delayMs)) {
      this.#timers.delete(timer)
      timer.call()
    }
  }
}

/** Creates an error as the operating system reports it. */
export function systemError(code: string): Error {
  return Object.assign(new Error(code), { code })
}

/** Returns the integers from 0 to `length` (exclusive). */
export function range(length: number): number[] {
  return Array.from({ length }, (_, i) => i)
}
