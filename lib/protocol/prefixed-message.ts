/** Encodes and decodes the keys and values of coordinator records, which consist of an int16 and a message. */
import { codec } from './codec.ts'
import { DecodeError, Reader } from './reader.ts'
import type { Decoded, Encodable, Fields, MessageSchema } from './schema.ts'
import { Writer } from './writer.ts'

/** Encodes an int16 prefix (the type of a key, or the version of a value) followed by a message. */
export function encodePrefixed<F extends Fields>(
  prefix: number,
  schema: MessageSchema<F>,
  version: number,
  value: Encodable<F>,
): Buffer {
  const writer = new Writer(128)
  writer.int16(prefix)
  codec(schema, version).encode(writer, value)
  const pieces = writer.finish()
  const [only] = pieces
  return pieces.length === 1 && only ? only : Buffer.concat(pieces)
}

/**
 * Decodes a versioned value, or returns null for a tombstone. Throws DecodeError for an unknown version, which no
 * broker of this cluster can have written.
 */
export function readVersioned<F extends Fields, T>(
  schema: MessageSchema<F>,
  value: Buffer | null,
  take: (value: Decoded<F>) => T,
): T | null {
  if (value === null) return null
  const reader = new Reader(value)
  const version = reader.int16()
  if (version < schema.versions.min || version > schema.versions.max)
    throw new DecodeError(`${schema.name} of version ${version}`)
  return take(codec(schema, version).decode(reader))
}
