/**
 * Validates the batches that a follower receives from its leader: their format, their checksum, and that they continue
 * its log. The bytes may have been corrupted in transit, and the leader may be faulty. The leader has already validated
 * the records themselves (produce/batch-validation.ts). Messages are tagged for the reason given in
 * replication/invariants.ts.
 */
import type { LeaderEpoch } from '../../../common/ids.ts'
import * as recordBatch from '../../../common/record-batch.ts'
import type { FetchResponse } from '../../replication/fetch-messages.ts'

/**
 * Returns a description of what is wrong with the batches of a response, or undefined if they may be appended. The log
 * starts at `logStartOffset` and ends at the response's fetch offset. `lastEpoch` is the epoch of its last record, or
 * -1 if it has none.
 */
export function appendFault(
  batches: readonly Buffer[],
  response: FetchResponse,
  lastEpoch: LeaderEpoch,
  logStartOffset: number,
): string | undefined {
  const { result, fetchOffset, leaderEpoch } = response
  const endOffset = result.kind === 'records' ? result.endOffset : fetchOffset
  let nextOffset = fetchOffset
  let epoch = lastEpoch
  for (const batch of batches) {
    if (batch.length < recordBatch.batchHeaderBytes) return String.raw`batch of ${batch.length} bytes is too short`
    const header = recordBatch.readHeader(batch)
    const fault = batchFault(batch, header)
    if (fault !== undefined) return fault
    const { baseOffset: base, nextOffset: end, leaderEpoch: batchEpoch } = header
    // An empty log may start inside a batch, which is sent whole.
    const startsInside = nextOffset === logStartOffset && end > nextOffset
    // Compaction leaves gaps, so a batch may begin above the end of the previous batch.
    if (base < nextOffset && !startsInside) return String.raw`batch begins at ${base}, expected at least ${nextOffset}`
    if (batchEpoch < epoch || batchEpoch < 0)
      return String.raw`batch of leader epoch ${batchEpoch} follows one of ${epoch}`
    if (batchEpoch > leaderEpoch)
      return String.raw`batch of leader epoch ${batchEpoch} received in epoch ${leaderEpoch}`
    nextOffset = end
    epoch = batchEpoch
  }
  return nextOffset === endOffset ? undefined : String.raw`batches end at ${nextOffset}, expected ${endOffset}`
}

/** Returns a description of what is wrong with the format or the checksum of a batch, if anything. */
export function batchFault(batch: Buffer, header: recordBatch.BatchHeader): string | undefined {
  const { sizeBytes: bytes, magic, baseOffset: base, lastOffsetDelta: delta } = header
  if (bytes !== batch.length) return String.raw`batch of ${batch.length} bytes has a length field of ${bytes}`
  if (magic !== recordBatch.currentMagic) return String.raw`unsupported batch magic ${magic}`
  if (base < 0 || delta < 0 || !Number.isSafeInteger(base + delta + 1))
    return String.raw`invalid offsets: base ${base}, last offset delta ${delta}`
  if (header.crc !== recordBatch.computedCrc(batch)) return String.raw`wrong checksum of the batch at ${base}`
  return undefined
}

/** Total bytes of the batches. */
export function sizeOf(batches: readonly Buffer[]): number {
  let bytes = 0
  for (const batch of batches) bytes += batch.length
  return bytes
}
