/**
 * Converts record data to statement parameters. The column's type determines the conversion, not the record's format.
 */
import { formatJson, parseJson } from '../../../../values/json.ts'
import { plainText, toJson } from '../../schema-json.ts'
import type { Data, Part, Schema } from '../../types.ts'
import type { DatabaseKind } from './address.ts'
import type { SqlValue } from './database.ts'
import { textOfTime, timeKind, type UnitOf } from './times.ts'

/** Converts a field to a parameter, or throws if it is invalid. */
export type Convert = (cell: Part) => SqlValue

/** The kinds of columns, matched against the database's type names. */
const kinds = [
  [/^(timestamp|datetime)/, 'timestamp'],
  [/^date$/, 'date'],
  // The UTC offset is part of the value, so the value is passed through as text.
  [/^time(\(\d\))? with time zone/, 'text'],
  [/^time\b/, 'time'],
  [/^interval/, 'interval'],
  [/^bytea|blob|binary/, 'bytes'],
  [/^(tiny|small|medium|big)?(int|integer|serial)\b/, 'integer'],
  [/^bool/, 'boolean'],
  [/^uuid$/, 'uuid'],
  [/^bit/, 'bits'],
  [/^jsonb?\b/, 'json'],
  [/char|text|^enum|^set|^name$/, 'text'],
] as const

/** Returns the converter for a column type, as named in the database's catalog. */
export function converterFor(kind: DatabaseKind, type: string, unitOf: UnitOf): Convert {
  if (type.endsWith('[]')) {
    const element = converterFor(kind, type.slice(0, -2), unitOf)
    return ({ data, schema }) => listOf(data, schema, element)
  }
  const columnKind = kinds.find(([pattern]) => pattern.test(type))?.[1]
  switch (columnKind) {
    case 'timestamp':
    case 'date':
    case 'time':
      return ({ data, schema }) => {
        const text = textOfTime(data, schema, columnKind, unitOf)
        if (text === undefined) return plain({ data, schema })
        if (kind === 'mysql' && !/^\d{4}-|^\d\d:/.test(text))
          throw new RangeError(`MySQL and MariaDB cannot store ${text}`)
        return /with time zone|timestamptz/.test(type) && /\d$/.test(text) ? `${text}+00` : text
      }
    case 'interval':
      return ({ data, schema }) =>
        typeof data === 'number' || typeof data === 'bigint' ? `${data} microseconds` : plain({ data, schema })
    case 'bytes':
      return ({ data, schema }) => {
        if (typeof data !== 'string') return Buffer.isBuffer(data) ? data : Buffer.from(String(plain({ data, schema })))
        // PostgreSQL's hex format for bytea, such as \x6869.
        if (kind === 'postgresql' && /^\\x([\da-f]{2})*$/i.test(data)) return Buffer.from(data.slice(2), 'hex')
        return Buffer.from(data, schema?.encoding ?? (schema === undefined && isBase64(data) ? 'base64' : 'utf8'))
      }
    case 'integer':
      // SQLite columns accept values of any type.
      if (kind === 'sqlite') return numberOf
      return (cell) => {
        if (Number.isSafeInteger(cell.data)) return formatJson(cell.data)
        const value = typeof cell.data === 'boolean' ? Number(cell.data) : numberOf(cell)
        const whole = /^\s*([+-]?\d+)(\.0*)?\s*$/.exec(String(value))?.[1]
        // Reject a value that is not an integer, because MySQL would round it or use only its leading digits.
        if (whole === undefined && !/e\+/.test(String(value)))
          throw new TypeError(`"${String(value)}" is not an integer`)
        return whole === undefined ? value : String(BigInt(whole))
      }
    case 'uuid':
      return (cell) => (typeof cell.data === 'string' && kind !== 'sqlite' ? cell.data.toLowerCase() : plain(cell))
    case 'json':
      return jsonOf
    case 'text': {
      const limit = Number(/char\w*(?: varying)?\((\d+)\)/.exec(type)?.[1] ?? Infinity)
      return (cell) => {
        const value = typeof cell.data === 'string' ? cell.data : plain(cell)
        const text = Buffer.isBuffer(value) ? value.toString('base64') : String(value)
        if (text.length > limit && [...text].length > limit) throw new RangeError(`longer than ${limit} characters`)
        return text
      }
    }
    case 'bits':
      return bitsConverter(kind, type)
    default:
      return (cell) => (columnKind === 'boolean' ? plain(cell) : numberOf(cell))
  }
}

