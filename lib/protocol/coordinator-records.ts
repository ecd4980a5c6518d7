/**
 * Wire format of the records in `__consumer_offsets`. A key is an int16 record type (given in parentheses below)
 * followed by a message. A value is an int16 version followed by a message. Records of share groups and streams groups
 * have their own files.
 */
import { array, bits64, bytes, int32, int64, int8, listOf, message, string, struct, uuid } from './schema.ts'
import { firstOwnTag } from './schemas/share-fields.ts'

/** Key of a committed offset (1; 0 before Kafka 0.9). */
export const offsetCommitKey = message('OffsetCommitKey', '0', 'none', {
  group: string('0+'),
  topic: string('0+'),
  partition: int32('0+'),
})

/** Value of a committed offset. */
export const offsetCommitValue = message('OffsetCommitValue', '0-4', '4+', {
  offset: int64('0+'),
  leaderEpoch: int32('3+', { default: -1 }),
  metadata: string('0+'),
  commitTimestamp: int64('0+'),
  expireTimestamp: int64('1', { default: -1 }),
  topicId: uuid('4+', { tag: 0 }),
  /** A Samsa extension: the partition's leader epoch at the time of the commit. */
  commitEpoch: int32('4+', { default: -1, tag: firstOwnTag }),
})

/** Key of a classic group (2). */
export const groupMetadataKey = message('GroupMetadataKey', '0', 'none', {
  group: string('0+'),
})

/** Value of a classic group. */
export const groupMetadataValue = message('GroupMetadataValue', '0-4', '4+', {
  protocolType: string('0+'),
  generation: int32('0+'),
  protocol: string('0+', { nullable: '0+' }),
  leader: string('0+', { nullable: '0+' }),
  currentStateTimestamp: int64('2+', { default: -1 }),
  members: array('0+', {
    memberId: string('0+'),
    groupInstanceId: string('3+', { nullable: '3+', default: null }),
    clientId: string('0+'),
    clientHost: string('0+'),
    rebalanceTimeout: int32('1+', { default: -1 }),
    sessionTimeout: int32('0+'),
    subscription: bytes('0+'),
    assignment: bytes('0+'),
  }),
})

/** Key of a consumer group (3) and of its target assignment (6). */
export const consumerGroupKey = message('ConsumerGroupMetadataKey', '0', 'none', {
  groupId: string('0+'),
})

/** Value of a consumer group. */
export const consumerGroupValue = message('ConsumerGroupMetadataValue', '0', '0+', {
  epoch: int32('0+'),
  metadataHash: bits64('0+', { tag: 0, default: 0n }),
})

/** Key of a member (5), its target assignment (7) and its current assignment (8). */
export const consumerMemberKey = message('ConsumerGroupMemberMetadataKey', '0', 'none', {
  groupId: string('0+'),
  memberId: string('0+'),
})

/** Value of a member of a consumer group. */
export const consumerMemberValue = message('ConsumerGroupMemberMetadataValue', '0', '0+', {
  instanceId: string('0+', { nullable: '0+' }),
  rackId: string('0+', { nullable: '0+' }),
  clientId: string('0+'),
  clientHost: string('0+'),
  subscribedTopicNames: listOf('0+', string),
  subscribedTopicRegex: string('0+', { nullable: '0+' }),
  rebalanceTimeoutMs: int32('0+', { default: -1 }),
  serverAssignor: string('0+', { nullable: '0+' }),
  classicMemberMetadata: struct(
    '0+',
    {
      sessionTimeoutMs: int32('0+'),
      supportedProtocols: array('0+', {
        name: string('0+'),
        metadata: bytes('0+'),
      }),
    },
    { nullable: '0+', tag: 0, default: null },
  ),
})

/** Value of a group's target assignment: its epoch. */
export const targetAssignmentValue = message('ConsumerGroupTargetAssignmentMetadataValue', '0', '0+', {
  assignmentEpoch: int32('0+'),
  assignmentTimestamp: int64('0+', { tag: 0 }),
})

/** Value of a member's target assignment. */
export const targetAssignmentMemberValue = message('ConsumerGroupTargetAssignmentMemberValue', '0', '0+', {
  topicPartitions: array('0+', {
    topicId: uuid('0+'),
    partitions: listOf('0+', int32),
  }),
})

const ownedPartitions = {
  topicId: uuid('0+'),
  partitions: listOf('0+', int32),
  assignmentEpochs: listOf('0+', int32, { nullable: '0+', tag: 0, default: null }),
} as const

/** Value of a member's current assignment. */
export const currentAssignmentValue = message('ConsumerGroupCurrentMemberAssignmentValue', '0', '0+', {
  memberEpoch: int32('0+'),
  previousMemberEpoch: int32('0+'),
  state: int8('0+'),
  assignedPartitions: array('0+', ownedPartitions),
  partitionsPendingRevocation: array('0+', ownedPartitions),
})

/** Key of a regular expression (16). */
export const consumerRegexKey = message('ConsumerGroupRegularExpressionKey', '0', 'none', {
  groupId: string('0+'),
  regularExpression: string('0+'),
})

/** Value of a regular expression: the topics that it matches. */
export const consumerRegexValue = message('ConsumerGroupRegularExpressionValue', '0', '0+', {
  topics: listOf('0+', string),
  version: int64('0+'),
  timestamp: int64('0+'),
})
