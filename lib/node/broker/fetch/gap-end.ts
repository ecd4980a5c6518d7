/**
 * Handles reads in a gap at the end of a log. A log ends in a gap if an unclean election or a power loss truncated it
 * inside a range whose records were compacted away. A reader in the gap gets an empty batch at the last offset, like
 * the batch that compaction leaves at the end of a cleaned range. Without it, a follower would stay out of sync until
 * the next append, and a consumer would never reach the end.
 */
import type { Offset } from '../../../common/ids.ts'
import * as recordBatch from '../../../common/record-batch.ts'
import type { LogSlice, PartitionLog, ReadLimits } from '../../../../storage/types.ts'

/** Reads records for a consumer or follower. Returns undefined if they are not in memory. Throws StorageError. */
export function readCached(log: PartitionLog, from: Offset, limits: ReadLimits): LogSlice | undefined {
  return gapEnd(log, from, limits) ?? log.readCached(from, limits)
}

/**
 * Returns the empty batch that ends the trailing gap if `from` is in that gap, or undefined if real batches follow or
 * may be missing.
 */
function gapEnd(log: PartitionLog, from: Offset, limits: ReadLimits): LogSlice | undefined {
  const {
    storedEndOffset: end,
    epochs: { latest },
  } = log
  // The batch needs a leader epoch: without one, followers could not compare their logs with this one.
  if (from < log.lastBatchEnd || from >= end || limits.endOffset < end || latest === undefined || log.isDamaged)
    return undefined
  if (recordBatch.batchHeaderBytes > limits.maxBytes && !limits.atLeastOne)
    return { batches: [], sizeBytes: 0, nextOffset: from }
  const batch = recordBatch.emptyBatch(end - 1, latest)
  return { batches: [batch], sizeBytes: batch.length, nextOffset: end }
}
