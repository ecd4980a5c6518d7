/** Loads the records of a topic into a typed table of DuckDB. */
import type { DuckDBAppender, DuckDBConnection } from '@duckdb/node-api'
import type { ConsumedRecord, RecordChunk } from '../../../client/consumer/fetched-batches.ts'
import { FetchedRecord } from '../../../sql/fetched-record.ts'
import { storedKeyOf } from '../../../sql/rows.ts'
import { jsonOrText, jsonText, longNumbers, type Value } from '../../../values/value.ts'
import { textOf } from '../../../sql/values.ts'
import { newObservations, problemTexts, reporter } from '../../../sql/warnings.ts'
import { ColumnType, type Structure } from '../../sql/duckdb/column-type.ts'
import { latestSchema, mentions, quotedName } from '../../sql/duckdb/query-text.ts'
import { ownFields } from '../../../sql/paths.ts'

/** A topic that a query reads. With `isTable`, the query reads the latest record of each key. */
export interface TopicUse {
  readonly topic: string
  readonly isTable: boolean
}

/** The built-in columns that are typed like fields. */
const typedColumns = ['_key', '_headers', '_message'] as const

/** As in `LatestRecords`, offsets order the records of one partition, and timestamps order partitions. */
const latestRecords = `(
  from (from staging.records qualify row_number() over (partition by id, part order by "offset" desc) = 1)
  qualify row_number() over (partition by id order by ms desc) = 1 and text is not null)`

/** Escapes the bytes of a binary key or value, because DuckDB's text must be valid Unicode. */
function wellFormed(text: string): string {
  return text.replace(/\p{Cs}/gu, (unit) => `\\x${(unit.charCodeAt(0) & 0xff).toString(16)}`)
}

function isObject(value: Value): boolean {
  return value !== null && Object.getPrototypeOf(value) === Object.prototype
}

function fromJson(json: string, structure: Structure): string {
  return `from_json(${json}, '${JSON.stringify(structure).replaceAll("'", "''")}')`
}

/** Appends records as text while it infers their types, and then converts them. */
export class TableLoader {
  readonly #use: TopicUse
  readonly #query: string
  readonly #typedColumns: readonly (typeof typedColumns)[number][]
  readonly #needsOriginal: boolean
  readonly #types = { fields: new ColumnType(), builtIn: new ColumnType() }
  readonly #observations = newObservations()
  #hasObjects = false
  #hasOthers = false

  constructor(use: TopicUse, query: string) {
    this.#use = use
    this.#query = query
    this.#typedColumns = typedColumns.filter((name) => mentions(query, name))
    this.#needsOriginal = mentions(query, '_value')
  }

