/** Decompresses and decodes all records of a batch. record-cursor.ts iterates over them without allocating. */
import { attributes, batchHeaderBytes, codecOf } from '../../common/record-batch.ts'
import type { Offset, Timestamp } from '../../common/ids.ts'
import { codecName, decompress } from './codecs.ts'
import { RecordCursor, type RecordHeader } from './record-cursor.ts'

/** A decoded record. Its key, value and header values are views into the batch. */
export interface LogRecord {
  readonly offset: Offset
  readonly timestamp: Timestamp
  readonly key: Buffer | null
  readonly value: Buffer | null
  readonly headers: readonly RecordHeader[]
}

/**
 * Hard limit on the decompressed size of a batch, regardless of `max.message.bytes`. It equals the default
 * `socket.request.max.bytes`, so no uncompressed batch can be larger either. 100 KB of input can expand to this size,
 * which costs a node 250 MB of memory and 0.2 s.
 */
export const largestSectionBytes = 100 * 1024 * 1024

/**
 * Returns the decompressed records section of a complete magic 2 batch. Throws CodecError if the codec is unknown, the
 * data is invalid, or the output exceeds `maxBytes`.
 */
export function recordsSection(batch: Buffer, maxBytes: number = largestSectionBytes): Buffer {
  const section = batch.subarray(batchHeaderBytes)
  const codec = attributes(batch) & 7
  return codec === 0 ? section : decompress(codecName(codecOf(batch)), section, maxBytes)
}

/**
 * Decodes all records of a batch, including control records (see `isControl`), without checking the CRC. Throws
 * DecodeError and CodecError.
 */
export function readRecords(batch: Buffer, maxBytes: number = largestSectionBytes): LogRecord[] {
  const cursor = new RecordCursor(batch, recordsSection(batch, maxBytes))
  const records: LogRecord[] = []
  while (cursor.next()) records.push(recordAt(cursor))
  return records
}

/** Like `readRecords`, but decodes each record lazily. */
export function* eachRecord(batch: Buffer, maxBytes: number = largestSectionBytes): Generator<LogRecord, void> {
  const cursor = new RecordCursor(batch, recordsSection(batch, maxBytes))
  while (cursor.next()) yield recordAt(cursor)
}

function recordAt(cursor: RecordCursor): LogRecord {
  const { offset, timestamp, key, value } = cursor
  return { offset, timestamp, key, value, headers: cursor.headers() }
}
