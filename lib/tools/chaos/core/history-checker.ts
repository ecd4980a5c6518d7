/**
 * Checks a history for anomalies (see `anomalyKinds`) one event at a time, either during the run or later from the
 * history file.
 */
import type { Millis, Offset } from '../../../common/ids.ts'
import { type Anomaly, type Finding, Findings, samsaOnlyAnomalies, worstFirst } from './anomaly.ts'
import { Downtime, type FaultReport } from './downtime.ts'
import {
  type BegunEvent,
  type ChaosEvent,
  type EndedEvent,
  type FaultEvent,
  finalReader,
  type HealedEvent,
  type ReadRun,
} from './events.ts'
import type { MixedReport } from './mixed/events.ts'
import { activityOf, Outages } from './outages.ts'
import { PartitionChecker } from './partition-checker.ts'
import { TransactionChecker, type TransactionCounts } from './transaction-checker.ts'
import { checkAdministration } from './admin/linearizability.ts'
import { type AdminOperation, changedResources, describeOperation } from './admin/operations.ts'
import { GroupChecker } from './group-checker.ts'

/** The result of a run. */
export interface Verdict {
  /**
   * Whether the run passed: there was no anomaly, the cluster recovered, all faults were injected, no node exited
   * unexpectedly, and the history is complete.
   */
  readonly passed: boolean
  readonly begun: BegunEvent | undefined
  readonly anomalies: readonly Anomaly[]
  /** The number of anomalies, which may exceed the length of `anomalies`. */
  readonly anomalyCount: number
  /** The worst anomaly, and the fault that preceded it. */
  readonly worst: { readonly anomaly: Anomaly; readonly fault: FaultEvent | undefined } | undefined
  readonly offsetCommits: number
  readonly adminCalls: number
  /** The kinds of resources that admin calls have changed. */
  readonly adminResources: readonly AdminOperation['resource'][]
  readonly records: RecordCounts
  readonly transactions: TransactionCounts
  /** The statistics of the mixed workload, which are empty for other workloads. */
  readonly mixed: MixedReport
  readonly faults: readonly FaultReport[]
  readonly longestMs: Millis
  /** The last event; undefined if the run was killed and its history is incomplete. */
  readonly ended: EndedEvent | undefined
  readonly lastMs: Millis
}

/** The numbers of records, by outcome. */
export interface RecordCounts {
  readonly sent: number
  readonly acknowledged: number
  /** Records that failed, but may have been stored. */
  readonly unknown: number
  /** Records that were rejected, and so are certainly not stored. */
  readonly refused: number
  /** The total number of records read by all readers. */
  readonly read: number
  /** Records that the partitions contain at the end. */
  readonly kept: number
}

/** The checker of one history. */
export class HistoryChecker {
  readonly #findings = new Findings()
  readonly #partitions = new Map<number, PartitionChecker>()
  readonly #transactions = new TransactionChecker(this.#findings)
  readonly #groups = new GroupChecker(this.#findings)
  /** The faults other than accompanying ones, by id, with the lines at which they began and were healed. */
  readonly #faults = new Map<number, { readonly fault: FaultEvent; readonly from: number; to: number }>()
  readonly #downtime = new Downtime()
  readonly #counts = { sent: 0, acknowledged: 0, unknown: 0, refused: 0, read: 0, kept: 0 }
  readonly #mixed: MixedReport = { total: null, windows: [], catchUps: [] }
  /** The line of each admin call. */
  readonly #calls = new Map<AdminOperation, number>()
  #outages: Outages | undefined
  #begun: BegunEvent | undefined
  #ended: EndedEvent | undefined
  #lastMs = 0

  /** The record counts so far. */
  get counts(): RecordCounts {
    return this.#counts
  }

  /** The longest time so far between two acknowledgements in any partition. */
  get longestMs(): Millis {
    return this.#downtime.longestMs
  }

  /** The number of anomalies so far. Some can be detected only at the end. */
  get anomalyCount(): number {
    return this.#findings.count
  }

