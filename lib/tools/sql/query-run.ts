/** Executes a query over stored records, which the caller supplies. */
import type { Row, SqlRecord } from '../../sql/rows.ts'
import { expressionsIn, type Query } from '../../sql/syntax.ts'
import { CompiledQuery, type ResultRow } from './compiled-query.ts'
import { Groups } from './groups.ts'
import { JoinedRecords } from './joined-records.ts'
import { LatestRecords } from './latest-records.ts'
import { Results } from './results.ts'

/** The state of one query execution. */
export class QueryRun {
  readonly compiled: CompiledQuery
  readonly #table: LatestRecords | undefined
  /** Whether `where` reads only the key, so that the rows of other keys need not be kept. */
  readonly #isLookup: boolean
  readonly #joined: readonly JoinedRecords[]
  readonly #groups: Groups | undefined
  readonly #results: Results
  readonly #checkMemory: () => void

  /** Compiles a query. `checkMemory` is called for each row, and throws to stop the query. Throws SqlError. */
  constructor(query: Query, nowMs: number, checkMemory: () => void = () => undefined) {
    const compiled = new CompiledQuery(query, nowMs)
    this.compiled = compiled
    // `order by` can add aggregates, so it is compiled before the first group is created.
    this.#results = new Results(compiled)
    this.#table = query.source.isTable ? new LatestRecords() : undefined
    this.#isLookup =
      query.since === undefined &&
      query.unnests.length === 0 &&
      expressionsIn([query.items, query.groupBy, query.orderBy]).every(
        (part) => part.kind !== 'call' || part.name !== 'unnest',
      ) &&
      expressionsIn(query.where).every((part) => part.kind !== 'path' || part.parts[0] === '_key')
    this.#joined = compiled.joins.map((join) => new JoinedRecords(join))
    this.#groups = compiled.grouping && new Groups(compiled.grouping)
    this.#checkMemory = checkMemory
  }

  /** Whether the query has reached its limit. */
  get isDone(): boolean {
    return this.#results.isFull
  }

  /** Adds a record of a joined topic. All of them must be added before the first call of `add`. */
  addJoined(given: SqlRecord, side = 1): void {
    this.#checkMemory()
    const record = this.compiled.admit(side, given)
    if (record !== undefined) this.#joined[side - 1]?.add(record)
  }

  add(given: SqlRecord): void {
    this.#checkMemory()
    const record = this.compiled.admit(0, given)
    if (record === undefined) return
    if (this.#table === undefined) this.#join([record])
    else if (this.#isLookup) this.compiled.expand([record], () => this.#table?.add(record))
    else this.#table.add(record)
  }

  #join(records: Row['records']): void {
    const joined = this.#joined[records.length - 1]
    if (joined === undefined) return this.compiled.expand(records, this.#addRow)
    for (const other of joined.matches(records)) this.#join([...records, other])
  }

  readonly #addRow = (row: Row): void => {
    this.#checkMemory()
    const target = this.#groups ?? this.#results
    target.add(row)
  }

  /** Returns the rows that are complete. */
  take(): readonly ResultRow[] {
    return this.compiled.query.orderBy.length > 0 ? [] : this.#results.take()
  }

  /** Returns the remaining rows after all records have been added. */
  finish(): readonly ResultRow[] {
    for (const record of this.#table?.rows() ?? []) this.#join([record])
    for (const row of this.#groups?.rows() ?? []) {
      this.#checkMemory()
      this.#results.add(row)
    }
    return this.#results.take()
  }
}
