/** Promises that callers may ignore: a rejection is never reported as unhandled. */

/** A promise with its `resolve` and `reject`. */
export interface Deferred {
  readonly promise: Promise<void>
  readonly resolve: () => void
  readonly reject: (error: unknown) => void
}

/** Creates a pending promise. */
export function deferred(): Deferred {
  let resolve: () => void = () => undefined
  let reject: (error: unknown) => void = () => undefined
  const promise = new Promise<void>((onResolve, onReject) => {
    resolve = onResolve
    reject = onReject
  })
  return { promise: ignorable(promise), resolve, reject }
}

/** Creates a rejected promise that is never reported as unhandled. */
export function rejected(error: Error): Promise<never> {
  return ignorable(Promise.reject<never>(error))
}

/** Marks a promise as handled, so that its rejection does not crash the process, and returns it. */
export function ignorable<T>(promise: Promise<T>): Promise<T> {
  promise.catch(() => undefined)
  return promise
}

/** Resolves in the next turn of the event loop. */
export function nextTurn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve))
}
