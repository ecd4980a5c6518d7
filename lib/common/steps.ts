/**
 * Work that can be interrupted. A function whose cost grows with the cluster yields after each item, so that its caller
 * can spread the work over several turns of the event loop. The function itself stays pure, and reads no clock.
 */

/** A computation of `T` in short steps. */
export type Steps<T = void> = Generator<undefined, T, undefined>

/** Runs all steps without an interruption. */
export function complete<T>(steps: Steps<T>): T {
  for (;;) {
    const step = steps.next()
    if (step.done === true) return step.value
  }
}

/** Like `Array.map`, with one step for each item. */
export function* mapSteps<T, U>(items: Iterable<T>, convert: (item: T) => U): Steps<U[]> {
  const results: U[] = []
  for (const item of items) {
    results.push(convert(item))
    yield
  }
  return results
}

/** Calls `step` for each item, as one step. */
export function* forEachStep<T>(items: Iterable<T>, step: (item: T) => void): Steps {
  for (const item of items) {
    step(item)
    yield
  }
}
