/** Converts between the schemas of Kafka Connect and the header with the types that a converter drops. */
import type { Data, Part, Schema } from './types.ts'
import {
  type DeclaredType,
  type DroppedTypes,
  formatTypes,
  logicalTypeNames,
  parseTypes,
  type RecordTypes,
  typeOfSchema,
} from '../../values/types.ts'
import { decimalName, fromJson, perSchema } from './schema-json.ts'
import { isFields } from './transforms/definition.ts'
import { parseJson } from '../../values/json.ts'

/** Returns a function that builds the header's value, or returns undefined if a record needs no header. */
export function typeWriter(keys: DroppedTypes, values: DroppedTypes): (key: Part, value: Part) => Buffer | undefined {
  const none: Schema = { type: 'string' }
  // Most converters write a key or value that consists of bytes or text as it is.
  const typeOf = (schema: Schema, dropped: DroppedTypes): DeclaredType | undefined => {
    const type = typeOfSchema(schema, dropped)
    return type === 'bytes' || type === 'json' ? undefined : type
  }
  const headers = perSchema((value) =>
    perSchema((key) => ({ bytes: formatTypes({ key: typeOf(key, keys), value: typeOf(value, values) }) })),
  )
  return (key, value) => headers(value.schema ?? none)(key.schema ?? none).bytes
}

/** A declared type in usable form. `decode` is undefined if the data stays as it is. */
interface Typing {
  readonly schema: Schema
  readonly decode?: ((data: Data) => Data) | undefined
}

function typingOf(type: DeclaredType, base: Schema | undefined): Typing {
  // The header repeats the logical types of a JSON Schema for readers that do not interpret that schema.
  if (typeof type === 'string') return base?.name === undefined ? scalarTyping(type) : { schema: base }
  if (Array.isArray(type)) {
    const { schema: items, decode } = typingOf(type[0] as DeclaredType, base?.items)
    const decodeAll = (data: Data): Data => (Array.isArray(data) ? data.map(decodeAll) : (decode?.(data) ?? data))
    return { schema: { type: 'array', items }, decode: decode && decodeAll }
  }
  const members = new Map(
    Object.entries(type).map(([name, own]) => [
      name,
      typingOf(
        own ?? {},
        base?.fields?.find(({ field }) => field === name),
      ),
    ]),
  )
  const decoded = [...members].filter(([, { decode }]) => decode !== undefined)
  const decode = (data: Data): Data => {
    if (!isFields(data)) return data
    const copy = { ...data }
    for (const [name, member] of decoded) if (name in copy) copy[name] = member.decode?.(copy[name] ?? null) ?? null
    return copy
  }
  const schema: Schema =
    base?.fields === undefined
      ? {
          type: 'struct',
          isPartial: true,
          fields: Array.from(members, ([field, member]) => ({ ...member.schema, field })),
        }
      : { ...base, fields: base.fields.map((field) => ({ ...field, ...members.get(field.field)?.schema })) }
  return { schema, decode: decoded.length === 0 ? undefined : decode }
}

function scalarTyping(type: string): Typing {
  const [kind, size] = type.split(':')
  if (size === undefined)
    return { schema: { type: 'string', declared: type, ...(type === 'bytes' && { encoding: 'base64' }) } }
  // Debezium's names come first. Unlike the logical types of Kafka Connect, they keep the data a number.
  const [name] = [...logicalTypeNames].find(([, own]) => own === type) ?? []
  if (name !== undefined) return { schema: { type: 'int64', name } }
  if (kind === 'bytes' && Buffer.isEncoding(size)) return { schema: { type: 'string', encoding: size } }
  const schema: Schema =
    kind === 'bits'
      ? { type: 'bytes', name: 'io.debezium.data.Bits', parameters: { length: size } }
      : { type: 'bytes', name: decimalName, parameters: { scale: size } }
  return { schema, decode: (data) => (typeof data === 'string' ? fromJson(data, schema) : data) }
}

function partTyper(type: DeclaredType | undefined): (part: Part) => Part {
  if (type === undefined) return (part) => part
  const schemaless = typingOf(type, undefined)
  const typings = perSchema((base) => typingOf(type, base))
  return (part) => {
    // Another converter than the source's may have read an object as text or bytes.
    if (typeof type !== 'string' && (typeof part.data === 'string' || Buffer.isBuffer(part.data))) return part
    const { schema, decode } = part.schema === undefined ? schemaless : typings(part.schema)
    return { data: decode === undefined ? part.data : decode(part.data), schema }
  }
}

const typers = new WeakMap<RecordTypes, Readonly<Record<'key' | 'value', (part: Part) => Part>>>()

/** Adds the types of a header to a key and a value. Throws an error if the header is malformed. */
export function withTypes(header: Buffer, key: Part, value: Part): readonly [key: Part, value: Part] {
  const types = parseTypes(header)
  let typer = typers.get(types)
  if (typer === undefined) typers.set(types, (typer = { key: partTyper(types.key), value: partTyper(types.value) }))
  return [typer.key(key), typer.value(value)]
}

/** Returns the key columns that the key header names, or undefined if the value no longer has them. */
export function namedKey(header: Buffer, types: Buffer | undefined, value: Part): Part | undefined {
  const data = parseJson(header.toString()) as Data
  if (!Array.isArray(data)) return types === undefined ? { data } : withTypes(types, { data }, value)[0]
  const [row, names] = [value.data, data.map(String)]
  if (!isFields(row) || !names.every((name) => name in row)) return undefined
  return { data: Object.fromEntries(names.map((name) => [name, row[name] ?? null])), schema: value.schema }
}
