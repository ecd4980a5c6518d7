/** Executes a query over the records that the caller supplies, and returns the result rows. */
import { aggregates } from '../../sql/aggregates.ts'
import { compile, type Compute, type FieldUse, type Row, type Scope, type SqlRecord, truth } from '../../sql/compile.ts'
import { Elements } from './elements.ts'
import { Groups } from './groups.ts'
import { JoinedRecords } from './joined-records.ts'
import { missingFieldsText } from '../../sql/missing-fields.ts'
import { type Expression, type Item, type Query, type Source, SqlError } from '../../sql/syntax.ts'
import { isContainer, keyOf, order, type Value } from '../../sql/values.ts'

/** A result row, keyed by column name. */
export type ResultRow = Readonly<Record<string, Value>>

interface Result {
  readonly row: ResultRow
  /** The values of the `order by` expressions. */
  readonly sort: readonly Value[]
}

/** A sorted query with a limit buffers up to this many times the limit before it discards rows. */
const keptPerLimit = 4
const leastKept = 1000

/** The state of one query execution. */
export class QueryRun {
  readonly #query: Query
  readonly #follows: boolean
  readonly #joined: JoinedRecords | undefined
  readonly #elements: Elements
  readonly #where: (row: Row) => boolean | null
  readonly #groups: Groups | undefined
  readonly #having: (row: Row) => boolean | null
  readonly #columns: readonly { readonly name: string; readonly of: Compute | undefined }[]
  readonly #sort: readonly Compute[]
  readonly #seen = new Set<string>()
  readonly #fields = new Map<string, FieldUse>()
  #lastValue: Value = null
  #results: Result[] = []
  #taken = 0

  /** Compiles a query. `follows` is true for a continuous query. Throws SqlError. */
  constructor(query: Query, follows: boolean, nowMs: number) {
    const { source, join, where, groupBy, having, items, orderBy } = query
    this.#query = query
    this.#follows = follows
    const sources: readonly Source[] = join === undefined ? [source] : [source, join.source]
    const tableScope: Scope = { sources: sources.map(({ name }) => name), nowMs, fields: this.#fields }
    this.#joined = join && new JoinedRecords(join, tableScope)
    this.#elements = new Elements(query, tableScope)
    const scope = this.#elements.scope
    const [firstOrder] = orderBy
    if (follows && firstOrder !== undefined)
      throw new SqlError(
        'A continuous query cannot use "order by", because its result is never complete.',
        firstOrder.of,
      )
    this.#where = where === undefined ? () => true : truth(compile(where, { ...scope, elementAt: undefined }))
    const resolve = (expression: Expression): Expression => itemFor(expression, items) ?? expression
    const results = [...items.flatMap(({ of }) => of ?? []), ...orderBy.map(({ of }) => of)]
    const isGrouped = groupBy.length > 0 || having !== undefined || results.some(hasAggregate)
    this.#groups = isGrouped ? new Groups(groupBy.map(resolve), scope) : undefined
    const resultScope = this.#groups?.resultScope ?? scope
    if (isGrouped && items.some(({ of }) => of === undefined))
      throw new SqlError('"*" cannot be used in a grouped query: list the columns instead.', source)
    this.#columns = items.map(({ name, of }) => ({ name, of: of && compile(of, resultScope) }))
    this.#having = having === undefined ? () => true : truth(compile(withItems(having, items), resultScope))
    this.#sort = orderBy.map(({ of }) => compile(resolve(of), resultScope))
  }

  /** Whether the query has reached its limit. */
  get isDone(): boolean {
    const limit = this.#limit
    return this.#taken >= limit || (this.#isStreaming && this.#taken + this.#results.length >= limit)
  }

  /** Number of rows to produce, including the rows that `offset` skips. */
  get #limit(): number {
    const { limit = Infinity, offset } = this.#query
    return limit + offset
  }

