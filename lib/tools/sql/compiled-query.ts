/** Compiles the clauses of a query. Stored, continuous and persistent queries all evaluate them through this class. */
import { parseTime } from '../../common/time-text.ts'
import { aggregates } from '../../sql/aggregates.ts'
import { compile, compileCopy, condition } from '../../sql/compile.ts'
import { type FieldReference, referencesIn, typeCheck } from '../../sql/field-uses.ts'
import { missingFieldsText } from '../../sql/missing-fields.ts'
import { type Compute, type Row, type Scope, type SqlRecord, storedKeyOf } from '../../sql/rows.ts'
import {
  callsIn,
  type Expression,
  type Item,
  meaningOf,
  type Query,
  type Source,
  sourcesOf,
  SqlError,
} from '../../sql/syntax.ts'
import { isContainer, type Value } from '../../values/value.ts'
import { timeOf } from '../../sql/values.ts'
import { isUnavailable, unavailableText } from '../../values/unavailable.ts'
import {
  newObservations,
  type Observations,
  problemTexts,
  type Report,
  reporter,
  unavailableRemedy,
} from '../../sql/warnings.ts'
import { Elements } from './elements.ts'
import { Grouping } from './grouping.ts'
import { type CompiledJoin, compileJoin, type Side } from './join-condition.ts'

/** A result row, keyed by column name. */
export type ResultRow = Readonly<Record<string, Value>>

type Admit = (record: SqlRecord) => SqlRecord | undefined

/** The stateless parts of a query. */
export class CompiledQuery {
  readonly query: Query
  readonly observations: Observations
  readonly joins: readonly CompiledJoin[]
  readonly grouping: Grouping | undefined
  /** The time of `since`, or -Infinity. */
  readonly #sinceMs: number
  readonly #admit: readonly Admit[]
  readonly #elements: Elements
  readonly #resultScope: Scope
  readonly #where: (row: Row) => boolean | null
  readonly #having: (row: Row) => boolean | null
  readonly #columns: readonly { readonly name: string; readonly of: Compute | undefined }[]
  readonly #typeChecks: readonly ReturnType<typeof typeCheck>[]
  /** Undefined if a reader of the result has seen every earlier state of a row, and can keep an omitted value. */
  readonly #reportOmitted: Report | undefined
  #lastValue: Value = null

