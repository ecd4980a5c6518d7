/**
 * The format of journal entries, which consist of a header and a value. Most values are record batches, stored
 * unchanged. The other entries are markers, which record that a log was created, truncated, compacted or deleted. The
 * header fields and their sizes in bytes are:
 *
 * header CRC 4 | value length 4 | position 8 | synced 8 | log 4 | kind 1 | 0 3 | offset 8 | epoch 4 | value CRC 4
 *
 * Both checksums are CRC-32C. The value CRC is 0 for a batch, because a batch contains its own checksum.
 */
import { putInt32, putInt64 } from '../../lib/common/big-endian.ts'
import { crc32c, crc32cOfRange } from '../../lib/common/crc32c.ts'
import type { LeaderEpoch, Offset } from '../../lib/common/ids.ts'
import type { LogNumber } from '../leveldb/keys.ts'
import { readLong } from '../leveldb/longs.ts'
import { checkBatch } from '../log/batch-check.ts'

/**
 * The position of an entry: the number of bytes written to the journal before it, counted from `firstPosition`. The
 * position of an acknowledged entry never changes.
 */
export type Position = number

/** The position of the first journal entry. Lower values are the sequence numbers of entries in format 2. */
export const firstPosition: Position = 2 ** 44

/**
 * The position from which the store rejects appends, because the index cannot store positions near 2^52. It is reached
 * after a year at 140 MB/s, not counting direct writes. The remaining terabyte is left for markers.
 */
export const lastPosition: Position = 2 ** 52 - 2 ** 40

/** The kinds of entries. The numbers are part of the disk format. */
export const entryKind = {
  batch: 0,
  create: 1,
  truncate: 2,
  /**
   * Raises the log start. With offset 0 and a value, it sets the log's epoch ids instead, which are JSON. Earlier
   * releases replay that without an effect, whereas a new kind would prevent a rollback.
   */
  raiseStart: 3,
  drop: 4,
  /** The last entry that a process writes when it closes the store. `offset` is the number of the last index commit. */
  closed: 5,
  roll: 6,
  /** A batch written by compaction. It is part of the log once a `replace` marker lists it. */
  staged: 7,
  /**
   * Replaces a range of a log with staged batches. `offset` is the log's `purgedTo`. Earlier versions wrote the first
   * replaced offset instead, which is a harmless estimate.
   */
  replace: 8,
  /** Records that the index has stored a commit. `offset` is the commit number. */
  commit: 9,
  /** Appends a batch that was written directly to its segment file. It is new in format 4. */
  reference: 10,
} as const

/** An entry to write. */
export interface Entry {
  readonly kind: number
  /** The log that the entry belongs to, or 0 for an entry about the whole store. */
  readonly log: LogNumber
  /** The base offset of a batch, or the offset that a marker refers to. */
  readonly offset: Offset
  /** Leader epoch of a batch; 0 for markers. */
  readonly epoch: LeaderEpoch
  readonly value: Buffer
}

/** An entry that was read from the journal. */
export interface StoredEntry extends Entry {
  readonly position: Position
  /** The position up to which the journal had been synced when the entry was written. */
  readonly synced: Position
  readonly valueCrc: number
}

/** The size of an entry's header. */
export const headerBytes = 48

/** Returns the total size of an entry, which is the distance to the next entry. */
export function entryBytes(valueBytes: number): number {
  return headerBytes + valueBytes
}

/** Writes the header of an entry into `target`. */
export function writeHeader(target: Buffer, start: number, entry: Entry, position: Position, synced: Position): void {
  const { kind, log, offset, epoch, value } = entry
  putInt32(target, start + 4, value.length)
  putInt64(target, start + 8, position)
  putInt64(target, start + 16, synced)
  putInt32(target, start + 24, log)
  putInt32(target, start + 28, kind << 24)
  putInt64(target, start + 32, offset)
  putInt32(target, start + 40, epoch)
  putInt32(target, start + 44, kind === entryKind.batch || kind === entryKind.staged ? 0 : crc32c(value))
  putInt32(target, start, crc32cOfRange(target, start + 4, start + headerBytes))
}

/** Returns the length of the value if `bytes` has an intact header for `position` at `start`, or else undefined. */
export function valueBytesAt(bytes: Buffer, start: number, position: Position): number | undefined {
  if (bytes.length - start < headerBytes || readLong(bytes, start + 8) !== position) return undefined
  const isIntact = bytes.readUInt32BE(start) === crc32cOfRange(bytes, start + 4, start + headerBytes)
  return isIntact ? bytes.readUInt32BE(start + 4) : undefined
}

/** Parses an entry with an intact header whose whole value is in `bytes`. */
export function entryAt(bytes: Buffer, start: number): StoredEntry {
  const valueAt = start + headerBytes
  return {
    kind: bytes[start + 28] as number,
    log: bytes.readUInt32BE(start + 24),
    offset: readLong(bytes, start + 32),
    epoch: bytes.readInt32BE(start + 40),
    value: bytes.subarray(valueAt, valueAt + bytes.readUInt32BE(start + 4)),
    position: readLong(bytes, start + 8),
    synced: readLong(bytes, start + 16),
    valueCrc: bytes.readUInt32BE(start + 44),
  }
}

/** Whether the value of an entry matches its checksum. */
export function hasIntactValue({ kind, value, offset, epoch, valueCrc }: StoredEntry): boolean {
  if (kind !== entryKind.batch && kind !== entryKind.staged) return crc32c(value) === valueCrc
  return checkBatch(value, { base: offset, size: value.length, epoch }) === undefined
}
