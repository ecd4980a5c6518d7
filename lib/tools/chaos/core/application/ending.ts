/** Decides when a run has waited long enough for the application's output. */
import type { Millis } from '../../../../common/ids.ts'
import { compare, countOutputs, learn } from './behaviour.ts'
import type { Behaviour, Ending } from './events.ts'
import type { Observation } from './observation.ts'

/**
 * How long an open transaction may take to be aborted: the default `transaction.timeout.ms` plus the interval at which
 * brokers check for timeouts.
 */
export const transactionMs: Millis = 75_000

/** The state of the application after the last record was sent. */
export interface Progress {
  /**
   * How complete the output is. `plausible` means that some records have no output yet in the run without faults, which
   * may be either normal behaviour or a delay.
   */
  readonly output: 'complete' | 'plausible' | 'incomplete'
  /** Whether the application has committed or skipped all records. */
  readonly isConsumed: boolean
  /** Whether the application's consumers have lost their partitions, for example because it is restarting. */
  readonly isRejoining: boolean
  /** The time since the last output, commit or assignment. */
  readonly quietMs: Millis
  /** The time since any record got its first output. Repeated output is ignored, because it could continue forever. */
  readonly stagnantMs: Millis
  /** Whether a dead group member may still hold partitions, because its session has not expired. */
  readonly mayHaveDeadMember: boolean
}

/** Returns how complete the output is. Without `normal`, this is the run that learns the behaviour. */
export function completeness(seen: Observation, normal: Behaviour | undefined): Progress['output'] {
  const learned = normal === undefined ? learn(seen) : { normal, irregularity: undefined }
  const all = [...seen.inputs.values()].map((input) => ({ input, counts: countOutputs(seen, seen.outputsOf(input)) }))
  const isMissing = all.some(({ input, counts }) => compare(learned.normal, input, counts).missing !== undefined)
  if (isMissing || learned.irregularity !== undefined) return 'incomplete'
  if (normal !== undefined || all.every(({ counts }) => !counts.includes(0))) return 'complete'
  return all.some(({ counts }) => counts.some((count) => count > 0)) ? 'plausible' : 'incomplete'
}

/**
 * Returns how long to wait for output that is overdue. Output may follow the commit, as with an outbox, and uncommitted
 * records may be processed again after a fault.
 */
export function lateOutputMs(patienceMs: Millis): Millis {
  return Math.max(3000, patienceMs / 3)
}

/** Returns why the run ends now, or undefined if it must keep waiting. `patienceMs` is the value of `--recovery`. */
export function endingOf(progress: Progress, patienceMs: Millis, hadFaults: boolean): Ending | undefined {
  const { output, isConsumed, isRejoining, quietMs, stagnantMs, mayHaveDeadMember } = progress
  const longMs = lateOutputMs(patienceMs)
  const idleMs = {
    complete: !hadFaults ? 1000 : isConsumed ? 2000 : longMs,
    plausible: isConsumed ? 3000 : longMs,
    incomplete: isConsumed ? longMs : Infinity,
  }[output]
  if (quietMs > idleMs && !isRejoining) return 'idle'
  return (quietMs > patienceMs && !mayHaveDeadMember) || stagnantMs > 10 * patienceMs ? 'stuck' : undefined
}
