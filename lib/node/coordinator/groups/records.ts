/**
 * Records of `__consumer_offsets`. Replaying the last record of each key restores all groups; a null value is a
 * tombstone. lib/node/broker/groups/record-codec.ts encodes them in Kafka's formats.
 */
import type { LeaderEpoch, Offset, Timestamp, TopicId } from '../../../common/ids.ts'

/** OffsetCommit (key version 1, value versions 0 to 4). */
export interface OffsetCommitRecord {
  readonly kind: 'offsetCommit'
  readonly groupId: string
  readonly topic: string
  readonly partition: number
  readonly value: CommittedOffset | null
}

/** The committed offset of one partition. */
export interface CommittedOffset {
  readonly offset: Offset
  /** Epoch of the last record that was consumed; -1 if the client did not send it. */
  readonly leaderEpoch: LeaderEpoch
  readonly metadata: string
  readonly commitTimestamp: Timestamp
  /** Set only by clients before Kafka 2.1, which choose the retention; otherwise -1. */
  readonly expireTimestamp: Timestamp
  /** The zero UUID if the client sent only the name and the topic was unknown. */
  readonly topicId: TopicId
  /** The partition's leader epoch at the time of the commit. Earlier releases did not store it. */
  readonly commitEpoch?: LeaderEpoch
  /** The recovery generation of the commit, if `samsa quorum recover` has run since. This field is not stored. */
  readonly inheritedFrom?: number
}

/** GroupMetadata of a classic group (key version 2). */
export interface GroupMetadataRecord {
  readonly kind: 'groupMetadata'
  readonly groupId: string
  readonly value: GroupMetadata | null
}

/** The durable state of a classic group. */
export interface GroupMetadata {
  readonly protocolType: string
  readonly generation: number
  readonly protocol: string | null
  readonly leader: string | null
  readonly currentStateTimestamp: Timestamp
  readonly members: readonly StoredClassicMember[]
}

/** A classic member in GroupMetadata. */
export interface StoredClassicMember {
  readonly memberId: string
  readonly groupInstanceId: string | null
  readonly clientId: string
  readonly clientHost: string
  readonly rebalanceTimeoutMs: number
  readonly sessionTimeoutMs: number
  /** The member's metadata for the selected protocol. */
  readonly subscription: Buffer
  readonly assignment: Buffer
}

/** ConsumerGroupMetadata (key version 3). */
export interface ConsumerGroupMetadataRecord {
  readonly kind: 'consumerGroup'
  readonly groupId: string
  readonly value: { readonly epoch: number; readonly metadataHash: bigint } | null
}

/** ConsumerGroupMemberMetadata (key version 5). */
export interface ConsumerMemberRecord {
  readonly kind: 'consumerMember'
  readonly groupId: string
  readonly memberId: string
  readonly value: ConsumerMember | null
}

/** A member of a consumer group, with its subscription. */
export interface ConsumerMember {
  readonly instanceId: string | null
  readonly rackId: string | null
  readonly clientId: string
  readonly clientHost: string
  readonly subscribedTopicNames: readonly string[]
  readonly subscribedTopicRegex: string | null
  readonly rebalanceTimeoutMs: number
  readonly serverAssignor: string | null
  /** Set for members that use the classic protocol. */
  readonly classic: {
    readonly sessionTimeoutMs: number
    readonly supportedProtocols: readonly { readonly name: string; readonly metadata: Buffer }[]
  } | null
}

/**
 * ConsumerGroupTargetAssignmentMetadata: the group epoch that the target assignment was computed for (key version 6).
 */
export interface TargetAssignmentRecord {
  readonly kind: 'targetAssignment'
  readonly groupId: string
  readonly value: { readonly assignmentEpoch: number; readonly assignmentTimestamp: Timestamp } | null
}

/** ConsumerGroupTargetAssignmentMember (key version 7). */
export interface TargetAssignmentMemberRecord {
  readonly kind: 'targetAssignmentMember'
  readonly groupId: string
  readonly memberId: string
  readonly value: { readonly partitions: readonly TopicPartitions[] } | null
}

/** ConsumerGroupCurrentMemberAssignment (key version 8). */
export interface CurrentAssignmentRecord {
  readonly kind: 'currentAssignment'
  readonly groupId: string
  readonly memberId: string
  readonly value: CurrentAssignment | null
}

/** The partitions that a member owns while it converges on its target assignment. */
export interface CurrentAssignment {
  readonly memberEpoch: number
  readonly previousMemberEpoch: number
  /** The reconciliation state, which is stored as 0, 1 or 2. */
  readonly state: 'stable' | 'unrevokedPartitions' | 'unreleasedPartitions'
  readonly assigned: readonly TopicPartitions[]
  readonly pendingRevocation: readonly TopicPartitions[]
}

