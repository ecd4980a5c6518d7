/** Derives Avro, Protobuf and JSON schemas from Connect's schemas, with the attributes of Confluent's converters. */
import type { SchemaType } from '../../../schema/types.ts'
import { formatJson } from '../../../values/json.ts'
import { decimalName, logicalTypes } from '../schema-json.ts'
import type { Schema } from '../types.ts'

const defaultName = 'ConnectDefault'
/** The precision of a decimal whose source does not state one. */
const defaultPrecision = 64

/** Returns the text of the schema to register. A missing key or value is a null record, so the root is not optional. */
export function registrySchemaText(type: SchemaType, schema: Schema): string {
  const root = { ...schema, optional: false }
  if (type === 'PROTOBUF') return protobufText(root)
  return formatJson(type === 'AVRO' ? avroType(root, new Map()) : jsonSchema(root))
}

/** Replaces the characters that Avro and Protobuf do not allow in a name. */
export function identifier(name: string): string {
  return name.replace(/\W/g, '_').replace(/^(?=\d|$)/, '_')
}

/** Converts a schema to an Avro type. `records` maps the record names that are already defined to their fields. */
function avroType(schema: Schema, records: Map<string, string>): unknown {
  const { type, name, parameters, optional } = schema
  if (optional === true) return ['null', avroType({ ...schema, optional: false }, records)]
  if (type === 'array') return { type, items: avroType(schema.items ?? { type: 'string' }, records) }
  if (type === 'map') return { type, values: avroType(schema.values ?? { type: 'string' }, records) }
  if (type === 'struct') return avroRecord(schema, records)
  const precision = Number(parameters?.['connect.decimal.precision'] ?? defaultPrecision)
  const logical = new Map<string | undefined, object>([
    [decimalName, { logicalType: 'decimal', precision, scale: Number(parameters?.['scale'] ?? 0) }],
    [logicalTypes.date.name, { logicalType: 'date' }],
    [logicalTypes.time.name, { logicalType: 'time-millis' }],
    [logicalTypes.timestamp.name, { logicalType: 'timestamp-millis' }],
  ])
  return {
    type: type === 'int64' ? 'long' : type.startsWith('int') ? 'int' : type,
    'connect.type': type === 'int8' || type === 'int16' ? type : undefined,
    'connect.version': schema.version,
    'connect.parameters': parameters,
    'connect.name': name,
    ...logical.get(name),
  }
}

function avroRecord({ name, fields = [] }: Schema, records: Map<string, string>): unknown {
  const base = (name ?? defaultName).split('.').map(identifier).join('.')
  const definition = formatJson(fields)
  // Different structs can have the same name, but Avro allows only one definition.
  let fullName = base.includes('.') ? base : `io.confluent.connect.avro.${base}`
  while ((records.get(fullName) ?? definition) !== definition) fullName += '2'
  if (records.has(fullName)) return fullName
  records.set(fullName, definition)
  return {
    type: 'record',
    name: fullName,
    fields: fields.map((field) => ({
      name: identifier(field.field),
      type: avroType(field, records),
      default: field.optional === true ? null : field.type === 'bytes' ? undefined : field.default,
    })),
    'connect.name': name,
  }
}

/**
 * Converts a schema to JSON Schema. Structs forbid additional properties, because only then is adding a property a
 * compatible change.
 */
function jsonSchema(schema: Schema): unknown {
  const { type, name, parameters, fields } = schema
  if (schema.optional === true) return { oneOf: [{ type: 'null' }, jsonSchema({ ...schema, optional: false })] }
  if (type === 'array') return { type, items: schema.items && jsonSchema(schema.items) }
  if (type === 'map') return { type: 'object', additionalProperties: schema.values && jsonSchema(schema.values) }
  if (fields !== undefined) {
    const properties = Object.fromEntries(fields.map((field) => [field.field, jsonSchema(field)]))
    return { type: 'object', title: name, properties, additionalProperties: false }
  }
  const isNumber = type === 'float' || type === 'double' || name === decimalName
  const jsonType = isNumber ? 'number' : type.startsWith('int') ? 'integer' : type === 'bytes' ? 'string' : type
  const connectType =
    type === 'float' ? 'float32' : type === 'double' ? 'float64' : type === jsonType ? undefined : type
  return { type: jsonType, title: name, 'connect.type': connectType, 'connect.parameters': parameters }
}

/** The messages that represent Connect's logical types, each with its file. */
const logicalMessages = new Map<string | undefined, readonly [message: string, file: string]>([
  [decimalName, ['confluent.type.Decimal', 'confluent/type/decimal.proto']],
  [logicalTypes.date.name, ['google.type.Date', 'google/type/date.proto']],
  [logicalTypes.time.name, ['google.type.TimeOfDay', 'google/type/timeofday.proto']],
  [logicalTypes.timestamp.name, ['google.protobuf.Timestamp', 'google/protobuf/timestamp.proto']],
])

/**
 * Converts a schema to a Protobuf file. Fields are numbered by their position. A value that is not a struct is wrapped
 * in a message with one field.
 */
function protobufText(root: Schema): string {
  const imports = new Set<string>()
  const message = (name: string, { fields = [] }: Schema): string => {
    const members = fields.map((field, index) => {
      const element = field.items ?? field.values ?? field
      const logical = logicalMessages.get(element.name)
      if (logical !== undefined) imports.add(`import "${logical[1]}";`)
      if (element.type === 'array' || element.type === 'map')
        throw new Error(`Field "${field.field}" has nested arrays or maps, which Protobuf cannot represent.`)
      const nested = element.type === 'struct' ? `${identifier(field.field)}_struct` : undefined
      const scalar = element.type === 'boolean' ? 'bool' : element.type.replace(/^int(?:8|16)$/, 'int32')
      const type = nested ?? (logical === undefined ? scalar : `.${logical[0]}`)
      const label = field.type === 'array' ? 'repeated ' : field.optional === true ? 'optional ' : ''
      const declaration = `${field.type === 'map' ? `map<string, ${type}>` : label + type} ${identifier(field.field)} = ${index + 1};`
      return nested === undefined ? declaration : `${declaration} ${message(nested, element)}`
    })
    return `message ${name} { ${members.join(' ')} }`
  }
  const isStruct = root.type === 'struct'
  const parts = ((isStruct ? root.name : undefined) ?? defaultName).split('.').map(identifier)
  const body = message(
    parts.pop() ?? defaultName,
    isStruct ? root : { type: 'struct', fields: [{ ...root, field: 'value' }] },
  )
  return `syntax = "proto3"; ${parts.length === 0 ? '' : `package ${parts.join('.')};`} ${[...imports].join(' ')} ${body}`
}
