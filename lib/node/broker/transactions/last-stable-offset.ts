/** The last stable offset, up to which `read_committed` consumers read. */
import type { Offset } from '../../../common/ids.ts'
import type { PartitionLog } from '../../../../storage/types.ts'

/**
 * Returns the first offset of the oldest transaction that is open or whose marker is not replicated, capped at the high
 * watermark. An unreplicated marker does not count, because the next leader might not have it and would expose fewer
 * records.
 */
export function lastStableOffset(
  log: Pick<PartitionLog, 'producers' | 'transactions' | 'logStartOffset'>,
  highWatermark: Offset,
): Offset {
  const open = log.producers.firstOpenOffset
  const unreplicated = log.transactions.firstUnreplicatedOffset
  if (open === undefined && unreplicated === undefined) return highWatermark
  const first = Math.min(open ?? Infinity, unreplicated ?? Infinity)
  // Retention and DeleteRecords may delete records of open transactions.
  return Math.min(highWatermark, Math.max(first, log.logStartOffset))
}
