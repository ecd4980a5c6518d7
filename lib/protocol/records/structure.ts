/** Checks the structure of records from a producer; lib/node/broker/produce checks them against the topic's configs. */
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

/** Validates the records of a batch in about 15 ns per record. `section` is the result of `recordsSection`. */
export function checkStructure(batch: Buffer, section: Buffer): RecordsStructure {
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
