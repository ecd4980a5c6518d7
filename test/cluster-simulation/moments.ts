/**
 * When clients work. Steady work on a healthy cluster would take most of the CPU time and show little, so they write
 * when a fault begins, while it lasts, and after it.
 */
import type { Millis } from '../../lib/common/ids.ts'
import type { Seeded } from '../support/seed.ts'
import type { PlannedFault } from './planned-fault.ts'

/** Work comes this soon after a fault has begun or ended. */
const soonMs: Millis = 2000
/** Between writes after the last fault, which show that the cluster works again. */
const calmMs: Millis = 1200
/** A busy client writes several times around the beginning or end of a fault, so that several writes are under way. */
const burst = [-150, -100, -50, 50, 100, 150]

/** In order. */
export function drawMoments(choice: Seeded, faults: readonly PlannedFault[], isBusy: boolean): readonly Millis[] {
  const around = ({ atMs, holdMs, afterWriteMs }: PlannedFault): readonly Millis[] => {
    // A fault that waits for a write gets one; the others meet one on its way.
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

/** How long it is until the next moment; from `endMs` on they come regularly. */
export function untilNext(moments: readonly Millis[], endMs: Millis, nowMs: Millis): Millis {
  const next = moments.find((atMs) => atMs > nowMs) ?? endMs
  return nowMs < endMs ? Math.min(next, endMs) - nowMs : calmMs
}
