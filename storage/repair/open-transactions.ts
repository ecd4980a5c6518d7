/** Finds out whether a log needs a transaction marker at some offset, from the batches that it has before it. */
import { releaseAll } from '../../lib/common/buffer-pool.ts'
import type { Offset, ProducerId } from '../../lib/common/ids.ts'
import * as recordBatch from '../../lib/common/record-batch.ts'
import { isCorruption, type PartitionLog } from '../types.ts'

const readBytes = 1 << 20

/** Updates the producers that have transactional batches without a marker. */
export function trackTransactions(open: Set<ProducerId>, batches: readonly Buffer[]): Set<ProducerId> {
  for (const batch of batches) {
    if (recordBatch.isControl(batch)) open.delete(recordBatch.producerId(batch))
    else if (recordBatch.isTransactional(batch)) open.add(recordBatch.producerId(batch))
  }
  return open
}

/** Reads the log below `end`. Returns its open transactions, or undefined if some of it is corrupt. */
export async function transactionsOpenAt(log: PartitionLog, end: Offset): Promise<Set<ProducerId> | undefined> {
  const open = new Set<ProducerId>()
  try {
    for (let from = 0; (from = Math.max(from, log.logStartOffset)) < end;) {
      if (log.corruptRanges.some((range) => range.from < end)) return undefined
      const { batches, nextOffset } = await log.read(from, { maxBytes: readBytes, endOffset: end, atLeastOne: true })
      trackTransactions(open, batches)
      releaseAll(batches)
      from = batches.length === 0 ? end : nextOffset
    }
    return open
  } catch (error) {
    if (isCorruption(error)) return undefined
    throw error
  }
}
