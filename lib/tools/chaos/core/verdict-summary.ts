/** The sentences of a run's verdict that the command and `samsa/testing` share. */
import { plural } from '../../../common/quantities.ts'
import type { Verdict } from './history-checker.ts'

/** Names the worst anomaly and the fault that preceded it. */
export function worstText({ worst }: Verdict): string | undefined {
  if (worst === undefined) return undefined
  const { anomaly, fault } = worst
  const cause =
    fault === undefined
      ? 'before any fault'
      : `after fault ${fault.id} at ${(fault.t / 1000).toFixed(1)} s: ${fault.what}`
  return `Worst anomaly: ${anomaly.kind}, ${cause}.`
}

/** Describes the faults and settings that a run has not tested. */
export function gapsOf({ begun, faults }: Verdict): readonly string[] {
  const { kinds = [], warnings = [] } = begun ?? {}
  const missing = kinds.filter((kind) => !faults.some((fault) => fault.kind === kind))
  if (missing.length > 0) return [`The run ended before it injected these faults: ${missing.join(', ')}.`, ...warnings]
  return faults.length === 0 ? ['No fault was observed.', ...warnings] : warnings
}

/** Returns the reasons, apart from anomalies, why a run failed. */
export function otherProblems({ begun, ended }: Verdict): readonly string[] {
  if (begun === undefined) return ['The history has no start event.']
  if (ended === undefined)
    return ['The history has no end event: the run was killed, and records lost near its end cannot be detected.']
  const unread = ended.ends.flatMap((end, partition) => (end === null ? [partition] : []))
  return [
    ...(ended.scenarioFailure === undefined ? [] : [`The scenario failed: ${ended.scenarioFailure}.`]),
    ...(ended.recovered
      ? []
      : [
          'Not recovered: after the last fault, some partitions did not become fully in sync and writable in time, or a workload did not finish.',
        ]),
    ...(unread.length === 0
      ? []
      : [`Could not read to the end of partition${unread.length === 1 ? '' : 's'} ${unread.join(', ')}.`]),
    ...(ended.missedFaults === 0
      ? []
      : [`${plural(ended.missedFaults, 'fault')} could not be injected; the history shows why.`]),
    ...(ended.crashes === 0
      ? []
      : [`Nodes crashed ${plural(ended.crashes, 'time')} without a fault; "samsa logs" shows why.`]),
  ]
}
