/** Decides which codec jobs are so small that they run on the event loop, where they take less than a millisecond. */
import { codecOf } from '../../../common/record-batch.ts'
import { recordsSection } from '../../../protocol/records/batch-reader.ts'
import { CodecError } from '../../../protocol/records/codec-error.ts'

/** The largest size of the uncompressed records in a small job. */
export const smallJobBytes = { decompress: 128 << 10, compress: 8 << 10 } as const

/**
 * Returns the uncompressed records of a batch, or undefined if they may exceed `maxBytes`. A batch does not declare
 * that size, so decompression is tried if it is likely to stay within the limit. Throws CodecError for invalid data.
 */
export function smallSection(batch: Buffer, maxBytes: number): Buffer | undefined {
  if (batch.length > (codecOf(batch) === 0 ? maxBytes : maxBytes / 4)) return undefined
  try {
    return recordsSection(batch, maxBytes)
  } catch (error) {
    if (error instanceof CodecError && error.kind === 'tooLarge') return undefined
    throw error
  }
}
