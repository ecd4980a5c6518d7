/**
 * The types that JSON cannot express, such as the unit of a timestamp, and the header that carries them. The header's
 * JSON mirrors the key and the value: `{"value":{"born":"timestamp:ms"},"more":{"value":{"prices":["decimal"]}}}`.
 */
import { BoundedCache } from '../common/bounded-cache.ts'
import { typeHeader } from './headers.ts'

/** The name of a scalar type, the type of an array's elements, or the types of some of an object's fields. */
export type DeclaredType = string | readonly [DeclaredType] | FieldTypes

/** The types of an object's fields. */
export interface FieldTypes {
  readonly [field: string]: DeclaredType | undefined
}

/** The types of a record. */
export interface RecordTypes extends FieldTypes {
  readonly key?: DeclaredType | undefined
  readonly value?: DeclaredType | undefined
}

/** The types of Debezium's and Kafka Connect's logical types. */
export const logicalTypeNames: ReadonlyMap<string, string> = new Map([
  ['io.debezium.time.Date', 'date:days'],
  ['io.debezium.time.Time', 'time:ms'],
  ['io.debezium.time.MicroTime', 'time:us'],
  ['io.debezium.time.NanoTime', 'time:ns'],
  ['io.debezium.time.Timestamp', 'timestamp:ms'],
  ['io.debezium.time.MicroTimestamp', 'timestamp:us'],
  ['io.debezium.time.NanoTimestamp', 'timestamp:ns'],
  ['io.debezium.time.ZonedTimestamp', 'timestamptz'],
  ['io.debezium.data.Json', 'json'],
  ['io.debezium.data.Uuid', 'uuid'],
  ['org.apache.kafka.connect.data.Date', 'date:days'],
  ['org.apache.kafka.connect.data.Time', 'time:ms'],
  ['org.apache.kafka.connect.data.Timestamp', 'timestamp:ms'],
])

/** The types of a database that records hold as text, although their values do not compare as text does. */
export const textTypes = ['enum', 'char', 'interval', 'opaque'] as const

/** One of `textTypes`. `opaque` stands for all types without a dedicated name, such as `inet` or `citext`. */
export type TextType = (typeof textTypes)[number]

export function isTextType(type: unknown): type is TextType {
  return textTypes.includes(type as TextType)
}

/** The sink of version 0.7 rejects a record with any other type, but it ignores the header's member `more`. */
const firstTypes =
  /^(?:date:days|time(?:stamp)?:[mu]s|bits:\d{1,8}|decimal:-?(?:\d{1,3}|1000)|bytes:(?:hex|base64(?:url)?))$/

/** Returns the types of some fields, or undefined if none of them has a type. */
export function fieldTypes(fields: readonly (readonly [string, DeclaredType | undefined])[]): FieldTypes | undefined {
  const typed = fields.filter(([, type]) => type !== undefined)
  return typed.length === 0 ? undefined : Object.fromEntries(typed)
}

/** Returns the type of an object's field or of an array's element. */
export function memberType(type: DeclaredType | undefined, name: string | number): DeclaredType | undefined {
  if (Array.isArray(type)) return type[0] as DeclaredType
  return typeof type === 'object' && Object.hasOwn(type, name) ? (type as FieldTypes)[name] : undefined
}

function filtered(type: DeclaredType | undefined, keep: (name: string) => boolean): DeclaredType | undefined {
  if (typeof type !== 'object') return typeof type === 'string' && keep(type) ? type : undefined
  const members = fieldTypes(Object.entries(type).map(([name, own]) => [name, filtered(own, keep)]))
  return Array.isArray(type) ? members?.[0] && [members[0]] : members
}

function merged(first: DeclaredType | undefined, second: DeclaredType | undefined): DeclaredType | undefined {
  if (typeof first !== 'object' || typeof second !== 'object') return first ?? second
  const names = Object.keys(first).concat(Object.keys(second))
  const members = fieldTypes(names.map((name) => [name, merged(memberType(first, name), memberType(second, name))]))
  return Array.isArray(first) ? members?.[0] && [members[0]] : members
}

/** Returns the value of the type header, or undefined if a record needs none. */
export function formatTypes(types: RecordTypes): Buffer | undefined {
  const first = filtered(types, (name) => firstTypes.test(name)) as RecordTypes | undefined
  const more = filtered(types, (name) => !firstTypes.test(name))
  return (first ?? more) === undefined ? undefined : Buffer.from(JSON.stringify({ ...first, more }))
}

const maxCachedBytes = 1_000_000
const cache = new BoundedCache<string, RecordTypes>(maxCachedBytes)

/** Parses the type header. Equal headers usually return the same object. Throws an error if the header is malformed. */
export function parseTypes(header: Buffer | string): RecordTypes {
  const text = header.toString()
  const cached = cache.get(text)
  if (cached !== undefined) return cached
  const { key, value, more } = JSON.parse(text) as RecordTypes
  const first = filtered({ key, value }, (name) => {
    if (firstTypes.test(name)) return true
    throw new TypeError(`The header ${typeHeader} has the unknown type "${name}".`)
  })
  const others = filtered(more, (name) => /^(?:[a-z\d]+|time(?:stamp)?:ns)$/.test(name))
  const types = { ...(merged(first, others) as RecordTypes | undefined) }
  cache.set(text, types, text.length)
  return types
}

/** Parses a type header. A malformed header must not stop a program, which can still read its record as plain JSON. */
export function readableTypes(header: Buffer | string): RecordTypes | undefined {
  try {
    return parseTypes(header)
  } catch {
    return undefined
  }
}

/** The parts of a schema of Kafka Connect that determine its declared type. */
interface ConnectSchema {
  readonly type: string
  readonly name?: string
  readonly parameters?: Readonly<Record<string, string>>
  readonly fields?: readonly (ConnectSchema & { readonly field: string })[]
  readonly items?: ConnectSchema
  readonly encoding?: string
  readonly declared?: string
}

/**
 * The logical types that a converter's output lacks: none, only Debezium's, or all of them, with decimals either as
 * their digits or in base64.
 */
export type DroppedTypes = 'none' | 'debezium' | 'all' | 'allWithBase64'

/** Returns the types of a schema that a converter's output lacks. */
export function typeOfSchema(schema: ConnectSchema, dropped: DroppedTypes): DeclaredType | undefined {
  const { type, name = '', fields, items, parameters, encoding } = schema
  if (fields !== undefined) return fieldTypes(fields.map((field) => [field.field, typeOfSchema(field, dropped)]))
  const element = items && typeOfSchema(items, dropped)
  if (element !== undefined) return [element]
  if (encoding !== undefined) return `bytes:${encoding}`
  if (dropped === 'none' || (dropped === 'debezium' && !name.startsWith('io.debezium.'))) return schema.declared
  if (name === 'io.debezium.data.Bits') return `bits:${parameters?.['length']}`
  if (name === 'org.apache.kafka.connect.data.Decimal')
    return dropped === 'all' ? 'decimal' : `decimal:${Number(parameters?.['scale']) || 0}`
  return schema.declared ?? logicalTypeNames.get(name) ?? (/^(?:float|double|bytes)$/.test(type) ? type : undefined)
}
