/** Default fields of the requests and records of coordinators. A test adds the fields that matter to it. */

/** An OffsetCommit from a client that is not a member of the group. */
export const plainCommit = {
  groupId: 'g',
  generationIdOrMemberEpoch: -1,
  memberId: '',
  groupInstanceId: null,
  retentionTimeMs: -1,
  apiVersion: 9,
} as const

/** A TxnOffsetCommit from a client that is not a member of the group. */
export const plainTxnCommit = {
  groupId: 'g',
  transactionalId: 't',
  producerEpoch: 0,
  generationIdOrMemberEpoch: -1,
  memberId: '',
  groupInstanceId: null,
  apiVersion: 5,
} as const

/** An OffsetFetch for all offsets of a group. */
export const plainOffsetFetch = {
  groupId: 'g',
  memberId: null,
  memberEpoch: -1,
  topics: undefined,
  requireStable: false,
} as const

/** The first JoinGroup of a dynamic member, without its protocols. */
export const plainJoin = {
  groupId: 'g',
  sessionTimeoutMs: 30_000,
  rebalanceTimeoutMs: 30_000,
  memberId: '',
  groupInstanceId: null,
  protocolType: 'consumer',
  reason: null,
  requiresKnownMemberId: false,
  supportsSkippingAssignment: true,
} as const

/** The group and the protocol of a SyncGroup. */
export const plainSync = {
  groupId: 'g',
  groupInstanceId: null,
  protocolType: 'consumer',
  protocolName: 'range',
} as const

/** A subscription of the consumer protocol, without its topics. */
export const plainSubscription = {
  version: 1,
  userData: null,
  ownedPartitions: [],
  generationId: -1,
  rackId: null,
} as const

/** A ConsumerGroupHeartbeat that changes nothing. */
export const plainHeartbeat = {
  groupId: 'g',
  instanceId: null,
  rackId: null,
  rebalanceTimeoutMs: -1,
  subscribedTopicNames: null,
  subscribedTopicRegex: null,
  serverAssignor: null,
  topicPartitions: null,
  bringsMemberId: true,
} as const

/** The state of a transaction that began at time 0, without its producer and its partitions. */
export const ongoingTransaction = {
  state: 'Ongoing',
  lastProducerEpoch: -1,
  previousProducerId: -1,
  nextProducerId: -1,
  timeoutMs: 60_000,
  lastUpdateMs: 0,
  startMs: 0,
  version: 2,
} as const
