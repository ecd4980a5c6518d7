/** Recognizes the elections whose leader may lack acknowledged records. */
import type { LeaderEpoch, TopicPartition } from '../../common/ids.ts'
import type { PartitionImage } from './image.ts'
import type { ExtensionRecord, PartitionChangeRecord } from './records.ts'

/** Whether a change elects a replica that is not known to be complete. */
export function isLossyElection({ leader, election }: PartitionChangeRecord): boolean {
  return leader !== undefined && (election === 'lastKnown' || election === 'unclean')
}

/** Whether no replica is known to be complete, so that the controller is about to compare their logs. */
export function awaitsLossyElection({ leader, isr, elr, lastKnownElr }: PartitionImage): boolean {
  return leader === -1 && isr.length + elr.length === 0 && lastKnownElr.length > 0
}

/** Whether records that existed in a leader epoch may have been lost, so that their offsets may be reused. */
export function mayHaveLostSince(partition: PartitionImage | undefined, epoch: LeaderEpoch): boolean {
  return partition !== undefined && ((partition.lossEpoch ?? -1) > epoch || awaitsLossyElection(partition))
}

/** The epoch of a partition's last election that may have lost records. */
export interface LossMark extends TopicPartition {
  readonly lossEpoch: LeaderEpoch
}

export const lossMarkExtension = 'samsa.loss.epoch'

/** Encodes a mark for a snapshot. */
export function lossMarkRecord({ topicId, partition, lossEpoch }: LossMark): ExtensionRecord {
  return { type: 'extension', name: lossMarkExtension, value: `${topicId} ${partition} ${lossEpoch}` }
}

/** Decodes the result of `lossMarkRecord`. */
export function lossMarkOf({ value }: ExtensionRecord): LossMark {
  const [topicId = '', partition, lossEpoch] = value.split(' ')
  return { topicId, partition: Number(partition), lossEpoch: Number(lossEpoch) }
}
