/** Builds the report of an application test. */
import type { Millis, NodeId } from '../../../common/ids.ts'
import type { MetadataEvent } from '../../../common/metadata-events.ts'
import { count, duration } from '../../../common/quantities.ts'
import type { Observation } from '../core/application/observation.ts'
import { coverageLines, findingLines, greenText, totalsText } from '../core/application/text.ts'
import type { ApplicationVerdict } from '../core/application/verdict.ts'
import { clusterTimeline, type Lane, Progress, type Report, type Span } from './report.ts'

/** The facts about a test that its history lacks. */
export interface ApplicationContext {
  readonly nodes: readonly { readonly id: NodeId; readonly rack?: string | undefined }[]
  /** The elections and the changes of partitions, or undefined if they are unknown. */
  readonly changes: readonly MetadataEvent[] | undefined
  readonly warnings: readonly string[]
  readonly facts: Report['facts']
}

/** Returns the report. An interrupted test that has found nothing is inconclusive. */
export function applicationReport(seen: Observation, verdict: ApplicationVerdict, context: ApplicationContext): Report {
  const { begun, judged } = seen
  const { passed, ending, findings } = verdict
  const [end, startedAt] = [judged?.t ?? 0, begun?.wallClock ?? 0]
  const faults = seen.faults.map(({ nodes, what, t, healedAt }) => ({
    nodes,
    what,
    from: t,
    to: Math.min(healedAt, end),
  }))
  const changes = context.changes?.filter(({ timestamp }) => timestamp >= startedAt && timestamp <= startedAt + end)
  const cluster = clusterTimeline(context.nodes, faults, changes ?? [], startedAt)
  const own = faults.filter(({ nodes }) => nodes.length === 0)
  const progress = new Progress(end)
  for (const t of seen.outputTimes().toSorted((a, b) => a - b)) progress.add(0, t, 1)
  const problems = passed ? [] : findingLines(verdict, judged)
  const result = !passed ? 'failed' : ending === 'interrupted' ? 'inconclusive' : 'passed'
  const summary = { failed: problems[0] ?? '', inconclusive: 'The test was interrupted.', passed: greenText(verdict) }
  return {
    title: `${begun?.name ?? 'Application'}, seed ${begun?.seed ?? 'unknown'}`,
    result,
    reasons: [summary[result].replace(/^(RED|GREEN)\s*/, ''), totalsText(verdict)],
    warnings: [
      ...context.warnings,
      ...(context.changes === undefined ? ['The elections and the leader changes are unknown.'] : []),
    ],
    figures: [
      { label: 'Input records', value: count(verdict.inputs) },
      { label: 'Results', value: count(verdict.results) },
      {
        label: 'Failed records',
        value: count(findings.reduce((sum, { others }) => sum + 1 + others, 0)),
        ...(findings.length > 0 && { tone: 'bad' }),
      },
      { label: 'Faults', value: count(verdict.faults) },
      { label: 'Longest pause', value: duration(verdict.longestPauseMs) },
    ],
    durationMs: end,
    lanes: [
      ...processLanes(seen, end),
      ...(own.length === 0
        ? []
        : [{ name: 'other faults', spans: own.map((fault): Span => ({ ...fault, kind: 'fault', text: fault.what })) }]),
      ...cluster.lanes,
    ],
    events: cluster.events,
    charts: progress.charts('Results per second', 'Longest pause between results'),
    failures: problems.length === 0 ? [] : [{ kind: findings[0]?.kind ?? 'state', text: problems.join('\n') }],
    facts: {
      Started: begun && new Date(startedAt).toISOString(),
      Coverage:
        coverageLines(verdict, 'all')
          .map((line) => line.trim())
          .join('\n') || undefined,
      ...context.facts,
    },
  }
}

function processLanes({ begun, processes }: Observation, end: Millis): readonly Lane[] {
  return Array.from({ length: begun?.processes ?? 0 }, (_, index) => {
    const events = processes.filter(({ instance }) => instance === index + 1)
    const spans = events.flatMap(({ t, what }, position): readonly Span[] => {
      if (what !== 'started' && what !== 'resumed' && what !== 'paused') return []
      const next = events[position + 1]
      const text = next === undefined ? what : `${what}, then ${next.what}`
      return [{ kind: what === 'paused' ? 'pause' : 'running', from: t, to: next?.t ?? end, text }]
    })
    return { name: `process ${index + 1}`, spans }
  })
}
