/**
 * Final results and join results are older than the time at which they are emitted. The time of downstream steps is
 * delayed by as much, so that these results are not late.
 */
import { defaultGraceMs, type Step } from './graph.ts'

/** Sessions close on whole seconds, so that advancing time by a few milliseconds needs no state lookup. */
export const sessionStepMs = 1000

/** Returns how far a step's results may lag the step's own time. */
export function ownDelay(step: Step): number {
  const [from] = step.from
  if (step.kind === 'final' && from?.kind === 'window')
    return 'gapMs' in from.windows ? from.graceMs + sessionStepMs : from.graceMs
  return step.kind === 'joinWithin' ? 2 * step.withinMs + (step.graceMs ?? defaultGraceMs) : 0
}

/** Returns how far a step's results may lag the time of the program's source topics. */
export function totalDelay(step: Step, known = new Map<Step, number>()): number {
  const delayMs = known.get(step) ?? ownDelay(step) + Math.max(0, ...step.from.map((from) => totalDelay(from, known)))
  known.set(step, delayMs)
  return delayMs
}

/** Returns how long after its task's last record a step can still receive final results and unmatched records. */
export function resultHorizon(step: Step, known = new Map<Step, number>()): number {
  const inTask = step.from.filter(({ kind }) => kind !== 'keyBy')
  const horizonMs =
    known.get(step) ?? ownHorizon(step) + Math.max(0, ...inTask.map((from) => resultHorizon(from, known)))
  known.set(step, horizonMs)
  return horizonMs
}

function ownHorizon(step: Step): number {
  const [from] = step.from
  if (step.kind === 'final' && from?.kind === 'window')
    // Twice the length also covers a calendar day of 25 hours.
    return ownDelay(step) + 2 * ('gapMs' in from.windows ? from.windows.gapMs : from.windows.sizeMs)
  return step.kind === 'joinWithin' && step.isLeft ? ownDelay(step) : 0
}
