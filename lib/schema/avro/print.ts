/**
 * Prints Avro types as canonical JSON. Unlike Avro's Parsing Canonical Form, it keeps docs, defaults, aliases and
 * properties. Attributes are in the order that Avro's Java library uses, so that other registries store the same text.
 */
import { type Json, type JsonObject, withSortedKeys } from '../../values/json-tree.ts'
import { JsonNumber } from '../../values/json.ts'
import type { TypesByName } from './parse.ts'
import { type AvroType, type NamedType, namespaceOf, type RecordField, shortName } from './types.ts'

type Attributes = readonly (readonly [string, Json | undefined])[]

/** Converts a type to JSON. Types that are not in `defined` belong to referenced schemas, and are printed as names. */
export function avroJson(root: AvroType, defined: TypesByName, form: 'canonical' | 'normalized'): Json {
  const printed = new Set<NamedType>()
  const extra = (properties: JsonObject): Attributes => [
    ...(form === 'normalized' ? (withSortedKeys(properties) as JsonObject) : properties),
  ]
  const aliasList = (aliases: readonly string[]): Json | undefined =>
    aliases.length === 0 ? undefined : form === 'normalized' ? aliases.toSorted() : aliases

  function print(type: AvroType, namespace: string): Json {
    if (type.kind === 'union') return type.branches.map((branch) => print(branch, namespace))
    if ('name' in type) return named(type, namespace)
    const items: Attributes =
      'items' in type ? [[type.kind === 'array' ? 'items' : 'values', print(type.items, namespace)]] : []
    const attributes = [...items, ...extra(type.properties)]
    return attributes.length === 0 ? type.kind : object([['type', type.kind], ...attributes])
  }

  function named(type: NamedType, enclosing: string): Json {
    if (printed.has(type) || defined.get(type.name) !== type) return relativeName(type.name, enclosing)
    printed.add(type)
    const namespace = namespaceOf(type.name)
    return object([
      ['type', type.kind === 'record' && type.isError ? 'error' : type.kind],
      ['name', shortName(type.name)],
      ['namespace', namespace === enclosing ? undefined : namespace],
      ['doc', type.doc],
      ['fields', type.kind === 'record' ? type.fields.map((member) => field(member, namespace)) : undefined],
      ['symbols', type.kind === 'enum' ? type.symbols : undefined],
      ['default', type.kind === 'enum' ? type.default : undefined],
      ['size', type.kind === 'fixed' ? new JsonNumber(String(type.size)) : undefined],
      ...extra(type.properties),
      ['aliases', aliasList(type.aliases.map((alias) => relativeAlias(alias, namespace)))],
    ])
  }

  function field(member: RecordField, namespace: string): Json {
    return object([
      ['name', member.name],
      ['type', print(member.type, namespace)],
      ['doc', member.doc],
      ['default', member.default],
      ['order', member.order],
      ['aliases', aliasList(member.aliases)],
      ...extra(member.properties),
    ])
  }

  return print(root, '')
}

function relativeName(name: string, namespace: string): string {
  return namespaceOf(name) === namespace ? shortName(name) : name
}

/** An alias without a namespace needs a leading dot, or it would be in the namespace of its type. */
function relativeAlias(alias: string, namespace: string): string {
  return namespace !== '' && !alias.includes('.') ? `.${alias}` : relativeName(alias, namespace)
}

function object(attributes: Attributes): JsonObject {
  return new Map(attributes.filter((entry): entry is [string, Json] => entry[1] !== undefined))
}
