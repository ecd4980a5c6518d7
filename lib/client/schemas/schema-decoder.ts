/** Decodes keys and values that have a registered schema to JSON text. All tools share this decoder. */
import type { Clock } from '../../common/deps.ts'
import { messageOf } from '../../common/errors.ts'
import type { Millis } from '../../common/ids.ts'
import { BoundedCache } from '../../schema/bounded-cache.ts'
import { JsonOutput } from '../../schema/json-output.ts'
import { SchemaError, ValueError } from '../../schema/errors.ts'
import type { Schema } from '../../schema/types.ts'
import type { ConsumedRecord } from '../consumer/fetched-batches.ts'
import { RegistryResponseError } from './errors.ts'
import { isNotFound, type RegistryClient } from './registry-client.ts'
import {
  framedPart,
  payloadStart,
  type RecordBytes,
  type RecordPart,
  type SchemaId,
  schemaIdOf,
} from './wire-format.ts'

/** The limit on the text of cached schemas. */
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

/**
 * The output limit of one call is this many bytes of JSON plus a multiple of the input size, because a few bytes of
 * input can decode to a huge value.
 */
const baseOutputBytes = 64 * 1024 * 1024
const maxExpansion = 20

/** A decoded key or value, or the reason why it could not be decoded. The reason names the schema's id. */
export type DecodedPart =
  | { readonly id: SchemaId; readonly schema: Schema; readonly json: Buffer; readonly problem?: undefined }
  | { readonly id: SchemaId; readonly schema?: undefined; readonly json?: undefined; readonly problem: string }

/** A record whose key and value are JSON text if they could be decoded, and otherwise their original bytes. */
export interface DecodedRecord extends ConsumedRecord {
  readonly raw: ConsumedRecord
  /** Undefined if the key has no schema id. */
  readonly decodedKey: DecodedPart | undefined
  readonly decodedValue: DecodedPart | undefined
}

type Lookup =
  | { readonly schema: Schema }
  | { readonly schema?: undefined; readonly problem: string; readonly until: Millis }

/** A decoder with a cache of schemas. */
export class SchemaDecoder {
  readonly #registry: RegistryClient
  readonly #clock: Pick<Clock, 'monotonic'>
  readonly #lookups = new BoundedCache<string, Lookup>(maxCachedBytes)
  readonly #output = new JsonOutput()
  #loading: Promise<void> = Promise.resolve()
  #implausibleLookups = 0

  constructor(registry: RegistryClient, clock: Pick<Clock, 'monotonic'>) {
    this.#registry = registry
    this.#clock = clock
  }

  /**
   * Decodes records of a topic. A problem with one record or one schema is reported in that record. If the registry is
   * unavailable, the call rejects with KafkaError or RegistryResponseError, because the records may well be valid.
   */
  async decode(
    topic: string,
    records: readonly ConsumedRecord[],
    parts: readonly RecordPart[] = ['key', 'value'],
  ): Promise<DecodedRecord[]> {
    const keys = parts.includes('key') ? await this.#decodeParts(topic, records, 'key') : []
    const values = parts.includes('value') ? await this.#decodeParts(topic, records, 'value') : []
    return records.map((raw, index) => {
      const decodedKey = keys[index]
      const decodedValue = values[index]
      const { offset, timestamp, headers } = raw
      return {
        offset,
        timestamp,
        headers,
        key: decodedKey?.json ?? raw.key,
        value: decodedValue?.json ?? raw.value,
        raw,
        decodedKey,
        decodedValue,
      }
    })
  }

  /** Returns the uncached schema ids that the records refer to. `subject` selects the context of the ids. */
  missing(records: readonly RecordBytes[], part: RecordPart, subject: string): SchemaId[] {
    const ids = new Set(records.map((record) => partSchemaId(record, part, framedPart(record, part))))
    return [...ids].filter((id): id is SchemaId => id !== undefined && this.#cached(id, subject) === undefined)
  }

  /** Loads schemas for `decodeLoaded`. Rejects as `decode` does. */
  async load(ids: readonly SchemaId[], subject: string): Promise<void> {
    // Loads run one after another, so that concurrent handlers that need the same schema request it only once.
    const loading = this.#loading.then(async () => {
      for (const id of ids) if (this.#cached(id, subject) === undefined) await this.#load(id, subject)
    })
    this.#loading = loading.catch(() => undefined)
    await loading
  }

