/** The schemas that copied records refer to, as their source registry has them. */
import {
  inContextOf,
  type RegistryClient,
  subjectPath,
  unlessNotFound,
  type VersionJson,
} from '../../../client/schemas/registry-client.ts'
import type { SchemaId } from '../../../client/schemas/wire-format.ts'
import { resolveReferences, type SchemaSource, type SchemaText } from '../../../schema/references.ts'
import type { SchemaReference } from '../../../schema/types.ts'

/** A version of a subject, as a dump stores it. */
export interface CarriedSchema extends VersionJson {
  readonly guid?: string
  readonly deleted?: boolean
  readonly metadata?: unknown
  readonly ruleSet?: unknown
}

type Entry = SchemaText & { readonly json: CarriedSchema }

/** Removes the context from a subject. */
export const plainSubject = (subject: string): string => subject.replace(/^:\.[^:]*:/, '')

/** A set of subjects. With a registry, it loads the missing ones, and its methods reject as that client's do. */
export class CarriedSchemas {
  readonly #registry: RegistryClient | undefined
  readonly #entries = new Map<string, Entry>()

  constructor(stored: readonly CarriedSchema[], registry?: RegistryClient) {
    this.#registry = registry
    for (const json of stored) this.#add(json)
  }

  get all(): CarriedSchema[] {
    return Array.from(this.#entries.values(), ({ json }) => json)
  }

  /** Whether an id that `find` does not return is certainly not a schema of the source. */
  get isComplete(): boolean {
    return this.#registry !== undefined
  }

  /** Returns the versions of a subject, oldest first. */
  versionsOf(subject: string): CarriedSchema[] {
    return this.all.filter((json) => json.subject === subject).sort((a, b) => a.version - b.version)
  }

  /** Returns the schema that an id names in a topic with this subject, which selects the context. */
  async find(id: SchemaId, subject: string): Promise<CarriedSchema | undefined> {
    const best = <Use extends { readonly subject: string }>(uses: readonly Use[]): Use | undefined =>
      uses.find((use) => use.subject === subject) ??
      uses.find((use) => plainSubject(use.subject) === subject) ??
      uses.find((use) => typeof id === 'string' || !use.subject.startsWith(':.'))
    const known = (): CarriedSchema | undefined => best(this.all.filter((json) => json.id === id || json.guid === id))
    if (this.#registry === undefined || known()?.subject === subject) return known()
    const use = best((await unlessNotFound(this.#registry.usesOf(id, subject))) ?? [])
    if (use !== undefined) await this.load(use.subject)
    return known()
  }

  /** Loads all versions of a subject, if it exists, and of the subjects that they refer to. */
  async load(subject: string): Promise<void> {
    const registry = this.#registry
    if (registry === undefined) return
    const path = `${subjectPath(subject)}/versions`
    for (const version of (await unlessNotFound(registry.list<number>(`${path}?deleted=true`))) ?? [])
      if (!this.#entries.has(`${version} ${subject}`))
        this.#add({ ...(await registry.request<CarriedSchema>('GET', `${path}/${version}?deleted=true`)), subject })
    for (const json of this.versionsOf(subject))
      for (const reference of json.references ?? []) {
        const target = inContextOf(subject, reference.subject)
        if (target !== subject && this.referenced(reference, json) === undefined) await this.load(target)
      }
  }

  referenced({ subject, version }: SchemaReference, referrer: CarriedSchema): CarriedSchema | undefined {
    const versions = this.versionsOf(inContextOf(referrer.subject, subject))
    return versions.findLast((json) => json.version === version || version === -1)
  }

  /** Returns the text of a schema with its references. Throws SchemaError. */
  sourceOf(root: CarriedSchema): SchemaSource {
    const entryOf = (json?: CarriedSchema): Entry | undefined => this.#entries.get(`${json?.version} ${json?.subject}`)
    return resolveReferences(entryOf(root) as Entry, (reference, { json }) => entryOf(this.referenced(reference, json)))
  }

  #add(json: CarriedSchema): void {
    const text = { type: json.schemaType ?? 'AVRO', text: json.schema, references: json.references ?? [] }
    this.#entries.set(`${json.version} ${json.subject}`, { ...text, json })
  }
}
