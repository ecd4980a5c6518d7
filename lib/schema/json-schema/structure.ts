/** Breaks JSON subschemas into conjunctions and alternatives, so that they can be compared part by part. */
import { type Keywords, type SchemaDocument, type Subschema, targetOf } from './document.ts'

/** The object forms of the schemas `true` and `false`. */
export const anything: Keywords = {}
export const nothing: Keywords = { not: {} }

/** Converts a subschema to an object. A missing subschema allows anything. */
export function keywordsOf(schema: Subschema | undefined): Keywords {
  return schema === false ? nothing : schema === true || schema === undefined ? anything : schema
}

export type Structure =
  | { readonly kind: 'plain' }
  | { readonly kind: 'allOf' | 'anyOf' | 'oneOf'; readonly parts: readonly Keywords[] }

const constraint =
  /^(?:type|enum|const|not|if|pattern|multipleOf|required|contains|propertyNames|dependen\w+|(?:min|max|exclusiveM)\w+|\w*(?:[pP]roperties|[iI]tems))$/

/**
 * Caches the structure of each subschema of two documents. The same objects are returned each time, because comparison
 * results are cached by object identity.
 */
export class Structures {
  readonly #documents: readonly SchemaDocument[]
  readonly #cache = new Map<Keywords, Structure>()
  #owners: Map<Subschema, SchemaDocument> | undefined

  constructor(documents: readonly SchemaDocument[]) {
    this.#documents = documents
  }

  of(schema: Keywords): Structure {
    const structure = this.#cache.get(schema) ?? this.#analyze(schema)
    this.#cache.set(schema, structure)
    return structure
  }

  #analyze(schema: Keywords): Structure {
    const { $ref, allOf, anyOf, oneOf, ...own } = schema
    const parts: Keywords[] = (allOf ?? []).map(keywordsOf)
    if ($ref !== undefined) parts.push(this.#target(schema))
    if (anyOf !== undefined) parts.push(this.#alternatives('anyOf', anyOf))
    if (oneOf !== undefined) parts.push(this.#alternatives('oneOf', oneOf))
    if (parts.length > 0)
      return { kind: 'allOf', parts: Object.keys(own).some((key) => constraint.test(key)) ? [own, ...parts] : parts }
    if (!Array.isArray(schema.type)) return { kind: 'plain' }
    // A value has only one type, so these alternatives exclude each other.
    return { kind: 'oneOf', parts: schema.type.map((type) => ({ ...own, type })) }
  }

  #alternatives(kind: 'anyOf' | 'oneOf', branches: readonly Subschema[]): Keywords {
    const placeholder: Keywords = {}
    this.#cache.set(placeholder, { kind, parts: branches.map(keywordsOf) })
    return placeholder
  }

  #target(schema: Keywords): Keywords {
    this.#owners ??= new Map(
      this.#documents.flatMap((document) =>
        Object.values(document.lookup).map((member) => [member, document] as const),
      ),
    )
    const owner = this.#owners.get(schema)
    return keywordsOf(owner && targetOf(schema, owner.lookup))
  }
}