  /** Creates the table from the records since a time, and returns warnings. */
  async load(
    connection: DuckDBConnection,
    chunks: AsyncIterable<RecordChunk>,
    sinceMs: number,
  ): Promise<readonly string[]> {
    const { topic, isTable } = this.#use
    await connection.run(`create schema if not exists staging; create schema if not exists ${latestSchema};
      create table staging.records (id varchar, text varchar, original varchar, own varchar, ms double, part int, "offset" double)`)
    const appender = await connection.createAppender('records', 'staging')
    const skip = reporter(
      this.#observations,
      `skipped {n} record{|s} of "${topic}" without a key, first at offset {value}.`,
    )
    for await (const chunk of chunks)
      for (const record of chunk.records)
        if (isTable && record.key === null) skip(record.offset)
        else if (record.timestamp >= sinceMs) this.#append(appender, chunk, record)
    appender.closeSync()
    const warnings = [...problemTexts(this.#observations)]
    if (this.#hasObjects && this.#hasOthers)
      warnings.push(
        `some values of "${topic}" are not JSON objects. They are in the column "value", and their fields are null.`,
      )
    if (!this.#hasObjects && !this.#hasOthers)
      warnings.push(`no values were read from "${topic}", so its fields are unknown.`)
    const columns = this.#columns((path, problem) => {
      const [column = 'value'] = path
      if (path.length === 0 || /(?<!count\()\*/i.test(this.#query) || mentions(this.#query, column))
        warnings.push(`"${path.join('.') || column}" of "${topic}" ${problem}`)
    })
    await connection.run(`create table ${this.#name} as
      select ${columns.join()} from ${isTable ? latestRecords : 'staging.records'}; drop table staging.records`)
    return warnings
  }

  get #name(): string {
    return `${this.#use.isTable ? latestSchema : 'main'}.${quotedName(this.#use.topic)}`
  }

  /** Returns the statement that converts the loaded counts of time units to times, if the table has any. */
  get timeConversion(): string | undefined {
    const columns = this.#types.fields.timeFields().map(([name, expression]) => `${expression} as ${name}`)
    if (columns.length === 0) return undefined
    return `create or replace table ${this.#name} as select * replace (${columns.join()}) from ${this.#name}`
  }

  #append(appender: DuckDBAppender, chunk: RecordChunk, record: ConsumedRecord): void {
    const fetched = new FetchedRecord(chunk, record)
    const value = fetched.read(longNumbers)
    const hasFields = isObject(value)
    this.#hasObjects ||= hasFields
    this.#hasOthers ||= !hasFields && value !== null
    const original = hasFields ? record.value?.toString().trimStart() : undefined
    const own = this.#typedColumns.map((name) => [
      name,
      name === '_key' ? keyValue(fetched.key) : ownFields.get(name)?.(fetched),
    ])
    const strings = [
      this.#use.isTable ? JSON.stringify(storedKeyOf(fetched)) : null,
      value === null ? null : typedJson(this.#types.fields, hasFields ? value : { value }, original),
      this.#needsOriginal && value !== null ? (original ?? wellFormed(textOf(value))) : null,
      own.length === 0 ? null : typedJson(this.#types.builtIn, Object.fromEntries(own) as Value),
    ]
    for (const text of strings)
      if (text === null) appender.appendNull()
      else appender.appendVarchar(text)
    appender.appendDouble(record.timestamp)
    appender.appendInteger(chunk.partition)
    appender.appendDouble(record.offset)
    appender.endRow()
  }

  /** Returns the select list of the typed table. It has only the built-in columns that the query names. */
  #columns(warn: Parameters<ColumnType['structure']>[0]): readonly string[] {
    const [fields, own] = [this.#types.fields.structure(warn), this.#types.builtIn.structure(warn)]
    const typedColumn = (name: string): string =>
      typeof own === 'string' ? 'null::json' : `${fromJson('own', own)}.${name}`
    const builtIn = Object.entries({
      _key: typedColumn('_key'),
      _headers: typedColumn('_headers'),
      _message: typedColumn('_message'),
      _value: 'original',
      _time: 'try(make_timestamptz(ms::bigint * 1000))',
      _topic: `'${this.#use.topic}'`,
      _partition: 'part',
      _offset: '"offset"::bigint',
    }).flatMap(([name, expression]) => (mentions(this.#query, name) ? `${expression} as ${name}` : []))
    return [...builtIn, typeof fields === 'string' ? 'text::json as value' : `unnest(${fromJson('text', fields)})`]
  }
}

/** Parses a key that is a JSON object, so that `_key.id` works. */
function keyValue(key: Value): Value {
  return typeof key === 'string' && key.startsWith('{') ? jsonOrText(key, longNumbers) : key
}

/** Widens a type for a value, and returns the JSON that DuckDB reads. */
function typedJson(type: ColumnType, value: Value, original?: string): string {
  const json = type.add(value) ? jsonText(type.normalized(value)) : (original ?? jsonText(value))
  if (!/\\ud[89a-f]/i.test(json)) return json
  return json.replace(/"(?:[^"\\]|\\.)*"/g, (text) => JSON.stringify(wellFormed(JSON.parse(text) as string)))
}
