/** Loads a JSON Schema and the schemas that it refers to. A `$ref` is only looked up in them, and never fetched. */
import { dereference, type Schema as LibrarySchema } from '@cfworker/json-schema'
import { messageOf } from '../../common/errors.ts'
import { SchemaError } from '../errors.ts'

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
  for (const subschema of Object.values(lookup)) {
    if (typeof subschema === 'boolean') continue
    if (typeof subschema.$ref === 'string' && targetOf(subschema, lookup) === undefined)
      throw new SchemaError(
        `The "$ref" "${subschema.$ref}" cannot be resolved. Schemas are never fetched: register the other schema, and add a reference with this name.`,
      )
    if (typeof subschema.pattern === 'string') subschema.pattern = unicodePattern(subschema.pattern)
  }
  return { root: lookup[defaultBase] ?? true, lookup }
}

function index(text: string, uri: string): { base: string; own: SchemaDocument['lookup'] } {
  const root = JSON.parse(text) as Subschema
  const own = dereference(root, undefined, new URL(uri))
  return { base: typeof root === 'boolean' ? uri : (root.__absolute_uri__ ?? uri), own }
}

/** Returns the subschema that a `$ref` refers to. */
export function targetOf(keywords: Keywords, lookup: SchemaDocument['lookup']): Subschema | undefined {
  return lookup[keywords.__absolute_ref__ ?? '']
}

/** Rewrites needless escapes such as `\_`, which other languages accept but JavaScript's Unicode mode rejects. */
export function unicodePattern(pattern: string): string {
  return pattern.replace(/\\(.)/gs, (escape, character: string) =>
    /[ !"#%&',:;<=>@_`~-]/.test(character) ? `\\x${character.charCodeAt(0).toString(16)}` : escape,
  )
}
