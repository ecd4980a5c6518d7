/** Applies `distinct`, `order by`, `limit` and `offset` to the rows that `samsa sql` prints. */
import { keyOf, order, typed } from '../../sql/comparison.ts'
import type { Compute, Row } from '../../sql/rows.ts'
import { type Query, SqlError } from '../../sql/syntax.ts'
import type { Value } from '../../values/value.ts'
import { typeWatcher } from '../../sql/warnings.ts'
import type { CompiledQuery, ResultRow } from './compiled-query.ts'

interface Result {
  readonly row: ResultRow
  /** The values of the `order by` expressions. */
  readonly sort: readonly Value[]
}

/** A sorted query with a limit buffers up to this many times the limit before it discards rows. */
const keptPerLimit = 4
const leastKept = 1000

/** The result rows that have not been printed yet. */
export class Results {
  readonly #compiled: CompiledQuery
  readonly #query: Query
  readonly #sort: readonly Compute[]
  /** Number of rows to produce, including the rows that `offset` skips. */
  readonly #limit: number
  readonly #seen = new Set<string>()
  readonly #watchers: readonly ((row: ResultRow) => void)[]
  #results: Result[] = []
  #taken = 0

  /** Compiles the clauses. Throws SqlError. */
  constructor(compiled: CompiledQuery) {
    const { query, observations } = compiled
    this.#compiled = compiled
    this.#query = query
    if (query.partitionBy !== undefined)
      throw new SqlError(
        '"partition by" sets the keys of an output topic, so it needs "create stream".',
        query.spans.partition,
      )
    this.#limit = (query.limit ?? Infinity) + query.offset
    this.#sort = query.orderBy.map(({ of }) => {
      const [compute, watch] = [compiled.compileOverResult(of), typeWatcher(observations, '"order by"', 'sorted')]
      return (row) => watch(typed(compute(row)))
    })
    this.#watchers = query.items.map(({ name }) => {
      const watch = typeWatcher(observations, '"distinct"', 'grouped')
      return (row) => void watch(row[name] ?? null)
    })
  }

  /** Whether further rows cannot change the result. */
  get isFull(): boolean {
    return this.#taken + (this.#sort.length === 0 ? this.#results.length : 0) >= this.#limit
  }

  add(source: Row): void {
    const row = this.isFull ? undefined : this.#compiled.resultOf(source)
    if (row === undefined) return
    if (this.#query.isDistinct) {
      for (const watch of this.#watchers) watch(row)
      const key = keyOf(row)
      if (this.#seen.has(key)) return
      this.#seen.add(key)
    }
    this.#results.push({ row, sort: this.#sort.map((compute) => compute(source)) })
    if (this.#results.length > Math.max(leastKept, this.#limit * keptPerLimit)) this.#cut(this.#limit)
  }

  #cut(limit: number): void {
    const { orderBy } = this.#query
    this.#results.sort((a, b) => {
      for (let index = 0; index < orderBy.length; index++) {
        const difference = order(a.sort[index] ?? null, b.sort[index] ?? null)
        if (difference !== 0) return orderBy[index]?.isDescending === true ? -difference : difference
      }
      return 0
    })
    if (this.#results.length > limit) this.#results.length = limit
  }

  /** Removes and returns the rows. A sorted query must call this only after its last row. */
  take(): readonly ResultRow[] {
    if (this.#sort.length > 0) this.#cut(this.#limit)
    const rows = this.#results.slice(Math.max(0, this.#query.offset - this.#taken)).map(({ row }) => row)
    this.#taken += this.#results.length
    this.#results = []
    return rows
  }
}
