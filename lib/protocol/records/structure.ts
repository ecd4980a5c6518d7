/** Checks the structure of records from a producer; lib/node/broker/produce checks them against the topic's configs. */
import { recordCount } from '../../common/record-batch.ts'
import { DecodeError } from '../reader.ts'
import { RecordCursor } from './record-cursor.ts'

/** A structural error in the records of a batch. */
export type RecordsFault =
  | 'none'
  /** A record's length is not a valid 32-bit varint. */
  | 'length'
  /** A length or count exceeds its enclosing structure, or a record's fields do not match its length. */
  | 'malformed'
  /** There are fewer records than the header's count, or there are trailing bytes. */
  | 'count'
  /** Offset deltas are not 0, 1, 2 … */
  | 'offsets'

/** The result of `checkStructure`; the other fields are valid only if no error was found. */
export interface RecordsStructure {
  readonly fault: RecordsFault
  /** Index of the invalid record, or -1. */
  readonly faultAt: number
  /** The largest timestamp, relative to the batch's base timestamp. */
  readonly maxTimestampDelta: number
  readonly minTimestampDelta: number
  /** Index of the first record that has `maxTimestampDelta`. */
  readonly maxTimestampAt: number
  /** Index of the first record without a key, or -1. */
  readonly firstNullKeyAt: number
}

/** Validates the records of a batch. `section` is the result of `recordsSection`. */
export function checkStructure(batch: Buffer, section: Buffer, count = recordCount(batch)): RecordsStructure {
  return usualStructure(section, count) ?? checkWithCursor(batch, section)
}

/**
 * The fast path of `checkStructure`, for records that have no headers and whose varints take at most two bytes. Returns
 * undefined if any record is different or invalid. The raw varints are twice their values (zigzag encoding).
 */
function usualStructure(bytes: Buffer, count: number): RecordsStructure | undefined {
  let at = 0
  let max = -(1 << 14)
  let maxAt = -1
  let min = 1 << 14
  let firstNullKeyAt = -1
  for (let index = 0; index < count; index++) {
    if (at + 7 > bytes.length) return undefined
    let length = bytes[at++] as number
    if (length > 0x7f) length += ((bytes[at++] as number) - 1) << 7
    // The attributes take one byte.
    const end = at++ + (length >> 1)
    let time = bytes[at++] as number
    if (time > 0x7f) time += ((bytes[at++] as number) - 1) << 7
    let offset = bytes[at++] as number
    if (offset > 0x7f) offset += ((bytes[at++] as number) - 1) << 7
    let key = bytes[at++] as number
    if (key > 0x7f) key += ((bytes[at++] as number) - 1) << 7
    if ((key & 1) === 0) at += key >> 1
    else if (firstNullKeyAt < 0) firstNullKeyAt = index
    let value = bytes[at++] as number
    if (value > 0x7f) value += ((bytes[at++] as number) - 1) << 7
    if ((value & 1) === 0) at += value >> 1
    const hasLongVarint = (length | time | offset | key | value) >= 1 << 14
    if (hasLongVarint || (length & 1) !== 0 || offset !== 2 * index || bytes[at++] !== 0 || at !== end) return undefined
    const delta = (time >> 1) ^ -(time & 1)
    if (delta > max) maxAt = index
    if (delta > max) max = delta
    if (delta < min) min = delta
  }
  if (count < 1 || at !== bytes.length) return undefined
  return {
    fault: 'none',
    faultAt: -1,
    maxTimestampDelta: max,
    minTimestampDelta: min,
    maxTimestampAt: maxAt,
    firstNullKeyAt,
  }
}

/** Like `checkStructure`, but slower. It accepts all valid records, and finds the cause of a fault. */
export function checkWithCursor(batch: Buffer, section: Buffer): RecordsStructure {
  const cursor = new RecordCursor(batch, section)
  const { count } = cursor
  let max = -Infinity
  let maxAt = -1
  let min = Infinity
  let firstNullKeyAt = -1
  let fault: RecordsFault = 'none'
  try {
    while (fault === 'none' && cursor.end < section.length && cursor.next()) {
      cursor.checkHeaders()
      const { index, timestampDelta } = cursor
      if (cursor.offsetDelta !== index) fault = 'offsets'
      if (cursor.keyLength < 0 && firstNullKeyAt < 0) firstNullKeyAt = index
      if (timestampDelta > max) {
        max = timestampDelta
        maxAt = index
      }
      if (timestampDelta < min) min = timestampDelta
    }
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error
    fault = isVarint(section, cursor.start) ? 'malformed' : 'length'
  }
  let faultAt = fault === 'none' ? -1 : cursor.index
  if (fault === 'none' && (count < 1 || cursor.index + 1 < count || cursor.end < section.length)) {
    fault = 'count'
    faultAt = cursor.index + 1
  }
  return {
    fault,
    faultAt,
    maxTimestampDelta: max,
    minTimestampDelta: min,
    maxTimestampAt: maxAt,
    firstNullKeyAt,
  }
}

/** Returns false if the varint at `position` is longer than 5 bytes. */
function isVarint(section: Buffer, position: number): boolean {
  return section.length <= position + 5 || section.subarray(position, position + 5).some((byte) => byte < 0x80)
}