  /** Checks an event. `line` is its line number in the history, counted from 1. */
  add(event: ChaosEvent, line: number): void {
    this.#downtime.add(event)
    this.#checkOutage(event, line)
    if (event.e !== 'begun') this.#lastMs = Math.max(this.#lastMs, event.t)
    switch (event.e) {
      case 'begun':
        this.#begun = event
        if (event.isPeer === true) this.#findings.ignored = samsaOnlyAnomalies
        return
      case 'sent':
        this.#counts.sent += event.count
        return this.#partition(event.partition).sent(event)
      case 'acked':
        this.#counts.acknowledged += event.count
        return this.#partition(event.partition).acked(event, line)
      case 'failed':
        this.#counts[event.certain ? 'refused' : 'unknown'] += event.count
        return this.#partition(event.partition).failed(event, line)
      case 'read':
        this.#counts.read += event.next - event.from
        return this.#partition(event.partition).read(event, line, event.reader === finalReader)
      case 'same':
        this.#counts.read += event.next - event.from
        return this.#partition(event.partition).same(event, line, event.reader === finalReader)
      case 'transaction':
        return this.#transactions.begun(event, line)
      case 'state':
        return this.#transactions.changed(event, line)
      case 'copies':
        return this.#transactions.read(event, line)
      case 'stagesRead':
        return this.#transactions.finish(line)
      case 'unsettled':
        for (const partition of this.#partitions.values()) partition.allowGrowth()
        return
      case 'mark':
        return this.#partition(event.partition).mark(event, line)
      case 'view':
        return this.#partition(event.partition).view(event, line)
      case 'ended':
        return this.#finish(event, line)
      case 'admin':
        return void this.#calls.set(event.operation, line)
      case 'commit':
      case 'committed':
      case 'consumed':
        return this.#groups.add(event, line)
      case 'anomaly':
        return this.#addAnomaly(event.anomaly, line)
      case 'caughtUp':
        return void this.#mixed.catchUps.push(event.catchUp)
      case 'window':
        return void this.#mixed.windows.push(event.period)
      case 'total':
        this.#mixed.total = event.period
        return
      case 'fault':
      case 'healed':
        return this.#addFault(event, line)
      case 'trouble':
        return
    }
  }

  /**
   * Returns a digest of these records if exactly the same records were read at these offsets before, and undefined
   * otherwise.
   */
  digestOf(partition: number, from: Offset, next: Offset, runs: readonly ReadRun[]): number | undefined {
    return this.#partition(partition).digestOf(from, next, runs)
  }

  /** Returns the verdict on the events so far. */
  verdict(): Verdict {
    const ended = this.#ended
    const isComplete =
      this.#begun !== undefined &&
      ended !== undefined &&
      ended.recovered &&
      ended.missedFaults === 0 &&
      ended.scenarioFailure === undefined &&
      ended.crashes === 0
    const [worst] = worstFirst(this.#findings.all())
    return {
      passed:
        isComplete &&
        ended.ends.length === this.#begun?.partitions &&
        ended.ends.every((end) => end !== null) &&
        this.#findings.count === 0,
      begun: this.#begun,
      anomalies: this.#findings.all(),
      anomalyCount: this.#findings.count,
      worst: worst && { anomaly: worst, fault: this.#faultBefore(worst) },
      offsetCommits: this.#groups.commits,
      adminCalls: this.#calls.size,
      adminResources: changedResources([...this.#calls.keys()]),
      records: { ...this.#counts },
      transactions: this.#transactions.counts,
      mixed: this.#mixed,
      faults: this.#downtime.faults(),
      longestMs: this.#downtime.longestMs,
      ended,
      lastMs: this.#lastMs,
    }
  }

  #addFault(event: FaultEvent | HealedEvent, line: number): void {
    const known = this.#faults.get(event.id)
    if (known !== undefined) known.to = line
    else if (event.e === 'fault' && event.beside === undefined)
      this.#faults.set(event.id, { fault: event, from: line, to: Infinity })
  }

  #faultBefore({ kind, lines }: Anomaly): FaultEvent | undefined {
    const faults = [...this.#faults.values()]
    // A loss is noticed only at the end of the run, but usually happens soon after the acknowledgement.
    const afterAcknowledgement = kind === 'lost' ? faults.find(({ to }) => to > (lines[0] ?? 0)) : undefined
    return (afterAcknowledgement ?? faults.findLast(({ from }) => from < (lines.at(-1) ?? 0)))?.fault
  }

  #finish(event: EndedEvent, line: number): void {
    this.#ended = event
    for (const [partition, end] of event.ends.entries())
      if (end !== null) this.#counts.kept += this.#partition(partition).finish(end[0], end[1], line)
    for (const { kind, operation } of checkAdministration([...this.#calls.keys()])) {
      const text = `${kind}: ${describeOperation(operation)}`
      const anomaly = { kind: 'admin', topic: operation.name, partition: -1, offset: -1, text } as const
      this.#addAnomaly(anomaly, this.#calls.get(operation) ?? line)
    }
  }

  #checkOutage(event: ChaosEvent, line: number): void {
    if (event.e === 'begun') {
      if (event.maxOutageMs !== undefined) this.#outages = new Outages(event.maxOutageMs)
      return
    }
    const activity = this.#outages && activityOf(event)
    const outage = activity && this.#outages?.progressed(activity, event.t)
    if (activity !== undefined && outage !== undefined)
      this.#addAnomaly({ kind: 'outage', partition: activity.partition, offset: -1, text: outage }, line)
  }

  #addAnomaly(anomaly: Omit<Finding, 'producer' | 'place' | 'lines'>, line: number): void {
    // Findings at adjacent places are merged, but outages may concern different clients.
    const place = anomaly.kind === 'outage' ? 2 * line : anomaly.offset
    this.#findings.add({ ...anomaly, producer: -1, place, lines: [line] })
  }

  #partition(partition: number): PartitionChecker {
    let checker = this.#partitions.get(partition)
    if (checker === undefined)
      this.#partitions.set(partition, (checker = new PartitionChecker(partition, this.#findings)))
    return checker
  }
}
