/**
 * Maps PostgreSQL types to Connect schemas and parses their values. docs/develop/change-data-capture.md lists the
 * differences from Debezium.
 */
import { dateOf, decimalName, logicalTypes } from '../../schema-json.ts'
import { dayMs } from '../../../../values/times.ts'
import { isTextType, type TextType } from '../../../../values/types.ts'
import type { Data, Schema } from '../../types.ts'
import type { TypeRef } from './pgoutput.ts'
import { daysOf, microsOf, microsOfDay, msOf } from './times.ts'
import type { PgType, TypeCatalog } from './types.ts'

/** The schema of a column, and the parser for its values. */
export interface ValueType {
  readonly schema: Schema
  readonly read: (text: string) => Data
}

/** The settings and database information that affect how values are represented. */
export interface ValueOptions {
  /** `decimal.handling.mode`: precise, double or string. */
  readonly decimals: string
  /** `time.precision.mode`. The mode `connect` uses Connect's logical types, with millisecond precision. */
  readonly times: string
  /** `binary.handling.mode`: bytes, hex, base64 or base64-url-safe. */
  readonly binaries: string
  /** `interval.handling.mode`: numeric (microseconds) or string (ISO 8601). */
  readonly intervals: string
  /** The number of decimal places of `money`. */
  readonly moneyDigits: number
  readonly types: TypeCatalog
  /** The parser for text arrays from `pg`. */
  readonly parseArray: (text: string) => unknown
}

const integer = (text: string): number | bigint => (Number.isSafeInteger(Number(text)) ? Number(text) : BigInt(text))
/** NaN and the infinities stay strings, because JSON cannot represent them as numbers. */
const float = (text: string): number | string => (Number.isFinite(Number(text)) ? Number(text) : text)

const debezium = (type: Schema['type'], name: string): Schema => ({ type, name: `io.debezium.${name}`, version: 1 })
const textOf = (name: string): ValueType => ({ schema: debezium('string', name), read: String })
const plainText: ValueType = { schema: { type: 'string' }, read: String }

/** Maps a type whose values do not compare as their text does. The type header lets a query warn about that. */
function declaredText(declared: TextType, { schema, read }: ValueType = plainText): ValueType {
  return { schema: { ...schema, declared }, read }
}

/** The mappings that do not depend on settings, keyed by type name. */
const simpleTypes: Readonly<Record<string, ValueType>> = {
  bool: { schema: { type: 'boolean' }, read: (text) => text === 't' },
  int2: { schema: { type: 'int16' }, read: Number },
  int4: { schema: { type: 'int32' }, read: Number },
  int8: { schema: { type: 'int64' }, read: integer },
  oid: { schema: { type: 'int64' }, read: Number },
  float4: { schema: { type: 'float' }, read: float },
  float8: { schema: { type: 'double' }, read: float },
  text: plainText,
  varchar: plainText,
  name: plainText,
  char: plainText,
  timetz: declaredText('opaque', { schema: debezium('string', 'time.ZonedTime'), read: zonedTime }),
  json: textOf('data.Json'),
  jsonb: textOf('data.Json'),
  uuid: textOf('data.Uuid'),
  xml: textOf('data.Xml'),
  ltree: declaredText('opaque', textOf('data.Ltree')),
  tsvector: declaredText('opaque', textOf('data.Tsvector')),
}

const date: ValueType = { schema: debezium('int32', 'time.Date'), read: daysOf }
const timeMs: ValueType = {
  schema: debezium('int32', 'time.Time'),
  read: (text) => Math.floor(microsOfDay(text) / 1000),
}
const timeMicros: ValueType = { schema: debezium('int64', 'time.MicroTime'), read: microsOfDay }
const timestampMs: ValueType = { schema: debezium('int64', 'time.Timestamp'), read: msOf }
const timestampMicros: ValueType = { schema: debezium('int64', 'time.MicroTimestamp'), read: microsOf }

/** The mappings for `time.precision.mode=connect`. Values outside the range of a Date stay numbers. */
const connectTimes: Readonly<Record<string, ValueType>> = {
  date: { schema: logicalTypes.date, read: (text) => dateOf(daysOf(text), dayMs) },
  time: { schema: logicalTypes.time, read: timeMs.read },
  timestamp: { schema: logicalTypes.timestamp, read: (text) => dateOf(msOf(text), 1) },
}

/** Returns the mapping for a column's type. Types with no Connect equivalent become strings. */
export function valueType(column: TypeRef, options: ValueOptions): ValueType {
  const type = options.types.resolve(column)
  const { name, modifier, labels } = type
  if (type.element !== 0) return arrayType(type, options)
  if (labels !== null)
    return {
      schema: { ...debezium('string', 'data.Enum'), parameters: { allowed: labels.join() }, declared: 'enum' },
      read: String,
    }
  if (options.times === 'connect' && connectTimes[name] !== undefined) return connectTimes[name]
  /** A precision of up to three digits fits into milliseconds. */
  const isShort = modifier >= 0 && modifier <= 3
  switch (name) {
    case 'date':
      return date
    case 'time':
      return isShort && options.times === 'adaptive' ? timeMs : timeMicros
    case 'timestamp':
      return isShort ? timestampMs : timestampMicros
    case 'timestamptz': {
      const digits = modifier < 0 ? 6 : modifier
      return { schema: debezium('string', 'time.ZonedTimestamp'), read: (text) => zonedTimestamp(text, digits) }
    }
    case 'numeric':
      return numericType(modifier, options.decimals)
    case 'money':
      return decimalType(options.decimals, { scale: String(options.moneyDigits) }, (text) =>
        moneyText(text, options.moneyDigits),
      )
    case 'bytea':
      return binaryType(options.binaries)
    case 'bit':
      return modifier === 1 ? { schema: { type: 'boolean' }, read: (text) => text === '1' } : bitsType(modifier)
    case 'interval':
      return options.intervals === 'numeric'
        ? { schema: debezium('int64', 'time.MicroDuration'), read: intervalMicros }
        : declaredText('interval')
    case 'bpchar':
      return declaredText('char')
    default:
      return simpleTypes[name] ?? declaredText('opaque')
  }
}

