/**
 * Checks a chain of read-process-write stages. Every stage copies each partition of the run's topic record by record. A
 * read_committed consumer of a stage's output must therefore receive records 0, 1, 2 and so on of each partition, and
 * either all records of a transaction or none.
 */
import type { AnomalyKind, Findings } from './anomaly.ts'
import { type CopiesEvent, finalReader, type TransactionEvent, type TransactionStateEvent } from './events.ts'

/** The numbers of transactions, by outcome. */
export interface TransactionCounts {
  readonly committed: number
  readonly aborted: number
  /** Transactions without a confirmed outcome, because the processor was killed or fenced. */
  readonly unknown: number
}

interface Transaction {
  readonly event: TransactionEvent
  readonly line: number
  readonly size: number
  state: TransactionStateEvent['state'] | 'open'
  stateLine: number
  /** The line at which a record of the transaction was first read. */
  readLine: number
  /** The number of the transaction's records that were present at the end. */
  kept: number
}

/** The progress of one reader in one partition of a stage. */
interface Progress {
  /** The next record that is expected. */
  next: number
  /** The records before `next` that were not received. */
  readonly missing: Set<number>
  line: number
}

/** The checker for the transactions of one history. */
export class TransactionChecker {
  readonly #findings: Findings
  readonly #transactions = new Map<number, Transaction>()
  readonly #progress = new Map<string, Progress>()

  constructor(findings: Findings) {
    this.#findings = findings
  }

  /** The transaction counts so far. */
  get counts(): TransactionCounts {
    const counts = { committed: 0, aborted: 0, unknown: 0 }
    for (const { state } of this.#transactions.values())
      counts[state === 'committed' || state === 'aborted' ? state : 'unknown']++
    return counts
  }

  /** Registers the records that were assigned to a transaction. */
  begun(event: TransactionEvent, line: number): void {
    const size = event.copies.reduce((sum, [, , count]) => sum + count, 0)
    this.#transactions.set(event.id, { event, line, size, state: 'open', stateLine: line, readLine: 0, kept: 0 })
  }

  /** Records that a commit was requested, or that an outcome was confirmed. */
  changed({ id, state }: TransactionStateEvent, line: number): void {
    const transaction = this.#transactions.get(id)
    if (transaction === undefined) return
    transaction.state = state
    transaction.stateLine = line
  }

  /** Checks committed records that a reader has received. */
  read(event: CopiesEvent, line: number): void {
    const { reader, stage, partition, runs } = event
    const progress = this.#progressOf(reader, stage, partition)
    for (const [offset, id, first, count] of runs) {
      const transaction = this.#transactions.get(id)
      if (transaction === undefined) {
        this.#report('foreign', event, first, `at offset ${offset} does not belong to any transaction of this run`, [
          line,
        ])
        continue
      }
      transaction.readLine ||= line
      if (reader === finalReader) transaction.kept += count
      if (transaction.state === 'open' || transaction.state === 'aborted')
        this.#report('aborted', event, first, `was read at offset ${offset} (transaction ${id})`, [
          transaction.line,
          transaction.stateLine,
          line,
        ])
      for (let copy = first; copy < first + count; copy++) {
        if (copy === progress.next) progress.next++
        else if (copy > progress.next) {
          for (; progress.next < copy; progress.next++) progress.missing.add(progress.next)
          progress.next++
        } else {
          const kind = progress.missing.delete(copy) ? 'reordered' : 'doubled'
          const text = kind === 'doubled' ? 'was received again' : 'was received after later records'
          this.#report(kind, event, copy, `${text}, at offset ${offset + copy - first} (transaction ${id})`, [line])
        }
      }
    }
    progress.line = line
  }

  /** Runs the checks that require the final reader to have read every stage to its end. */
  finish(line: number): void {
    for (const [key, { missing, line: lastLine }] of this.#progress) {
      const [reader = '', stage, partition] = key.split(' ')
      const where = { reader, stage: Number(stage), partition: Number(partition) }
      for (const copy of [...missing].sort((a, b) => a - b))
        this.#report('lost', where, copy, 'is missing, but later records are present', [lastLine])
    }
    for (const { event, size, state, kept, readLine, line: startLine, stateLine } of this.#transactions.values()) {
      if (kept === size || (kept === 0 && state !== 'committed' && readLine === 0)) continue
      const [partition, first] = event.copies[0] ?? [0, 0]
      const where = { reader: finalReader, stage: event.stage, partition }
      const text = `begins transaction ${event.id} (${state}), of which ${kept} of ${size} records are present`
      this.#report(kept === 0 ? 'lost' : 'torn', where, first, text, [startLine, stateLine, readLine, line])
    }
  }

  #progressOf(reader: string, stage: number, partition: number): Progress {
    const key = `${reader} ${stage} ${partition}`
    let progress = this.#progress.get(key)
    if (progress === undefined) this.#progress.set(key, (progress = { next: 0, missing: new Set(), line: 0 }))
    return progress
  }

  #report(
    kind: AnomalyKind,
    { reader, stage, partition }: Pick<CopiesEvent, 'reader' | 'stage' | 'partition'>,
    copy: number,
    text: string,
    lines: readonly number[],
  ): void {
    const what = `stage ${stage}, read by ${reader}: the copy of record ${copy} ${text}`
    this.#findings.add({ kind, partition, producer: -1 - stage, place: copy, offset: -1, text: what, lines })
  }
}