function bitsConverter(kind: DatabaseKind, type: string): Convert {
  const size = Number(/^bit\((\d+)/.exec(type)?.[1] ?? 1)
  const isBits = (text: string): boolean => (text.length === size || type.includes('varying')) && /^[01]*$/.test(text)
  return ({ data, schema }) => {
    // Schemaless JSON encodes bit strings of a fixed length as base64.
    const isText = typeof data !== 'string' || schema !== undefined || isBits(data)
    const value = isText ? plain({ data, schema }) : bitsText(Buffer.from(data, 'base64'), size)
    const bits = typeof value === 'boolean' ? String(Number(value)) : value
    if (kind !== 'mysql' || typeof bits !== 'string') return bits
    return Buffer.from(BigInt(`0b${bits}`).toString(16).padStart(16, '0'), 'hex')
  }
}

/** Converts a value for a numeric column without losing precision. Times become their underlying numbers. */
function numberOf({ data, schema }: Part): SqlValue {
  if (data instanceof Date) return String(data.getTime())
  return timeKind(schema) === undefined ? plain({ data, schema }) : plainText(data)
}

/** Passes simple values through, and formats other values as readable text. */
function plain({ data, schema }: Part): SqlValue {
  const kind = data instanceof Date ? (timeKind(schema) ?? 'timestamp') : timeKind(schema)
  const time = kind && textOfTime(data, schema, kind)
  if (time !== undefined) return time
  if (Buffer.isBuffer(data) && schema?.name === 'io.debezium.data.Bits')
    return bitsText(data, Number(schema.parameters?.['length'] ?? 0))
  if (data === null || typeof data === 'boolean' || typeof data === 'string' || Buffer.isBuffer(data)) return data
  if (typeof data === 'number' || typeof data === 'bigint') return String(data)
  return formatJson(toJson(data, schema))
}

/**
 * Converts a value for an array column. A string is parsed if it is a JSON array, and otherwise used as an array
 * literal.
 */
function listOf(data: Data, schema: Schema | undefined, element: Convert): SqlValue {
  const list = typeof data === 'string' && data.startsWith('[') ? (parseJson(data) as Data) : data
  if (!Array.isArray(list)) return plain({ data, schema })
  const items = schema?.items
  return list.map((item: Data) =>
    item === null
      ? null
      : Array.isArray(item)
        ? listOf(item, items?.type === 'array' ? items : schema, element)
        : element({ data: item, schema: items }),
  )
}

/** Formats Debezium's Bits type, a little-endian integer without leading zero bytes. */
function bitsText(data: Buffer, size: number): string {
  const hex = Buffer.from(data).reverse().toString('hex')
  return BigInt(`0x${hex || '0'}`)
    .toString(2)
    .padStart(size, '0')
}

function isBase64(text: string): boolean {
  return text.length % 4 === 0 && /^[A-Za-z\d+/]+={0,2}$/.test(text)
}

/**
 * Converts a value for a JSON column. A string is kept as is if its schema says that it is JSON or if it parses as
 * JSON.
 */
function jsonOf({ data, schema }: Part): string {
  const json = formatJson(toJson(data, schema))
  if (typeof data !== 'string' || schema?.name === 'io.debezium.data.Json')
    return typeof data === 'string' ? data : json
  try {
    parseJson(data)
    return data
  } catch {
    return json
  }
}

/** Returns a temporary value for a unique column. Each `number` yields a different value. */
export function unusedValue(type: string, number: number): SqlValue {
  if (type === 'uuid') return `ffffffff-ffff-ffff-ffff-${String(number).padStart(12, '0')}`
  if (/^(numeric|decimal)/.test(type)) return -1 - number
  if (!/int|serial/.test(type)) return `~${number}`
  const bits = type.startsWith('tiny') ? 7 : type.startsWith('small') ? 15 : 31
  return type.includes('unsigned') ? 2 ** (bits + 1) - 1 - number : number - 2 ** bits
}
