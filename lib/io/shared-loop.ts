/**
 * Slices the long computations of code that has no node's `Turns`, but may share its event loop: the HTTP server of a
 * node runs the client library.
 */
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { Clock } from '../common/deps.ts'
import type { Millis } from '../common/ids.ts'
import type { Steps } from '../common/steps.ts'

/** The time that all callers together may use in one turn. */
const sliceMs: Millis = 4

/** The end of the current turn's slice, or undefined before its first step. */
let deadline: Millis | undefined

/** Runs all steps, and continues in a later turn whenever the slice is used up. */
export async function completeInSlices<T>(clock: Clock, steps: Steps<T>): Promise<T> {
  for (;;) {
    if (deadline === undefined) {
      deadline = clock.monotonic() + sliceMs
      setImmediate(() => (deadline = undefined))
    }
    const step = steps.next()
    if (step.done === true) return step.value
    if (clock.monotonic() > deadline) await nextTurn()
  }
}
