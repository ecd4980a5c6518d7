/**
 * Values of the index database: a payload and the CRC-32C of key and payload. LevelDB does not verify what it reads.
 */
import { crc32c } from '../../lib/common/crc32c.ts'
import { StorageError } from '../types.ts'

/** Adds the checksum. */
export function encodeValue(key: Buffer, payload: Uint8Array): Buffer {
  const value = Buffer.allocUnsafe(payload.length + 4)
  value.set(payload)
  value.writeUInt32BE(crc32c(payload, crc32c(key)), payload.length)
  return value
}

/**
 * Verifies the checksum and returns the payload. `description` names the value in the error message.
 * @throws {StorageError} corrupt
 */
export function decodeValue(key: Buffer, value: Buffer, description: string): Buffer {
  const payload = value.subarray(0, Math.max(0, value.length - 4))
  if (value.length < 4 || value.readUInt32BE(payload.length) !== crc32c(payload, crc32c(key))) {
    throw new StorageError('corrupt', `${description} is damaged: its checksum does not match`)
  }
  return payload
}

/** Encodes a small record as JSON. */
export function encodeJson(key: Buffer, record: unknown): Buffer {
  return encodeValue(key, Buffer.from(JSON.stringify(record)))
}

/** Decodes a record that `encodeJson` wrote. The checksum is verified, but the type is not. */
export function decodeJson<T>(key: Buffer, value: Buffer, description: string): T {
  return JSON.parse(decodeValue(key, value, description).toString()) as T
}
