/** The JSON representation of records, used by `samsa consume --json` and the HTTP API. */
import type { Offset, Timestamp } from '../../common/ids.ts'
import type { SchemaType } from '../../schema/types.ts'
import type { DecodedPart, DecodedRecord } from '../schemas/schema-decoder.ts'
import type { ConsumedRecord } from './fetched-batches.ts'

/** Bytes as a string, or in base64 if they are not valid UTF-8. */
export type BytesJson = string | null | { readonly base64: string }

/** A key or value that has a schema id: either its JSON text, or the reason why it cannot be decoded. */
export type DecodedJson =
  | {
      readonly schemaId: number | string
      readonly schemaType: SchemaType
      /** The full name of a Protobuf message. */
      readonly message?: string
      readonly text: string
      readonly error?: undefined
    }
  | {
      readonly schemaId: number | string
      readonly schemaType?: undefined
      readonly message?: undefined
      readonly text?: undefined
      readonly error: string
    }

/** A record in JSON form. `samsa produce --format json` accepts the same format. */
export interface RecordJson {
  readonly topic: string
  readonly partition: number
  readonly offset: Offset
  readonly timestamp: Timestamp
  readonly key: BytesJson
  readonly value: BytesJson
  readonly headers: readonly { readonly key: string; readonly value: BytesJson }[]
  /** Present if the record was decoded and its key has a schema id. `key` always has the stored bytes. */
  readonly decodedKey?: DecodedJson | undefined
  readonly decodedValue?: DecodedJson | undefined
}

/** Converts a record to its JSON form. */
export function recordJson(topic: string, partition: number, record: ConsumedRecord | DecodedRecord): RecordJson {
  if ('raw' in record) {
    const [decodedKey, decodedValue] = [record.decodedKey, record.decodedValue].map((part) => part && decodedJson(part))
    return { ...recordJson(topic, partition, record.raw), decodedKey, decodedValue }
  }
  const { offset, timestamp, key, value } = record
  const headers = record.headers.map((header) => ({ key: header.key, value: bytesJson(header.value) }))
  return { topic, partition, offset, timestamp, key: bytesJson(key), value: bytesJson(value), headers }
}

/** Converts a decoded key or value to its JSON form. */
export function decodedJson({ id: schemaId, schema, json, message, problem }: DecodedPart): DecodedJson {
  return problem === undefined
    ? { schemaId, schemaType: schema.type, ...(message !== undefined && { message }), text: json.toString() }
    : { schemaId, error: problem }
}

/** Returns a record as it is stored, whether or not it has been decoded. */
export function storedRecord(record: ConsumedRecord | DecodedRecord): ConsumedRecord {
  return 'raw' in record ? record.raw : record
}

/** The inverse of `recordJson`. */
export function recordOfJson({ offset, timestamp, key, value, headers }: RecordJson): ConsumedRecord {
  return {
    offset,
    timestamp,
    key: bytesOfJson(key),
    value: bytesOfJson(value),
    headers: headers.map((header) => ({ key: header.key, value: bytesOfJson(header.value) })),
  }
}

/** The inverse of `bytesJson`. */
export function bytesOfJson(json: BytesJson): Buffer | null {
  if (json === null) return null
  return typeof json === 'string' ? Buffer.from(json) : Buffer.from(json.base64, 'base64')
}

const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

/** Converts bytes to a string if they are valid UTF-8, and to base64 otherwise. */
export function bytesJson(bytes: Buffer | null): BytesJson {
  if (bytes === null) return null
  try {
    return utf8.decode(bytes)
  } catch {
    return { base64: bytes.toString('base64') }
  }
}
