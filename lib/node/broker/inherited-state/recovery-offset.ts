/** Finds the records that a log has inherited from before a quorum recovery, or before an election with a loss. */
import { generationOf } from '../../../common/generations.ts'
import type { LeaderEpoch, Offset, ProducerId } from '../../../common/ids.ts'
import type { PartitionLog } from '../../../../storage/types.ts'
import type { Partition } from '../partition.ts'

/**
 * Returns the end of the surviving records of a recovery generation, or of the leader epochs up to `lostAfter` if that
 * is earlier. The records of later generations and epochs start at this offset.
 */
export function recoveryOffset(
  { epochs, logEndOffset }: PartitionLog,
  generation: number,
  lostAfter: LeaderEpoch = Infinity,
): Offset {
  return (
    epochs.entries.find(({ epoch }) => generationOf(epoch) > generation || epoch > lostAfter)?.startOffset ??
    logEndOffset
  )
}

/** Returns the end of the records from before the last quorum recovery or loss of a partition. */
export function inheritedEnd({ log, leaderEpoch, image }: Partition): Offset {
  const generation = generationOf(leaderEpoch)
  return Math.max(recoveryOffset(log, generation - 1), recoveryOffset(log, generation, (image?.lossEpoch ?? 0) - 1))
}

/** Whether a transaction of an earlier producer epoch is still open, because the partition has lost its marker. */
export function hasLostMarker(partition: Partition, producerId: ProducerId, producerEpoch: number): boolean {
  const producer = partition.replica?.log.producers.get(producerId)
  if (producer?.currentTransactionFirstOffset === undefined || producer.producerEpoch >= producerEpoch) return false
  return producer.currentTransactionFirstOffset < inheritedEnd(partition)
}
