/** Searches one batch for a timestamp. */
import type { Offset, Timestamp } from '../../../common/ids.ts'
import { RecordCursor } from '../../../protocol/records/record-cursor.ts'

/** The position of a record in its log and in time. */
export interface RecordPosition {
  readonly offset: Offset
  readonly timestamp: Timestamp
}

/** Returns the first record that reaches both the offset and the timestamp in `min`. */
export function firstRecord(batch: Buffer, section: Buffer, min: RecordPosition): RecordPosition | undefined {
  const cursor = new RecordCursor(batch, section)
  while (cursor.next()) {
    const { offset, timestamp } = cursor
    if (offset >= min.offset && timestamp >= min.timestamp) return { offset, timestamp }
  }
  return undefined
}