function arrayType({ element, modifier }: PgType & TypeRef, options: ValueOptions): ValueType {
  const { schema: own, read } = valueType({ typeId: element, modifier }, options)
  // A type for the elements would change the column that the sink creates for an array of text.
  const { declared: _, ...undeclared } = own
  const schema = isTextType(own.declared) ? undeclared : own
  const readAll = (value: unknown): Data =>
    Array.isArray(value) ? value.map(readAll) : value === null ? null : read(value as string)
  return {
    schema: { type: 'array', items: { ...schema, optional: true } },
    read: (text) => readAll(options.parseArray(text)),
  }
}

/** An unconstrained `numeric` becomes a string, because Connect's Decimal needs a fixed scale. */
function numericType(modifier: number, mode: string): ValueType {
  if (mode === 'precise' && modifier < 0) return { schema: { type: 'string', declared: 'decimal' }, read: String }
  const precision = String((modifier - 4) >> 16)
  // The scale is a signed 11-bit number.
  const scale = (((modifier - 4) & 0x7ff) ^ 0x400) - 0x400
  return decimalType(mode, { scale: String(scale), 'connect.decimal.precision': precision }, String)
}

function decimalType(mode: string, parameters: Schema['parameters'], read: (text: string) => string): ValueType {
  if (mode === 'double') return { schema: { type: 'double' }, read: (text) => float(read(text)) }
  if (mode === 'string') return { schema: { type: 'string', declared: 'decimal' }, read }
  return { schema: { type: 'bytes', name: decimalName, version: 1, ...(parameters && { parameters }) }, read }
}

/** Converts a `money` value in the C locale, such as "-$1,234.50", to a plain decimal. */
function moneyText(text: string, digits: number): string {
  const all = text.replace(/\D/g, '').padStart(digits + 1, '0')
  const point = all.length - digits
  const whole = all.slice(0, point).replace(/^0+(?=\d)/, '')
  return (text.startsWith('-') ? '-' : '') + whole + (digits === 0 ? '' : `.${all.slice(point)}`)
}

function binaryType(mode: string): ValueType {
  const bytes = (text: string): Buffer => Buffer.from(text.slice(2), 'hex')
  if (mode === 'bytes') return { schema: { type: 'bytes' }, read: bytes }
  const encoding = mode === 'base64-url-safe' ? 'base64url' : (mode as 'base64' | 'hex')
  return { schema: { type: 'string', encoding }, read: (text) => bytes(text).toString(encoding) }
}

/** Encodes a bit string as a little-endian integer without leading zero bytes. */
function bitsType(length: number): ValueType {
  const read = (text: string): Buffer => {
    const hex = BigInt(`0b${text}`).toString(16)
    const bytes = Buffer.from(hex.padStart(hex.length + (hex.length % 2), '0'), 'hex').reverse()
    return hex === '0' ? Buffer.alloc(0) : bytes
  }
  return { schema: { ...debezium('bytes', 'data.Bits'), parameters: { length: String(length) } }, read }
}

/**
 * Formats a timestamp as in "2026-12-24T12:34:56.120000Z". As in ISO 8601, BC years and years above 9999 have a sign.
 */
function zonedTimestamp(text: string, digits: number): string {
  if (text.endsWith('infinity')) return text
  const [day = '', time = ''] = text.split(' ')
  const [seconds = '', fraction = ''] = time.slice(0, time.search(/[+-]/)).split('.')
  const [year = '', ...rest] = day.split('-')
  const shown = text.endsWith(' BC')
    ? `-${String(Number(year) - 1).padStart(4, '0')}`
    : year.length > 4
      ? `+${year}`
      : year
  return `${[shown, ...rest].join('-')}T${seconds}${digits === 0 ? '' : `.${fraction.padEnd(digits, '0')}`}Z`
}

/** Normalizes a `timetz`. The offset is kept, because it is part of the value. */
function zonedTime(text: string): string {
  return text.replace(/([+-]\d\d)$/, '$1:00').replace(/[+]00:00$/, 'Z')
}

/** Converts an interval to microseconds. As in Debezium, a month has 30.4375 days. */
function intervalMicros(text: string): number {
  const of = (unit: string, part = text): number => Number(new RegExp(`(-?[\\d.]+)${unit}`).exec(part)?.[1] ?? 0)
  const [day = '', time = ''] = text.split('T')
  const days = (of('Y', day) * 12 + of('M', day)) * 30.4375 + of('D', day)
  return Math.round((((days * 24 + of('H', time)) * 60 + of('M', time)) * 60 + of('S', time)) * 1_000_000)
}
