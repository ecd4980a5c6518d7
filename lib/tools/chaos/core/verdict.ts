/** Decides the result of a run, and formats the sentences that every kind of report shares. */
import { duration, plural } from '../../../common/quantities.ts'
import type { Anomaly } from './anomaly.ts'
import type { FaultReport } from './downtime.ts'
import type { Effects } from './effects.ts'
import type { BegunEvent, CrashEvent, EndedEvent, FaultEvent } from './events.ts'

/** A run is inconclusive if it has found nothing wrong, but has not tested or checked enough to pass. */
export type Result = 'passed' | 'failed' | 'inconclusive'

/** The facts of a history that decide its result. */
export interface Evidence {
  readonly begun: BegunEvent | undefined
  /** The last event; undefined if the run was killed and its history is incomplete. */
  readonly ended: EndedEvent | undefined
  /** The number of anomalies, including those that were not kept. */
  readonly anomalyCount: number
  /** The worst anomaly, and the fault that preceded it. */
  readonly worst: { readonly anomaly: Anomaly; readonly fault: FaultEvent | undefined } | undefined
  readonly faults: readonly FaultReport[]
  readonly effects: Effects
  /** The crashes whose reason is known. */
  readonly crashes: readonly CrashEvent[]
  /** A sentence for each check that has reached no decision. */
  readonly undecided: readonly string[]
  /** The replication factors of the partitions at the end. */
  readonly replicationFactors: readonly number[]
}

export interface Judgement {
  readonly result: Result
  /** The sentences that explain the result. There is at least one. */
  readonly reasons: readonly string[]
  /** The faults and settings that the run has not tested. */
  readonly warnings: readonly string[]
}

/** Judges a history. A failure takes precedence over missing evidence. */
export function judgeRun(evidence: Evidence): Judgement {
  const [failures, doubts, warnings] = [failuresOf(evidence), doubtsOf(evidence), warningsOf(evidence)]
  if (failures.length > 0) return { result: 'failed', reasons: failures, warnings }
  if (doubts.length > 0) return { result: 'inconclusive', reasons: doubts, warnings }
  return { result: 'passed', reasons: [effectsText(evidence)], warnings }
}

/** Returns whether the cluster itself has failed, and not only the user's scenario. */
export function hasClusterFailed(evidence: Evidence): boolean {
  return clusterFailuresOf(evidence).length > 0
}

function failuresOf(evidence: Evidence): readonly string[] {
  const failure = evidence.ended?.scenarioFailure
  return [...clusterFailuresOf(evidence), ...(failure === undefined ? [] : [`The scenario failed: ${failure}.`])]
}

function clusterFailuresOf({ worst, crashes, ended }: Evidence): readonly string[] {
  const { recovered = true, ends = [], crashes: exits = 0, obstacle } = ended ?? {}
  const crash = crashes.find(({ isDiskFault }) => !isDiskFault)
  const unread = ends.flatMap((end, partition) => (end === null ? [partition] : []))
  return [
    worst !== undefined && `Worst anomaly: ${worst.anomaly.kind}, ${causeText(worst.fault)}.\n${worst.anomaly.what}`,
    crash !== undefined && `Node ${crash.node} crashed: ${crash.reason}`,
    exits > Number(crash !== undefined) && `Nodes exited unexpectedly ${plural(exits, 'time')}.`,
    !recovered &&
      'Not recovered: after the last fault, some partitions did not become fully in sync and writable in time, or a workload did not finish.',
    obstacle !== undefined && `In the end, ${obstacle}. Only the scenario can repair a remote cluster.`,
    unread.length > 0 &&
      `Could not read to the end of partition${unread.length === 1 ? '' : 's'} ${unread.join(', ')}.`,
  ].filter((reason) => reason !== false)
}

function causeText(fault: FaultEvent | undefined): string {
  if (fault === undefined) return 'before any fault'
  return `after fault ${fault.id} at ${(fault.t / 1000).toFixed(1)} s: ${fault.what}`
}

function doubtsOf(evidence: Evidence): readonly string[] {
  const { begun, ended, undecided, effects, faults } = evidence
  if (begun === undefined) return ['The history has no start event.']
  if (ended === undefined)
    return ['The history has no end event: the run was killed, and records lost near its end cannot be detected.']
  const timeout = begun.sessionTimeoutMs === undefined ? '' : ` of ${duration(begun.sessionTimeoutMs)}`
  const advice = faults.some(({ kind }) => kind !== 'client')
    ? ` A fault must hit a replica, the controller or a link between them for at least 0.5 s while records are sent, and a pause or a cut must outlast the session timeout${timeout}.`
    : ''
  return [
    ended.ends.length !== begun.partitions && 'The history lacks the end of some partitions.',
    ended.missedFaults > 0 && `${plural(ended.missedFaults, 'fault')} could not be injected; the history shows why.`,
    ...undecided,
    effects.faults.length === 0 &&
      begun.allowsNoEffect !== true &&
      !mayLackEffects(evidence) &&
      `${effectsText(evidence)}${advice}`,
  ].filter((reason) => reason !== false)
}

/** Releases up to 0.8.0 recorded no elections, so their histories cannot show that a fault had no effect. */
function mayLackEffects({ ended, faults, effects }: Evidence): boolean {
  const isEarlierRelease = ended !== undefined && ended.isSettled === undefined && effects.elections === null
  return isEarlierRelease && effects.faults.length === 0 && faults.some(({ kind }) => kind !== 'client')
}

/** Describes what the faults have caused. */
export function effectsText(evidence: Evidence): string {
  const { faults, effects } = evidence
  if (mayLackEffects(evidence)) return 'This history of an earlier release does not show whether a fault had an effect.'
  if (faults.length === 0) return 'No fault was observed.'
  if (effects.faults.length === 0)
    return effects.stalledMs < 1000
      ? 'No fault had an effect on the load.'
      : `Writes stopped for ${duration(effects.stalledMs)}, but the cluster did not react to any fault.`
  const { leaderChanges, elections, isrShrinks, restarts, endured } = effects
  const parts = [
    plural(leaderChanges, 'leader change'),
    elections !== null && plural(elections, 'election'),
    isrShrinks > 0 && plural(isrShrinks, 'ISR shrink'),
    restarts > 0 && plural(restarts, 'replica restart'),
    endured > 0 && `${plural(endured, 'fault')} in force under load`,
  ]
  return `${effects.faults.length} of ${plural(faults.length, 'fault')} had an effect: ${parts.filter(Boolean).join(', ')}.`
}

function warningsOf({ begun, faults, crashes, replicationFactors }: Evidence): readonly string[] {
  const { kinds = [], warnings = [], replicationFactor } = begun ?? {}
  const missing = kinds.filter((kind) => !faults.some((fault) => fault.kind === kind))
  const changed = replicationFactors.find((factor) => factor !== replicationFactor)
  return [
    missing.length > 0
      ? `The run ended before it injected these faults: ${missing.join(', ')}.`
      : faults.length === 0 && 'No fault was observed.',
    changed !== undefined && `The replication factor changed from ${replicationFactor} to ${changed} during the run.`,
    ...crashes.map(
      ({ node, reason, isDiskFault }) => isDiskFault && `Node ${node} exited after a disk fault: ${reason}`,
    ),
    ...warnings,
  ].filter((warning) => warning !== false)
}
