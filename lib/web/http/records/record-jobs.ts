/** Decodes, filters and encodes records for the HTTP API. These functions run only in the server's sandbox. */
import type { DecodedJson } from '../../../client/consumer/record-json.ts'
import { decodeRecords, type RecordSchemas } from '../../../client/schemas/schema-decoder.ts'
import { SchemaEncoder } from '../../../client/schemas/schema-encoder.ts'
import { failedLookup, type Lookup } from '../../../client/schemas/schema-lookups.ts'
import type { SchemaId } from '../../../client/schemas/wire-format.ts'
import type { Offset, Timestamp } from '../../../common/ids.ts'
import { SchemaError } from '../../../schema/errors.ts'
import type { SchemaSource } from '../../../schema/references.ts'
import { parseCached } from '../../../schema/source-cache.ts'
import type { Schema } from '../../../schema/types.ts'
import type { Observations } from '../../../sql/warnings.ts'
import { recordCondition } from '../../../sql/record-condition.ts'
import { cutRecordJson } from './cut.ts'
import { type PackedRecords, unpackRecords } from './packed-records.ts'
import { recordFilter, type SearchField } from './search.ts'
import { PlainCodec } from '../../../client/schemas/plain-codec.ts'
import { importsOf, type PlainMessage, protoSource } from '../../../schema/plain-protobuf.ts'

const jobReadBytes = 8 * 1024 * 1024
const jobResultBytes = 1024 * 1024

/** The records that a request selects, and how they are shown. */
export interface Selection {
  readonly topic: string
  /** The time that relative times in `where` refer to. */
  readonly nowMs: Timestamp
  readonly search?: string | undefined
  readonly places?: readonly SearchField[]
  /** A condition in the syntax of `samsa sql`. */
  readonly where?: string | undefined
  readonly cut?: number | undefined
  /** The message of the values that have no schema id. */
  readonly plain?: PlainMessage | undefined
}

/** Records of one partition, with everything that is needed to select among them. */
export interface SelectInput {
  readonly selection: Selection
  readonly partition: number
  readonly records: PackedRecords
  /** Undefined if the records are not decoded. */
  readonly schemas: RecordSchemas<SchemaSource> | undefined
  /** The observations that the condition has made in the earlier records of the request. */
  readonly observations: Observations
  /** The maximum number of matches whose JSON is needed. */
  readonly limit: number
  /** The maximum size of a decoded key or value in the JSON of a match. */
  readonly maxDecodedBytes: number
}

/** A record that matches, as the text of a `CutRecordJson`. */
export interface Match {
  readonly offset: Offset
  readonly json: string
}

/** The result of selecting records. */
export interface Selected {
  readonly matches: readonly Match[]
  /** The number of matches, including those beyond the limit. */
  readonly count: number
  /** The number of records that the job has examined. The others need another job. */
  readonly read: number
  readonly observations: Observations
  /** The likely reason why no record matches. */
  readonly hint: string | undefined
}

function parsed(sources: ReadonlyMap<SchemaId, Lookup<SchemaSource>> = new Map()): Map<SchemaId, Lookup<Schema>> {
  return new Map(
    Array.from(sources, ([id, lookup]): [SchemaId, Lookup<Schema>] => {
      try {
        return [id, lookup.schema === undefined ? lookup : { schema: parseCached(lookup.schema) }]
      } catch (error) {
        if (!(error instanceof SchemaError)) throw error
        return [id, failedLookup(id, error.message)]
      }
    }),
  )
}

/** Replaces a decoded key or value with an error message if it exceeds `maxBytes`. */
function limited(part: DecodedJson | undefined, maxBytes: number): DecodedJson | undefined {
  if (part?.text === undefined || part.text.length <= maxBytes) return part
  return {
    schemaId: part.schemaId,
    error: 'The decoded text is too large for this response. Use "samsa consume --decode".',
  }
}

/** An encoded key or value, with the warnings about rounded numbers and guessed messages. */
export interface Encoded {
  readonly bytes: Buffer | null
  readonly warnings: readonly string[]
}

function encoded(encoder: PlainCodec | SchemaEncoder, json: Buffer): Encoded {
  const warnings: string[] = []
  return { bytes: encoder.encodeText(json.toString(), (text) => warnings.push(text)), warnings }
}

/** The sandbox jobs for records, keyed by name. */
export const recordJobs = {
  /** Decodes and filters records, and formats the matches as JSON. Throws SqlError. */
  select({ selection, partition, records, schemas, observations, limit, maxDecodedBytes }: SelectInput): Selected {
    const { topic, nowMs, search, places = ['key', 'value', 'headers'], where, cut } = selection
    const condition = where === undefined ? undefined : recordCondition(where, topic, nowMs, observations)
    const hasText = recordFilter(search, places)
    const loaded = schemas && { key: parsed(schemas.key), value: parsed(schemas.value) }
    const codec = selection.plain && new PlainCodec(selection.plain)
    const matches: Match[] = []
    let [read, count, readBytes, resultBytes] = [0, 0, 0, 0]
    for (const stored of unpackRecords(records)) {
      const [decoded = stored] = loaded === undefined ? [] : decodeRecords([stored], loaded)
      const record = codec?.decode(decoded) ?? decoded
      read++
      readBytes += (record.key?.length ?? 0) + (record.value?.length ?? 0)
      if (hasText(record) && condition?.isMet(record, { topic, partition }) !== false && count++ < limit) {
        const json = cutRecordJson(topic, partition, record, cut)
        const [decodedKey, decodedValue] = [json.decodedKey, json.decodedValue].map((part) =>
          limited(part, maxDecodedBytes),
        )
        const text = JSON.stringify({ ...json, decodedKey, decodedValue })
        matches.push({ offset: record.offset, json: text })
        resultBytes += text.length
      }
      // A few bytes can decode to megabytes. The job then ends early, which keeps it short and its result small.
      if (readBytes > jobReadBytes || resultBytes > jobResultBytes) break
    }
    return { matches, count, read, observations, hint: condition?.hint() }
  },

  /** Links uploaded files. A browser sends no folders, so imports match by name. Throws SchemaError and ValueError. */
  loadProto({
    files,
    message,
  }: {
    readonly files: readonly { readonly name: string; readonly text: string }[]
    readonly message: string | undefined
  }): PlainMessage {
    const fileAt = (path: string) => files.find(({ name }) => `/${path}`.endsWith(`/${name}`))
    const imported = files.flatMap(({ text }) => importsOf(text)).map(fileAt)
    const [root, another] = files.filter((file) => !imported.includes(file))
    if (root === undefined || another !== undefined)
      throw new SchemaError('Select one .proto file, together with the files that it imports.')
    const source = protoSource(root.text, (path) => fileAt(path)?.text)
    return { source, message: new PlainCodec({ source, message }).id }
  },

  /** Encodes JSON text without a schema id. Throws ValueError. */
  encodePlain({ plain, json }: { readonly plain: PlainMessage; readonly json: Buffer }): Encoded {
    return encoded(new PlainCodec(plain), json)
  },

  /** Encodes JSON text. Throws SchemaError and ValueError. */
  encode(input: {
    readonly id: number
    readonly source: SchemaSource
    readonly message: string | undefined
    readonly json: Buffer
  }): Encoded {
    return encoded(new SchemaEncoder(input.id, parseCached(input.source), input.message), input.json)
  },
}
