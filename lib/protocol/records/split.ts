/** Splits a `records` field into batches by their lengths, without further checks. */
import { batchOverheadBytes, batchSizeBytes } from '../../common/record-batch.ts'

/** Size of the smallest pre-v2 message, excluding its offset and length. A shorter length is corrupt in any format. */
const minMessageBytes = 14

/** The content of a `records` field. */
export interface SplitRecords {
  /**
   * Views of the complete batches. They may be messages of an older format, whose length field is in the same position.
   */
  readonly batches: readonly Buffer[]
  /** Bytes after the last complete batch: a fetch may end with a truncated batch. */
  readonly trailingBytes: number
  /** True if an invalid length was found, in which case the rest cannot be read. */
  readonly corrupt: boolean
}

/** Splits a `records` field into batches. The caller must check that magic 2 batches have a complete header. */
export function splitBatches(records: Buffer): SplitRecords {
  const batches: Buffer[] = []
  let position = 0
  while (records.length - position >= batchOverheadBytes) {
    const size = batchSizeBytes(records, position)
    if (size < batchOverheadBytes + minMessageBytes)
      return { batches, trailingBytes: records.length - position, corrupt: true }
    if (size > records.length - position) break
    batches.push(position === 0 && size === records.length ? records : records.subarray(position, position + size))
    position += size
  }
  return { batches, trailingBytes: records.length - position, corrupt: false }
}
