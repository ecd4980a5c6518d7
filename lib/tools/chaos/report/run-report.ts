/** Builds the report of a chaos run from its verdict and its history. */
import type { Millis, Timestamp } from '../../../common/ids.ts'
import { hasSameNodes, type MetadataEvent, observedRoles, type SharedChange } from '../../../common/metadata-events.ts'
import { count, duration, plural } from '../../../common/quantities.ts'
import { worstFirst } from '../core/anomaly.ts'
import { describeDurability } from '../core/durability.ts'
import type { ChaosEvent, ControllerEvent, ViewEvent } from '../core/events.ts'
import type { Verdict } from '../core/history-checker.ts'
import { clusterTimeline, Progress, type Report } from './report.ts'

/** The kinds of events that `RunReport.add` uses. */
export const reportedEvents: readonly ChaosEvent['e'][] = ['acked', 'view', 'controller']

/** The partitions of one change reach the run within this time. */
const sameChangeMs: Millis = 250

/** The report of one run. */
export class RunReport {
  readonly #verdict: Verdict
  readonly #startedAt: Timestamp
  readonly #progress: Progress
  readonly #events: MetadataEvent[] = []
  /** The newest state of each partition, from the broker that has reported its epoch first. */
  readonly #partitions = new Map<number, ViewEvent>()
  #controller: ControllerEvent | undefined

  constructor(verdict: Verdict) {
    this.#verdict = verdict
    this.#startedAt = verdict.begun?.wallClock ?? 0
    this.#progress = new Progress(verdict.lastMs)
  }

  add(event: ChaosEvent): void {
    if (event.e === 'acked') this.#progress.add(event.partition, event.t, event.count)
    else if (event.e === 'view') this.#addView(event)
    else if (event.e === 'controller') {
      const [{ leader: nodeId, epoch }, timestamp] = [event, this.#startedAt + event.t]
      const previousNodeId = this.#controller?.leader
      if (previousNodeId !== undefined)
        this.#events.push({ kind: 'election', offset: -1, timestamp, nodeId, epoch, previousNodeId, reason: null })
      this.#controller = event
    }
  }

  #addView(view: ViewEvent): void {
    const [{ partition, epoch, leader, isr }, timestamp] = [view, this.#startedAt + view.t]
    const known = this.#partitions.get(partition)
    if (known !== undefined && epoch < known.epoch) return
    // Metadata has no epoch for the ISR, so a broker that lags could undo a change. Only a leader is sure to know.
    if (known?.epoch === epoch && view.broker !== leader && leader >= 0 && known.leader === leader) return
    this.#partitions.set(partition, view)
    if (known === undefined || (known.leader === leader && hasSameNodes(known.isr, isr))) return
    const topics = [
      { topic: this.#verdict.begun?.topic ?? '', topicId: '', partitions: [[partition, epoch, -1] as const] },
    ]
    const change: SharedChange = { before: observedRoles(known), after: observedRoles(view), election: null, topics }
    const last = this.#events.at(-1)
    const isSame =
      last?.kind === 'leader' && timestamp - last.timestamp < sameChangeMs && !concerns(last.changes, partition)
    if (isSame) this.#events[this.#events.length - 1] = { ...last, changes: [...last.changes, change] }
    else
      this.#events.push({
        kind: 'leader',
        offset: -1,
        timestamp,
        reason: null,
        because: null,
        fencing: null,
        changes: [change],
      })
  }

  /** Returns the report. `facts` are the files and the commands of the run. */
  report(facts: Report['facts']): Report {
    const { result, reasons, warnings, begun, records, faults, effects, anomalies, anomalyCount, lastMs } =
      this.#verdict
    const nodes = (begun?.nodes ?? []).map((id) => ({ id, rack: begun?.racks?.find((node) => node.id === id)?.rack }))
    const spans = faults.map((fault) => ({ ...fault, from: fault.atMs, to: fault.healedMs ?? lastMs }))
    const omitted = anomalyCount - anomalies.length
    return {
      title: `Chaos run, seed ${begun?.seed ?? 'unknown'}`,
      result,
      reasons,
      warnings: warnings.filter((warning) => !reasons.includes(warning)),
      figures: [
        { label: 'Acknowledged', value: count(records.acknowledged) },
        lostFigure(this.#verdict),
        { label: 'Anomalies', value: count(anomalyCount), ...(anomalyCount > 0 && { tone: 'bad' }) },
        { label: 'Faults with an effect', value: `${effects.faults.length} of ${faults.length}` },
        { label: 'Leader changes', value: count(effects.leaderChanges) },
        { label: 'Elections', value: effects.elections === null ? 'unknown' : count(effects.elections) },
        { label: 'Longest pause', value: duration(this.#verdict.longestMs) },
      ],
      durationMs: lastMs,
      ...clusterTimeline(nodes, spans, this.#events, this.#startedAt),
      charts: this.#progress.charts('Acknowledged records per second', 'Longest pause of any partition'),
      failures: [
        ...worstFirst(anomalies).map(({ kind, what }) => ({ kind, text: what })),
        ...(omitted > 0
          ? [{ kind: 'more', text: `${plural(omitted, 'further anomaly is', 'further anomalies are')} not listed.` }]
          : []),
      ],
      facts: {
        Started: begun && new Date(begun.wallClock).toISOString(),
        Cluster: begun?.cluster,
        Tested:
          begun && `workload ${begun.workload ?? 'records'}, acks=${begun.acks ?? 'all'}, ${describeDurability(begun)}`,
        ...facts,
      },
    }
  }
}

/** A loss shows only in the final read, so a run without that read cannot report none. */
function lostFigure({ lostRecords, ended, undecided }: Verdict): Report['figures'][number] {
  if (lostRecords > 0) return { label: 'Lost records', value: count(lostRecords), tone: 'bad' }
  const isKnown = ended?.ends.includes(null) === false && undecided.length === 0
  return { label: 'Lost records', value: isKnown ? '0' : 'unknown', tone: isKnown ? 'good' : 'plain' }
}

function concerns(changes: readonly SharedChange[], partition: number): boolean {
  return changes.some(({ topics }) => topics[0]?.partitions[0]?.[0] === partition)
}
