/**
 * Looks up the schemas that records refer to, and caches both the schemas and the reasons why they cannot be loaded.
 */
import type { Clock } from '../../common/deps.ts'
import { messageOf } from '../../common/errors.ts'
import type { Millis } from '../../common/ids.ts'
import { BoundedCache } from '../../schema/bounded-cache.ts'
import { SchemaError } from '../../schema/errors.ts'
import type { SchemaSource } from '../../schema/references.ts'
import { RegistryResponseError } from './errors.ts'
import { isNotFound, type RegistryClient } from './registry-client.ts'
import { framedPart, partSchemaId, type RecordBytes, type RecordPart, type SchemaId } from './wire-format.ts'

/** The maximum total size of the cache, estimated from the length of the schema strings. */
const maxCachedBytes = 4_000_000
const entryOverheadBytes = 200
/** An unknown id is looked up again after this time, because its schema may have been imported since. */
const problemLifetimeMs: Millis = 10_000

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

/** A cache of schemas by id and subject. The subject selects the context of an id. */
export class SchemaLookups<Loaded> {
  readonly #registry: RegistryClient
  readonly #clock: Pick<Clock, 'monotonic'>
  readonly #prepare: (source: SchemaSource) => Loaded | Promise<Loaded>
  readonly #cache = new BoundedCache<string, { readonly lookup: Lookup<Loaded>; readonly until: Millis }>(
    maxCachedBytes,
  )
  readonly #onDenied: OnDenied
  #implausibleLookups = 0

  /** `prepare` converts a schema to the form that is cached, and may throw SchemaError. */
  constructor(
    registry: RegistryClient,
    clock: Pick<Clock, 'monotonic'>,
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
    const isImplausible = typeof id === 'number' && id > highestPlausibleId
    if (isImplausible && this.#implausibleLookups >= maxImplausibleLookups)
      return { problem: `Schema ${id} was not looked up, because the data seems to have no schema.` }
    let lookup: Lookup<Loaded>
    let size = entryOverheadBytes
    let isKnown = false
    try {
      const json = await this.#registry.byId(id, subject)
      isKnown = true
      const source = await this.#registry.resolve(json, subject)
      size += json.schema.length
      lookup = { schema: await this.#prepare(source) }
    } catch (error) {
      if (!isAboutSchema(error, this.#onDenied)) throw error
      const isUnknown = isNotFound(error) && !isKnown
      if (isUnknown && isImplausible) this.#implausibleLookups++
      lookup = isUnknown
        ? { problem: `Schema ${id} is not in the schema registry.` }
        : failedLookup(id, messageOf(error))
    }
    const until = lookup.schema === undefined ? this.#clock.monotonic() + problemLifetimeMs : Infinity
    this.#cache.set(`${id} ${subject}`, { lookup, until }, size)
    return lookup
  }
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
