/** Breaks JSON subschemas into conjunctions and alternatives, so that they can be compared part by part. */
import { deepCompareStrict } from '@cfworker/json-schema'
import { type Keywords, type SchemaDocument, type Subschema, targetOf } from './document.ts'
import { subschemasOf } from './keywords.ts'

/** The object forms of the schemas `true` and `false`. */
export const anything: Keywords = {}
export const nothing: Keywords = { not: {} }

/** Converts a subschema to an object. A missing subschema allows anything. */
export function keywordsOf(schema: Subschema | undefined): Keywords {
  return schema === false ? nothing : schema === true || schema === undefined ? anything : schema
}

/** Marks the own keywords of a subschema that also has references or combinations. */
const hasSiblings = Symbol('hasSiblings')

/**
 * Replaces the `unevaluated…` keywords with their equivalents for additional members. Returns undefined if other
 * subschemas can evaluate members too, because there is no equivalent then.
 */
export function withoutUnevaluated(schema: Keywords): Keywords | undefined {
  const { unevaluatedProperties: additionalProperties, unevaluatedItems: rest, ...own } = schema
  if ((additionalProperties ?? rest) === undefined) return schema
  const evaluators = [hasSiblings, 'if', 'contains', 'dependentSchemas', '$recursiveRef', '$dynamicRef']
  if (evaluators.some((keyword) => keyword in schema)) return undefined
  return {
    additionalProperties: additionalProperties ?? true,
    items: rest ?? true,
    additionalItems: rest ?? true,
    ...own,
  }
}

export type Structure =
  | { readonly kind: 'plain' }
  | { readonly kind: 'allOf' | 'anyOf' | 'oneOf'; readonly parts: readonly Keywords[] }

const constraint =
  /^(?:type|enum|const|not|if|pattern|multipleOf|required|contains|propertyNames|dependen\w+|(?:min|max|exclusiveM)\w+|\w*(?:[pP]roperties|[iI]tems))$/

/** The keywords besides those in `constraint` that affect the result of a comparison. */
const relevant = /^(?:allOf|anyOf|oneOf|then|else|format|\$ref|\$recursiveRef)$/

function relevantKeywords(schema: Keywords): string[] {
  const names = Object.keys(schema).filter((name) => constraint.test(name) || relevant.test(name))
  return names.sort()
}

/**
 * Caches the structure of each subschema of two documents. The same objects are returned each time, because comparison
 * results are cached by object identity.
 */
export class Structures {
  readonly #documents: readonly SchemaDocument[]
  readonly #cache = new Map<Keywords, Structure>()
  readonly #equivalent = new Map<Keywords, Set<Keywords>>()
  #owners: Map<Subschema, SchemaDocument> | undefined

  constructor(documents: readonly SchemaDocument[]) {
    this.#documents = documents
  }

  of(schema: Keywords): Structure {
    const structure = this.#cache.get(schema) ?? this.#analyze(schema)
    this.#cache.set(schema, structure)
    return structure
  }

  /** Whether two subschemas, and the subschemas that they refer to, differ only in annotations such as descriptions. */
  areEquivalent(first: Keywords, second: Keywords): boolean {
    // Each visited pair is assumed to be equivalent, so that the comparison of recursive schemas terminates. If any
    // pair turns out to differ, all these assumptions are withdrawn.
    const assumed: (readonly [Keywords, Keywords])[] = []
    const visit = (a: unknown, b: unknown): boolean => {
      if (
        typeof a !== 'object' ||
        typeof b !== 'object' ||
        a === null ||
        b === null ||
        Array.isArray(a) ||
        Array.isArray(b)
      )
        return deepCompareStrict(a, b)
      const [left, right] = [a as Keywords, b as Keywords]
      const known = this.#equivalent.get(left) ?? new Set()
      if (known.has(right)) return true
      this.#equivalent.set(left, known.add(right))
      assumed.push([left, right])
      return true
    }
    visit(first, second)
    for (const [a, b] of assumed) {
      if (this.#agree(a, b, visit)) continue
      for (const [left, right] of assumed) this.#equivalent.get(left)?.delete(right)
      return false
    }
    return true
  }

  /** Whether two subschemas have the same keywords. Their own subschemas are passed to `visit`. */
  #agree(a: Keywords, b: Keywords, visit: (a: unknown, b: unknown) => boolean): boolean {
    const keywords = relevantKeywords(a)
    if (keywords.join() !== relevantKeywords(b).join()) return false
    return keywords.every((keyword) => {
      if (keyword === '$ref') return visit(this.#target(a), this.#target(b))
      const [left, right] = [subschemasOf(keyword, a[keyword]), subschemasOf(keyword, b[keyword])]
      if (left === undefined || right === undefined) return deepCompareStrict(a[keyword], b[keyword])
      return left.size === right.size && [...left].every(([name, member]) => visit(member, right.get(name)))
    })
  }

  #analyze(schema: Keywords): Structure {
    const { $ref, allOf, anyOf, oneOf, ...own } = schema
    const parts: Keywords[] = (allOf ?? []).map(keywordsOf)
    if ($ref !== undefined) parts.push(this.#target(schema))
    if (anyOf !== undefined) parts.push(this.#alternatives('anyOf', anyOf))
    if (oneOf !== undefined) parts.push(this.#alternatives('oneOf', oneOf))
    if (parts.length > 0)
      return {
        kind: 'allOf',
        parts: Object.keys(own).some((key) => constraint.test(key))
          ? [{ ...own, [hasSiblings]: true }, ...parts]
          : parts,
      }
    if (!Array.isArray(schema.type)) return { kind: 'plain' }
    // A value has only one type, so these alternatives exclude each other.
    return { kind: 'oneOf', parts: schema.type.map((type) => ({ ...own, type })) }
  }

  #alternatives(kind: 'anyOf' | 'oneOf', branches: readonly Subschema[]): Keywords {
    const placeholder: Keywords = { [kind]: branches }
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
