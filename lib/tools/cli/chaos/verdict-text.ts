/** Prints the verdict of a chaos run, as text or JSON. */
import type { Anomaly } from '../../chaos/core/anomaly.ts'
import { anomalyKinds, worstFirst } from '../../chaos/core/anomaly.ts'
import { byKind } from '../../chaos/core/downtime.ts'
import type { Verdict } from '../../chaos/core/history-checker.ts'
import { linesAround } from '../../local-chaos/history-file.ts'
import { printMixedReport } from './mixed-report.ts'
import { count, duration, plural } from '../../../common/quantities.ts'
import { print, printJson, styled, table } from '../shared/output.ts'
import { describeDurability } from '../../chaos/core/durability.ts'
import { effectsText } from '../../chaos/core/verdict.ts'
import { exit } from '../../common/failure.ts'
import { visible } from '../../common/visible-text.ts'
import { quoteForShell } from '../../../platform/shell.ts'
import { dirFlag } from '../../local-cluster/cluster-files.ts'

export interface ReportFlags {
  readonly json?: true
  readonly verbose?: true
}

/** The location of the history, and the command that repeats the run. */
export interface VerdictPlace {
  readonly history: string
  /** The command that repeats the run; undefined if it is unknown. */
  readonly repeat: string | undefined
  /** The directory of the cluster, if it is known. */
  readonly dir?: string | undefined
  /** The path of the report, if one is written. */
  readonly page: string | undefined
  /** The script with the faults of a failed run, and the commands that run and shrink it. */
  readonly script?: { readonly path: string; readonly replay: string; readonly shrink: string } | undefined
}

/** The maximum number of anomalies that are printed with their history lines. */
const maxAnomalies = 10
const maxLineLength = 220

/** Prints a verdict in the format that the flags select. */
export async function report(verdict: Verdict, flags: ReportFlags, place: VerdictPlace): Promise<void> {
  if (flags.json === true) return printVerdictJson(verdict, place)
  printStatistics(verdict)
  if (flags.verbose === true) await printAnomalies(verdict, place.history)
  printScope(verdict)
  printResult(verdict, place)
}

export function exitCodeOf({ result }: Verdict): number {
  return result === 'passed' ? exit.ok : exit.failed
}

function printVerdictJson(verdict: Verdict, { history, repeat, script, page, dir }: VerdictPlace): void {
  const { result, reasons, warnings, effects, begun, ended, anomalies, anomalyCount } = verdict
  const { records, transactions, faults, longestMs } = verdict
  printJson({
    passed: result === 'passed',
    result,
    reasons,
    effects,
    seed: begun?.seed ?? null,
    seconds: begun?.seconds ?? null,
    topic: begun?.topic ?? null,
    cluster: begun?.cluster ?? null,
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
    warnings,
    anomalyCount,
    lostRecords: verdict.lostRecords,
    anomalies,
    worst: verdict.worst === undefined ? null : { ...verdict.worst.anomaly, fault: verdict.worst.fault?.id ?? null },
    offsetCommits: verdict.offsetCommits,
    adminCalls: verdict.adminCalls,
    adminResources: verdict.adminResources,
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
    page: page ?? null,
    dir: result === 'failed' ? (dir ?? null) : null,
    repeat: repeat ?? null,
    script: script ?? null,
  })
}

function rounded(ms: number | undefined): number | null {
  return ms === undefined ? null : Math.round(ms)
}

function printStatistics({ faults, mixed }: Verdict): void {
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
  printMixedReport(mixed)
}

async function printAnomalies({ anomalies, anomalyCount }: Verdict, history: string): Promise<void> {
  for (const anomaly of worstFirst(anomalies).slice(0, maxAnomalies)) await printAnomaly(anomaly, history)
  const kept = anomalies.length < anomalyCount ? `${count(anomalies.length)} in total` : 'all'
  if (anomalyCount > maxAnomalies)
    print(`… and ${plural(anomalyCount - maxAnomalies, 'more anomaly', 'more anomalies')}; --json prints ${kept}.\n`)
}

