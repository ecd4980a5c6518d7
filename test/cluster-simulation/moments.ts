/**
 * Chooses the moments at which clients send requests. A steady load on a healthy cluster would use most of the CPU time
 * and expose few bugs, so clients write when a fault begins, while it lasts, and after it ends.
 */
import type { Millis } from '../../lib/common/ids.ts'
import type { Seeded } from '../support/seed.ts'
import type { PlannedFault } from './planned-fault.ts'

/** Clients write within this time after a fault begins or ends. */
const soonMs: Millis = 2000
/** Interval between writes after the last fault. These writes show that the cluster has recovered. */
const calmMs: Millis = 1200
/** Times of a burst of writes, relative to the start or end of a fault, so that several writes are in flight. */
const burst = [-150, -100, -50, 50, 100, 150]

/** Returns random moments around the faults, in ascending order. */
export function drawMoments(choice: Seeded, faults: readonly PlannedFault[], isBusy: boolean): readonly Millis[] {
  const around = ({ atMs, holdMs, afterWriteMs }: PlannedFault): readonly Millis[] => {
    // If the fault is triggered by a write, write just after it is armed. Otherwise, write just before the fault, so
    // that the write is in flight when the fault begins.
    const first = afterWriteMs === undefined ? atMs - choice.below(choice.pick([5, 50, 500])) : atMs + 1
    const during = atMs + choice.below(choice.pick([Math.min(holdMs, soonMs), holdMs]))
    const after = atMs + holdMs + choice.below(soonMs)
    if (!isBusy) return [first, during, after]
    const center = choice.pick([first, atMs + holdMs])
    return [first, during, after, ...burst.map((ms) => center + ms)]
  }
  return faults.flatMap(around).sort((a, b) => a - b)
}

/** Returns moments from start to end, about five a second. Some are close enough for their writes to overlap. */
export function drawSteadyMoments(choice: Seeded, endMs: Millis): readonly Millis[] {
  const moments: Millis[] = []
  for (let atMs = 0; atMs < endMs; atMs += 1 + choice.below(choice.pick([10, 800]))) moments.push(atMs)
  return moments
}

/** Returns the delay until the next moment. From `endMs` on, moments are evenly spaced. */
export function untilNext(moments: readonly Millis[], endMs: Millis, nowMs: Millis): Millis {
  const next = moments.find((atMs) => atMs > nowMs) ?? endMs
  return nowMs < endMs ? Math.min(next, endMs) - nowMs : calmMs
}
