/** Parses the JSON of an Avro schema into types. */
import { isArray, isObject, type Json, type JsonObject, quoteJson } from '../../values/json-tree.ts'
import { JsonNumber } from '../../values/json.ts'
import { maxNameLength } from '../limits.ts'
import { SchemaError } from '../errors.ts'
import {
  type AvroType,
  type NamedType,
  namespaceOf,
  primitiveKinds,
  type RecordField,
  shortName,
  typeName,
} from './types.ts'

/** Named types by their full names. */
export type TypesByName = ReadonlyMap<string, NamedType>

/** Matches a valid name. Like Avro's Java library, it also accepts letters and digits outside of ASCII. */
const identifier = /^[\p{L}_][\p{L}\p{N}_]*$/u
const noProperties: JsonObject = new Map()
const namedAttributes = ['type', 'name', 'namespace', 'aliases', 'doc']

/** Parses a schema, and returns its root and the named types that it defines. Throws SchemaError. */
export function parseAvroTypes(json: Json, imported: TypesByName): { root: AvroType; defined: TypesByName } {
  const parser = new AvroParser(imported)
  return { root: parser.type(json, '', 'The schema'), defined: parser.defined }
}

class AvroParser {
  readonly defined = new Map<string, NamedType>()
  readonly #imported: TypesByName

  constructor(imported: TypesByName) {
    this.#imported = imported
  }

  /** `owner` names the enclosing field in error messages. */
  type(json: Json | undefined, namespace: string, owner: string): AvroType {
    if (typeof json === 'string') return this.#byName(json, namespace, owner)
    if (isArray(json)) return this.#union(json, namespace, owner)
    const kind = isObject(json) ? json.get('type') : undefined
    if (!isObject(json) || typeof kind !== 'string')
      throw new SchemaError(
        json === undefined ? `${owner} has no type.` : `${owner} has the invalid type ${quoteJson(json)}.`,
      )
    if (kind === 'record' || kind === 'error') return this.#record(json, namespace)
    if (kind === 'enum') return this.#enum(json, namespace)
    if (kind === 'fixed') return this.#fixed(json, namespace)
    if (kind === 'array' || kind === 'map') {
      const key = kind === 'array' ? 'items' : 'values'
      if (!json.has(key)) throw new SchemaError(`${owner} has the type "${kind}" without "${key}".`)
      return { kind, items: this.type(json.get(key), namespace, owner), properties: without(json, ['type', key]) }
    }
    const type = this.#byName(kind, namespace, owner)
    return 'name' in type || type.kind === 'union' ? type : { ...type, properties: without(json, ['type']) }
  }

