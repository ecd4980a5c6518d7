/** Prints the verdict of a chaos run, as text or JSON. */
import type { Anomaly } from '../../chaos/core/anomaly.ts'
import { anomalyKinds } from '../../chaos/core/anomaly.ts'
import { byKind } from '../../chaos/core/downtime.ts'
import type { Verdict } from '../../chaos/core/history-checker.ts'
import { linesAround } from '../../local-chaos/history-file.ts'
import { printMixedReport } from './mixed-report.ts'
import { count, duration, plural } from '../../../common/quantities.ts'
import { print, printJson, styled, table } from '../shared/output.ts'
import { describeDurability } from '../../chaos/core/durability.ts'

/** The location of the history, and the command that repeats the run. */
export interface VerdictPlace {
  readonly history: string
  /** The command that repeats the run; undefined if it is unknown. */
  readonly repeat: string | undefined
}

/** The maximum number of anomalies that are printed with their history lines. */
const maxAnomalies = 10
const maxLineLength = 220

/** Prints a verdict as JSON. */
export function printVerdictJson(verdict: Verdict, { history, repeat }: VerdictPlace): void {
  const { passed, begun, ended, anomalies, anomalyCount, records, transactions, faults, longestMs } = verdict
  printJson({
    passed,
    seed: begun?.seed ?? null,
    seconds: begun?.seconds ?? null,
    topic: begun?.topic ?? null,
    interrupted: ended?.reason === 'interrupted',
    recovered: ended?.recovered ?? false,
    missedFaults: ended?.missedFaults ?? 0,
    crashes: ended?.crashes ?? 0,
    scenarioFailure: ended?.scenarioFailure ?? null,
    settings:
      begun === undefined
        ? null
        : {
            acks: String(begun.acks ?? 'all'),
            replicationFactor: begun.replicationFactor,
            minInsyncReplicas: begun.minInsyncReplicas,
            uncleanElections: begun.isUnclean ?? null,
          },
    warnings: gapsOf(verdict),
    anomalyCount,
    anomalies,
    records,
    transactions,
    ...(begun?.workload === 'mixed' ? { mixed: verdict.mixed } : {}),
    longestMs: Math.round(longestMs),
    kinds: byKind(faults).map(({ kind, count: times, medianMs, worstMs, worstReadMs }) => ({
      kind,
      times,
      medianMs: rounded(medianMs),
      worstMs: rounded(worstMs),
      worstReadMs: rounded(worstReadMs),
    })),
    faults: faults.map((fault) => ({
      ...fault,
      healedMs: rounded(fault.healedMs),
      beside: fault.beside ?? null,
      unwritableMs: rounded(fault.unwritableMs),
      unreadableMs: rounded(fault.unreadableMs),
    })),
    history,
    repeat: repeat ?? null,
  })
}

function rounded(ms: number | undefined): number | null {
  return ms === undefined ? null : Math.round(ms)
}

