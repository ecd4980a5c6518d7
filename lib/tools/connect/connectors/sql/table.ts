/**
 * A target table of the SQL sink: tracks its columns and builds multi-row statements. Identifiers are always quoted.
 */
import { significand } from '../../../../values/decimal.ts'
import { ConfigError, type Part, type Schema } from '../../types.ts'
import { isUnavailable } from '../../../../values/unavailable.ts'
import type { Cells } from './changes.ts'
import { columnType, type ColumnType, sqlType } from './columns.ts'
import { type Database, lockTimeoutSeconds, type SqlValue, type Statement } from './database.ts'
import { type Column, type Dialect, dialects } from './dialects.ts'
import { roundingTest } from './rounding.ts'
import type { UnitOf } from './times.ts'
import { type Convert, converterFor, unusedValue } from './values.ts'

/** A marker which means that a column keeps its current value. */
const unchanged: SqlValue = []

/** SQL values keyed by column name. */
export type Row = ReadonlyMap<string, SqlValue>

/** Returns whether two rows have the same columns, so that one statement can write both. */
export function hasSameShape(one: Row, other: Row): boolean {
  if (one.size !== other.size) return false
  const others = other.entries()
  for (const [name, value] of one) {
    const [otherName, otherValue] = others.next().value as [string, SqlValue]
    if (name !== otherName || (value === unchanged) !== (otherValue === unchanged)) return false
  }
  return true
}

/** The value of `insert.mode`. */
export type InsertMode = 'insert' | 'upsert' | 'update'

/** The sink's settings that affect a table. */
export interface TableOptions {
  readonly mayCreate: boolean
  readonly mayExtend: boolean
  /** Whether names are folded like unquoted identifiers, which PostgreSQL converts to lowercase. */
  readonly isUnquoted: boolean
  /** The maximum number of rows per statement. */
  readonly maxRows: number
  readonly unitsOf: (table: string, column: string) => UnitOf
  readonly warn: (text: string) => void
}

/** Row counts are powers of two up to this limit, so that the server has to prepare only a few distinct statements. */
const maxRows = 512
/** The maximum number of parameters per statement. SQLite has the lowest limit. */
const maxValues = 32_000
const maxDeletions = 64

interface KnownColumn extends Column {
  readonly convert: Convert
  readonly isRounded: ((value: string) => boolean) | undefined
}