  #byName(name: string, namespace: string, owner: string): AvroType {
    const kind = primitiveKinds.find((primitive) => primitive === name)
    if (kind !== undefined) return { kind, properties: noProperties }
    for (const candidate of [fullName(name, namespace), name]) {
      const type = this.defined.get(candidate) ?? this.#imported.get(candidate)
      if (type !== undefined) return type
    }
    throw new SchemaError(`${owner} has the unknown type "${name}". Define the type first, or add a reference to it.`)
  }

  #union(json: readonly Json[], namespace: string, owner: string): AvroType {
    const branches = json.map((branch) => this.type(branch, namespace, owner))
    if (branches.some(({ kind }) => kind === 'union')) throw new SchemaError(`${owner} has a union inside a union.`)
    requireDistinct(branches.map(typeName), `${owner} has the union branch`)
    return { kind: 'union', branches }
  }

  #record(json: JsonObject, enclosing: string): AvroType {
    const fields: RecordField[] = []
    const named = namedParts(json, enclosing, ['fields'])
    const record = this.#define({ kind: 'record', isError: json.get('type') === 'error', ...named, fields })
    const list = json.get('fields')
    if (!isArray(list)) throw new SchemaError(`Record "${named.name}" needs "fields", an array.`)
    for (const field of list) fields.push(this.#field(field, named.name))
    const names = fields.map(({ name }) => name)
    requireDistinct(names, `Record "${named.name}" has the field`)
    return record
  }

  #field(json: Json, record: string): RecordField {
    const name = isObject(json) ? json.get('name') : undefined
    if (!isObject(json) || typeof name !== 'string') throw new SchemaError(`A field of "${record}" has no name.`)
    const owner = `Field "${shortName(record)}.${name}"`
    const order = optionalText(json, 'order')?.toLowerCase()
    if (order !== undefined && !['ascending', 'descending', 'ignore'].includes(order))
      throw new SchemaError(`${owner} has the invalid order "${order}".`)
    return {
      name,
      type: this.type(json.get('type'), namespaceOf(record), owner),
      aliases: textList(json.get('aliases') ?? [], `The aliases of "${name}"`),
      doc: optionalText(json, 'doc'),
      default: json.get('default'),
      order: order === 'ascending' ? undefined : order,
      properties: without(json, ['name', 'type', 'aliases', 'doc', 'default', 'order']),
    }
  }

  #enum(json: JsonObject, enclosing: string): AvroType {
    const named = namedParts(json, enclosing, ['symbols', 'default'])
    const symbols = textList(json.get('symbols'), `The symbols of enum "${named.name}"`)
    requireDistinct(symbols, `Enum "${named.name}" has the symbol`)
    const fallback = optionalText(json, 'default')
    if (fallback !== undefined && !symbols.includes(fallback))
      throw new SchemaError(`The default "${fallback}" of enum "${named.name}" is not one of its symbols.`)
    const indexes = new Map(symbols.map((symbol, index) => [symbol, index]))
    return this.#define({ kind: 'enum', ...named, symbols, indexes, default: fallback })
  }

  #fixed(json: JsonObject, enclosing: string): AvroType {
    const named = namedParts(json, enclosing, ['size'])
    const size = json.get('size')
    if (!(size instanceof JsonNumber) || !/^\d{1,8}$/.test(size.text))
      throw new SchemaError(`Fixed type "${named.name}" needs "size", a number of bytes below 100,000,000.`)
    return this.#define({ kind: 'fixed', ...named, size: Number(size.text) })
  }

  #define(type: NamedType): NamedType {
    if (this.defined.has(type.name))
      throw new SchemaError(`Type "${type.name}" is defined twice. Define it once, and then refer to it by its name.`)
    this.defined.set(type.name, type)
    return type
  }
}

/** Parses the attributes that all named types have. `reserved` lists the other attributes of this kind of type. */
function namedParts(json: JsonObject, enclosing: string, reserved: readonly string[]) {
  const given = json.get('name')
  if (typeof given !== 'string') throw new SchemaError(`The type ${quoteJson(json)} has no name.`)
  const name = fullName(given, optionalText(json, 'namespace') ?? enclosing)
  if (name.length > maxNameLength)
    throw new SchemaError(`The full name of a type is longer than ${maxNameLength} characters.`)
  if (primitiveKinds.some((kind) => kind === name)) throw new SchemaError(`A type cannot be named "${name}".`)
  const aliases = textList(json.get('aliases') ?? [], `The aliases of "${name}"`)
  return {
    name,
    aliases: aliases.map((alias) => fullName(alias, namespaceOf(name))),
    doc: optionalText(json, 'doc'),
    properties: without(json, [...namedAttributes, ...reserved]),
  }
}

function fullName(name: string, namespace: string): string {
  if (name.startsWith('.')) return name.slice(1)
  return name.includes('.') || namespace === '' ? name : `${namespace}.${name}`
}

function without(json: JsonObject, keys: readonly string[]): JsonObject {
  const others = [...json].filter(([key]) => !keys.includes(key))
  return others.length === 0 ? noProperties : new Map(others)
}

function optionalText(json: JsonObject, key: string): string | undefined {
  const value = json.get(key)
  return typeof value === 'string' ? value : undefined
}

function textList(json: Json | undefined, subject: string): readonly string[] {
  if (isArray(json) && json.every((item) => typeof item === 'string')) return json
  throw new SchemaError(`${subject} must be an array of strings.`)
}

/**
 * Checks the names that a type declares. This is separate from parsing, because schemas from other registries may have
 * invalid names and must stay readable. Throws SchemaError.
 */
export function requireIdentifiers(type: NamedType): void {
  const members =
    type.kind === 'record' ? type.fields.map(({ name }) => name) : type.kind === 'enum' ? type.symbols : []
  const name = [shortName(type.name), ...members].find((candidate) => !identifier.test(candidate))
  if (name !== undefined)
    throw new SchemaError(`"${name}" is not a valid name. Use letters, digits and "_", and do not start with a digit.`)
}

function requireDistinct(names: readonly string[], subject: string): void {
  const seen = new Set<string>()
  for (const name of names) {
    if (seen.has(name)) throw new SchemaError(`${subject} "${name}" twice.`)
    seen.add(name)
  }
}
