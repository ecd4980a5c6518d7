/** Connects a transaction to the consumer whose offsets it commits. */
import type { Membership } from '../admin/group-offsets.ts'
import type { OwnershipPeriod, PartitionOwnership } from '../consumer/partition-ownership.ts'
import type { GroupMember } from '../producer/transactional-producer.ts'
import { checkCommittable, wrongArgument } from './check-arguments.ts'
import type { Committable, GroupMetadata, TopicPartition } from './records.ts'

/** Returns the leader epoch of the record before an offset, or -1 if it is unknown. */
export type EpochBefore = (partition: TopicPartition, offset: number) => number

/** The parts of a consumer that a transaction needs. */
export interface OffsetSource {
  readonly epochBefore: EpochBefore
  /** Undefined if the application assigns partitions manually. */
  readonly ownership: PartitionOwnership | undefined
  membership(): Membership
}

/** Lets a transaction, which receives only the group metadata, find the consumer and its membership at that time. */
const origins = new WeakMap<GroupMetadata, { readonly source: OffsetSource; readonly membership: Membership }>()

/** The ownership period in which each batch was delivered. */
export const periodsOfBatches = new WeakMap<object, OwnershipPeriod>()

/**
 * Creates the group metadata that the application sees from `shown`, and registers `source` so that a transaction can
 * look it up.
 */
export function groupMetadataOf(groupId: string, shown: Membership, source: OffsetSource): GroupMetadata {
  const metadata = groupMemberOf(groupId, shown)
  origins.set(metadata, { source, membership: source.membership() })
  return metadata
}

function groupMemberOf(groupId: string, { memberId, instanceId, epoch }: Membership): GroupMember {
  return { groupId, memberId, groupInstanceId: instanceId, generationId: epoch }
}

/** Returns the offsets to commit, each with the leader epoch that lets a later consumer detect truncation. */
export function offsetsToCommit(upTo: Committable | readonly Committable[], epochBefore: EpochBefore) {
  return [upTo].flat().map((committable) => {
    checkCommittable(committable)
    const { topic, partition, metadata } = committable
    const offset = 'nextOffset' in committable ? committable.nextOffset : committable.offset + 1
    const leaderEpoch = epochBefore({ topic, partition }, offset)
    const period = periodsOfBatches.get(committable)
    return { topic, partition, offset, leaderEpoch, period, ...(metadata === undefined ? undefined : { metadata }) }
  })
}

/**
 * Returns the offsets and the member for a transaction that began at the logical time `begunAt`, and a function to call
 * once it has been committed. Throws ResponseError if the consumer that `group` came from has lost a partition.
 */
export function offsetsInTransaction(
  upTo: Committable | readonly Committable[],
  group: GroupMetadata,
  begunAt: number,
) {
  const origin = origins.get(group)
  const offsets = offsetsToCommit(upTo, origin?.source.epochBefore ?? (() => -1))
  if (typeof group?.groupId !== 'string') throw wrongArgument('group', 'consumer.groupMetadata', group)
  if (origin?.source.ownership === undefined) return { offsets, member: group, onCommitted: undefined }
  // If the metadata was read before the consumer joined, use the current membership, or the commit would not be fenced.
  const membership = origin.membership.epoch > 0 ? origin.membership : origin.source.membership()
  const onCommitted = origin.source.ownership.authorize(offsets, begunAt, membership)
  return { offsets, member: groupMemberOf(group.groupId, membership), onCommitted }
}