/** Prints a verdict as text. */
export async function printVerdict(verdict: Verdict, { history, repeat }: VerdictPlace): Promise<void> {
  const { faults, records, anomalies, anomalyCount, longestMs } = verdict
  if (faults.length > 0) {
    const time = (ms: number | undefined): string => (ms === undefined ? '-' : duration(ms))
    const rows = byKind(faults).map((report) => [
      report.kind,
      report.count,
      time(report.medianMs),
      time(report.worstMs),
      time(report.worstReadMs),
    ])
    print(`\n${table(['FAULT', 'TIMES', 'NO WRITES, MEDIAN', 'NO WRITES, MAX', 'NO READS, MAX'], rows)}`)
    print(
      'Longest time that any partition went without writes or reads, from the start of a fault until 5 s after its end. Overlapping faults are not counted.\n',
    )
  }
  printMixedReport(verdict.mixed)
  const rankOf = ({ kind }: Anomaly): number => Object.keys(anomalyKinds).indexOf(kind)
  const worstFirst = [...anomalies].sort((a, b) => rankOf(a) - rankOf(b))
  for (const anomaly of worstFirst.slice(0, maxAnomalies)) await printAnomaly(anomaly, history)
  const kept = anomalies.length < anomalyCount ? `${count(anomalies.length)} in total` : 'all'
  if (anomalyCount > maxAnomalies)
    print(`… and ${plural(anomalyCount - maxAnomalies, 'more anomaly', 'more anomalies')}; --json prints ${kept}.\n`)
  const unknown = records.sent - records.acknowledged - records.refused
  const details = [
    `${count(records.acknowledged)} acknowledged`,
    ...(unknown > 0 ? [`${count(unknown)} unconfirmed`] : []),
    ...(records.refused > 0 ? [`${count(records.refused)} refused`] : []),
    `read ${count(records.read)} times`,
    `${plural(faults.length, 'fault')}`,
    `longest gap ${duration(longestMs)}`,
  ]
  print(
    styled(
      `${plural(anomalyCount, 'anomaly', 'anomalies')} in ${plural(records.sent, 'record')}`,
      anomalyCount === 0 ? 'green' : 'red',
    ) + `: ${details.join(', ')}.`,
  )
  const { committed, aborted, unknown: unconfirmed } = verdict.transactions
  if (verdict.begun?.workload === 'transactions')
    print(
      `${plural(committed + aborted + unconfirmed, 'transaction')}: ${count(committed)} committed, ${count(aborted)} aborted, ${count(unconfirmed)} with unknown outcome.`,
    )
  printScope(verdict)
  if (verdict.ended?.reason === 'interrupted') print('Interrupted before the last fault.')
  for (const reason of otherProblems(verdict)) print(styled(reason, 'red'))
  print(`History: ${history}`)
  if (repeat !== undefined) print(`Repeat:  ${repeat}`)
}

function printScope(verdict: Verdict): void {
  const { begun } = verdict
  if (begun !== undefined) print(`Tested:  acks=${begun.acks ?? 'all'}, ${describeDurability(begun)}`)
  for (const gap of gapsOf(verdict)) print(styled(gap, 'yellow'))
}

/** Describes the faults and settings that a run has not tested. */
function gapsOf({ begun, faults }: Verdict): readonly string[] {
  const { kinds = [], warnings = [] } = begun ?? {}
  const missing = kinds.filter((kind) => !faults.some((fault) => fault.kind === kind))
  if (missing.length > 0) return [`The run ended before it injected these faults: ${missing.join(', ')}.`, ...warnings]
  return faults.length === 0 ? ['No fault was observed.', ...warnings] : warnings
}

/** Returns the reasons, apart from anomalies, why a run failed. */
function otherProblems({ begun, ended }: Verdict): readonly string[] {
  if (begun === undefined) return ['The history has no start event.']
  if (ended === undefined)
    return ['The history has no end event: the run was killed, and records lost near its end cannot be detected.']
  const unread = ended.ends.flatMap((end, partition) => (end === null ? [partition] : []))
  return [
    ...(ended.scenarioFailure === undefined ? [] : [`The scenario failed: ${ended.scenarioFailure}.`]),
    ...(ended.recovered
      ? []
      : ['Not recovered: after the last fault, some partitions did not become fully in sync and writable in time.']),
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

async function printAnomaly({ kind, what, lines }: Anomaly, history: string): Promise<void> {
  print(`${styled(kind, 'red')} (${anomalyKinds[kind]})\n  ${what}`)
  const context = await linesAround(history, lines).catch(() => new Map<number, string>())
  for (const [number, text] of [...context].sort(([a], [b]) => a - b)) {
    const mark = lines.includes(number) ? '>' : ' '
    print(`  ${mark} ${number}: ${text.length > maxLineLength ? `${text.slice(0, maxLineLength)}…` : text}`)
  }
  print('')
}
