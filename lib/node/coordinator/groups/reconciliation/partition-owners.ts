/** Tracks which member of a group owns each partition, and since which epoch. */
import type { TopicId } from '../../../../common/ids.ts'
import type { CommittedPartition } from '../group.ts'
import { difference, type PartitionSet } from './partition-set.ts'

/** The owner of partitions. All partitions that a member received together share one object. */
interface Owner {
  readonly memberId: string
  /**
   * The member epoch at which the partition was assigned. Commits with earlier epochs may come from a previous owner
   * (KIP-1251). This epoch is not stored, so loading a compacted log may yield a later epoch. That is safe, because it
   * only causes more commits to be rejected.
   */
  readonly sinceEpoch: number
}

/** An index from each partition to the member that owns it. */
export class PartitionOwners {
  readonly #owners = new Map<TopicId, Map<number, Owner>>()

  /** Whether no other member owns a partition. */
  isFreeFor(memberId: string, topicId: TopicId, partition: number): boolean {
    const owner = this.#owners.get(topicId)?.get(partition)
    return owner === undefined || owner.memberId === memberId
  }

  /** Whether a member has owned a partition since this epoch or an earlier one. */
  isOwnerSince(memberId: string, epoch: number, { topicId, partition }: CommittedPartition): boolean {
    const owner = this.#owners.get(topicId)?.get(partition)
    return owner?.memberId === memberId && owner.sinceEpoch <= epoch
  }

  /** Records that a member now holds `after` instead of `before`. New partitions are owned since `memberEpoch`. */
  update(memberId: string, before: PartitionSet, after: PartitionSet, memberEpoch: number): void {
    const owner: Owner = { memberId, sinceEpoch: memberEpoch }
    for (const { topicId, partitions } of after) {
      const ofTopic = this.#owners.get(topicId) ?? new Map<number, Owner>()
      this.#owners.set(topicId, ofTopic)
      for (const partition of partitions)
        if (ofTopic.get(partition)?.memberId !== memberId) ofTopic.set(partition, owner)
    }
    for (const { topicId, partitions } of difference(before, after)) {
      const ofTopic = this.#owners.get(topicId)
      for (const partition of partitions) if (ofTopic?.get(partition)?.memberId === memberId) ofTopic.delete(partition)
      if (ofTopic?.size === 0) this.#owners.delete(topicId)
    }
  }
}