  /** Decodes a key or a value synchronously, using loaded schemas. Returns undefined if it has no schema id. */
  decodeLoaded(record: RecordBytes, part: RecordPart, subject: string): DecodedPart | undefined {
    const bytes = framedPart(record, part)
    const id = partSchemaId(record, part, bytes)
    if (bytes === null || id === undefined) return undefined
    const lookup = this.#lookups.get(`${id} ${subject}`)
    if (lookup?.schema === undefined) return { id, problem: lookup?.problem ?? `Schema ${id} has not been loaded.` }
    return this.#decodePart(lookup.schema, id, bytes, { bytes: 0 })
  }

  async #decodeParts(
    topic: string,
    records: readonly ConsumedRecord[],
    part: RecordPart,
  ): Promise<(DecodedPart | undefined)[]> {
    const decoded: (DecodedPart | undefined)[] = []
    const budget = { bytes: baseOutputBytes }
    let lastId: SchemaId | undefined
    let lookup: Lookup | undefined
    for (const record of records) {
      const bytes = framedPart(record, part)
      const id = partSchemaId(record, part, bytes)
      if (bytes === null || id === undefined) {
        decoded.push(undefined)
        continue
      }
      if (lookup === undefined || id !== lastId)
        lookup = this.#cached(id, `${topic}-${part}`) ?? (await this.#load(id, `${topic}-${part}`))
      lastId = id
      decoded.push(
        lookup.schema === undefined
          ? { id, problem: lookup.problem }
          : this.#decodePart(lookup.schema, id, bytes, budget),
      )
    }
    return decoded
  }

  #decodePart(schema: Schema, id: SchemaId, bytes: Buffer, budget: { bytes: number }): DecodedPart {
    if (budget.bytes < 0)
      return { id, problem: `The records of this batch are too large when decoded with schema ${id}.` }
    try {
      schema.decode(bytes, payloadStart(id), this.#output)
      budget.bytes += maxExpansion * bytes.length - this.#output.length
      return { id, schema, json: this.#output.take() }
    } catch (error) {
      budget.bytes -= this.#output.length
      this.#output.discard()
      if (!(error instanceof ValueError)) throw error
      return { id, problem: `The data does not match schema ${id}. ${error.message}` }
    }
  }

  #cached(id: SchemaId, subject: string): Lookup | undefined {
    const lookup = this.#lookups.get(`${id} ${subject}`)
    return lookup?.schema === undefined && (lookup?.until ?? 0) <= this.#clock.monotonic() ? undefined : lookup
  }

  async #load(id: SchemaId, subject: string): Promise<Lookup> {
    let lookup: Lookup
    let size = entryOverheadBytes
    const isImplausible = typeof id === 'number' && id > highestPlausibleId
    if (isImplausible && this.#implausibleLookups >= maxImplausibleLookups)
      return { problem: `Schema ${id} was not looked up, because the data seems to have no schema.`, until: 0 }
    try {
      const json = await this.#registry.byId(id, subject)
      size += json.schema.length
      lookup = { schema: await this.#registry.parse(json, subject) }
    } catch (error) {
      if (!isAboutSchema(error)) throw error
      const isUnknown = isNotFound(error) && size === entryOverheadBytes
      if (isUnknown && isImplausible) this.#implausibleLookups++
      const problem = isUnknown
        ? `Schema ${id} is not in the schema registry.`
        : `Schema ${id} cannot be loaded. ${messageOf(error)}`
      lookup = { problem, until: this.#clock.monotonic() + problemLifetimeMs }
    }
    this.#lookups.set(`${id} ${subject}`, lookup, size)
    return lookup
  }
}

/**
 * Returns a record in which each key or value that has a schema id carries the reason why the schema failed to load.
 */
export function undecodedRecord(raw: ConsumedRecord, reason: string): DecodedRecord {
  const [decodedKey, decodedValue] = (['key', 'value'] as const).map((part) => {
    const id = partSchemaId(raw, part, framedPart(raw, part))
    return id === undefined ? undefined : { id, problem: `Schema ${id} cannot be loaded. ${reason}` }
  })
  return { ...raw, raw, decodedKey, decodedValue }
}

function partSchemaId(record: RecordBytes, part: RecordPart, framed: Buffer | null): SchemaId | undefined {
  return framed === null ? undefined : schemaIdOf(framed, framed === record[part] ? 'payload' : 'header')
}

/** Whether an error concerns one schema, and not the registry as a whole. */
function isAboutSchema(error: unknown): boolean {
  return (
    error instanceof SchemaError ||
    isNotFound(error) ||
    (error instanceof RegistryResponseError && error.status === 403)
  )
}