  /** Whether rows can be emitted immediately, because the query neither groups nor sorts. */
  get #isStreaming(): boolean {
    return this.#groups === undefined && this.#sort.length === 0
  }

  get hasWindows(): boolean {
    return this.#groups?.hasWindows === true
  }

  /** Number of records that arrived after their window was closed. */
  get late(): number {
    return this.#groups?.late ?? 0
  }

  /** Warnings about possible mistakes in the query or the data. */
  get doubts(): readonly string[] {
    const missing = missingFieldsText(this.#fields, this.#lastValue) ?? []
    return [missing, this.#elements.doubts, this.#groups?.doubts ?? []].flat()
  }

  /** Adds a record of the joined topic. */
  addJoined(record: SqlRecord): void {
    this.#joined?.add(record)
  }

  add(record: SqlRecord): void {
    if (record.value !== null) this.#lastValue = record.value
    for (const other of this.#joined?.matches(record) ?? [undefined]) {
      const joined: Row = { records: other === undefined ? [record] : [record, other] }
      for (const expanded of this.#elements.of(joined)) {
        if (this.#where(expanded) !== true) continue
        for (const row of this.#elements.inColumns(expanded))
          if (this.#groups === undefined) this.#result(row)
          else this.#groups.add(row, record.time)
      }
    }
  }

  #result(row: Row): void {
    if (this.#having(row) !== true) return
    const columns = this.#columns.flatMap(({ name, of }) =>
      of === undefined
        ? Object.entries({ ...allFields(row), ...this.#elements.named(row) })
        : [[name, of(row)] as const],
    )
    const result = { row: Object.fromEntries(columns), sort: this.#sort.map((compute) => compute(row)) }
    if (this.#query.isDistinct) {
      const key = keyOf(result.row)
      if (this.#seen.has(key)) return
      this.#seen.add(key)
    }
    this.#results.push(result)
    const limit = this.#limit
    if (this.#sort.length > 0 && this.#results.length > Math.max(leastKept, limit * keptPerLimit)) this.#cut(limit)
  }

  #cut(limit: number): void {
    const { orderBy } = this.#query
    this.#results.sort((a, b) => {
      for (const [index, { isDescending }] of orderBy.entries()) {
        const difference = order(a.sort[index] ?? null, b.sort[index] ?? null)
        if (difference !== 0) return isDescending ? -difference : difference
      }
      return 0
    })
    if (this.#results.length > limit) this.#results.length = limit
  }

  /** Returns the rows that are complete. A continuous query also returns the groups that have changed. */
  take(): readonly ResultRow[] {
    if (!this.#isStreaming && !this.#follows) return []
    if (this.#groups !== undefined && !this.hasWindows) for (const row of this.#groups.changed()) this.#result(row)
    return this.#takeResults()
  }

  /** Rows of the windows that ended before `time`. */
  close(time: number): readonly ResultRow[] {
    for (const row of this.#groups?.close(time) ?? []) this.#result(row)
    return this.#takeResults()
  }

  /** Returns the remaining rows after all records have been added. */
  finish(): readonly ResultRow[] {
    for (const row of this.#groups?.all() ?? []) this.#result(row)
    if (this.#sort.length > 0) this.#cut(this.#limit)
    return this.#takeResults()
  }

  #takeResults(): readonly ResultRow[] {
    const rows = this.#results.slice(0, this.#limit - this.#taken).map(({ row }) => row)
    const left = Math.max(0, this.#query.offset - this.#taken)
    this.#results = []
    this.#taken += rows.length
    return rows.slice(left)
  }
}

/** Resolves a reference to a column by position or alias, as in `order by 2` or `group by minute`. */
function itemFor(expression: Expression, items: readonly Item[]): Expression | undefined {
  if (expression.kind === 'value' && typeof expression.value === 'number') {
    const item = items[expression.value - 1]
    if (item?.of === undefined) throw new SqlError(`There is no column ${expression.value}.`, expression)
    return item.of
  }
  if (expression.kind !== 'path' || expression.parts.length !== 1) return undefined
  return items.find(({ name, of }) => name === expression.parts[0] && of !== undefined)?.of
}

/** Replaces column aliases in an expression with their definitions, except inside aggregate arguments. */
function withItems(expression: Expression, items: readonly Item[]): Expression {
  const replaced = (part: unknown): unknown => {
    if (typeof part !== 'object' || part === null) return part
    if (Array.isArray(part)) return part.map(replaced)
    const { kind, name = '' } = part as { readonly kind?: string; readonly name?: string }
    if (kind === 'call' && name in aggregates) return part
    const item = kind === 'path' ? itemFor(part as Expression, items) : undefined
    return item ?? Object.fromEntries(Object.entries(part).map(([key, value]) => [key, replaced(value)]))
  }
  return replaced(expression) as Expression
}

/** Returns whether an expression contains an aggregate function. */
function hasAggregate(part: unknown): boolean {
  if (typeof part !== 'object' || part === null) return false
  const { kind, name = '' } = part as { readonly kind?: string; readonly name?: string }
  return (kind === 'call' && name in aggregates) || Object.values(part).some(hasAggregate)
}

/** Expands `*` to the fields of the value, or to the value itself if it is not an object. */
function allFields({ records }: Row): ResultRow {
  const [first, second] = records.map((record): ResultRow => {
    const value = record?.value ?? null
    if (isContainer(value) && !Array.isArray(value)) return value as ResultRow
    return record === null ? {} : { value }
  })
  return { ...second, ...first }
}
