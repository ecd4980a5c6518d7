/** Records the calls that a component makes to its fake dependencies, and lets a test delay them or make them fail. */
import { setImmediate as turn } from 'node:timers/promises'
import { deferred } from '../../storage/deferred.ts'

/**
 * A list of calls. A call that starts before an earlier call has completed is listed as "later during earlier".
 * Asynchronous calls take a turn of the event loop, so a call that is not awaited is visible.
 */
export class CallTrace {
  /** Functions that run once, just before the call with the same name completes. They may throw or wait. */
  readonly during: Record<string, (() => unknown) | undefined> = {}
  readonly #calls: string[] = []
  readonly #pending: string[] = []
  readonly #failures = new Map<string, Error>()
  readonly #gates = new Map<string, Promise<void>>()

  /** Records a synchronous call. */
  note(name: string): void {
    this.#record(name)
    const failure = takeMatch(this.#failures, name)
    if (failure !== undefined) throw failure
  }

  /** Records a call that completes in the next turn of the event loop, with the result of `complete`. */
  async call<T = void>(name: string, complete?: () => T | Promise<T>): Promise<T> {
    this.#record(name)
    this.#pending.push(name)
    const failure = takeMatch(this.#failures, name)
    try {
      await (takeMatch(this.#gates, name) ?? turn())
      const hook = this.during[name]
      this.during[name] = undefined
      if (hook !== undefined) await hook()
      if (failure !== undefined) throw failure
      return (await complete?.()) as T
    } finally {
      this.#pending.splice(this.#pending.indexOf(name), 1)
    }
  }

  /** Makes the next call whose name starts with these whole words fail. */
  fail(words: string, error: Error): void {
    this.#failures.set(words, error)
  }

  /** Keeps the next call whose name starts with these whole words in flight until the returned function is called. */
  hold(words: string): () => void {
    const { promise, resolve } = deferred()
    this.#gates.set(words, promise)
    return resolve
  }

  /** Returns and forgets the calls so far. The list ends with "..." if a call is still in flight. */
  take(): string[] {
    return [...this.#calls.splice(0), ...(this.#pending.length > 0 ? ['...'] : [])]
  }

  /** Waits until no call is in flight, and then takes the calls. While a call is held, use `settle` instead. */
  async settled(): Promise<string[]> {
    for (let idleTurns = 0; idleTurns < 3; idleTurns = this.#pending.length > 0 ? 0 : idleTurns + 1) await turn()
    return this.take()
  }

  /** Like `settled`, but also lists the end of `operation`, as "done" or as its error. */
  async of(operation: unknown): Promise<string[]> {
    await Promise.resolve(operation).then(
      () => this.#record('done'),
      (error: Error & { kind?: string }) => this.#record(`rejected: ${error.kind ?? error.message}`),
    )
    return this.settled()
  }

  #record(name: string): void {
    this.#calls.push(this.#pending.length === 0 ? name : `${name} during ${this.#pending.join(' and ')}`)
  }
}

/** Removes and returns the first value whose key consists of the first words of `name`. */
function takeMatch<T>(byWords: Map<string, T>, name: string): T | undefined {
  const [words = '', value] = [...byWords].find(([start]) => `${name} `.startsWith(`${start} `)) ?? []
  byWords.delete(words)
  return value
}

/** Lets the calls that are not held complete, along with the calls that follow from them. */
export async function settle(): Promise<void> {
  for (let i = 0; i < 10; i++) await turn()
}

/** Creates an error as the operating system reports it. */
export function systemError(code: string, message = code): Error {
  return Object.assign(new Error(message), { code })
}

export const ioError = systemError('EIO', 'EIO: i/o error')
export const fullError = systemError('ENOSPC', 'ENOSPC: no space left on device')
