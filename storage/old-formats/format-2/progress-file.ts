/**
 * The `samsa-witness` file of format 2, which records how much the last process had stored. LevelDB silently drops a
 * corrupt end of its write-ahead log, and this file reveals the loss. The fields and their sizes in bytes are:
 *
 * last index commit 8 | last sequence number 8 | boot id 36 | CRC-32C 4
 */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { crc32c } from '../../../lib/common/crc32c.ts'
import { readLong } from '../../leveldb/longs.ts'
import type { Sequence } from './entry-keys.ts'

/** Contents of the file. */
export interface SavedProgress {
  /** The number of the last index commit. */
  readonly commit: number
  /** The sequence number of the last entry, or 0 if the machine has rebooted since the file was written. */
  readonly sequence: Sequence
  /** True if the machine has not rebooted since the file was written, so the page cache still has all writes. */
  readonly isSameBoot: boolean
}

const bootBytes = 36
const witnessBytes = 8 + 8 + bootBytes + 4

/** Reads the file. A missing or corrupt file is treated as if nothing had been stored. */
export async function readProgress(directory: string, bootId: string | undefined): Promise<SavedProgress> {
  const bytes = await readFile(join(directory, 'samsa-witness')).catch((error: unknown) => {
    if ((error as { code?: string }).code !== 'ENOENT') throw error
    return Buffer.alloc(0)
  })
  const body = bytes.subarray(0, witnessBytes - 4)
  if (bytes.length !== witnessBytes || crc32c(body) !== bytes.readUInt32BE(witnessBytes - 4))
    return { commit: 0, sequence: 0, isSameBoot: false }
  const isSameBoot =
    bootId !== undefined &&
    bytes.toString('latin1', 16, 16 + bootBytes).replace(/\0+$/, '') === bootId.slice(0, bootBytes)
  return { commit: readLong(bytes, 0), sequence: isSameBoot ? readLong(bytes, 8) : 0, isSameBoot }
}
