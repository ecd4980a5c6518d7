/**
 * Decodes, filters and encodes the records of the HTTP API. A schema, a record or a filter can make that work
 * arbitrarily expensive, so it runs in a sandbox.
 */
import * as v from 'valibot'
import { delay } from '../../../io/delay.ts'
import type { ConsumedRecord, RecordChunk } from '../../../client/consumer/fetched-batches.ts'
import { KafkaError } from '../../../client/errors.ts'
import { isWithoutRegistry, RegistryResponseError } from '../../../client/schemas/errors.ts'
import { decodeRecords, type RecordSchemas } from '../../../client/schemas/schema-decoder.ts'
import { failedLookup, schemaIdsOf } from '../../../client/schemas/schema-lookups.ts'
import { namesSchema } from '../../../client/schemas/wire-format.ts'
import { SandboxError } from '../../../platform/sandbox.ts'
import type { SchemaSource } from '../../../schema/references.ts'
import { newObservations, problemTexts } from '../../../sql/warnings.ts'
import type { Kafka } from '../kafka.ts'
import { sandbox } from '../sandbox.ts'
import { cutRecordJson } from './cut.ts'
import { packRecords } from './packed-records.ts'
import type { Encoded, Match, Selected, Selection } from './record-jobs.ts'
import type { PlainMessage } from '../../../schema/plain-protobuf.ts'
import { HttpFailure } from '../failure.ts'

/** The query parameters for decoding. `proto` is an id from `/api/protos`. */
export const decodeParameters = { decode: v.optional(v.picklist(['true', 'false'])), proto: v.optional(v.string()) }

/**
 * The maximum number of records and bytes in one sandbox job. Copying that much to the sandbox blocks the event loop
 * for a few milliseconds.
 */
const sliceRecords = 5000
const sliceBytes = 512 * 1024
/** The maximum size of one decoded key or value, and of all decoded text on one page. */
const maxPartBytes = 4 * 1024 * 1024
const maxPageBytes = 32 * 1024 * 1024

/** The result for some records of a chunk. */
export type SelectedSlice = Pick<Selected, 'matches' | 'count' | 'read'>

/** Selects and formats the records of one request. */
export class RecordSelector {
  /** The likely reason why no record has matched so far. */
  #hint: string | undefined
  readonly #kafka: Kafka
  readonly #selection: Selection
  readonly #decodes: boolean
  readonly #hasFilter: boolean
  #observations = newObservations()
  /** The size of the results of `format`, which are all in memory at once. */
  #heldBytes = 0

  constructor(
    kafka: Kafka,
    selection: Omit<Selection, 'nowMs'> & Partial<Record<'decode' | 'proto', string | undefined>>,
  ) {
    const plain = selection.proto === undefined ? undefined : uploaded(kafka, selection.proto)
    this.#kafka = kafka
    this.#selection = { ...selection, plain, nowMs: kafka.deps.clock.now() }
    this.#decodes = selection.decode === 'true'
    this.#hasFilter = (selection.search ?? '') !== '' || selection.where !== undefined
  }

  /** Returns the failed conversions of the condition, and the likely reason if it has no matches. */
  readonly hint = (matchCount: number): string | undefined => {
    return matchCount === 0 ? this.#hint : problemTexts(this.#observations).join(' ') || undefined
  }

