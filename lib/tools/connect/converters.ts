/** Converters between bytes and data, with the names and settings of Kafka Connect. */
import { isUtf8 } from 'node:buffer'
import { partsOf } from '../../common/json-text.ts'
import { formatJson, parseJson } from '../../values/json.ts'
import { RegistryConverter, registryConverters } from './registry/converter.ts'
import { type DecimalFormat, fromJson, perSchema, schemaJson, toJson } from './schema-json.ts'
import type { DroppedTypes } from '../../values/types.ts'
import { ConfigError, type Data, type Part, type Schema } from './types.ts'

/** Converts between bytes and data. Both methods throw if the input cannot be converted. */
export interface Converter {
  readonly droppedTypes: DroppedTypes
  /** The options that the converter implements. An entry KEY=VALUE applies only to that value. */
  readonly options: readonly string[]
  decode(bytes: Buffer | null): Part
  encode(part: Part): Buffer | null
}

/** Creates the converter for a setting such as `value.converter`. Its options are the keys with that prefix. */
export function makeConverter(name: string, texts: ReadonlyMap<string, string>): Converter | RegistryConverter {
  const className = texts.get(name) ?? ''
  const shortName = className.slice(className.lastIndexOf('.') + 1)
  // Match only Confluent's classes, because other vendors have converters with the same names but other wire formats.
  const schemaType = /^(?:io\.confluent\.|\w+$)/.test(className) ? registryConverters.get(shortName) : undefined
  if (schemaType !== undefined) return new RegistryConverter(name, schemaType, texts)
  switch (shortName) {
    case '':
    case 'SimpleHeaderConverter':
      return plainConverter()
    case 'StringConverter':
      return {
        decode: (bytes) => ({ data: bytes && bytes.toString(), schema: optionalText }),
        encode: encodeText,
        droppedTypes: 'all',
        options: ['encoding=utf-8', 'encoding=utf8'],
      }
    case 'ByteArrayConverter':
      return {
        decode: (bytes) => ({ data: bytes, schema: optionalBytes }),
        encode: encodeBytes,
        droppedTypes: 'none',
        options: [],
      }
    case 'JsonConverter': {
      const setting = (key: string): string | undefined => texts.get(`${name}.${key}`)?.trim().toLowerCase()
      return jsonConverter(
        setting('schemas.enable') !== 'false',
        setting('decimal.format') === 'numeric' ? 'number' : 'base64',
        setting('replace.null.with.default') === 'false' ? 'keep' : 'replace',
      )
    }
    default:
      throw new ConfigError(
        `${name}: unknown converter "${className}". Use JsonConverter, StringConverter, ByteArrayConverter, AvroConverter, ProtobufConverter or JsonSchemaConverter, or omit the setting for plain JSON and text.`,
      )
  }
}

const optionalText: Schema = { type: 'string', optional: true }
const optionalBytes: Schema = { type: 'bytes', optional: true }

/**
 * The default converter. It keeps strings as they are, writes other data as JSON, and reads JSON with or without a
 * schema.
 */
function plainConverter(): Converter {
  const readJson = jsonReader('replace')
  return {
    decode(bytes) {
      if (bytes === null || !isUtf8(bytes)) return { data: bytes }
      try {
        return /^\s*[{[]/.test(bytes.toString('latin1', 0, 100)) ? readJson(bytes) : { data: bytes.toString() }
      } catch {
        return { data: bytes.toString() }
      }
    },
    encode: encodeText,
    droppedTypes: 'all',
    options: [],
  }
}

/** Unlike Kafka Connect's JsonConverter, this one accepts plain JSON even when schemas are enabled. */
function jsonConverter(hasSchemas: boolean, decimals: DecimalFormat, nulls: 'replace' | 'keep'): Converter {
  const readJson = hasSchemas
    ? jsonReader(nulls)
    : (bytes: Buffer): Part => ({ data: parseJson(bytes.toString()) as Data })
  const textOf = perSchema((schema) => formatJson(schemaJson(schema)))
  return {
    droppedTypes: hasSchemas ? 'none' : decimals === 'base64' ? 'allWithBase64' : 'all',
    options: ['decimal.format=base64', 'decimal.format=numeric', 'replace.null.with.default', 'schemas.cache.size'],
    decode: (bytes) => (bytes === null ? { data: null } : readJson(bytes)),
    encode({ data, schema }) {
      if (data === null && schema === undefined) return null
      const payload = formatJson(toJson(data, schema, decimals))
      if (!hasSchemas) return Buffer.from(payload)
      return Buffer.from(`{"schema":${schema === undefined ? 'null' : textOf(schema)},"payload":${payload}}`)
    },
  }
}

function encodeText({ data, schema }: Part): Buffer | null {
  if (data === null || Buffer.isBuffer(data)) return data
  return Buffer.from(typeof data === 'string' ? data : formatJson(toJson(data, schema, 'text')))
}

function encodeBytes({ data }: Part): Buffer | null {
  if (data === null || Buffer.isBuffer(data)) return data
  if (typeof data === 'string') return Buffer.from(data)
  throw new TypeError(`ByteArrayConverter cannot write a ${typeof data}.`)
}

/**
 * Parses plain JSON or a `{"schema": …, "payload": …}` envelope. The last schema is cached, since most records repeat
 * it.
 */
function jsonReader(nulls: 'replace' | 'keep'): (bytes: Buffer) => Part {
  let last: { readonly start: Buffer; readonly schema: Schema } | undefined
  return (bytes) => {
    if (last !== undefined && bytes.at(-1) === 0x7d && last.start.equals(bytes.subarray(0, last.start.length))) {
      const payload = bytes.toString('utf8', last.start.length, bytes.length - 1)
      return { data: fromJson(parseJson(payload), last.schema, nulls), schema: last.schema }
    }
    const text = bytes.toString()
    const json = parseJson(text) as Data
    const isEnvelope =
      typeof json === 'object' &&
      json !== null &&
      'schema' in json &&
      'payload' in json &&
      Object.keys(json).length === 2
    if (!isEnvelope) return { data: json }
    const { schema, payload } = json as { readonly schema: unknown; readonly payload: unknown }
    if (schema === null) return { data: payload as Data }
    const start = `{"schema":${partsOf(text)[1]},"payload":`
    if (text.startsWith(start)) last = { start: Buffer.from(start), schema: schema as Schema }
    return { data: fromJson(payload, schema as Schema, nulls), schema: schema as Schema }
  }
}
