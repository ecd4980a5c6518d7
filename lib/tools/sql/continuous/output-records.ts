/** The keys, values and headers that a persistent query writes. */
import type { About } from '../../streams/core/graph.ts'
import { isContainer, jsonOrText, jsonText, type Value } from '../../../values/value.ts'
import { keyOf } from '../../../sql/comparison.ts'
import { type DeclaredType, fieldTypes, formatTypes, memberType } from '../../../values/types.ts'
import type { Row, SqlRecord } from '../../../sql/rows.ts'
import { keyHeader, schemaHeaders, typeHeader } from '../../../values/headers.ts'
import { typeOfValue } from '../../../values/record-value.ts'
import type { CompiledQuery, ResultRow } from '../compiled-query.ts'
import { keyBytes } from '../../../common/key-text.ts'
import { type Expression, meaningOf } from '../../../sql/syntax.ts'
import { ExpressionTypes } from './expression-types.ts'

type Headers = About['headers']

/** The codec of output topics. */
export const outputCodec = {
  encode: (row: unknown): Buffer => Buffer.from(jsonText(row as Value)),
  decode: (bytes: Buffer): unknown => JSON.parse(bytes.toString()),
}

/** Returns the record key for a value: its canonical JSON, but without quotes where that is unambiguous. */
export function recordKeyOf(value: Value): string {
  const key = keyOf(value)
  return key.startsWith('"') && !/^"([[{]|\\"|null"|NaN"|-?Infinity")/.test(key) ? (JSON.parse(key) as string) : key
}

/** The description of an output record's key. */
interface KeyDescription {
  /** The content of the key header. */
  readonly columns?: string | undefined
  readonly type?: DeclaredType | undefined
  readonly schemaId?: Value | undefined
}

/** Describes a key that is copied from a record, without reference to that record's value. */
function copiedKey({ key, value, headers, types }: SqlRecord): KeyDescription {
  const [named, schemaId] = [headers[keyHeader], headers[schemaHeaders.key]]
  if (typeof named !== 'string')
    return isContainer(key) && !Array.isArray(key)
      ? { columns: jsonText(key), type: typeOfValue(key) ?? types?.key, schemaId }
      : { type: types?.key, schemaId }
  const names = jsonOrText(named)
  if (!Array.isArray(names)) return { columns: named, type: types?.key, schemaId }
  const row = (value ?? {}) as ResultRow
  return {
    columns: jsonText(Object.fromEntries(names.map(String).map((name) => [name, row[name] ?? null]))),
    type: fieldTypes(names.map(String).map((name) => [name, memberType(types?.value, name)])),
  }
}

function headersOf({ columns, type, schemaId }: KeyDescription, value: DeclaredType | undefined): Headers {
  const headers: readonly (readonly [string, Buffer | undefined])[] = [
    [typeHeader, formatTypes({ key: type, value })],
    [keyHeader, columns === undefined ? undefined : Buffer.from(columns)],
    [schemaHeaders.key, typeof schemaId === 'string' ? keyBytes(schemaId) : undefined],
  ]
  return headers.filter((header): header is [string, Buffer] => header[1] !== undefined)
}

/** Returns the headers of the tombstone that deletes a row. */
export function tombstoneHeaders(row: SqlRecord): Headers {
  return headersOf(copiedKey(row), undefined)
}

/** Builds the headers that name the key columns and declare the types of one query's output. */
export class OutputHeaders {
  readonly #types: ExpressionTypes
  readonly #keys: readonly Expression[]
  readonly #columns: ReadonlyMap<string, Expression | undefined>
  readonly #keyNames: readonly string[]
  /** The description of every row's key, if all key columns are selected. */
  readonly #selectedKey: KeyDescription | undefined
  /** Consecutive rows usually have the same description, and then share their headers. */
  #last: { readonly parts: readonly unknown[]; readonly headers: Headers } | undefined

  constructor({ query, keyExpressions }: CompiledQuery, types = new ExpressionTypes(query)) {
    const { items } = query
    this.#types = types
    this.#keys = keyExpressions
    this.#columns = new Map(items.map(({ name, of }) => [name, of]))
    const selected = keyExpressions.map((key) => items.find(({ of }) => of && meaningOf(of) === meaningOf(key))?.name)
    this.#keyNames = keyExpressions.map(
      (key, index) => selected[index] ?? (key.kind === 'path' ? String(key.parts.at(-1)) : `key${index + 1}`),
    )
    this.#selectedKey = selected.includes(undefined) ? undefined : { columns: JSON.stringify(selected) }
  }

  /** Returns the headers of a row that keeps the key of its first record. Without a result, the row is deleted. */
  withCopiedKey(result: ResultRow | undefined, row: Row): Headers {
    return this.#build(copiedKey(row.records[0] as SqlRecord), result, row)
  }

  /** Returns the headers of a row whose key consists of the first of these values. */
  withKey(values: readonly Value[], result: ResultRow | undefined, row: Row): Headers {
    if (this.#keyNames.length === 0) return this.#build({}, result, row)
    if (result !== undefined && this.#selectedKey !== undefined) return this.#build(this.#selectedKey, result, row)
    const columns = Object.fromEntries(this.#keyNames.map((name, index) => [name, values[index] ?? null]))
    const types = this.#keys.map((key, index) => {
      const value = values[index] ?? null
      return [this.#keyNames[index] ?? '', typeOfValue(value) ?? this.#types.of(key, value, row)] as const
    })
    return this.#build({ columns: jsonText(columns), type: fieldTypes(types) }, result, row)
  }

  #build(key: KeyDescription, result: ResultRow = {}, row: Row): Headers {
    const parts: unknown[] = [key.columns, key.type, key.schemaId]
    for (const name in result) {
      const type = this.#typeOf(name, result[name] ?? null, row)
      if (type !== undefined) parts.push(name, typeof type === 'string' ? type : JSON.stringify(type))
    }
    const last = this.#last
    if (last?.parts.length === parts.length && parts.every((part, index) => part === last.parts[index]))
      return last.headers
    const types = fieldTypes(Object.entries(result).map(([name, value]) => [name, this.#typeOf(name, value, row)]))
    return (this.#last = { parts, headers: headersOf(key, types) }).headers
  }

  #typeOf(name: string, value: Value, row: Row): DeclaredType | undefined {
    const own = typeOfValue(value)
    if (own !== undefined) return own
    const expression = this.#columns.get(name) ?? { kind: 'path', parts: [name], at: 0, end: 0 }
    const type = this.#types.of(expression, value, row)
    // The first result of a calculation may be a whole number by chance.
    const isCalculated = expression.kind !== 'path' && typeof value === 'number' && !isInteger(expression)
    return type ?? (isCalculated ? 'number' : undefined)
  }
}

function isInteger(expression: Expression): boolean {
  if (expression.kind === 'cast') return expression.type === 'int'
  return expression.kind === 'call' && (expression.name === 'count' || expression.name === 'length')
}
