/** Converts rows to change events with Debezium's keys, envelopes and topic names. */
import { formatJson } from '../../../../values/json.ts'
import type { ConnectRecord, Data, Field, Part, Schema } from '../../types.ts'
import { quote, quoted, type TableName } from './catalog.ts'
import type { Cell, Column, RowChange } from './pgoutput.ts'
import { unavailableValue } from './placeholder.ts'
import { type ValueOptions, valueType, type ValueType } from './values.ts'
import { decimalName } from '../../schema-json.ts'

/** The origin of a change, which becomes part of an event's `source` field. */
export interface Origin {
  readonly snapshot: 'true' | 'false'
  /** The commit time in milliseconds since the Unix epoch. */
  readonly ts_ms: number
  readonly txId: number | null
  readonly lsn: number | null
}

/** The description of a table from which events are built. */
export interface EventTable extends TableName {
  /** The value of `topic.prefix`. */
  readonly prefix: string
  readonly database: string
  /** Whether `before` contains the whole row (replica identity FULL). */
  readonly isFull: boolean
  readonly columns: readonly Column[]
  /** The columns that form the record key. */
  readonly keys: readonly string[]
  /** Returns whether a column is included in event values. Key columns are always included in the record key. */
  readonly isIncluded: (column: string) => boolean
  /** Reports a value that a converter may not be able to represent. */
  readonly warn: (reason: string) => void
  /** Whether the converter writes a null array like an empty one. */
  readonly losesNullArrays: boolean
}

/** A changed row. The kind `r` is a row that was read by a snapshot. */
export type Row = Pick<RowChange, 'before' | 'after'> & { readonly kind: RowChange['kind'] | 'r' }

/** A record without a source position. */
export type ChangeEvent = Pick<ConnectRecord, 'topic' | 'key' | 'value'>

const text = { type: 'string' } as const
const number = { type: 'int64', optional: true } as const

const sourceSchema: Schema = {
  type: 'struct',
  name: 'io.debezium.connector.postgresql.Source',
  fields: [
    { ...text, field: 'connector' },
    { ...text, field: 'name' },
    { ...text, field: 'db' },
    { ...text, field: 'schema' },
    { ...text, field: 'table' },
    { ...text, field: 'snapshot' },
    { ...number, field: 'ts_ms' },
    { ...number, field: 'txId' },
    { ...number, field: 'lsn' },
  ],
}

/** The parts of a query that reads the values missing from a change. */
export interface MissingValues {
  readonly columns: readonly string[]
  readonly condition: string
  readonly values: readonly Cell[]
  /** Returns the complete row, given the query's result. */
  fill(fetched: readonly Cell[]): readonly Cell[]
}

/** A column together with its index in a row. */
interface IndexedColumn extends Column, ValueType {
  readonly index: number
}

type RowData = Readonly<Record<string, Data>>

/** Returns a table's topic. As in Debezium, characters that a topic name cannot contain become underscores. */
export function topicOf(prefix: string, { schema, table }: TableName): string {
  return topicOfName(prefix, `${schema}.${table}`)
}

/** Returns the topic of a captured name, which has the form SCHEMA.TABLE. */
export function topicOfName(prefix: string, name: string): string {
  return `${prefix}.${name}`.replace(/[^\w.-]/g, '_')
}

/** Builds the change events of one table. */
export class TableEvents {
  readonly #table: EventTable
  readonly #topic: string
  readonly #source: RowData
  readonly #columns: readonly IndexedColumn[]
  readonly #keys: readonly IndexedColumn[]
  /** The key columns that the server never sends, as a comma-separated list. */
  readonly #unknownKeys: string
  /** An error message if the server does not send all key columns of deleted rows. */
  readonly unsentKeys: string | undefined
  readonly #keySchema: Schema
  readonly #valueSchema: Schema
  /** The `source` field of the previous event, which the rows of one transaction share. */
  #last: { readonly origin: Origin; readonly source: RowData } | undefined

  constructor(eventTable: EventTable, options: ValueOptions) {
    const { prefix, database, schema, table, columns, keys, isIncluded } = eventTable
    const topic = topicOf(prefix, eventTable)
    const all = columns.map((column, index) => ({ ...column, index, ...valueType(column, options) }))
    const fieldOf = ({ name, schema }: IndexedColumn): Field => ({
      ...schema,
      optional: !keys.includes(name),
      field: name,
    })
    this.#table = eventTable
    this.#topic = topic
    this.#source = { connector: 'postgresql', name: prefix, db: database, schema, table }
    this.#columns = all.filter(({ name }) => isIncluded(name))
    this.#keys = keys.flatMap((key) => all.find(({ name }) => name === key) ?? [])
    this.#unknownKeys = keys.filter((key) => this.#keys.every(({ name }) => name !== key)).join(', ')
    const unsent = eventTable.isFull ? [] : this.#keys.filter(({ isIdentity }) => !isIdentity)
    this.unsentKeys =
      unsent.length === 0
        ? undefined
        : `PostgreSQL does not send ${unsent.map(({ name }) => name).join(', ')} for rows that are deleted or change their key: alter table ${quoted(eventTable)} replica identity full.`
    this.#keySchema = { type: 'struct', name: `${topic}.Key`, fields: this.#keys.map(fieldOf) }
    const row = { type: 'struct', optional: true, name: `${topic}.Value`, fields: this.#columns.map(fieldOf) } as const
    this.#valueSchema = {
      type: 'struct',
      name: `${topic}.Envelope`,
      version: 1,
      fields: [
        { ...row, field: 'before' },
        { ...row, field: 'after' },
        { ...sourceSchema, field: 'source' },
        { ...text, field: 'op' },
        { ...number, field: 'ts_ms' },
      ],
    }
  }

