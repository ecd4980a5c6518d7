/**
 * Keys of the LevelDB database `batches`, which is the journal of format 2. It has one entry for every change to a
 * partition log, ordered by sequence number. Most entries are record batches, and the others are markers. The fields of
 * a key and their sizes in bytes are:
 *
 * sequence 8 | log number 4 | kind 1 | offset 8 | leader epoch 4 | CRC-32C of these 25 bytes
 */
import { crc32c } from '../../../lib/common/crc32c.ts'
import type { Offset } from '../../../lib/common/ids.ts'
import type { KeyRange } from '../../leveldb/database.ts'
import type { LogNumber } from '../../leveldb/keys.ts'
import { readLong, writeLong } from '../../leveldb/longs.ts'
import { entryKind } from '../../journal/entry.ts'
import type { BatchLocation } from '../../journal/reading.ts'

/** The sequence number of an entry, starting at 1. */
export type Sequence = number

/** The kind of the marker that precedes staged batches and holds their count. All other kinds are as in `entryKind`. */
export const stageKind = 7

/** An entry, as described by its key. */
export interface OldEntry {
  readonly sequence: Sequence
  readonly log: LogNumber
  readonly kind: number
  /** The base offset of a batch, or the offset that a marker refers to. */
  readonly offset: Offset
  /** Leader epoch of a batch; 0 for markers. */
  readonly epoch: number
}

const entryKeyBytes = 29

/** Returns the key of a batch. */
export function batchKey({ position: sequence, log, base, epoch }: BatchLocation): Buffer {
  const key = Buffer.allocUnsafe(entryKeyBytes)
  writeLong(key, sequence, 0)
  key.writeUInt32BE(log, 8)
  key[12] = entryKind.batch
  writeLong(key, base, 13)
  key.writeInt32BE(epoch, 21)
  key.writeUInt32BE(crc32c(key.subarray(0, 25)), 25)
  return key
}

/** Parses the key of an entry. Returns undefined if the key is corrupt. */
export function parseEntryKey(key: Buffer): OldEntry | undefined {
  if (key.length !== entryKeyBytes || crc32c(key.subarray(0, 25)) !== key.readUInt32BE(25)) return undefined
  return {
    sequence: readLong(key, 0),
    log: key.readUInt32BE(8),
    kind: key[12] as number,
    offset: readLong(key, 13),
    epoch: key.readInt32BE(21),
  }
}

/** Returns the key range of all entries with a sequence number of at least `from`. */
export function entriesFrom(from: Sequence): KeyRange {
  const gte = Buffer.alloc(8)
  writeLong(gte, from, 0)
  return { gte, lt: Buffer.alloc(8, 255) }
}
