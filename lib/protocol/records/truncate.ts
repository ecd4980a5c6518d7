/** Removes the last records of a batch. */
import type { Offset } from '../../common/ids.ts'
import * as recordBatch from '../../common/record-batch.ts'
import { recordsSection } from './batch-reader.ts'
import { codecName, compress } from './codecs.ts'
import { RecordCursor } from './record-cursor.ts'

/**
 * Returns the part of a batch below `endOffset`: the batch itself, a shorter copy, or undefined if no record remains.
 * A copy needs the codecs to be loaded. Throws CodecError and DecodeError.
 */
export function batchBelow(batch: Buffer, endOffset: Offset): Buffer | undefined {
  if (recordBatch.nextOffset(batch) <= endOffset) return batch
  if (recordBatch.baseOffset(batch) >= endOffset) return undefined
  const section = recordsSection(batch)
  const cursor = new RecordCursor(batch, section)
  let [count, bytes, lastOffsetDelta, maxTimestamp] = [0, 0, 0, -1]
  while (cursor.next() && cursor.offset < endOffset) {
    count++
    bytes = cursor.end
    lastOffsetDelta = cursor.offsetDelta
    maxTimestamp = Math.max(maxTimestamp, cursor.timestamp)
  }
  if (count === 0) return undefined
  const header = Buffer.from(batch.subarray(0, recordBatch.batchHeaderBytes))
  recordBatch.setLastOffsetDelta(header, lastOffsetDelta)
  recordBatch.setMaxTimestamp(header, maxTimestamp)
  const records = compress(codecName(recordBatch.codecOf(batch)), section.subarray(0, bytes))
  return recordBatch.withRecords(header, records, count)
}
