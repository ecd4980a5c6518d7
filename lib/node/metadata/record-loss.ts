/** Recognizes the elections whose leader may lack acknowledged records. */
import type { LeaderEpoch } from '../../common/ids.ts'
import type { PartitionImage } from './image.ts'
import type { PartitionChangeRecord } from './records.ts'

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
