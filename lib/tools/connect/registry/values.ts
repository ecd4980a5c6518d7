/** Converts between Connect's data and the JSON form of Avro, Protobuf and JSON Schema values. */
import { formatExactJson, isArray, isObject, type Json, jsonOfValue, valueOfJson } from '../../../values/json-tree.ts'
import { JsonNumber } from '../../../values/json.ts'
import type { SchemaType } from '../../../schema/types.ts'
import { dateOf, decimalName, logicalTypes } from '../schema-json.ts'
import { dayMs } from '../../../values/times.ts'
import type { Data, Schema } from '../types.ts'
import { identifier } from './registry-schemas.ts'
import { holdsDigits } from '../../../values/scalars.ts'

/** The schema of a value that is kept as JSON text. */
export const jsonText: Schema = {
  type: 'string',
  optional: true,
  name: 'io.debezium.data.Json',
  parameters: { source: 'schema registry' },
}

/** Converts a decoded value to data of its schema. */
export function dataOf(json: Json, schema: Schema | undefined): Data {
  if (json === null || schema === undefined) return valueOfJson(json) as Data
  const { type, name, fields } = schema
  // Only the `jsonText` schema has this `parameters` object. Its values must be serialized, unlike strings that already
  // contain JSON.
  if (schema.parameters === jsonText.parameters) return formatExactJson(json)
  if (name === decimalName) return typeof json === 'string' ? json : formatExactJson(json)
  if (name === logicalTypes.date.name || name === logicalTypes.timestamp.name || name === logicalTypes.time.name)
    return timeOf(valueOfJson(json), name)
  if (typeof json === 'string') return fromText(json, schema)
  if (json instanceof JsonNumber && type === 'double')
    return holdsDigits('double', json.text) ? Number(json.text) : json
  if (isArray(json)) return json.map((item) => dataOf(item, schema.items))
  if (!isObject(json)) return valueOfJson(json) as Data
  if (fields === undefined)
    return Object.fromEntries(Array.from(json, ([key, item]) => [key, dataOf(item, schema.values)]))
  return Object.fromEntries(fields.map((field) => [field.field, dataOf(json.get(field.field) ?? null, field)]))
}

function fromText(text: string, { type }: Schema): Data {
  if (type === 'bytes') return Buffer.from(text, 'base64')
  if (type === 'float' || type === 'double') return Number(text)
  if (type !== 'int64') return text
  return Number.isSafeInteger(Number(text)) ? Number(text) : BigInt(text)
}

/**
 * Converts a decoded date, time or timestamp: ISO 8601 text from Avro, a number from JSON Schema, or a message with
 * separate fields from Protobuf.
 */
function timeOf(json: unknown, name: string): Data {
  const isTime = name === logicalTypes.time.name
  if (typeof json === 'number' || typeof json === 'bigint')
    return isTime ? json : dateOf(json, name === logicalTypes.date.name ? dayMs : 1)
  if (typeof json === 'string')
    return isTime ? Date.parse(`1970-01-01T${json}Z`) : new Date(/T.*\d$/.test(json) ? `${json}Z` : json)
  const {
    year = 0,
    month = 0,
    day = 0,
    hours = 0,
    minutes = 0,
    seconds = 0,
    nanos = 0,
  } = json as Readonly<Record<string, number>>
  if (isTime) return ((hours * 60 + minutes) * 60 + seconds) * 1000 + Math.floor(nanos / 1e6)
  return new Date(new Date(0).setUTCFullYear(year, month - 1, day))
}

/** Converts data to the JSON that the encoder of a format accepts. */
export function registryValue(format: SchemaType, data: Data, schema: Schema | undefined): Json {
  const value = convert(format, data, schema)
  return format === 'PROTOBUF' && schema !== undefined && schema.type !== 'struct' ? new Map([['value', value]]) : value
}

function convert(format: SchemaType, data: Data | undefined, schema: Schema | undefined): Json {
  if (data === null || data === undefined || schema === undefined) return jsonOfValue(data)
  const { name, fields } = schema
  if (name === decimalName && format === 'JSON' && typeof data === 'string') {
    if (!/^-?\d+(?:\.\d+)?$/.test(data)) throw new Error(`The decimal ${data} cannot be written as a JSON number.`)
    return new JsonNumber(data)
  }
  if (data instanceof Date || name === logicalTypes.time.name) return jsonOfValue(timeValue(format, Number(data), name))
  if (typeof data !== 'object' || data instanceof JsonNumber || Buffer.isBuffer(data)) return jsonOfValue(data)
  if (Array.isArray(data)) return data.map((item: Data) => convert(format, item, schema.items))
  const members = data as Readonly<Record<string, Data>>
  if (fields === undefined)
    return new Map(Object.entries(members).map(([key, item]) => [key, convert(format, item, schema.values)]))
  return new Map(
    fields.map((field) => [
      format === 'JSON' ? field.field : identifier(field.field),
      convert(format, members[field.field], field),
    ]),
  )
}

function timeValue(format: SchemaType, ms: number, name: string | undefined): unknown {
  const isDate = name === logicalTypes.date.name
  if (format !== 'PROTOBUF') return isDate ? Math.floor(ms / dayMs) : ms
  const date = new Date(ms)
  if (isDate) return { year: date.getUTCFullYear(), month: date.getUTCMonth() + 1, day: date.getUTCDate() }
  if (name !== logicalTypes.time.name) return date
  return {
    hours: Math.floor(ms / 3_600_000),
    minutes: date.getUTCMinutes(),
    seconds: date.getUTCSeconds(),
    nanos: (ms % 1000) * 1e6,
  }
}
