/**
 * A result that is not available yet. Unlike a promise, it calls its listeners synchronously, so a response is built in
 * the pass that completes its request (pass.ts). Listeners may therefore run in the middle of a state change. They must
 * not throw, and must not call back into the component that has produced the result.
 */

interface Listener<T> {
  onValue(value: T): void
  readonly onError: ((error: unknown) => void) | undefined
}

/** A pending result. It can also be awaited, which is the safe choice wherever speed does not matter. */
export class Later<T> implements PromiseLike<T> {
  #state: 'pending' | 'resolved' | 'rejected' = 'pending'
  #result: unknown
  #listeners: Listener<T>[] | undefined

  /** Returns a result that is already available. */
  static of<T>(value: T): Later<T> {
    const later = new Later<T>()
    later.resolve(value)
    return later
  }

  /** Sets the result. Only the first call of `resolve` or `reject` has an effect. */
  resolve(value: T): void {
    if (this.#state !== 'pending') return
    this.#state = 'resolved'
    this.#result = value
    if (this.#listeners !== undefined) for (const listener of this.#listeners) listener.onValue(value)
  }

  reject(error: unknown): void {
    if (this.#state !== 'pending') return
    this.#state = 'rejected'
    this.#result = error
    if (this.#listeners !== undefined) for (const listener of this.#listeners) listener.onError?.(error)
  }

  /** Adds a listener. It is called immediately if the result is already available. */
  listen(onValue: (value: T) => void, onError?: (error: unknown) => void): void {
    if (this.#state === 'resolved') onValue(this.#result as T)
    else if (this.#state === 'rejected') onError?.(this.#result)
    else if (this.#listeners === undefined) this.#listeners = [{ onValue, onError }]
    else this.#listeners.push({ onValue, onError })
  }

  /** Returns the result of `convert`, or of `recover` after a rejection. If either one throws, the result rejects. */
  map<U>(convert: (value: T) => U, recover?: (error: unknown) => U): Later<U> {
    const next = new Later<U>()
    this.listen(next.#resolveWith.bind(next, convert as (input: unknown) => U), (error) =>
      recover === undefined ? next.reject(error) : next.#resolveWith(recover, error),
    )
    return next
  }

  #resolveWith(compute: (input: unknown) => T, input: unknown): void {
    let value: T
    try {
      value = compute(input)
    } catch (error) {
      return this.reject(error)
    }
    this.resolve(value)
  }

  then<A = T, B = never>(
    onValue?: ((value: T) => A | PromiseLike<A>) | null,
    onError?: ((error: unknown) => B | PromiseLike<B>) | null,
  ): Promise<A | B> {
    return new Promise<T>((resolve, reject) => this.listen(resolve, reject)).then(onValue, onError)
  }
}

/** Returns the result of a promise as a Later. */
export function laterOf<T>(promise: Promise<T>): Later<T> {
  const later = new Later<T>()
  promise.then(
    (value) => later.resolve(value),
    (error: unknown) => later.reject(error),
  )
  return later
}
