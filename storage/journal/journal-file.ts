/**
 * The names and headers of journal files. The header fields and their sizes in bytes are:
 *
 * "samsajn1" 8 | position of the first entry 8 | boot id 36 | CRC-32C of these fields 4 | 0 8
 */
import { crc32c } from '../../lib/common/crc32c.ts'
import { readLong, writeLong } from '../leveldb/longs.ts'
import type { Position } from './entry.ts'
import type { GrowingFile } from '../disk/folder.ts'

/** The size of the file header, which precedes the first entry. */
export const fileHeaderBytes = 64
const magic = 'samsajn1'
const bootIdBytes = 36
const crcAt = 16 + bootIdBytes

/** An open journal file. */
export interface JournalFile {
  readonly name: string
  readonly file: GrowingFile
  readonly first: Position
  /** The position after the last entry in the file. */
  end: Position
  /** The boot id of the machine when the file was written, or undefined if unknown. */
  readonly bootId: string | undefined
  /**
   * True if the file was written since the machine booted. It may then have a torn tail because the process was killed,
   * but not because of a power loss.
   */
  readonly isOfThisBoot: boolean
  isSynced: boolean
}

/** The header of a file. */
export type FileHeader = Pick<JournalFile, 'first' | 'bootId'>

/** Returns the name of the file that starts at `first`. The names sort by position. */
export function fileName(first: Position): string {
  return `${String(first).padStart(16, '0')}.journal`
}

/** Encodes a header. */
export function writeFileHeader({ first, bootId = '' }: FileHeader): Buffer {
  const bytes = Buffer.alloc(fileHeaderBytes)
  bytes.write(magic, 'latin1')
  writeLong(bytes, first, 8)
  bytes.write(bootId.slice(0, bootIdBytes), 16, 'latin1')
  bytes.writeUInt32BE(crc32c(bytes.subarray(0, crcAt)), crcAt)
  return bytes
}

/**
 * Reads the header of a file. Returns undefined if the file is not a journal file. The position is taken from the file
 * name, so it is known even if the header is corrupt.
 */
export async function readFileHeader(file: GrowingFile, name: string): Promise<FileHeader | undefined> {
  if (!/^\d{16}\.journal$/.test(name)) return undefined
  const first = Number(name.slice(0, 16))
  const bytes = Buffer.alloc(fileHeaderBytes)
  const count = await file.read([bytes], 0)
  const isIntact =
    count === fileHeaderBytes &&
    bytes.toString('latin1', 0, 8) === magic &&
    crc32c(bytes.subarray(0, crcAt)) === bytes.readUInt32BE(crcAt) &&
    readLong(bytes, 8) === first
  const bootId = bytes.toString('latin1', 16, crcAt).replace(/\0+$/, '')
  return { first, bootId: isIntact && bootId !== '' ? bootId : undefined }
}