/** ConsumerGroupRegularExpression: the topics that a subscribed expression matches (key version 16). */
export interface ConsumerRegexRecord {
  readonly kind: 'consumerRegex'
  readonly groupId: string
  readonly regex: string
  readonly value: { readonly topics: readonly string[]; readonly version: number; readonly timestamp: Timestamp } | null
}

/** Partitions of one topic, ascending. */
export interface TopicPartitions {
  readonly topicId: TopicId
  readonly partitions: readonly number[]
}

/** Records of consumer groups (KIP-848). */
export type ConsumerGroupRecord =
  | ConsumerGroupMetadataRecord
  | ConsumerMemberRecord
  | TargetAssignmentRecord
  | TargetAssignmentMemberRecord
  | CurrentAssignmentRecord
  | ConsumerRegexRecord

/** A member of a share group, with its subscription. */
export type ShareMember = Pick<ConsumerMember, 'rackId' | 'clientId' | 'clientHost' | 'subscribedTopicNames'>

/**
 * A topic that a share group has used, and the partitions in which it may have state. A topic that does not exist has
 * no partitions.
 */
export interface KnownTopic extends TopicPartitions {
  readonly topicName: string
  /** The partitions from this index on were created after the group first used the topic's name. */
  readonly firstAddedPartition: number
}

/** The partitions from which a member of a share group fetches. */
export type ShareAssignment = Pick<CurrentAssignment, 'memberEpoch' | 'previousMemberEpoch' | 'assigned'>

interface GroupRecord<Kind extends string, Value> {
  readonly kind: Kind
  readonly groupId: string
  readonly value: Value | null
}

/** Records of share groups (KIP-932), with the key versions 11, 10, 14 and 15. */
export type ShareGroupRecord =
  | GroupRecord<'shareGroup', { readonly epoch: number; readonly metadataHash: bigint }>
  | (GroupRecord<'shareMember', ShareMember> & { readonly memberId: string })
  | (GroupRecord<'shareAssignment', ShareAssignment> & { readonly memberId: string })
  | GroupRecord<'sharePartitions', { readonly topics: readonly KnownTopic[] }>

/** A topic config or a client tag. */
export interface KeyValue {
  readonly key: string
  readonly value: string
}

/** A repartition topic or a changelog. A count of 0 means that the coordinator derives it, or uses the default. */
export interface InternalTopic {
  readonly name: string
  readonly partitions: number
  readonly replicationFactor: number
  readonly topicConfigs: readonly KeyValue[]
}

/** A part of a Kafka Streams application, which has one task for each partition of its widest input. */
export interface Subtopology {
  readonly subtopologyId: string
  readonly sourceTopics: readonly string[]
  readonly sourceTopicRegex: readonly string[]
  readonly stateChangelogTopics: readonly InternalTopic[]
  readonly repartitionSinkTopics: readonly string[]
  readonly repartitionSourceTopics: readonly InternalTopic[]
  /** The sets of inputs that must have equal partition counts, as indexes into the lists of the same names. */
  readonly copartitionGroups: readonly Readonly<
    Record<'sourceTopics' | 'sourceTopicRegex' | 'repartitionSourceTopics', readonly number[]>
  >[]
}

/** The topics that a Kafka Streams application reads, and its internal topics. */
export interface Topology {
  readonly epoch: number
  readonly subtopologies: readonly Subtopology[]
}

/** A member of a streams group, which is one thread of an application's process. */
export interface StreamsMember extends Pick<
  ConsumerMember,
  'instanceId' | 'rackId' | 'clientId' | 'clientHost' | 'rebalanceTimeoutMs'
> {
  readonly topologyEpoch: number
  readonly processId: string
  /** The address for interactive queries. */
  readonly userEndpoint: { readonly host: string; readonly port: number } | null
  readonly clientTags: readonly KeyValue[]
}

/** Records of streams groups (KIP-1071). Their assignments are sets of tasks; see streams/tasks.ts. */
export type StreamsGroupRecord =
  | GroupRecord<'streamsGroup', ConsumerGroupMetadataRecord['value']>
  | GroupRecord<'streamsTopology', Topology>
  | GroupRecord<'streamsTargetEpoch', TargetAssignmentRecord['value']>
  | (GroupRecord<'streamsMember', StreamsMember> & { readonly memberId: string })
  | (GroupRecord<'streamsTarget', TargetAssignmentMemberRecord['value']> & { readonly memberId: string })
  | (GroupRecord<'streamsAssignment', CurrentAssignment> & { readonly memberId: string })

/** All supported records. The loader skips other records. */
export type CoordinatorRecord =
  | OffsetCommitRecord
  | GroupMetadataRecord
  | ConsumerGroupRecord
  | ShareGroupRecord
  | StreamsGroupRecord
