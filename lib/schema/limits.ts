/** Limits on schemas and values, which are untrusted data. docs/develop/schema-registry.md lists them. */
import { SchemaError } from './errors.ts'

/** The maximum size of a schema's text. */
export const maxSchemaBytes = 1_000_000
/** The maximum length of a name, which is repeated in the full name of everything that it contains. */
export const maxNameLength = 1000
/** The maximum length of a chain of references. */
export const maxReferenceDepth = 32
/** The maximum number of schemas that one schema refers to, directly or indirectly. */
export const maxReferencedSchemas = 500
/** The maximum total size of the referenced schemas. A schema counts once for each schema that depends on it. */
export const maxReferencedBytes = 16_000_000

const maxComparedPairs = 200_000
/** The maximum depth of a comparison. Named types can form chains that are longer than the nesting of their text. */
const maxComparisonDepth = 500

/**
 * Caches the results of comparing pairs of types, and bounds the work. A pair that is still being compared has no
 * findings, which ends the recursion of recursive types.
 */
export class PairComparisons<Type extends object, Result> {
  readonly #results = new Map<Type, Map<Type, readonly Result[]>>()
  #steps = 0
  #depth = 0

  /** Returns the cached result for the pair, or else the result of `compare`. Throws SchemaError. */
  once(reader: Type, writer: Type, compare: () => readonly Result[]): readonly Result[] {
    if (++this.#steps > maxComparedPairs || this.#depth >= maxComparisonDepth)
      throw new SchemaError(
        `The schemas are too complex to compare: the limits are ${maxComparedPairs} pairs of types and a depth of ${maxComparisonDepth}.`,
      )
    const ofReader = this.#results.get(reader) ?? new Map<Type, readonly Result[]>()
    this.#results.set(reader, ofReader)
    const cached = ofReader.get(writer)
    if (cached !== undefined) return cached
    ofReader.set(writer, [])
    this.#depth++
    const results = [...new Set(compare())]
    this.#depth--
    ofReader.set(writer, results)
    return results
  }
}
