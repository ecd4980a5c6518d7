/** Recognizes the elections whose leader may lack acknowledged records. */
import type { LeaderEpoch, TopicPartition } from '../../common/ids.ts'
import type { PartitionImage } from './image.ts'
import type { ConfigRecord, PartitionChangeRecord } from './records.ts'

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

const markPrefix = 'samsa.loss.epoch '

/**
 * Encodes a mark for a snapshot. Earlier releases reject unknown records and fields, so the mark is the deletion of a
 * topic config that cannot exist, which changes nothing for them.
 */
export function lossMarkRecord(topic: string, { topicId, partition, lossEpoch }: LossMark): ConfigRecord {
  const name = `${markPrefix}${topicId} ${partition} ${lossEpoch}`
  return { type: 'config', resourceType: 'topic', resourceName: topic, name, value: undefined }
}

/** Decodes the result of `lossMarkRecord`. Returns undefined for any other record. */
export function lossMarkOf({ resourceType, name }: ConfigRecord): LossMark | undefined {
  if (resourceType !== 'topic' || !name.startsWith(markPrefix)) return undefined
  const [topicId = '', partition, lossEpoch] = name.slice(markPrefix.length).split(' ')
  return { topicId, partition: Number(partition), lossEpoch: Number(lossEpoch) }
}
