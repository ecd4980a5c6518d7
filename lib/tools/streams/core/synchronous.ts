/** Rejects asynchronous callbacks and codecs. Operators never await, so a promise would be treated as the value. */
import { ProgramError } from './failures.ts'
import type { Step } from './graph.ts'

const advice = 'Stream operators are synchronous. Join a table to look up data, or do asynchronous work in a consumer.'

/** Returns `result`, and throws TypeError if it is a promise. `source` names the function that returned it. */
export function rejectPromise<T>(result: T, source: string): T {
  if (typeof result !== 'object' || typeof (result as PromiseLike<unknown> | null)?.then !== 'function') return result
  // Nothing awaits the promise, and an unhandled rejection would crash the process.
  void (result as PromiseLike<unknown>).then(undefined, () => undefined)
  throw new TypeError(`${source} returned a promise. ${advice}`)
}

/** Wraps a callback, so that it throws instead of returning a promise. */
export function synchronous<Args extends readonly unknown[], Result>(
  operator: string,
  callback: (...args: Args) => Result,
): (...args: Args) => Result {
  const source = `The callback of "${operator}"`
  const isAsync = Object.prototype.toString.call(callback).startsWith('[object Async')
  const problem =
    typeof callback === 'function'
      ? isAsync && `${source} is an async function. ${advice}`
      : `${source} must be a function, not ${typeof callback}.`
  return Object.assign((...args: Args) => rejectPromise(callback(...args), source), { problem })
}

/** Throws ProgramError if a step has a callback that `synchronous` found to be async or not a function. */
export function checkCallbacks(step: Step): void {
  const members: readonly unknown[] = Object.values('aggregation' in step ? step.aggregation : step)
  for (const member of members)
    if (typeof member === 'function' && 'problem' in member && typeof member.problem === 'string')
      throw new ProgramError(member.problem)
}
