/**
 * Checks a history for anomalies (see `anomalyKinds`) one event at a time, either during the run or later from the
 * history file.
 */
import type { Millis, Offset } from '../../../common/ids.ts'
import { type Anomaly, type Finding, Findings, samsaOnlyAnomalies, worstFirst } from './anomaly.ts'
import { plural } from '../../../common/quantities.ts'
import { Downtime } from './downtime.ts'
import { EffectFinder } from './effects.ts'
import {
  type BegunEvent,
  type ChaosEvent,
  type CrashEvent,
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
import { type Evidence, type Judgement, judgeRun } from './verdict.ts'

/** The result of a run, with its evidence and its statistics. */
export interface Verdict extends Judgement, Evidence {
  /** The anomalies, of which there may be fewer than `anomalyCount`. */
  readonly anomalies: readonly Anomaly[]
  /** The number of acknowledged records that are missing at the end. */
  readonly lostRecords: number
  readonly offsetCommits: number
  readonly adminCalls: number
  /** The kinds of resources that admin calls have changed. */
  readonly adminResources: readonly AdminOperation['resource'][]
  readonly records: RecordCounts
  readonly transactions: TransactionCounts
  /** The statistics of the mixed workload, which are empty for other workloads. */
  readonly mixed: MixedReport
  readonly longestMs: Millis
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
  readonly #effects = new EffectFinder()
  readonly #crashes: CrashEvent[] = []
  readonly #undecided: string[] = []
  readonly #replicationFactors = new Map<number, number>()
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
    this.#effects.add(event)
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
        if (event.replicas !== undefined) this.#replicationFactors.set(event.partition, event.replicas.length)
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
      case 'crash':
        return void this.#crashes.push(event)
      case 'controller':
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

  /** Counts the losses that show while the load continues, before the final read. */
  countOverwritten(): number {
    return [...this.#partitions.values()].reduce((sum, partition) => sum + partition.countOverwritten(), 0)
  }

  /** Returns the verdict on the events so far. */
  verdict(): Verdict {
    const [worst] = worstFirst(this.#findings.all())
    const faults = this.#downtime.faults()
    const evidence: Evidence = {
      begun: this.#begun,
      ended: this.#ended,
      anomalyCount: this.#findings.count,
      worst: worst && { anomaly: worst, fault: this.#faultBefore(worst) },
      faults,
      effects: this.#effects.effectsOf(faults, this.#begun?.nodes ?? [], this.#begun?.sessionTimeoutMs),
      crashes: this.#crashes,
      undecided: this.#undecided,
      replicationFactors: [...this.#replicationFactors.values()],
    }
    return {
      ...evidence,
      ...judgeRun(evidence),
      anomalies: this.#findings.all(),
      lostRecords: this.#findings.lostRecords,
      offsetCommits: this.#groups.commits,
      adminCalls: this.#calls.size,
      adminResources: changedResources([...this.#calls.keys()]),
      records: { ...this.#counts },
      transactions: this.#transactions.counts,
      mixed: this.#mixed,
      longestMs: this.#downtime.longestMs,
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
    const mayLag = this.#begun?.acks === 1 && event.isSettled !== true
    let unread = 0
    for (const [partition, range] of event.ends.entries()) {
      if (range === null) continue
      const [start, end] = range
      if (mayLag) unread += this.#partition(partition).forgetAcknowledgedFrom(end)
      this.#counts.kept += this.#partition(partition).finish(start, end, line)
    }
    if (unread > 0)
      this.#undecided.push(
        `The final read did not wait for the high watermarks, so ${plural(unread, 'acknowledged record')} beyond them may be lost or stored.`,
      )
    for (const { kind, operation } of checkAdministration([...this.#calls.keys()])) {
      const text = `${kind}: ${describeOperation(operation)}`
      const anomaly = { kind: 'admin', topic: operation.name, partition: -1, offset: -1, text } as const
      if (kind !== 'undecided') this.#addAnomaly(anomaly, this.#calls.get(operation) ?? line)
      else
        this.#undecided.push(
          `Too many admin calls on "${operation.name}" overlap to decide whether they are linearizable.`,
        )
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