/** The key types whose values are equal only if their parameters are. 1.0 and 1.00 are the same `numeric`. */
const exactKeys =
  /^((tiny|small|medium|big)?int(eger)?\b|text|character varying|varchar|char\(|uuid|bytea|varbinary|date$)/
const isFraction = (type: ColumnType): boolean => /^(double|fraction|decimal|shortDecimal)$/.test(type)

/** Builds the statements for one table. */
export class Table {
  readonly #database: Database
  readonly #dialect: Dialect
  readonly #options: TableOptions
  readonly #path: readonly string[]
  /** The quoted, qualified table name. */
  readonly name: string
  readonly #keys: readonly string[]
  /** The table's columns: undefined until first used, and empty if the table does not exist. */
  #columns: ReadonlyMap<string, KnownColumn> | undefined
  #hasInteractingRows = false
  #serials: readonly string[] = []
  #hasMoney = false
  readonly #needed = new Map<string, ColumnType>()
  /** The field schemas of the previous row. Most rows have the same schemas and need no new columns. */
  #schemas: readonly (Schema | undefined)[] = []

  /** `path` is the table name, optionally preceded by its schema. */
  constructor(database: Database, path: readonly string[], keys: readonly string[], options: TableOptions) {
    this.#database = database
    this.#dialect = dialects[database.kind]
    this.#options = options
    this.#path = path.map((part) => this.nameOf(part))
    this.name = this.#path.map((part) => this.#quote(part)).join('.')
    this.#keys = keys.map((key) => this.nameOf(key))
  }

  /** Returns the column name for a field. Throws if the name is too long. */
  nameOf(field: string): string {
    const isLowercase = this.#options.isUnquoted && this.#database.kind === 'postgresql'
    return this.#dialect.storedName(isLowercase ? field.toLowerCase() : field)
  }

  /** Records the columns and types that an upcoming row requires. */
  need(cells: Cells): void {
    let index = 0
    let isKnown = cells.size === this.#schemas.length
    for (const { schema } of cells.values()) isKnown &&= schema !== undefined && schema === this.#schemas[index++]
    if (isKnown) return
    for (const [field, cell] of cells) this.#needColumn(field, cell)
    this.#schemas = Array.from(cells.values(), ({ schema }) => schema)
  }

  /**
   * Records the column type that a field requires. The first value decides, but schemaless JSON may mix integers
   * and fractions.
   */
  #needColumn(field: string, { data, schema }: Part): void {
    const name = this.nameOf(field)
    const type = schema === undefined && isUnavailable(data) ? undefined : columnType(data, schema)
    const earlier = this.#needed.get(name)
    if (type === undefined || earlier === type) return
    if (earlier === undefined || (/^(smallint|integer)$/.test(earlier) && type === 'bigint'))
      this.#needed.set(name, type)
    else if (isFraction(type) && (this.#columns?.has(this.#fold(name)) === true || /int(eger)?$/.test(earlier)))
      this.#needed.set(name, this.#dialect.widen === undefined ? earlier : 'decimal')
  }

  /** Returns whether the effect of a change can depend on its order relative to the changes of other rows. */
  dependsOnOrder(row: Row | undefined): boolean {
    return (
      this.#hasInteractingRows || (row !== undefined && this.#serials.some((name) => (row.get(name) ?? null) === null))
    )
  }

  /**
   * Creates or alters the table as required, if the settings allow it. Throws if the table is missing and may not be
   * created.
   */
  async fit(): Promise<void> {
    const { mayCreate, mayExtend } = this.#options
    let columns = (this.#columns ??= await this.#read())
    const findMissing = () =>
      [...this.#needed].filter(([name, type]) => this.#isTooNarrow(columns.get(this.#fold(name)), type))
    // Reload the columns first, in case someone else has altered the table.
    if (findMissing().length > 0) columns = this.#columns = await this.#read()
    const missing = findMissing()
    if (columns.size === 0 && !mayCreate)
      throw new Error(`Table ${this.name} does not exist: create it, or set auto.create=true.`)
    if (missing.length === 0 || (columns.size > 0 && !mayExtend)) return
    this.#columns = undefined
    const definitions = missing.map(([name, type]) => `${this.#quote(name)} ${this.#typeOf(name, type)}`)
    if (columns.size === 0) {
      if (this.#keys.length > 0) definitions.push(`primary key (${this.#list(this.#keys)})`)
      await this.#database.run(`create table if not exists ${this.name} (${definitions.join(', ')})`)
    } else
      for (const [index, [name]] of missing.entries()) {
        const column = columns.get(this.#fold(name))
        // Only a decimal type holds every existing integer exactly.
        const change =
          column !== undefined
            ? (this.#dialect.widen?.(this.#quote(name), sqlType('decimal', this.#database.kind) + column.attributes) ??
              '')
            : `add ${definitions[index]}`
        // PostgreSQL gets a lock timeout for this statement only. MySQL's `lock_wait_timeout` does not affect row
        // locks, so it is set once for the whole connection.
        const timeout =
          this.#database.kind === 'postgresql' ? `set local lock_timeout = '${lockTimeoutSeconds}s'; ` : ''
        await this.#database.run(`${timeout}alter table ${this.name} ${change}`)
      }
    this.#columns = await this.#read()
  }

  /** Converts fields to SQL values for the table's columns. Throws if a value is invalid for its column. */
  convert(cells: Cells): Row {
    const row = new Map<string, SqlValue>()
    let size = 0
    for (const [field, cell] of cells) {
      const name = this.nameOf(field)
      const column = this.#columns?.get(this.#fold(name))
      const isKept = isUnavailable(cell.data)
      if (column?.isGenerated === true || (column === undefined && (isKept || cell.data === null))) continue
      if (column === undefined) throw new Error(this.#missingColumnMessage(name))
      if (row.has(name)) throw new Error(`Several fields map to column ${name} of ${this.name}: rename them`)
      try {
        const value = cell.data === null ? null : isKept ? unchanged : column.convert(cell)
        if (typeof value === 'string' && column.isRounded?.(value) === true)
          this.#options.warn(
            `column ${name} (${column.type}) of ${this.name} rounds values: give it a type with more digits`,
          )
        size += typeof value === 'string' || Buffer.isBuffer(value) ? value.length : 8
        row.set(name, value)
      } catch (error) {
        if (error instanceof ConfigError) throw error
        throw new Error(`Column ${name} (${column.type}) of ${this.name}: ${(error as Error).message}.`, {
          cause: error,
        })
      }
    }
    if (size > this.#database.maxBytes)
      throw new RangeError(`The row exceeds the server's limit of ${this.#database.maxBytes} bytes.`)
    return row
  }

  /** Whether the key is one text column, in which two spellings of a value are different rows. */
  get hasTextKey(): boolean {
    const [key = '', second] = this.#keys
    return second === undefined && /char|text/.test(this.#columns?.get(this.#fold(key))?.type ?? '')
  }

  /** Reads up to `limit` keys of a table with a text key. Without `among`, any keys are returned. */
  async readKeys(limit: number, among?: readonly string[]): Promise<readonly string[]> {
    const key = this.#list(this.#keys)
    const filter =
      among === undefined ? '' : ` where ${key} in (${among.map((_, at) => this.#dialect.parameter(at)).join()})`
    const { rows } = await this.#database.run(`select ${key} as k from ${this.name}${filter} limit ${limit}`, among)
    return rows.map((row) => String(row['k']))
  }

  /** Yields the statements that write rows which all have the same columns. */
  *writes(rows: readonly Row[], mode: InsertMode): Generator<Statement> {
    const all = [...(rows[0] ?? [])]
    const names = all.flatMap(([name, value]) => (value === unchanged ? [] : name))
    const kept = mode === 'upsert' ? all.flatMap(([name, value]) => (value === unchanged ? name : [])) : []
    const others = names.filter((name) => !this.#keys.includes(name))
    if (mode === 'update') {
      for (const row of rows)
        yield* this.#update(
          this.#keyOf(row),
          others.map((name) => [name, row.get(name) ?? null]),
        )
      return
    }
    const { overriding, replace } = this.#dialect
    const quoted = (name: string): string => this.#quote(name)
    const end = mode === 'insert' ? '' : replace(this.#keys.map(quoted), others.map(quoted), this.#hasOnlyExactKeys())
    const limit = Math.min(maxRows, this.#options.maxRows, maxValues / (names.length + kept.length * this.#keys.length))
    for (let start = 0; start < rows.length;) {
      const count = 2 ** Math.floor(Math.log2(Math.min(limit, this.#rowsThatFit(rows, start))))
      const values: SqlValue[] = []
      const tuples = rows.slice(start, (start += count)).map((row) => {
        const own = names.map((name) => this.#bind(values, name, row.get(name) ?? null))
        if (kept.length === 0) return `(${own.join()})`
        const key = this.#keyOf(row)
        return `(${[...own, ...kept.map((name) => this.#keptValue(name, key, values))].join()})`
      })
      yield {
        sql: `insert into ${this.name} (${this.#list([...names, ...kept])})${overriding} values ${tuples.join()}${end}`,
        values,
        ...(kept.length === 0 && { columns: names }),
      }
    }
  }

  /** Yields the statements that delete rows by key. */
  *deletions(keys: readonly (readonly SqlValue[])[]): Generator<Statement> {
    for (let start = 0; start < keys.length; start += maxDeletions) {
      const values: SqlValue[] = []
      const rows = keys.slice(start, start + maxDeletions).map((key) => `(${this.#isRow(key, values)})`)
      yield { sql: `delete from ${this.name} where ${rows.join(' or ')}`, values }
    }
  }

  /** Temporarily clears a row's unique values. `number` must differ between rows that are cleared together. */
  vacate(key: readonly SqlValue[], names: Iterable<string>, number: number): Iterable<Statement> {
    const changes = [...names].flatMap((name): readonly (readonly [string, SqlValue])[] => {
      const column = this.#columns?.get(this.#fold(name))
      if (column?.isUnique !== true || this.#keys.includes(name)) return []
      return [[name, column.isNullable ? null : unusedValue(column.type, number)]]
    })
    return this.#update(key, changes)
  }

  *#update(key: readonly SqlValue[], changes: readonly (readonly [string, SqlValue])[]): Generator<Statement> {
    if (changes.length === 0) return
    const values: SqlValue[] = []
    const all = changes.map(([name, value]) => `${this.#quote(name)} = ${this.#bind(values, name, value)}`)
    yield { sql: `update ${this.name} set ${all.join()} where ${this.#isRow(key, values)}`, values }
  }

  #keyOf(row: Row): readonly SqlValue[] {
    return this.#keys.map((name) => row.get(name) ?? null)
  }

  /** Returns how many rows from `start` fit into one statement. */
  #rowsThatFit(rows: readonly Row[], start: number): number {
    let size = 0
    for (let index = start; index < rows.length && index < start + maxRows; index++) {
      for (const value of rows[index]?.values() ?? [])
        size += typeof value === 'string' ? 3 * value.length : Buffer.isBuffer(value) ? value.length : 8
      if (size > this.#database.maxBytes) return Math.max(1, index - start)
    }
    return rows.length - start
  }

  async #read(): Promise<ReadonlyMap<string, KnownColumn>> {
    const { kind } = this.#database
    const [table = '', schema = null] = this.#path.toReversed()
    const { sql, values } = this.#dialect.columns(this.name, table, schema)
    const { rows } = await this.#database.run(sql, values)
    const columns = new Map(
      rows.map((row) => {
        const type = String(row['type']).toLowerCase()
        const column: KnownColumn = {
          type,
          isNullable: Boolean(row['isnullable']),
          isGenerated: Boolean(row['isgenerated']),
          isUnique: Boolean(row['isunique']),
          isLoose: Boolean(row['isloose']),
          isSerial: Boolean(row['isserial']),
          attributes: String(row['attributes']),
          convert: converterFor(kind, type, this.#options.unitsOf(table, String(row['name']))),
          isRounded: roundingTest(kind, type),
        }
        return [this.#fold(String(row['name'])), column]
      }),
    )
    const effects = this.#dialect.sideEffects(this.name, table, schema)
    const hasExactKeys = this.#keys.every((key) => exactKeys.test(columns.get(this.#fold(key))?.type ?? ''))
    this.#hasInteractingRows = !hasExactKeys || (await this.#database.run(effects.sql, effects.values)).rows.length > 0
    this.#serials = rows.flatMap((row) => (row['isserial'] ? String(row['name']) : []))
    this.#hasMoney = kind === 'postgresql' && [...columns.values()].some(({ type }) => type.startsWith('money'))
    return columns
  }

  /** Returns whether an insert can conflict only with the row that has exactly the same key. */
  #hasOnlyExactKeys(): boolean {
    // A unique index may cover only a part of a composite key.
    if (this.#keys.length > 1) return false
    const isKey = (name: string): boolean => this.#keys.some((key) => this.#fold(key) === name)
    return [...(this.#columns ?? [])].every(([name, { isUnique, isLoose }]) => (isKey(name) ? !isLoose : !isUnique))
  }

  #typeOf(name: string, type: ColumnType): string {
    const { kind } = this.#database
    if (!this.#keys.includes(name)) return sqlType(type, kind)
    const texts = this.#keys.filter((key) => this.#needed.get(key) === 'text').length
    // An index of MySQL or MariaDB holds 3,072 bytes. A character takes four, and any other key column at most 255.
    const length = Math.min(255, Math.floor((3072 - 255 * (this.#keys.length - texts)) / (4 * texts)))
    const keyText = type === 'text' ? this.#dialect.keyText(this.#database, length) : undefined
    const keyBytes = type === 'bytes' && kind === 'mysql' ? 'varbinary(255)' : undefined
    return `${keyText ?? keyBytes ?? sqlType(type, kind)} not null`
  }

  #missingColumnMessage(name: string): string {
    const hasLowercase = this.#columns?.has(name.toLowerCase()) === true
    const advice = hasLowercase ? 'set quote.sql.identifiers=never' : 'add it, or set auto.evolve=true'
    return `${this.name} has no column ${name}: ${advice}.`
  }

  #fold(name: string): string {
    return this.#dialect.ignoresCase ? name.toLowerCase() : name
  }

  #quote(name: string): string {
    const { mark } = this.#dialect
    return mark + name.replaceAll('\0', '').replaceAll(mark, mark + mark) + mark
  }

  #list(names: readonly string[]): string {
    return names.map((name) => this.#quote(name)).join(', ')
  }

  /** Appends a parameter and returns its placeholder. */
  #bind(values: SqlValue[], name: string, value: SqlValue): string {
    const placeholder = this.#dialect.parameter(values.push(value) - 1)
    const type = this.#hasMoney ? this.#columns?.get(name)?.type : undefined
    if (type?.startsWith('money') !== true) return placeholder
    // PostgreSQL parses `money` in the server's locale, where a dot may separate thousands.
    const isNumeric = (item: unknown): boolean =>
      Array.isArray(item) ? item.every(isNumeric) : typeof item !== 'string' || significand(item) !== undefined
    return isNumeric(value) ? `${placeholder}::${type.replace('money', 'numeric')}::${type}` : placeholder
  }

  #isRow(key: readonly SqlValue[], values: SqlValue[]): string {
    return this.#keys
      .map((name, index) => {
        const value = key[index] ?? null
        const quoted = this.#quote(name)
        const isLoose = this.#columns?.get(this.#fold(name))?.isLoose === true
        if (!isLoose) return `${quoted} = ${this.#bind(values, name, value)}`
        const [first, second] = [this.#bind(values, name, value), this.#bind(values, name, value)]
        return `${quoted} = ${first} and ${this.#dialect.same(quoted, second)}`
      })
      .join(' and ')
  }

  /** Selects a column's current value. An upsert must supply it to satisfy NOT NULL, even though it does not change. */
  #keptValue(name: string, key: readonly SqlValue[], values: SqlValue[]): string {
    return `(select ${this.#quote(name)} from (select * from ${this.name} where ${this.#isRow(key, values)}) kept)`
  }

  /**
   * Returns whether a column is missing or must be widened. In schemaless JSON, a field may be 5 at first and 5.5
   * later.
   */
  #isTooNarrow(current: Column | undefined, needed: ColumnType): boolean {
    if (current === undefined) return true
    const isWhole = /^(small|big)?int(eger)?\b/.test(current.type) && !current.isSerial
    return this.#dialect.widen !== undefined && isWhole && isFraction(needed)
  }
}
