/**
 * Confluent's wire format. A prefix names the schema: byte 0 and a 32-bit id, or byte 1 and a GUID. The prefix comes
 * before the payload, or is the value of a record header. Protobuf's message indexes follow the prefix.
 */
import type { ConsumedRecord } from '../consumer/fetched-batches.ts'
import { schemaHeaders } from '../../values/headers.ts'

/** The part of a record that has a schema. */
export type RecordPart = 'key' | 'value'

/** The parts of a record that can name a schema. */
export type RecordBytes = Pick<ConsumedRecord, RecordPart | 'headers'>

/** A schema's id, or its GUID. */
export type SchemaId = number | string

const idPrefixBytes = 5
const guidPrefixBytes = 17

/** Returns a key or value that starts with its prefix. If the prefix is in a record header, it is prepended. */
export function framedPart(record: RecordBytes, part: RecordPart): Buffer | null {
  const bytes = record[part]
  if (bytes === null || record.headers.length === 0) return bytes
  const prefix = record.headers.findLast(({ key }) => key === schemaHeaders[part])?.value ?? null
  return prefix === null || schemaIdOf(prefix, 'header') === undefined ? bytes : Buffer.concat([prefix, bytes])
}

/** Returns the schema that a prefix names, or undefined if the bytes have no prefix. GUIDs occur only in headers. */
export function schemaIdOf(bytes: Buffer, origin: 'header' | 'payload'): SchemaId | undefined {
  if (bytes[0] === 0 && bytes.length >= idPrefixBytes) {
    const id = bytes.readInt32BE(1)
    // Ids start at 1, so small integers in big-endian order are not mistaken for a prefix.
    return id > 0 ? id : undefined
  }
  if (bytes[0] !== 1 || origin === 'payload' || bytes.length < guidPrefixBytes) return undefined
  return bytes.toString('hex', 1, guidPrefixBytes).replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')
}

/** Returns the schema that a key or value names. `framed` is the result of `framedPart`. */
export function partSchemaId(record: RecordBytes, part: RecordPart, framed: Buffer | null): SchemaId | undefined {
  return framed === null ? undefined : schemaIdOf(framed, framed === record[part] ? 'payload' : 'header')
}

/** Whether a record's key or value has a prefix. */
export function namesSchema({ key, value, headers }: RecordBytes): boolean {
  return (
    (value !== null && schemaIdOf(value, 'payload') !== undefined) ||
    (key !== null && schemaIdOf(key, 'payload') !== undefined) ||
    headers.some((header) => header.key === schemaHeaders.key || header.key === schemaHeaders.value)
  )
}

/** Returns the position after the prefix. */
export function payloadStart(id: SchemaId): number {
  return typeof id === 'number' ? idPrefixBytes : guidPrefixBytes
}

/** Puts the prefix for an id in front of a payload. */
export function withPrefix(id: number, payload: Buffer): Buffer {
  const bytes = Buffer.allocUnsafe(idPrefixBytes + payload.length)
  bytes[0] = 0
  bytes.writeInt32BE(id, 1)
  payload.copy(bytes, idPrefixBytes)
  return bytes
}
