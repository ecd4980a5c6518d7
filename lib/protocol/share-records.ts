/** Kafka's formats for the records of share groups, in `__consumer_offsets` and `__share_group_state`. */
import { array, bits64, int32, int64, int8, listOf, message, string, uuid } from './schema.ts'
import { firstOwnTag, stateBatches, unacceptedCounts } from './schemas/share-fields.ts'

export const shareGroupValue = message('ShareGroupMetadataValue', '0', '0+', {
  epoch: int32('0+'),
  metadataHash: bits64('0+'),
})

export const shareMemberValue = message('ShareGroupMemberMetadataValue', '0', '0+', {
  rackId: string('0+', { nullable: '0+' }),
  clientId: string('0+'),
  clientHost: string('0+'),
  subscribedTopicNames: listOf('0+', string),
})

export const shareAssignmentValue = message('ShareGroupCurrentMemberAssignmentValue', '0', '0+', {
  memberEpoch: int32('0+'),
  previousMemberEpoch: int32('0+'),
  state: int8('0+', { default: 0 }),
  assignedPartitions: array('0+', { topicId: uuid('0+'), partitions: listOf('0+', int32) }),
})

const namedPartitions = { topicId: uuid('0+'), topicName: string('0+'), partitions: listOf('0+', int32) } as const

export const sharePartitionsValue = message('ShareGroupStatePartitionMetadataValue', '0', '0+', {
  initializingTopics: array('0+', namedPartitions),
  initializedTopics: array('0+', {
    ...namedPartitions,
    firstAddedPartition: int32('0+', { default: 0x7fffffff, tag: firstOwnTag }),
  }),
  deletingTopics: array('0+', { topicId: uuid('0+'), topicName: string('0+') }),
})

export const shareSnapshotKey = message('ShareSnapshotKey', '0', 'none', {
  groupId: string('0'),
  topicId: uuid('0'),
  partition: int32('0'),
})

export const shareSnapshotValue = message('ShareSnapshotValue', '0', '0+', {
  snapshotEpoch: int32('0+', { default: 0 }),
  stateEpoch: int32('0+'),
  leaderEpoch: int32('0+'),
  startOffset: int64('0+'),
  deliveryCompleteCount: int32('0+', { default: -1, tag: 0 }),
  createTimestamp: int64('0+', { default: 0 }),
  writeTimestamp: int64('0+', { default: 0 }),
  stateBatches,
  ...unacceptedCounts(0),
  /** A Samsa extension: the partition's leader epoch when the start offset was set. */
  resetEpoch: int32('0+', { default: -1, tag: firstOwnTag + 3 }),
})
