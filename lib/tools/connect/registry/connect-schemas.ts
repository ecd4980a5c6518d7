/**
 * Derives Connect's schemas from registered schemas. Connect has no unions and no recursive types, so such values
 * become JSON text.
 */
import type { DescField, DescMessage } from '@bufbuild/protobuf'
import { logicalTypeOf } from '../../../schema/avro/logical-types.ts'
import { AvroSchema } from '../../../schema/avro/schema.ts'
import type { AvroType } from '../../../schema/avro/types.ts'
import { valueOfJson } from '../../../values/json-tree.ts'
import { type Keywords, type SchemaDocument, type Subschema, targetOf } from '../../../schema/json-schema/document.ts'
import { JsonSchema } from '../../../schema/json-schema/schema.ts'
import { decimalMessage } from '../../../schema/protobuf/known-files.ts'
import { readMessageIndexes } from '../../../schema/protobuf/message-indexes.ts'
import { scalarName } from '../../../schema/protobuf/names.ts'
import { ProtobufSchema } from '../../../schema/protobuf/schema.ts'
import type { Schema as RegisteredSchema } from '../../../schema/types.ts'
import { decimalName, logicalTypes } from '../schema-json.ts'
import type { Schema } from '../types.ts'
import { jsonText } from './values.ts'

/** An ISO 8601 timestamp. Unlike Connect's Timestamp, it keeps microseconds. */
const zonedTimestamp: Schema = { type: 'string', name: 'io.debezium.time.ZonedTimestamp' }
/** The maximum number of structs per schema, as named types can expand exponentially. The rest become JSON text. */
const maxStructs = 1000

const cache = new WeakMap<object, Schema | undefined>()

/** Returns the schema of the value at `start`, or undefined if the registered schema does not give its structure. */
export function connectSchemaOf(registered: RegisteredSchema, bytes: Buffer, start: number): Schema | undefined {
  const message =
    registered instanceof ProtobufSchema ? readMessageIndexes(registered.file, bytes, start).message : undefined
  const key = message ?? registered
  if (!cache.has(key)) {
    const builder = new SchemaBuilder()
    const schema =
      registered instanceof AvroSchema
        ? builder.avro(registered.root)
        : registered instanceof JsonSchema
          ? builder.json(registered.document.root, registered.document)
          : message && builder.message(message)
    cache.set(key, schema?.name === jsonText.name ? undefined : schema)
  }
  return cache.get(key)
}

/** Reads the attributes in which converters preserve the names of Connect's and Debezium's logical types. */
function annotations(attribute: (name: string) => unknown): Partial<Schema> {
  const [name, type, parameters] = ['connect.name', 'connect.type', 'connect.parameters'].map(attribute)
  const narrower = (['int8', 'int16', 'int32'] as const).find((candidate) => candidate === type)
  return {
    ...(typeof name === 'string' && { name }),
    ...(narrower !== undefined && { type: narrower }),
    ...(typeof parameters === 'object' && parameters !== null && { parameters: parameters as Record<string, string> }),
  }
}

class SchemaBuilder {
  readonly #enclosing = new Set<object>()
  #structs = 0

  /** Builds a type that contains other types, unless it contains itself. */
  #nested(type: object, build: () => Schema): Schema {
    if (this.#enclosing.has(type) || ++this.#structs > maxStructs) return jsonText
    this.#enclosing.add(type)
    const schema = build()
    this.#enclosing.delete(type)
    return schema
  }