function printScope(verdict: Verdict): void {
  const { begun, faults, records, anomalyCount, longestMs, offsetCommits, adminCalls, adminResources } = verdict
  const unknown = records.sent - records.acknowledged - records.refused
  const details = [
    `${count(records.acknowledged)} acknowledged`,
    ...(verdict.lostRecords > 0 ? [`${count(verdict.lostRecords)} lost`] : []),
    ...(unknown > 0 ? [`${count(unknown)} unconfirmed`] : []),
    ...(records.refused > 0 ? [`${count(records.refused)} refused`] : []),
    `read ${count(records.read)} times`,
    `${plural(faults.length, 'fault')}`,
    `longest gap ${duration(longestMs)}`,
  ]
  print(`${plural(anomalyCount, 'anomaly', 'anomalies')} in ${plural(records.sent, 'record')}: ${details.join(', ')}.`)
  const { committed, aborted, unknown: unconfirmed } = verdict.transactions
  if (begun?.workload === 'transactions')
    print(
      `${plural(committed + aborted + unconfirmed, 'transaction')}: ${count(committed)} committed, ${count(aborted)} aborted, ${count(unconfirmed)} with unknown outcome.`,
    )
  const changed = adminResources.map((kind) => (kind === 'acl' ? 'ACLs' : `${kind}s`)).join(', ') || 'no changes'
  if (offsetCommits > 0) print(`${plural(offsetCommits, 'committed offset')} of consumer groups checked.`)
  if (adminCalls > 0) print(`${plural(adminCalls, 'admin call')} checked for linearizability (${changed}).`)
  if (begun?.cluster !== undefined) print(`Cluster: ${visible(begun.cluster)}`)
  if (begun !== undefined) print(`Tested:  acks=${begun.acks ?? 'all'}, ${describeDurability(begun)}`)
  for (const warning of verdict.warnings) if (!verdict.reasons.includes(warning)) print(styled(warning, 'yellow'))
  if (verdict.ended?.reason === 'interrupted') print('Interrupted before the last fault.')
}

/** Prints the last lines: the result, its reasons and the next command. */
function printResult(verdict: Verdict, place: VerdictPlace): void {
  const { result, reasons, faults } = verdict
  const { history, repeat, script } = place
  if (result !== 'passed' && faults.length > 0 && !reasons.some((reason) => reason.startsWith(effectsText(verdict))))
    print(effectsText(verdict))
  print(`History: ${history}`)
  if (place.page !== undefined) print(`Report:  ${place.page}`)
  if (repeat !== undefined) print(`Repeat:  ${repeat}`)
  if (script !== undefined) print(`Script:  ${script.replay}`)
  const colour = ({ passed: 'green', failed: 'red', inconclusive: 'yellow' } as const)[result]
  print(`\n${styled(result.toUpperCase(), colour)}  ${reasons.join('\n').replaceAll('\n', '\n  ')}`)
  const next = nextStep(verdict, place)
  if (next !== undefined) print(next)
}

function nextStep(verdict: Verdict, { history, repeat, script, dir }: VerdictPlace): string | undefined {
  const { result, worst, crashes, effects, begun } = verdict
  if (script !== undefined) return `Shrink:  ${script.shrink}`
  if (worst !== undefined) return `Details: samsa chaos check ${quoteForShell(history)} --verbose`
  if (result === 'failed' && dir !== undefined && verdict.ended?.scenarioFailure === undefined)
    return `Logs:    samsa logs${crashes[0] === undefined ? '' : ` ${crashes[0].node}`}${dirFlag(dir)}`
  if (
    result === 'inconclusive' &&
    effects.faults.length === 0 &&
    begun?.allowsNoEffect !== true &&
    repeat !== undefined
  )
    return `For a deliberate baseline: ${repeat.replace('chaos run', 'chaos run --allow-no-effect')}`
  return undefined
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
