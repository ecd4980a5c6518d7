/**
 * Gives the long computations of the client library a budget. The HTTP server of a node runs that library, and passes
 * the node's own budget. All other clients with the same clock share one.
 */
import type { Clock } from '../common/deps.ts'
import type { Steps } from '../common/steps.ts'
import { Turns } from './turns.ts'

interface LoopDeps {
  readonly clock: Clock
  readonly turns?: Turns | undefined
}

const outsideNodes = new WeakMap<Clock, Turns>()

/** Returns the budget of a client. */
export function turnsOf({ clock, turns }: LoopDeps): Turns {
  if (turns !== undefined) return turns
  const shared = outsideNodes.get(clock) ?? new Turns(clock)
  outsideNodes.set(clock, shared)
  return shared
}

/** Runs all steps, and continues in a later turn whenever the budget is used up. */
export async function completeInSlices<T>(deps: LoopDeps, steps: Steps<T>): Promise<T> {
  return turnsOf(deps).complete('HTTP', steps)
}
