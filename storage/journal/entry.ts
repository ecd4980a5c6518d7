/**
 * Entries of the journal: a header and a value. Most values are record batches, stored unchanged; the other entries are
 * markers, which say that a log was created, truncated, compacted or deleted.
 *
 *   header CRC 4 | value length 4 | position 8 | synced 8 | log 4 | kind 1 | 0 3 | offset 8 | epoch 4 | value CRC 4
 *
 * The CRCs are CRC-32C. That of the value is 0 for a batch, which has its own.
 */
import { crc32c } from '../../lib/common/crc32c.ts'
import type { LeaderEpoch, Offset } from '../../lib/common/ids.ts'
import type { LogNumber } from '../keys.ts'
import { readLong, writeLong } from '../longs.ts'
import { checkBatch } from './batch-check.ts'

/**
 * Position of an entry: the number of bytes written to the journal before it, counted from `firstPosition`. An
 * acknowledged entry keeps its position for good. The maximum is 2^52, reached after a year at 140 MB/s.
 */
export type Position = number

/** Lower positions belong to stores of format 2, which numbered the entries instead. */
export const firstPosition: Position = 2 ** 44

/** Kinds of entries, as stored. */
export const entryKind = {
  batch: 0,
  create: 1,
  truncate: 2,
  raiseStart: 3,
  drop: 4,
  /** The last entry of a process that closed the store. `offset` is the number of the last commit of the index. */
  closed: 5,
  roll: 6,
  /** A batch written by compaction. It is part of the log once a `replace` marker lists it. */
  staged: 7,
  /** `offset` is the log's `purgedTo`. Earlier versions wrote the first replaced offset, a harmless estimate. */
  replace: 8,
  /** The index stored a commit; `offset` is its number. */
  commit: 9,
} as const

/** An entry to write. */
export interface Entry {
  readonly kind: number
  /** 0 where the entry belongs to no log. */
  readonly log: LogNumber
  /** Base offset of a batch, or the offset that a marker is about. */
  readonly offset: Offset
  /** Leader epoch of a batch; 0 for markers. */
  readonly epoch: LeaderEpoch
  readonly value: Buffer
}

/** An entry that was read. */
export interface StoredEntry extends Entry {
  readonly position: Position
  /** The journal was synced up to here when the entry was written. */
  readonly synced: Position
  readonly valueCrc: number
}

/** Bytes before the value. */
export const headerBytes = 48

/** Size of an entry: the next one begins that many bytes later. */
export function entryBytes(valueBytes: number): number {
  return headerBytes + valueBytes
}

const isBatch = (kind: number): boolean => kind === entryKind.batch || kind === entryKind.staged

/** Writes the header of an entry into `target`. */
export function writeHeader(target: Buffer, at: number, entry: Entry, position: Position, synced: Position): void {
  const { kind, log, offset, epoch, value } = entry
  target.writeUInt32BE(value.length, at + 4)
  writeLong(target, position, at + 8)
  writeLong(target, synced, at + 16)
  target.writeUInt32BE(log, at + 24)
  target.writeUInt32BE(kind * 0x1000000, at + 28)
  writeLong(target, offset, at + 32)
  target.writeInt32BE(epoch, at + 40)
  target.writeUInt32BE(isBatch(kind) ? 0 : crc32c(value), at + 44)
  target.writeUInt32BE(crc32c(target.subarray(at + 4, at + headerBytes)), at)
}

/** Length of the value, if there is an intact header of this position; otherwise undefined. */
export function valueBytesAt(bytes: Buffer, at: number, position: Position): number | undefined {
  if (bytes.length - at < headerBytes || readLong(bytes, at + 8) !== position) return undefined
  const isIntact = bytes.readUInt32BE(at) === crc32c(bytes.subarray(at + 4, at + headerBytes))
  return isIntact ? bytes.readUInt32BE(at + 4) : undefined
}

/** Parses an entry with an intact header whose whole value is in `bytes`. */
export function entryAt(bytes: Buffer, at: number): StoredEntry {
  const valueAt = at + headerBytes
  return {
    kind: bytes[at + 28] as number,
    log: bytes.readUInt32BE(at + 24),
    offset: readLong(bytes, at + 32),
    epoch: bytes.readInt32BE(at + 40),
    value: bytes.subarray(valueAt, valueAt + bytes.readUInt32BE(at + 4)),
    position: readLong(bytes, at + 8),
    synced: readLong(bytes, at + 16),
    valueCrc: bytes.readUInt32BE(at + 44),
  }
}

/** Whether the value is intact. */
export function hasIntactValue({ kind, value, offset, epoch, valueCrc }: StoredEntry): boolean {
  if (!isBatch(kind)) return crc32c(value) === valueCrc
  return checkBatch(value, { base: offset, size: value.length, epoch }) === undefined
}
