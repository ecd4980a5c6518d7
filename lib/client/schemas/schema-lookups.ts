/**
 * Looks up the schemas that records refer to, and caches both the schemas and the reasons why they cannot be loaded.
 */
import { createHash } from 'node:crypto'
import type { Clock } from '../../common/deps.ts'
import { messageOf } from '../../common/errors.ts'
import type { Millis } from '../../common/ids.ts'
import { BoundedCache } from '../../common/bounded-cache.ts'
import { SchemaError } from '../../schema/errors.ts'
import { mapSource, type SchemaSource } from '../../schema/references.ts'
import { withTimeLimit } from '../time-limit.ts'
import { RegistryResponseError } from './errors.ts'
import { isNotFound, type RegistryClient } from './registry-client.ts'
import { framedPart, partSchemaId, type RecordBytes, type RecordPart, type SchemaId } from './wire-format.ts'

/** The maximum total size of the cache, estimated from the length of the schema strings. */
const maxCachedBytes = 4_000_000
const entryOverheadBytes = 200
/** An unknown id is looked up again after this time, because its schema may have been imported since. */
const problemLifetimeMs: Millis = 10_000
/** A schema is confirmed after this time, because a registry that was deleted and recreated assigns its ids again. */
export const schemaLifetimeMs: Millis = 10_000
/** Readers continue with the cached schema if the registry does not respond in this time. */
const confirmationMs: Millis = 500

/**
 * One in 256 random keys, such as UUIDs, starts with a zero byte and looks like a reference to a schema with a very
 * high id. After a few lookups of ids above this limit have failed, such ids are no longer looked up.
 */
const highestPlausibleId = 2 ** 24
const maxImplausibleLookups = 20

/** A schema, or the reason why it cannot be loaded. The reason names the schema's id. */
export type Lookup<Loaded> = { readonly schema: Loaded } | { readonly schema?: undefined; readonly problem: string }

/** Returns the lookup of a schema that failed to load. */
export function failedLookup(id: SchemaId, reason: string): { readonly problem: string } {
  return { problem: `Schema ${id} cannot be loaded. ${reason}` }
}

/** Whether a missing permission for a schema is reported as a problem of its records, or rejects the lookup. */
export type OnDenied = 'report' | 'reject'

interface Entry<Loaded> {
  readonly lookup: Lookup<Loaded>
  /** A hash of the schema and its references. It is undefined for a problem, and for a replaced schema. */
  digest: string | undefined
  until: Millis
}

/** A cache of schemas by id and subject. The subject selects the context of an id. */
export class SchemaLookups<Loaded> {
  readonly #registry: RegistryClient
  readonly #clock: Clock
  readonly #prepare: (source: SchemaSource) => Loaded | Promise<Loaded>
  readonly #cache = new BoundedCache<string, Entry<Loaded>>(maxCachedBytes)
  readonly #onDenied: OnDenied
  #implausibleLookups = 0
  /** After a confirmation has timed out, no other one delays the readers until this time. */
  #unconfirmedUntil: Millis = -Infinity

  /** `prepare` converts a schema to the form that is cached, and may throw SchemaError. */
  constructor(
    registry: RegistryClient,
    clock: Clock,
    prepare: (source: SchemaSource) => Loaded | Promise<Loaded>,
    onDenied: OnDenied = 'report',
  ) {
    this.#registry = registry
    this.#clock = clock
    this.#prepare = prepare
    this.#onDenied = onDenied
  }

  /** Returns the last result for an id, even if it is a failed lookup whose cache entry has expired. */
  last(id: SchemaId, subject: string): Lookup<Loaded> | undefined {
    return this.#cache.get(`${id} ${subject}`)?.lookup
  }

  cached(id: SchemaId, subject: string): Lookup<Loaded> | undefined {
    const entry = this.#cache.get(`${id} ${subject}`)
    return entry !== undefined && entry.until > this.#clock.monotonic() ? entry.lookup : undefined
  }

  /** Looks up the schemas of the records' keys or values, depending on `part`. Rejects as `get` does. */
  async forRecords(
    records: readonly RecordBytes[],
    part: RecordPart,
    subject: string,
  ): Promise<Map<SchemaId, Lookup<Loaded>>> {
    const lookups = new Map<SchemaId, Lookup<Loaded>>()
    for (const id of schemaIdsOf(records, part)) lookups.set(id, await this.get(id, subject))
    return lookups
  }

  /** Looks up a schema. Rejects with KafkaError or RegistryResponseError if the registry is unavailable. */
  async get(id: SchemaId, subject: string): Promise<Lookup<Loaded>> {
    const cached = this.cached(id, subject)
    if (cached !== undefined) return cached
    const expired = this.#cache.get(`${id} ${subject}`)
    if (expired?.digest !== undefined && (await this.#confirm(id, subject, expired))) return expired.lookup
    const isImplausible = typeof id === 'number' && id > highestPlausibleId
    if (isImplausible && this.#implausibleLookups >= maxImplausibleLookups)
      return { problem: `Schema ${id} was not looked up, because the data seems to have no schema.` }
    let lookup: Lookup<Loaded>
    let size = entryOverheadBytes
    let isKnown = false
    let digest: string | undefined
    try {
      const json = await this.#registry.byId(id, subject)
      isKnown = true
      const source = await this.#registry.resolve(json, subject)
      size += json.schema.length
      lookup = { schema: await this.#prepare(source) }
      digest = digestOf(source)
    } catch (error) {
      if (!isAboutSchema(error, this.#onDenied)) throw error
      const isUnknown = isNotFound(error) && !isKnown
      if (isUnknown && isImplausible) this.#implausibleLookups++
      lookup = isUnknown
        ? { problem: `Schema ${id} is not in the schema registry.` }
        : failedLookup(id, messageOf(error))
    }
    const until = this.#clock.monotonic() + (lookup.schema === undefined ? problemLifetimeMs : schemaLifetimeMs)
    this.#cache.set(`${id} ${subject}`, { lookup, digest, until }, size)
    return lookup
  }

  /** Resolves with false if the id now names another schema. A deleted schema still describes its old records. */
  async #confirm(id: SchemaId, subject: string, entry: Entry<Loaded>): Promise<boolean> {
    const now = this.#clock.monotonic()
    const checked = this.#registry
      .byId(id, subject)
      .then((json) => this.#registry.resolve(json, subject))
      .then(
        (source) => {
          if (digestOf(source) !== entry.digest) Object.assign(entry, { digest: undefined, until: -Infinity })
        },
        () => undefined,
      )
    if (now >= this.#unconfirmedUntil)
      await withTimeLimit(this.#clock, confirmationMs, '', checked).catch(
        () => (this.#unconfirmedUntil = now + schemaLifetimeMs),
      )
    if (entry.digest === undefined) return false
    entry.until = now + schemaLifetimeMs
    return true
  }
}

function digestOf(source: SchemaSource): string {
  return mapSource<string>(source, (...parts) => createHash('sha256').update(JSON.stringify(parts)).digest('base64'))
}

/** Returns the distinct schema ids of the records' keys or values, depending on `part`. */
export function schemaIdsOf(records: readonly RecordBytes[], part: RecordPart): SchemaId[] {
  const ids = new Set(records.map((record) => partSchemaId(record, part, framedPart(record, part))))
  return [...ids].filter((id) => id !== undefined)
}

/** Whether an error concerns one schema, and not the registry as a whole. */
function isAboutSchema(error: unknown, onDenied: OnDenied): boolean {
  return (
    error instanceof SchemaError ||
    isNotFound(error) ||
    (error instanceof RegistryResponseError && error.status === 403 && onDenied === 'report')
  )
}
