/** Converts data to and from the JSON format of Kafka Connect's JsonConverter. */
import { formatJson, JsonNumber } from '../../values/json.ts'
import type { Data, Schema } from './types.ts'
import { dayMs } from '../../values/times.ts'
import {
  type Decimal,
  decimalText,
  maxDecimalDigits,
  rescale,
  signedLength,
  twosComplement,
} from '../../values/decimal.ts'
import { parseExact, rounded } from '../../values/numbers.ts'

const logical = (name: string): string => `org.apache.kafka.connect.data.${name}`

/** The name of Connect's Decimal logical type, which has a fixed scale. */
export const decimalName = logical('Decimal')

/** Connect's logical types. */
export const logicalTypes = {
  date: { type: 'int32', name: logical('Date'), version: 1 },
  time: { type: 'int32', name: logical('Time'), version: 1 },
  timestamp: { type: 'int64', name: logical('Timestamp'), version: 1 },
} as const satisfies Readonly<Record<string, Schema>>

/** Memoizes a function per schema object, because most records share their schema with the previous record. */
export function perSchema<T extends object | string>(make: (schema: Schema) => T): (schema: Schema) => T {
  const cache = new WeakMap<Schema, T>()
  return (schema) => {
    const result = cache.get(schema) ?? make(schema)
    cache.set(schema, result)
    return result
  }
}

/**
 * Converts a schema to JSON. The property order must match JsonConverter's, because a key's bytes determine its
 * partition.
 */
export function schemaJson(schema: Schema & { readonly field?: string }): object {
  const { type, fields, items, keys, values, optional = false, name, version, doc, parameters, field } = schema
  return {
    type,
    fields: fields?.map(schemaJson),
    items: items && schemaJson(items),
    keys: keys && schemaJson(keys),
    values: values && schemaJson(values),
    ...{ optional, name, version, doc, parameters, default: schema.default, field },
  }
}

/** Converts parsed JSON to data of the given schema. `nulls` selects whether a default value replaces a null. */
export function fromJson(json: unknown, schema: Schema | undefined, nulls: 'replace' | 'keep' = 'replace'): Data {
  const value = (json ?? (nulls === 'keep' && schema?.optional === true ? null : schema?.default) ?? null) as Data
  if (value === null || schema === undefined) return value
  // PostgreSQL's arrays can have more dimensions than their schema.
  if (Array.isArray(value))
    return schema.type === 'map'
      ? Object.fromEntries(
          value.map(([key, item]: [unknown, unknown]) => [String(key), fromJson(item, schema.values, nulls)]),
        )
      : value.map((item: unknown) => fromJson(item, schema.items ?? schema, nulls))
  if (schema.name === logicalTypes.date.name) return dateOf(value as number, dayMs)
  if (schema.name === logicalTypes.timestamp.name) return dateOf(value as number | bigint, 1)
  if (schema.name === decimalName)
    return typeof value === 'string' ? decodeDecimal(value, scaleOf(schema)) : formatJson(value)
  if (schema.type === 'bytes' && typeof value === 'string') return Buffer.from(value, 'base64')
  if (typeof value !== 'object' || value instanceof JsonNumber) return value
  const members = value as Readonly<Record<string, unknown>>
  if (schema.fields !== undefined)
    return Object.fromEntries(schema.fields.map((field) => [field.field, fromJson(members[field.field], field, nulls)]))
  return Object.fromEntries(Object.entries(members).map(([key, item]) => [key, fromJson(item, schema.values, nulls)]))
}

/**
 * Converts days or milliseconds since the Unix epoch to a Date. A value outside a Date's range is returned unchanged.
 */
export function dateOf(value: number | bigint, unitMs: number): Data {
  const date = new Date(Number(value) * unitMs)
  return Number.isNaN(date.getTime()) ? value : date
}

/** Returns a string unchanged, and any other data as JSON. */
export function plainText(data: Data): string {
  return typeof data === 'string' ? data : formatJson(toJson(data, undefined))
}

/** The JSON representation of decimals: base64 as in Connect, or a number or string that needs no schema to read. */
export type DecimalFormat = 'base64' | 'number' | 'text'

/** Converts data to a JSON value, which may contain bigints. */
export function toJson(
  data: Data | undefined,
  schema: Schema | undefined,
  decimals: DecimalFormat = 'base64',
): unknown {
  if (data === null || data === undefined) return null
  if (typeof data === 'string' && decimals !== 'text' && schema?.name === decimalName) {
    // Decimal cannot represent NaN or infinity.
    if (!/\d$/.test(data)) return null
    return decimals === 'number' ? new JsonNumber(data) : encodeDecimal(data, scaleOf(schema))
  }
  if (typeof data !== 'object' || data instanceof JsonNumber) return data
  if (data instanceof Date)
    return schema?.name === logicalTypes.date.name ? Math.floor(data.getTime() / dayMs) : data.getTime()
  if (Buffer.isBuffer(data)) return data.toString('base64')
  if (Array.isArray(data)) return data.map((item: Data) => toJson(item, schema?.items ?? schema, decimals))
  const members = data as Readonly<Record<string, Data>>
  if (schema?.fields !== undefined && schema.isPartial !== true)
    return Object.fromEntries(
      schema.fields.map((field) => [field.field, toJson(members[field.field], field, decimals)]),
    )
  return Object.fromEntries(Object.entries(members).map(([key, item]) => [key, toJson(item, schema?.values, decimals)]))
}

const scaleOf = ({ parameters }: Schema): number => Number(parameters?.['scale'] ?? 0)

function decodeDecimal(base64: string, scale: number): string {
  const text = decimalText(Buffer.from(base64, 'base64'), scale)
  if (text === undefined) throw new RangeError(`A decimal has more than ${maxDecimalDigits} digits.`)
  return text
}

function encodeDecimal(text: string, scale: number): string {
  const number = parseExact(text)
  const unscaled = number && (rescale(number, scale) ?? rescale(rounded(number, 'trunc', scale) as Decimal, scale))
  if (unscaled === undefined) throw new TypeError(`"${text}" is not a decimal.`)
  // A value such as -128 gets one byte more than it needs. That must stay, because a key's bytes select its partition.
  return twosComplement(unscaled, unscaled < 0n ? signedLength(-unscaled) : 1).toString('base64')
}
