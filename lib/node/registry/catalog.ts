/** Resolves the references of stored schemas, and finds the stored schemas that equal a given schema. */
import { createHash } from 'node:crypto'
import type { Sandbox } from '../../platform/sandbox.ts'
import { SchemaError } from '../../schema/errors.ts'
import { resolveReferences, type SchemaSource, type SchemaText } from '../../schema/references.ts'
import type { SchemaReference, TextForm } from '../../schema/types.ts'
import type { SchemaContent } from './records.ts'
import type { schemaJobs } from './schema-jobs.ts'
import { RegistryState, type StoredVersion } from './state.ts'
import { contextOf, qualified } from './subjects.ts'

/** Runs the work on parsed schemas. The node's own process never parses a schema. */
export type RunJob = Sandbox<typeof schemaJobs>['run']

/** A schema from a request. Its text is in canonical or normalized form. */
export interface Candidate extends SchemaContent {
  readonly source: SchemaSource
  readonly isNormalized: boolean
}

type Located = SchemaText & { readonly subject: string }

/** An unknown id is considered to be in use only if it is at most this far above the highest id. */
const maxIdGap = 1000

/**
 * The state of the registry, plus this leader's cached schema hashes and the unknown ids that clients have requested.
 */
export class Catalog {
  readonly state = new RegistryState()
  /**
   * The cached hashes of each version's schema text, by text form. The hash of an invalid schema is the empty string.
   */
  readonly #hashes = new WeakMap<StoredVersion, Partial<Record<TextForm, string>>>()
  /** The highest unknown id that clients have asked for, by context. */
  readonly #requestedIds = new Map<string, number>()

  /**
   * Notes that a client has asked for an unknown id. After a restore from an older backup, records can still have such
   * an id, and would silently be decoded with the wrong schema if the id were assigned again.
   */
  noteUnknownId(context: string, id: number): void {
    const highest = this.state.highestId(context)
    if (highest > 0 && id <= highest + maxIdGap && id >= this.nextId(context)) this.#requestedIds.set(context, id)
  }

  nextId(context: string): number {
    return Math.max(this.state.highestId(context), this.#requestedIds.get(context) ?? 0) + 1
  }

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

  /** Resolves a schema's references, which are relative to the context of `subject`. Throws SchemaError. */
  sourceOf(schema: Located): SchemaSource {
    return resolveReferences(schema, (reference, { subject }): Located | undefined =>
      this.referenced(reference, subject),
    )
  }

  /**
   * Returns the newest entry that has the candidate's text and references, ignoring formatting. An Avro schema without
   * references also matches an entry whose references it has inline, as the schemas of generated Java classes do.
   */
  async withSameText(
    entries: readonly StoredVersion[],
    candidate: Candidate,
    run: RunJob,
  ): Promise<StoredVersion | undefined> {
    const exact = entries.findLast((entry) => isSameText(entry, candidate))
    if (exact !== undefined) return exact
    const { type, text, references, isNormalized } = candidate
    const wanted = createHash('sha256').update(text).digest('base64')
    for (const entry of entries.toReversed()) {
      const isInline = type === 'AVRO' && references.length === 0 && entry.references.length > 0
      if (entry.type !== type || !(isInline || hasSameReferences(entry, candidate))) continue
      const inlineForm = isNormalized ? 'resolvedNormalized' : 'resolved'
      const form = isInline ? inlineForm : isNormalized ? 'normalized' : 'canonical'
      if ((await this.#hashOf(entry, form, run)) === wanted) return entry
    }
    return undefined
  }

  async #hashOf(entry: StoredVersion, form: TextForm, run: RunJob): Promise<string> {
    const hashes = this.#hashes.get(entry) ?? {}
    this.#hashes.set(entry, hashes)
    try {
      return (hashes[form] ??= await run('hash', { source: this.sourceOf(entry), form }))
    } catch (error) {
      // Another registry may have stored a schema that Samsa rejects. It can still be found by its exact text.
      if (!(error instanceof SchemaError)) throw error
      return (hashes[form] = '')
    }
  }
}

/** Whether two schemas have exactly the same text and references. */
export function isSameText(a: SchemaText, b: SchemaText): boolean {
  return a.type === b.type && a.text === b.text && hasSameReferences(a, b)
}

function hasSameReferences(a: SchemaText, b: SchemaText): boolean {
  return JSON.stringify(sortedReferences(a.references)) === JSON.stringify(sortedReferences(b.references))
}

/** Returns references in their normalized order. */
export function sortedReferences(references: readonly SchemaReference[]): SchemaReference[] {
  return references.toSorted((a, b) => Number(a.name > b.name) - Number(a.name < b.name))
}