  avro(type: AvroType): Schema {
    if (type.kind === 'union') {
      const [only, ...others] = type.branches.filter(({ kind }) => kind !== 'null')
      const schema = only === undefined || others.length > 0 ? jsonText : this.avro(only)
      return { ...schema, optional: type.branches.some(({ kind }) => kind === 'null') }
    }
    const own = annotations((name) => valueOfJson(type.properties.get(name) ?? null))
    const logical = logicalTypeOf(type)
    if (logical?.kind === 'decimal')
      return {
        type: 'bytes',
        name: decimalName,
        parameters: { scale: String(logical.scale), 'connect.decimal.precision': String(logical.precision) },
      }
    if (logical !== undefined && logical.digits <= 3)
      return logicalTypes[logical.kind === 'local-timestamp' ? 'timestamp' : logical.kind]
    if (logical !== undefined)
      return logical.kind === 'timestamp'
        ? zonedTimestamp
        : { type: 'string', declared: logical.kind.replace('local-', '') }
    if (type.kind === 'record')
      return this.#nested(type, () => ({
        type: 'struct',
        name: type.name,
        ...own,
        fields: type.fields.map((field) => ({ ...this.avro(field.type), field: field.name })),
      }))
    if ('items' in type)
      return type.kind === 'array'
        ? { type: 'array', items: this.avro(type.items) }
        : { type: 'map', keys: { type: 'string' }, values: this.avro(type.items) }
    const types = { null: 'string', enum: 'string', fixed: 'bytes', int: 'int32', long: 'int64' } as const
    const kind = type.kind in types ? types[type.kind as keyof typeof types] : (type.kind as Schema['type'])
    return { type: kind, ...(type.kind === 'null' && { optional: true }), ...own }
  }

  message(message: DescMessage): Schema {
    const { typeName, fields } = message
    if (typeName === 'google.protobuf.Timestamp') return zonedTimestamp
    if (typeName === 'google.type.Date') return logicalTypes.date
    if (typeName === 'google.type.TimeOfDay') return logicalTypes.time
    // The scale is part of each value and not of the schema, so the exact text is kept.
    if (typeName === decimalMessage) return { type: 'string', declared: 'decimal' }
    if (/^google\.protobuf\.(?:Duration|FieldMask)$/.test(typeName)) return { type: 'string' }
    if (message.file.name === 'google/protobuf/wrappers' && fields[0] !== undefined) return this.#element(fields[0])
    if (typeName.startsWith('google.protobuf.')) return jsonText
    return this.#nested(message, () => ({
      type: 'struct',
      name: typeName,
      fields: fields.map((field) => ({ ...this.#field(field), optional: true, field: field.name })),
    }))
  }

  #field(field: DescField): Schema {
    const element = this.#element(field)
    if (field.fieldKind === 'map') return { type: 'map', keys: { type: 'string' }, values: element }
    return field.fieldKind === 'list' ? { type: 'array', items: element } : element
  }

  #element({ message, scalar }: DescField): Schema {
    if (message !== undefined) return this.message(message)
    const name = scalar === undefined ? 'string' : scalarName(scalar as number)
    if (/^(?:s?int|sfixed)32$/.test(name)) return { type: 'int32' }
    return { type: /\d\d$/.test(name) ? 'int64' : name === 'bool' ? 'boolean' : (name as Schema['type']) }
  }

  json(schema: Subschema | undefined, document: SchemaDocument): Schema {
    if (typeof schema !== 'object') return jsonText
    if (schema.$ref !== undefined)
      return this.#nested(schema, () => this.json(targetOf(schema, document.lookup), document))
    const alternatives =
      schema.oneOf ??
      schema.anyOf ??
      (Array.isArray(schema.type) ? schema.type.map((type) => ({ ...schema, type })) : undefined)
    if (alternatives === undefined || (schema.type === 'object' && schema.properties !== undefined))
      return this.#plainJson(schema, document)
    const [only, ...others] = alternatives.filter(({ type }) => type !== 'null')
    return { ...(others.length > 0 ? jsonText : this.json(only, document)), optional: true }
  }

  #plainJson(schema: Keywords, document: SchemaDocument): Schema {
    const { type, properties, additionalProperties, items, title } = schema
    const isLogical = typeof title === 'string' && /^(?:org\.apache\.kafka\.connect\.data|io\.debezium)\./.test(title)
    const own = { ...(isLogical && { name: title }), ...annotations((name): unknown => schema[name]) }
    if (properties !== undefined) {
      const required = new Set(schema.required)
      const fields = Object.entries(properties).map(([field, member]) => ({
        ...this.json(member, document),
        ...(!required.has(field) && { optional: true }),
        field,
      }))
      return { type: 'struct', ...own, fields }
    }
    if (type === 'object' && typeof additionalProperties === 'object')
      return { type: 'map', keys: { type: 'string' }, values: this.json(additionalProperties, document) }
    if (type === 'array' && !Array.isArray(items)) return { type, items: this.json(items, document) }
    if (schema['connect.type'] === 'bytes') return { ...own, type: 'bytes' }
    if (type === 'string' && schema['contentEncoding'] === 'base64') return { type, encoding: 'base64', ...own }
    if (type === 'string' || type === 'boolean') return { type, ...own }
    return type === 'integer' ? { type: 'int64', ...own } : type === 'number' ? { type: 'double', ...own } : jsonText
  }
}
