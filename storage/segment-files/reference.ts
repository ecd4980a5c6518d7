/**
 * The value of the journal entry that refers to a directly written batch. The fields and their sizes in bytes are:
 *
 * file id 8 | base offset of the file 8 | byte offset in the file 4 | batch size 4 | batch CRC 4
 */
import { putInt32, putInt64 } from '../../lib/common/big-endian.ts'
import { allocate } from '../../lib/common/buffer-pool.ts'
import type { LogNumber } from '../leveldb/keys.ts'
import { readLong } from '../leveldb/longs.ts'
import type { FileIdentity } from './segment-file.ts'

/** The place of a batch in a segment file. */
export interface Reference {
  readonly file: FileIdentity
  readonly fileOffset: number
  readonly size: number
  /** The batch's own checksum, which distinguishes it from any other batch at this place. */
  readonly crc: number
}

export function encodeReference({ file, fileOffset, size, crc }: Reference): Buffer {
  const value = allocate(28)
  putInt64(value, 0, file.id)
  putInt64(value, 8, file.from)
  putInt32(value, 16, fileOffset)
  putInt32(value, 20, size)
  putInt32(value, 24, crc)
  return value
}

export function decodeReference(log: LogNumber, value: Buffer): Reference {
  return {
    file: { log, id: readLong(value, 0), from: readLong(value, 8) },
    fileOffset: value.readUInt32BE(16),
    size: value.readUInt32BE(20),
    crc: value.readUInt32BE(24),
  }
}
