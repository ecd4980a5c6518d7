/** The anomalies that a history can reveal. */
import type { Offset } from '../../../common/ids.ts'

/** The kinds of anomalies, worst first, with their descriptions for users. */
export const anomalyKinds = {
  lost: 'acknowledged, but missing at the end',
  doubled: 'stored at two offsets',
  reordered: 'stored after a later record of the same producer',
  changed: 'an offset whose record has changed',
  misplaced: 'not at the acknowledged offset',
  foreign: 'read, although it was never sent or was rejected',
  gap: 'offsets that a reader did not receive',
  back: 'a high watermark that decreased',
  exposed: 'read beyond the high watermark of the same response',
  shrunk: 'a log that was truncated below previously visible records',
  leaders: 'two leaders in one leader epoch',
  torn: 'a transaction that is only partly visible',
  aborted: 'read, but its transaction was not committed',
  offset: 'a committed offset that its group has lost',
  sequence: 'the brokers lost the sequence number of a producer',
  admin: 'a result of an admin call that no order of the calls explains',
  stalled: 'a partition that made no progress although its replicas were healthy',
  outage: 'a client that made no progress for longer than --max-outage',
} as const

/** A kind of anomaly. */
export type AnomalyKind = keyof typeof anomalyKinds

/** Anomalies that only Samsa guarantees to avoid. Kafka may read records after it has sampled the high watermark. */
export const samsaOnlyAnomalies: ReadonlySet<AnomalyKind> = new Set(['exposed'])

/** An anomaly. Consecutive records with the same problem are reported as one. */
export interface Anomaly {
  readonly kind: AnomalyKind
  readonly partition: number
  /** The number of affected records or offsets. */
  readonly count: number
  /** A description of the records and offsets. */
  readonly what: string
  /** The lines of the history that prove the anomaly, in ascending order and counted from 1. */
  readonly lines: readonly number[]
}

/** Sorts anomalies by severity, and then by their first evidence. */
export function worstFirst(anomalies: readonly Anomaly[]): readonly Anomaly[] {
  const rankOf = ({ kind }: Anomaly): number => Object.keys(anomalyKinds).indexOf(kind)
  return anomalies.toSorted((a, b) => rankOf(a) - rankOf(b) || (a.lines[0] ?? 0) - (b.lines[0] ?? 0))
}

/** A problem with one record or offset. */
export interface Finding {
  readonly kind: AnomalyKind
  /** The topic, unless it is the main topic of the run. */
  readonly topic?: string
  readonly partition: number
  /** The producer of the record; negative if the finding is not about a producer's record. */
  readonly producer: number
  /** The record's number, or the offset if `producer` is negative. Consecutive values are merged into one anomaly. */
  readonly place: number
  /** The actual or expected offset, or -1. */
  readonly offset: Offset
  /** The text that follows the record's name in the description. */
  readonly text: string
  readonly lines: readonly number[]
}

interface Row {
  readonly first: Finding
  last: Finding
  count: number
}

/** The maximum number of anomalies that are kept. Additional anomalies are only counted. */
const maxRows = 200

/** Combines consecutive findings into anomalies. */
export class Findings {
  readonly #rows: Row[] = []
  readonly #open = new Map<string, Row>()
  #omitted = 0
  /** The number of lost records, including the records of anomalies that were not kept. */
  lostRecords = 0
  /** The kinds of anomalies that are not reported. */
  ignored: ReadonlySet<AnomalyKind> = new Set()

  /** The number of anomalies, including those that were not kept. */
  get count(): number {
    return this.#rows.length + this.#omitted
  }

  add(finding: Finding): void {
    if (this.ignored.has(finding.kind)) return
    const key = `${finding.kind} ${finding.topic ?? ''} ${finding.partition} ${finding.producer}`
    const row = this.#open.get(key)
    if (finding.kind === 'lost' && finding.place !== row?.last.place) this.lostRecords++
    if (row !== undefined && (finding.place === row.last.place + 1 || finding.place === row.last.place)) {
      if (finding.place > row.last.place) row.count++
      row.last = finding
      return
    }
    const newRow = { first: finding, last: finding, count: 1 }
    this.#open.set(key, newRow)
    // Losses are found last, and must not be crowded out by milder anomalies.
    if (this.#rows.length < maxRows || this.#rows.every(({ first }) => first.kind !== finding.kind))
      this.#rows.push(newRow)
    else this.#omitted++
  }

  /** Returns the anomalies in the order in which they were found. */
  all(): readonly Anomaly[] {
    return this.#rows.map(({ first, last, count }) => ({
      kind: first.kind,
      partition: first.partition,
      count,
      what: describe(first, last, count),
      lines: [...new Set([...first.lines, ...last.lines])].filter((line) => line > 0).sort((a, b) => a - b),
    }))
  }
}

function describe(first: Finding, last: Finding, count: number): string {
  const suffix = first.partition < 0 ? '' : `/${first.partition}`
  const where = first.topic === undefined ? `partition ${first.partition}` : `${first.topic}${suffix}`
  const range = (one: number, other: number): string => (one === other ? String(one) : `${one} to ${other}`)
  if (first.producer < 0) {
    if (count === 1) return `${where}: ${first.text}`
    return `${where}: ${first.text} (the first of ${count} in a row, up to ${last.place})`
  }
  const subject = `${where}: ${count === 1 ? 'record' : `${count} records,`} ${range(first.place, last.place)} of producer ${first.producer}`
  return count === 1 ? `${subject} ${first.text}` : `${subject}; the first ${first.text}`
}
