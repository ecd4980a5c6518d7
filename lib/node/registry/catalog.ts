/** Parses stored schemas on demand, and finds the stored schemas that equal a given schema. */
import { createHash } from 'node:crypto'
import { BoundedCache } from '../../schema/bounded-cache.ts'
import { parseSchema } from '../../schema/parse.ts'
import { parseWithReferences, type SchemaText } from '../../schema/references.ts'
import { SchemaError } from '../../schema/errors.ts'
import type { Schema, SchemaReference } from '../../schema/types.ts'
import type { SchemaContent } from './records.ts'
import { contractText, RegistryState, type StoredVersion } from './state.ts'
import { contextOf, qualified } from './subjects.ts'

/** The limit on the text of cached schemas. A parsed schema takes about 20 times as much memory as its text. */
const maxCachedBytes = 1_000_000
const entryOverheadBytes = 200

/** A schema from a request. Its text is in canonical or normalized form. */
export interface Candidate extends SchemaContent {
  readonly schema: Schema
  readonly isNormalized: boolean
}

type Located = SchemaText & { readonly subject: string }

/** The state of the registry, with caches of parsed schemas. */
export class Catalog {
  readonly state = new RegistryState()
  readonly #parsed = new BoundedCache<StoredVersion, Schema>(maxCachedBytes)
  /** The fingerprints of each version's canonical and normalized text, once a lookup has needed them. */
  readonly #forms = new WeakMap<StoredVersion, readonly string[]>()

  /** Returns the version that a schema reference in `subject` points to. Version -1 means the latest version. */
  referenced({ subject: target, version }: SchemaReference, subject: string): StoredVersion | undefined {
    const name = qualified(target, contextOf(subject))
    return version === -1 ? this.state.liveVersions(name).at(-1) : this.state.version(name, version)
  }

  /** Returns the versions that refer to any of `targets`, including soft-deleted versions. */
  referrers(targets: readonly StoredVersion[]): StoredVersion[] {
    const wanted = new Set<StoredVersion | undefined>(targets)
    return this.state
      .all()
      .filter(({ references, subject }) =>
        references.some((reference) => wanted.has(this.referenced(reference, subject))),
      )
  }

  /** Parses a schema whose references are relative to the context of `subject`. Throws SchemaError. */
  parse(source: Located): Schema {
    return parseWithReferences(
      source,
      (reference, { subject }): Located | undefined => this.referenced(reference, subject),
      parseSchema,
    )
  }

  /** Returns a stored version as a parsed schema. Throws SchemaError. */
  parsed(entry: StoredVersion): Schema {
    const cached = this.#parsed.get(entry)
    if (cached !== undefined) return cached
    try {
      const schema = this.parse(entry)
      this.#parsed.set(entry, schema, this.#sizeOf(entry))
      return schema
    } catch (error) {
      if (!(error instanceof SchemaError)) throw error
      throw new SchemaError(`Version ${entry.version} of subject "${entry.subject}" cannot be parsed. ${error.message}`)
    }
  }

  /** Returns the size of a version's text and of all the text that it refers to. */
  #sizeOf(root: StoredVersion): number {
    const all = new Set([root])
    let size = 0
    for (const { text, references, subject } of all) {
      size += text.length + entryOverheadBytes
      for (const reference of references) all.add(this.referenced(reference, subject) ?? root)
    }
    return size
  }

  /** Returns the entries that have the same schema text and references as the candidate, ignoring formatting. */
  withSameText(entries: readonly StoredVersion[], candidate: Candidate): StoredVersion[] {
    const wanted = textFingerprint(candidate, candidate.text)
    return entries.filter(
      (entry) =>
        entry.type === candidate.type &&
        (isSameText(entry, candidate) || this.#formsOf(entry)[Number(candidate.isNormalized)] === wanted),
    )
  }

  /** Returns the entries that are identical to the candidate, including their metadata and rules. */
  identical(entries: readonly StoredVersion[], candidate: Candidate): StoredVersion[] {
    const contract = contractText(candidate)
    return this.withSameText(entries, candidate).filter((entry) => contractText(entry) === contract)
  }

  #formsOf(entry: StoredVersion): readonly string[] {
    let forms = this.#forms.get(entry)
    if (forms === undefined) {
      try {
        const schema = this.parsed(entry)
        forms = [schema.canonicalText(), schema.normalizedText()].map((text) => textFingerprint(entry, text))
      } catch (error) {
        // Another registry may have stored a schema that Samsa rejects. It can still be read by its id.
        if (!(error instanceof SchemaError)) throw error
        forms = []
      }
      this.#forms.set(entry, forms)
    }
    return forms
  }
}

function isSameText(a: SchemaText, b: SchemaText): boolean {
  return a.text === b.text && JSON.stringify(a.references) === JSON.stringify(b.references)
}

/** Returns a hash of a text and its references, in any order. It avoids MD5, whose collisions can be constructed. */
function textFingerprint({ references }: SchemaText, text: string): string {
  return createHash('sha256')
    .update(JSON.stringify(sortedReferences(references)))
    .update(text)
    .digest('base64')
}

/** Returns references in their normalized order. */
export function sortedReferences(references: readonly SchemaReference[]): SchemaReference[] {
  return references.toSorted((a, b) => Number(a.name > b.name) - Number(a.name < b.name))
}