  /** Compiles a query. Throws SqlError. */
  constructor(query: Query, nowMs: number, onWarning?: Observations['onWarning']) {
    const { source, joins, where, groupBy, having, items, orderBy } = query
    this.query = query
    this.observations = newObservations(onWarning)
    this.#sinceMs = sinceOf(query, nowMs)
    const sources = sourcesOf(query)
    const tableScope: Scope = { sources: sources.map(({ name }) => name), nowMs, observations: this.observations }
    this.#admit = sources.map((topic) => admission(topic, tableScope))
    this.joins = joins.map((join, index) => compileJoin(join, index + 1, tableScope))
    this.#elements = new Elements(query, tableScope)
    const { scope } = this.#elements
    this.#where = where === undefined ? () => true : condition(where, { ...scope, elementAt: undefined })
    const hasAggregate = callsIn([items, orderBy]).some(({ name }) => Object.hasOwn(aggregates, name))
    const isGrouped = groupBy.length > 0 || having !== undefined || hasAggregate
    this.grouping = isGrouped
      ? new Grouping(
          groupBy.map((key) => itemFor(key, items) ?? key),
          scope,
        )
      : undefined
    this.#resultScope = this.grouping?.resultScope ?? scope
    if (isGrouped && items.some(({ of }) => of === undefined))
      throw new SqlError('"*" cannot be used in a grouped query: list the columns instead.', source)
    this.#columns = items.map(({ name, of }) => ({
      name,
      of: of && (isGrouped || query.isDistinct ? compile : column)(of, this.#resultScope),
    }))
    this.#having = having === undefined ? () => true : condition(withItems(having, items), this.#resultScope)
    if (query.emit === 'final' && this.grouping?.windows === undefined)
      throw new SqlError('"emit final" needs a window in "group by", such as tumble(1m).', query.spans.emit)
    this.#typeChecks = sources.map((_, side) => typeCheck(referencesOf(query), tableScope, side))
    if (where !== undefined || joins.length > 0 || query.partitionBy !== undefined)
      this.#reportOmitted = reporter(
        this.observations,
        `column {value} is unavailable in {n} row{|s} of the result. ${unavailableRemedy}`,
      )
    const repeated = items.find(({ name }, index) => items.findIndex((other) => other.name === name) < index)
    if (repeated !== undefined)
      reporter(
        this.observations,
        'several columns are named {value}, and the result has only the last one.',
      )(repeated.name)
  }

  /** Compiles an expression of `order by` or `partition by`, which may name a column. Throws SqlError. */
  compileOverResult(expression: Expression): Compute {
    return compile(itemFor(expression, this.query.items) ?? expression, this.#resultScope)
  }

  /** The expressions that form the key of an output record, unless it keeps the key of its input. */
  get keyExpressions(): readonly Expression[] {
    const { partitionBy, items } = this.query
    return partitionBy === undefined
      ? (this.grouping?.keyExpressions ?? [])
      : [itemFor(partitionBy, items) ?? partitionBy]
  }

  /** The oldest timestamp that the query needs to read in its first topic. */
  get firstTimestamp(): number {
    const { isTable, time } = this.query.source
    return isTable || time !== undefined ? -Infinity : this.#sinceMs
  }

  /** The warning about fields that have had no value so far. */
  get missingFields(): string | undefined {
    return missingFieldsText(this.observations.fields, this.#lastValue)
  }

  /** All warnings about possible mistakes in the query or the data. */
  get warnings(): readonly string[] {
    return [this.missingFields ?? [], problemTexts(this.observations)].flat()
  }

  /** Returns a record with its event time. A record that the query cannot use is reported, and gives undefined. */
  admit(side: Side, record: SqlRecord): SqlRecord | undefined {
    if (side === 0) this.#lastValue = record.value ?? this.#lastValue
    this.#typeChecks[side]?.(record.types)
    return this.#admit[side]?.(record)
  }

  /** Applies `since`, `unnest` and `where` to a record and its joined records, and visits the resulting rows. */
  expand(records: Row['records'], visit: (row: Row) => void): void {
    if ((records[0]?.time ?? 0) < this.#sinceMs) return
    for (const expanded of this.#elements.of({ records }))
      if (this.#where(expanded) === true) for (const row of this.#elements.inColumns(expanded)) visit(row)
  }

  /** Returns the columns of a row or group, or undefined if `having` rejects it. */
  resultOf(row: Row): ResultRow | undefined {
    if (this.#having(row) !== true) return undefined
    let result: Record<string, Value> = {}
    for (const { name, of } of this.#columns) {
      if (of === undefined) result = { ...result, ...allFields(row, this.joins), ...this.#elements.named(row) }
      else if (name === '__proto__') result = { ...result, [name]: of(row) }
      else result[name] = of(row)
    }
    if (this.#reportOmitted !== undefined)
      for (const name in result) if (isUnavailable(result[name])) this.#reportOmitted(name)
    return result
  }
}

/** Compiles a column of a row. A column that depends on only one field is unchanged if that field is unavailable. */
function column(expression: Expression, scope: Scope): Compute {
  const fields = new Set(referencesIn(expression, 'copied').map(({ path }) => meaningOf(path)))
  if (fields.size !== 1) return compile(expression, scope)
  let isOmitted = false
  const of = compileCopy(expression, { ...scope, onUnavailable: () => void (isOmitted = true) })
  return (row) => {
    isOmitted = false
    const value = of(row)
    return isOmitted ? unavailableText : value
  }
}

function referencesOf(query: Query): readonly FieldReference[] {
  const { items, where, groupBy, having, orderBy, joins, partitionBy, isDistinct } = query
  // A position that is out of range is reported when its clause is compiled.
  const resolved = (key: Expression): Expression | undefined =>
    key.kind === 'value' ? items[Number(key.value) - 1]?.of : (itemFor(key, items) ?? key)
  return [
    ...items.flatMap(({ of }) => referencesIn(of, isDistinct ? 'grouped' : 'copied')),
    ...[where, having && withItems(having, items)].flatMap((clause) => referencesIn(clause, 'computed')),
    ...groupBy.concat(partitionBy ?? []).flatMap((key) => referencesIn(resolved(key), 'grouped')),
    ...orderBy.flatMap(({ of }) => referencesIn(resolved(of), 'ordered')),
    ...joins.flatMap(({ left, right }) => [left, right].flatMap((side) => referencesIn(side, 'equated'))),
  ]
}

function sinceOf({ since }: Query, nowMs: number): number {
  if (since === undefined) return -Infinity
  const time = parseTime(since.text, nowMs) ?? NaN
  if (!Number.isNaN(time)) return time
  const expected = Number.isNaN(nowMs) ? 'an absolute time: write' : 'a time: write 1d or'
  throw new SqlError(`"${since.text}" is not ${expected} '2026-12-18 10:00'.`, since)
}

function admission({ name, topic, isTable, time }: Source, scope: Scope): Admit {
  const lacks = isTable ? 'a key' : 'a valid time for "time by"'
  const report = reporter(
    scope.observations,
    `skipped {n} record{|s} of "${topic}" without ${lacks}, first at offset {value}.`,
  )
  const skip: Admit = (record) => report(record.offset) ?? undefined
  if (isTable) return (record) => (storedKeyOf(record) === null ? skip(record) : record)
  if (time === undefined) return (record) => record
  const of = compile(time, { ...scope, sources: [name] })
  return (record) => {
    const ms = timeOf(of({ records: [record] }), NaN)?.getTime() ?? -1
    const { partition, offset, key, rawKey, value, message, types, headers } = record
    return ms < 0 ? skip(record) : { topic, partition, offset, time: ms, key, rawKey, value, message, types, headers }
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
    if (kind === 'call' && Object.hasOwn(aggregates, name)) return part
    const item = kind === 'path' ? itemFor(part as Expression, items) : undefined
    return item ?? Object.fromEntries(Object.entries(part).map(([key, value]) => [key, replaced(value)]))
  }
  return replaced(expression) as Expression
}

/** Expands `*` to the fields of the value, or to the value itself if it is not an object. */
function allFields({ records }: Row, joins: readonly CompiledJoin[]): ResultRow {
  const rows = records.map((record): ResultRow => {
    const value = record?.value ?? null
    if (isContainer(value) && !Array.isArray(value)) return value as ResultRow
    return record === null ? {} : { value }
  })
  return rows.reduce((earlier, joined, side) => {
    const hidden = Object.entries(joined).filter(([name]) => Object.hasOwn(earlier, name))
    const prefix = joins[side - 1]?.source.name
    return { ...joined, ...earlier, ...Object.fromEntries(hidden.map(([name, value]) => [`${prefix}.${name}`, value])) }
  })
}
