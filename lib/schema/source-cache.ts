/** Parses schemas of any format, and caches them by their content. Loading this module loads all formats. */
import { createHash } from 'node:crypto'
import { BoundedCache } from '../common/bounded-cache.ts'
import { parseSchema } from './parse.ts'
import { mapSource, type SchemaSource } from './references.ts'
import type { Schema } from './types.ts'

/**
 * The maximum total text size of all cached schemas. A parsed schema takes 20 to 100 times as much memory as its text.
 */
const maxCachedBytes = 1_000_000
const entryOverheadBytes = 200

interface Parsed {
  /** A hash of the text and of all texts that it refers to. */
  readonly key: string
  /** The text size of the schema plus its referenced schemas, which the parsed schema keeps in memory. */
  readonly size: number
  readonly schema: Schema
}

const cache = new BoundedCache<string, Parsed>(maxCachedBytes)

/** Parses a schema and its references, unless they are cached. Throws SchemaError. */
export function parseCached(source: SchemaSource): Schema {
  return mapSource<Parsed>(source, (type, text, imports) => {
    const key = createHash('sha256')
      .update(JSON.stringify([type, imports.map(({ name, schema }) => [name, schema.key])]))
      .update(text)
      .digest('base64')
    const cached = cache.get(key)
    if (cached !== undefined) return cached
    const size = imports.reduce((sum, { schema }) => sum + schema.size, text.length + entryOverheadBytes)
    const schemas = imports.map(({ name, schema: { schema } }) => ({ name, schema }))
    const parsed = { key, size, schema: parseSchema(type, text, schemas) }
    cache.set(key, parsed, size)
    return parsed
  }).schema
}