  /** Checks the condition, so that a mistake is reported before the response starts. Rejects with SqlError. */
  async checkCondition(): Promise<void> {
    if (this.#selection.where !== undefined) await this.#run(0, [], undefined, 0)
  }

  /**
   * Yields the matches among a chunk's records. If records cannot be decoded, a search fails, because it would silently
   * miss records. A request without a filter instead gets the raw bytes together with the decoding error.
   */
  async *select(
    { partition, records }: Pick<RecordChunk, 'partition' | 'records'>,
    limit: number,
    abandoned?: AbortSignal,
  ): AsyncGenerator<SelectedSlice> {
    const { turns, clock } = this.#kafka.deps
    for (let start = 0, left = limit; start < records.length;) {
      // Yield to the event loop between slices, because records that need no sandbox are formatted on the main thread.
      if (!this.#hasFilter && (start > 0 || this.#heldBytes > sliceBytes))
        await (turns?.next('HTTP formatting') ?? delay(clock, 0))
      const selected = await this.#selectSlice(partition, sliceFrom(records, start), left, abandoned)
      start += selected.read
      left -= selected.matches.length
      yield selected
    }
  }

  /** Formats records of one partition. The selection must not have a filter. */
  async format(partition: number, records: readonly ConsumedRecord[]): Promise<Match[]> {
    const all: Match[] = []
    for await (const { matches } of this.select({ partition, records }, Infinity))
      for (const match of matches) {
        all.push(match)
        this.#heldBytes += match.json.length
      }
    return all
  }

  async #selectSlice(
    partition: number,
    records: readonly ConsumedRecord[],
    limit: number,
    abandoned?: AbortSignal,
  ): Promise<SelectedSlice> {
    const { topic, cut, plain } = this.#selection
    const formatted = (shown: readonly ConsumedRecord[]): SelectedSlice => ({
      count: shown.length,
      read: shown.length,
      matches: shown.slice(0, limit).map((record) => ({
        offset: record.offset,
        json: JSON.stringify(cutRecordJson(topic, partition, record, cut)),
      })),
    })
    const hasSchemas = this.#decodes && records.some(namesSchema)
    if (!hasSchemas && !this.#hasFilter && plain === undefined) return formatted(records)
    try {
      return await this.#run(
        partition,
        records,
        hasSchemas ? await this.#schemasOf(records) : undefined,
        limit,
        abandoned,
      )
    } catch (error) {
      const isExpected = [KafkaError, RegistryResponseError, SandboxError].some((Class) => error instanceof Class)
      if (this.#hasFilter || plain !== undefined || !isExpected) throw error
      const reason = error instanceof SandboxError ? `Decoding failed: ${error.message}.` : (error as Error).message
      return formatted(decodeRecords(records, unavailableSchemas(records, reason)))
    }
  }

  async #schemasOf(records: readonly ConsumedRecord[]): Promise<RecordSchemas<SchemaSource>> {
    const { schemas } = this.#kafka
    const { topic } = this.#selection
    try {
      const key = await schemas.forRecords(records, 'key', `${topic}-key`)
      return { key, value: await schemas.forRecords(records, 'value', `${topic}-value`) }
    } catch (error) {
      if (!isWithoutRegistry(error)) throw error
      return unavailableSchemas(records, error.message)
    }
  }

  async #run(
    partition: number,
    records: readonly ConsumedRecord[],
    schemas: RecordSchemas<SchemaSource> | undefined,
    limit: number,
    abandoned?: AbortSignal,
  ): Promise<SelectedSlice> {
    const input = {
      selection: this.#selection,
      partition,
      records: packRecords(records),
      schemas,
      observations: this.#observations,
      limit,
      maxDecodedBytes: Math.min(maxPartBytes, maxPageBytes - this.#heldBytes),
    }
    const selected = await sandbox.run('select', input, abandoned)
    this.#observations = selected.observations
    this.#hint = selected.hint
    return selected
  }
}

function sliceFrom(records: readonly ConsumedRecord[], start: number): readonly ConsumedRecord[] {
  const slice = records.slice(start, start + sliceRecords)
  let bytes = 0
  const last = slice.findIndex(({ key, value }) => (bytes += (key?.length ?? 0) + (value?.length ?? 0)) >= sliceBytes)
  return last < 0 ? slice : slice.slice(0, last + 1)
}

function unavailableSchemas(records: readonly ConsumedRecord[], reason: string): RecordSchemas<never> {
  const failed = (part: 'key' | 'value') =>
    new Map(schemaIdsOf(records, part).map((id) => [id, failedLookup(id, reason)]))
  return { key: failed('key'), value: failed('value') }
}

/**
 * Encodes JSON text with the latest schema of a subject. Without a subject, the bytes are returned unchanged. Rejects
 * with ValueError, SchemaError, SandboxError, RegistryResponseError and KafkaError.
 */
export async function encodeWith(
  { registry }: Kafka,
  subject: string | undefined,
  json: Buffer | null,
  message?: string,
): Promise<Encoded> {
  if (subject === undefined || json === null) return { bytes: json, warnings: [] }
  const latest = await registry.version(subject)
  return sandbox.run('encode', { id: latest.id, source: await registry.resolve(latest, subject), message, json })
}

/** Encodes JSON text as an uploaded message. Rejects with HttpFailure, ValueError and SandboxError. */
export async function encodePlain(kafka: Kafka, id: string, json: Buffer | null): Promise<Encoded> {
  return json === null
    ? { bytes: null, warnings: [] }
    : sandbox.run('encodePlain', { plain: uploaded(kafka, id), json })
}

/** Returns the member of a response that lists the warnings of encoding, if there are any. */
export function warningsOf(...parts: readonly Encoded[]): Partial<Pick<Encoded, 'warnings'>> {
  const warnings = parts.flatMap((part) => part.warnings)
  return warnings.length === 0 ? {} : { warnings }
}

function uploaded({ protos }: Kafka, id: string): PlainMessage {
  const plain = protos.get(id)
  if (plain !== undefined) return plain
  throw new HttpFailure(404, 'SCHEMA_NOT_FOUND', 'The server no longer has the .proto file. Reload the page.')
}