  /** Fills in the values that the server omitted from the new row but sent with the old row. */
  withOldValues(row: Row): Row {
    const { before, after } = row
    if (before === undefined || after?.includes(undefined) !== true) return row
    const { isFull, columns } = this.#table
    const complete = after.map((cell, index) =>
      cell === undefined && (isFull || columns[index]?.isIdentity) ? before[index] : cell,
    )
    return { ...row, after: complete }
  }

  /**
   * Returns a query for values that the server omitted but consumers need, or undefined if there are none. Consumers
   * need them if the row's key changed, if they may never have seen the row (`mayBeUnseen`), or if the type has no
   * placeholder.
   */
  queryFor({ before, after }: Row, mayBeUnseen: boolean): MissingValues | undefined {
    if (after?.includes(undefined) !== true) return undefined
    const isNew = mayBeUnseen || (before !== undefined && this.idOf(before) !== this.idOf(after))
    const missing = this.#columns.filter(
      (column) => after[column.index] === undefined && (isNew || unavailableValue(column.schema) === undefined),
    )
    const identity = this.#table.columns.flatMap(({ name, isIdentity }, index) =>
      isIdentity ? { name, value: after[index] ?? null } : [],
    )
    if (missing.length === 0 || identity.length === 0) return undefined
    const comparisons = identity.map(({ name }, index) => `${quote(name)} = $${index + 1}`)
    return {
      columns: missing.map(({ name }) => name),
      condition: comparisons.join(' and '),
      values: identity.map(({ value }) => value),
      fill: (fetched) =>
        after.map(
          (cell, index) =>
            cell ?? (cell === null ? null : fetched[missing.findIndex((column) => column.index === index)]),
        ),
    }
  }

  /**
   * Returns the events for a row. A key change becomes a delete and a create. Throws for an invalid value or unknown
   * key.
   */
  changes(row: Row, origin: Origin, now: number, hasTombstones: boolean): readonly ChangeEvent[] {
    if (this.#unknownKeys !== '')
      throw new Error(
        `PostgreSQL does not send ${this.#unknownKeys}, which the key of ${this.#topic} needs: set message.key.columns.`,
      )
    const before = row.before && this.#row(row.before)
    const after = row.after && this.#row(row.after)
    const isMoved =
      row.before !== undefined && row.after !== undefined && this.idOf(row.before) !== this.idOf(row.after)
    const changes: ChangeEvent[] = []
    if (row.before !== undefined && (row.kind === 'd' || isMoved)) {
      if (this.unsentKeys !== undefined) throw new Error(this.unsentKeys)
      const key = this.#keyOf(row.before)
      changes.push(this.#event('d', key, before, undefined, origin, now))
      if (hasTombstones && this.#keys.length > 0) changes.push({ topic: this.#topic, key, value: { data: null } })
    }
    if (row.after !== undefined)
      changes.push(
        this.#event(isMoved ? 'c' : row.kind, this.#keyOf(row.after), isMoved ? undefined : before, after, origin, now),
      )
    return changes
  }

  /** Returns the event for a truncated table. */
  truncation(origin: Origin, now: number): ChangeEvent {
    return this.#event('t', { data: null }, undefined, undefined, origin, now)
  }

  #event(
    op: string,
    key: Part,
    before: RowData | undefined,
    after: RowData | undefined,
    origin: Origin,
    now: number,
  ): ChangeEvent {
    if (this.#last?.origin !== origin) this.#last = { origin, source: { ...this.#source, ...origin } }
    const { source } = this.#last
    const data = { before: before ?? null, after: after ?? null, source, op, ts_ms: now }
    return { topic: this.#topic, key, value: { data, schema: this.#valueSchema } }
  }

  #row(cells: readonly Cell[]): RowData {
    return Object.fromEntries(this.#columns.map((column) => [column.name, this.#read(column, cells[column.index])]))
  }

  #keyOf(cells: readonly Cell[]): Part {
    if (this.#keys.length === 0) return { data: null }
    const data = Object.fromEntries(this.#keys.map((column) => [column.name, this.#read(column, cells[column.index])]))
    return { data, schema: this.#keySchema }
  }

  #read({ name, read, schema }: IndexedColumn, cell: Cell): Data {
    // Use null if the column's type has no placeholder. That happens only if the row has since been deleted, which a
    // later event reports.
    if (cell === undefined) return unavailableValue(schema) ?? null
    if (cell === null && schema.type === 'array' && this.#table.losesNullArrays)
      this.#table.warn(`${this.#topic} has null in column ${name}, which Protobuf writes as an empty array`)
    if (cell === null) return null
    if (schema.name === decimalName && !/\d$/.test(cell))
      this.#table.warn(
        `${this.#topic} has ${cell} in column ${name}, which JsonConverter writes as null. Set decimal.handling.mode=string to keep it.`,
      )
    if (schema.type === 'array' && cell.startsWith('['))
      this.#table.warn(
        `${this.#topic} has an array in column ${name} whose lower bound is not 1, and records omit that bound`,
      )
    try {
      return read(cell)
    } catch (cause) {
      throw new Error(`Column ${name} of ${this.#topic}: ${(cause as Error).message}`, { cause })
    }
  }

  /** Returns a string that uniquely identifies a row. */
  idOf(cells: readonly Cell[]): string {
    return formatJson(this.#keys.map(({ index }) => cells[index]))
  }
}
