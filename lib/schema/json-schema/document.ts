/** Loads a JSON Schema and the schemas that it refers to. A `$ref` is only looked up in them, and never fetched. */
import { dereference, type Schema as LibrarySchema } from '@cfworker/json-schema'
import { messageOf } from '../../common/errors.ts'
import { SchemaError } from '../errors.ts'
import { subschemasOf } from './keywords.ts'
import { unicodePattern } from './patterns.ts'

/** A schema or subschema as an object. */
export type Keywords = LibrarySchema
export type Subschema = Keywords | boolean

/** A schema with all subschemas that it can refer to. */
export interface SchemaDocument {
  readonly root: Subschema
  /** Subschemas by their absolute URIs. */
  readonly lookup: Record<string, Subschema>
}

/** The text of a schema, with the schemas that it refers to by name. */
export interface SchemaSource {
  readonly text: string
  readonly imports: ReadonlyMap<string, SchemaSource>
}

/** The base URI of schemas without an `$id`. The top-level domain "invalid" is reserved, and never resolves. */
const defaultBase = 'https://schema.invalid/'

/** Parses a schema, whose text must be valid JSON. Throws SchemaError. */
export function loadDocument(source: SchemaSource): SchemaDocument {
  const lookup = Object.create(null) as SchemaDocument['lookup']
  const loaded = new Map<SchemaSource, { readonly base: string; readonly own: SchemaDocument['lookup'] }>()

  function load(current: SchemaSource, uri: string): void {
    const known = loaded.get(current)
    const { base, own } = known ?? index(current.text, uri)
    // A schema can be referred to by its `$id`, and by the name of the reference.
    for (const [key, subschema] of Object.entries(own)) {
      lookup[key] ??= subschema
      if (key === base || key.startsWith(`${base}#`)) lookup[uri + key.slice(base.length)] ??= subschema
    }
    if (known !== undefined) return
    loaded.set(current, { base, own })
    for (const [name, imported] of current.imports) load(imported, new URL(name, base).href.replace(/#$/, ''))
  }

  try {
    load(source, defaultBase)
  } catch (error) {
    throw new SchemaError(`The schema has an invalid "$id" or "$ref": ${messageOf(error)}`)
  }
  // A subschema can have several URIs.
  for (const subschema of new Set(Object.values(lookup))) {
    if (typeof subschema === 'boolean') continue
    if (typeof subschema.$ref === 'string' && targetOf(subschema, lookup) === undefined)
      throw new SchemaError(
        `The "$ref" "${subschema.$ref}" cannot be resolved. Schemas are never fetched: register the other schema, and add a reference with this name.`,
      )
    if (typeof subschema.pattern === 'string') subschema.pattern = unicodePattern(subschema.pattern)
    if (typeof subschema.patternProperties === 'object')
      subschema.patternProperties = Object.fromEntries(
        Object.entries(subschema.patternProperties ?? {}).map(([pattern, member]) => [unicodePattern(pattern), member]),
      )
  }
  return { root: lookup[defaultBase] ?? true, lookup }
}

function index(text: string, uri: string): { base: string; own: SchemaDocument['lookup'] } {
  const root = JSON.parse(text) as Subschema
  dropExampleData(root)
  const own = dereference(root, undefined, new URL(uri))
  return { base: typeof root === 'boolean' ? uri : (root.__absolute_uri__ ?? uri), own }
}

/**
 * Removes example data from a schema. The validator library treats every unknown keyword as a subschema, and would
 * interpret any `id` or `$ref` in that data.
 */
function dropExampleData(schema: Subschema): void {
  if (typeof schema !== 'object' || schema === null) return
  for (const keyword of ['example', 'examples', 'x-example', 'x-examples']) delete schema[keyword]
  for (const [keyword, value] of Object.entries(schema))
    for (const member of subschemasOf(keyword, value)?.values() ?? []) dropExampleData(member as Subschema)
}

/** Returns the subschema that a `$ref` refers to. */
export function targetOf(keywords: Keywords, lookup: SchemaDocument['lookup']): Subschema | undefined {
  return lookup[keywords.__absolute_ref__ ?? '']
}
