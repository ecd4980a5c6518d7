/**
 * Chooses the moment of a kill. A fault waits until the application has produced output again, so without this choice
 * a batching application would always be killed just after a flush, when it has nothing to lose.
 */
import type { Millis } from '../../../../common/ids.ts'
import type { Expectation } from './events.ts'
import type { Observation } from './observation.ts'

/** The points in the application's output cycle at which successive kills occur. */
const phases = [0.75, 0.9, 0.5] as const

/** The longest cycle that is considered, so that a kill is not delayed for long. */
const maxCycleMs: Millis = 5000

/** A kill occurs at the time `at`, or as soon as the next output is read if `onOutput` is set. */
export interface KillTiming {
  readonly at: Millis
  readonly onOutput: boolean
}

/**
 * Returns when the next kill should occur. Output is lost if a process dies late in its cycle, and is duplicated if it
 * dies between the output and the commit. If both are checked, the kills alternate.
 */
export function killTiming(seen: Observation, expect: Expectation, now: Millis): KillTiming {
  const times = seen.outputTimes()
  const cycleMs = Math.min(maxCycleMs, outputCycle(seen, times))
  const kills = seen.processes.filter(({ what }) => what === 'killed').length
  const turn = expect === 'exactly-once' ? kills / 2 : kills
  if (expect === 'at-most-once' || !Number.isInteger(turn)) return { at: now + cycleMs + 100, onOutput: true }
  const at = (times.at(-1) ?? now) + cycleMs * (phases[turn % phases.length] ?? 0)
  return { at: at >= now ? at : at + cycleMs, onOutput: false }
}

/** Returns the typical time between two bursts of output, which is the median of the gaps weighted by their length. */
function outputCycle({ processes, faults }: Observation, times: readonly Millis[]): Millis {
  const disruptions = [...processes, ...faults].map(({ t }) => t)
  const gaps = times
    .flatMap((t, index) => {
      const before = times[index - 1] ?? t
      return t === before || disruptions.some((other) => other >= before && other <= t) ? [] : [t - before]
    })
    .sort((a, b) => a - b)
  let remaining = gaps.reduce((sum, gap) => sum + gap, 0) / 2
  return gaps.find((gap) => (remaining -= gap) <= 0) ?? 0
}
