/** Decodes keys and values that have a registered schema to JSON text. All tools share this decoder. */
import type { Clock } from '../../common/deps.ts'
import { ValueError } from '../../schema/errors.ts'
import { JsonOutput } from '../../schema/json-output.ts'
import type { Reading, Schema } from '../../schema/types.ts'
import type { ConsumedRecord } from '../consumer/fetched-batches.ts'
import { parseSource, type RegistryClient } from './registry-client.ts'
import { type Lookup, type OnDenied, schemaIdsOf, SchemaLookups } from './schema-lookups.ts'
import {
  framedPart,
  partSchemaId,
  payloadStart,
  type RecordBytes,
  type RecordPart,
  type SchemaId,
} from './wire-format.ts'
import type { TypedScalar } from '../../values/record-value.ts'

/**
 * The output limit of one call is this many bytes of JSON plus a multiple of the input size, because a few bytes of
 * input can decode to a huge value.
 */
const baseOutputBytes = 64 * 1024 * 1024
const maxExpansion = 20

/** A decoded key or value, or the reason why it could not be decoded. The reason names the schema's id. */
export type DecodedPart =
  | {
      readonly id: SchemaId
      readonly schema: Schema
      readonly json: Buffer
      /** The scalars in `json` that stand for numbers and times. */
      readonly typed: readonly TypedScalar[]
      /** The full name of a Protobuf message. */
      readonly message: string | undefined
      readonly problem?: undefined
    }
  | {
      readonly id: SchemaId
      readonly schema?: undefined
      readonly json?: undefined
      readonly message?: undefined
      readonly problem: string
    }

/** A record whose key and value are JSON text if they could be decoded, and otherwise their original bytes. */
export interface DecodedRecord extends ConsumedRecord {
  readonly raw: ConsumedRecord
  /** Undefined if the key has no schema id. */
  readonly decodedKey: DecodedPart | undefined
  readonly decodedValue: DecodedPart | undefined
}

/** The schemas of some records' keys and values, by id. If `key` or `value` is absent, that part is not decoded. */
export type RecordSchemas<Loaded> = Partial<Record<RecordPart, ReadonlyMap<SchemaId, Lookup<Loaded>>>>

const output = new JsonOutput()

/** A decoder with a cache of schemas. */
export class SchemaDecoder {
  readonly #lookups: SchemaLookups<Schema>
  #loading: Promise<void> = Promise.resolve()

  constructor(registry: RegistryClient, clock: Clock, onDenied?: OnDenied) {
    this.#lookups = new SchemaLookups(registry, clock, parseSource, onDenied)
  }

  /**
   * Decodes records of a topic. A problem with one record or one schema is reported in that record. If the registry is
   * unavailable, the call rejects with KafkaError or RegistryResponseError, because the records may well be valid.
   */
  async decode(
    topic: string,
    records: readonly ConsumedRecord[],
    parts: readonly RecordPart[] = ['key', 'value'],
    reading?: Reading,
  ): Promise<DecodedRecord[]> {
    const schemas: RecordSchemas<Schema> = {}
    for (const part of parts) schemas[part] = await this.#lookups.forRecords(records, part, `${topic}-${part}`)
    return decodeRecords(records, schemas, reading)
  }

  /** Returns the uncached schema ids that the records refer to. `subject` selects the context of the ids. */
  missing(records: readonly RecordBytes[], part: RecordPart, subject: string): SchemaId[] {
    return schemaIdsOf(records, part).filter((id) => this.#lookups.cached(id, subject) === undefined)
  }

  /** Loads schemas for `decodeLoaded`. Rejects as `decode` does. */
  async load(ids: readonly SchemaId[], subject: string): Promise<void> {
    // Loads run one after another, so that concurrent handlers that need the same schema request it only once.
    const loading = this.#loading.then(async () => {
      for (const id of ids) await this.#lookups.get(id, subject)
    })
    this.#loading = loading.catch(() => undefined)
    await loading
  }

  /** Decodes a key or a value synchronously, using loaded schemas. Returns undefined if it has no schema id. */
  decodeLoaded(record: RecordBytes, part: RecordPart, subject: string, reading?: Reading): DecodedPart | undefined {
    return decodePart(record, part, (id) => this.#lookups.last(id, subject), { bytes: 0 }, reading)
  }
}

/** Decodes records with schemas that have been looked up. `reading` applies to the values. */
export function decodeRecords(
  records: readonly ConsumedRecord[],
  schemas: RecordSchemas<Schema>,
  reading?: Reading,
): DecodedRecord[] {
  const budget = { bytes: baseOutputBytes }
  const [keySchema, valueSchema] = [schemas.key, schemas.value].map((all) => all && ((id: SchemaId) => all.get(id)))
  return records.map((raw) => {
    const decodedKey = keySchema && decodePart(raw, 'key', keySchema, budget)
    const decodedValue = valueSchema && decodePart(raw, 'value', valueSchema, budget, reading)
    const { offset, timestamp, headers } = raw
    const [key, value] = [decodedKey?.json ?? raw.key, decodedValue?.json ?? raw.value]
    return { offset, timestamp, headers, key, value, raw, decodedKey, decodedValue }
  })
}

function decodePart(
  record: RecordBytes,
  part: RecordPart,
  lookUp: (id: SchemaId) => Lookup<Schema> | undefined,
  budget: { bytes: number },
  reading?: Reading,
): DecodedPart | undefined {
  const bytes = framedPart(record, part)
  const id = partSchemaId(record, part, bytes)
  if (bytes === null || id === undefined) return undefined
  const lookup = lookUp(id)
  if (lookup?.schema === undefined) return { id, problem: lookup?.problem ?? `Schema ${id} has not been loaded.` }
  if (budget.bytes < 0)
    return { id, problem: `The records of this batch are too large when decoded with schema ${id}.` }
  try {
    lookup.schema.decode(bytes, payloadStart(id), output, reading)
    budget.bytes += maxExpansion * bytes.length - output.length
    return { id, schema: lookup.schema, typed: output.typed, message: output.message, json: output.take() }
  } catch (error) {
    budget.bytes -= output.length
    output.discard()
    if (!(error instanceof ValueError)) throw error
    return { id, problem: `The data does not match schema ${id}. ${error.message}` }
  }
}
