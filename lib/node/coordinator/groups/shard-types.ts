/** The inputs and outputs of the group coordinator; see ../shard.ts. */
import type { Millis, TopicId, LeaderEpoch } from '../../../common/ids.ts'
import type { consumerProtocol } from '../../../protocol/consumer-protocol.ts'
import type { CoordinatorShard, Now, ShardReply, ShardResult } from '../shard.ts'
import type { CoordinatorRecord } from './records.ts'
import type { Caller, GroupResponse, GroupRequest, ListedGroup } from './requests.ts'

/** The type parameters of a group shard. */
export interface GroupShardTypes {
  readonly request: GroupRequest
  readonly answer: GroupResponse
  readonly caller: Caller
  readonly record: CoordinatorRecord
  readonly context: ShardContext
  /** An event for the broker to log. */
  readonly event: FinishedRebalance
  readonly listed: ListedGroup
}

/**
 * The groups of one partition of `__consumer_offsets`, created by `createShard`. All sessions restart after a load,
 * because the heartbeats that the previous coordinator received are unknown.
 */
export type Shard = CoordinatorShard<GroupShardTypes>
/** The result of one call to a shard. */
export type CoordinatorResult = ShardResult<GroupShardTypes>
/** The response to this or an earlier request. */
export type Reply = ShardReply<GroupShardTypes>

/** A group that has become Stable or Empty. */
export interface FinishedRebalance {
  readonly groupId: string
  /** The generation of a classic group, or the epoch of a consumer group. */
  readonly epoch: number
  readonly members: number
  readonly ms: Millis
}

/** The topics in this broker's metadata. */
export interface TopicsView {
  /** Changes whenever topics or partition counts may have changed. */
  readonly version: number
  topicId(name: string): TopicId | undefined
  topicName(topicId: TopicId): string | undefined
  /** undefined if the topic does not exist. */
  partitionCount(name: string): number | undefined
  names(): Iterable<string>
  /** undefined if the partition does not exist. */
  leaderEpoch(name: string, partition: number): LeaderEpoch | undefined
  /** Whether an election after `epoch` may have lost records of the partition. */
  mayHaveLostSince(name: string, partition: number, epoch: LeaderEpoch): boolean
}

/** Time, topics and configs for one call. */
export interface ShardContext {
  readonly now: Now
  readonly topics: TopicsView
  /** The broker's configs, with the group's overrides applied. */
  readonly settingsOf: (groupId: string) => GroupSettings
  /**
   * Whether the records fit into one batch of the log. This may cost as much as appending them. If undefined, any
   * records fit.
   */
  readonly hasRoomFor?: ((records: readonly CoordinatorRecord[]) => boolean) | undefined
}

/** The configs that start with `group.streams.`. */
export interface StreamsSettings {
  readonly sessionTimeoutMs: Millis
  readonly heartbeatIntervalMs: Millis
  readonly assignmentIntervalMs: Millis
  readonly initialRebalanceDelayMs: Millis
  readonly maxSize: number
  readonly standbyReplicas: number
  /** The client tags in which the copies of a task should differ. */
  readonly rackAwareTags: readonly string[]
}

/** Coordinator configs, named as in Kafka but without the `group.` prefix where that is unambiguous. */
export interface GroupSettings {
  readonly minSessionTimeoutMs: Millis
  readonly maxSessionTimeoutMs: Millis
  readonly initialRebalanceDelayMs: Millis
  readonly maxSize: number
  readonly consumerSessionTimeoutMs: Millis
  readonly consumerHeartbeatIntervalMs: Millis
  readonly consumerAssignmentIntervalMs: Millis
  readonly consumerMaxSize: number
  /** The enabled assignors. The first one is the default. */
  readonly consumerAssignors: readonly string[]
  readonly consumerRegexRefreshIntervalMs: Millis
  readonly consumerMigrationPolicy: 'disabled' | 'upgrade' | 'downgrade' | 'bidirectional'
  readonly shareSessionTimeoutMs: Millis
  readonly shareHeartbeatIntervalMs: Millis
  readonly shareAssignmentIntervalMs: Millis
  readonly shareMaxSize: number
  readonly streams: StreamsSettings
  readonly offsetMetadataMaxBytes: number
  readonly offsetsRetentionMs: Millis
  readonly offsetsRetentionCheckIntervalMs: Millis
  /** Enabled group types. */
  readonly protocols: readonly string[]
}

/**
 * Reads and writes the metadata of classic consumers in JoinGroup and SyncGroup. Parsing invalid data returns
 * undefined.
 */
export type ConsumerProtocol = typeof consumerProtocol

/**
 * Matches topic names against a regular expression in RE2 syntax (KIP-848). Matching takes linear time in the length of
 * the names, because clients choose the patterns.
 */
export type MatchTopics = (pattern: string, names: Iterable<string>, from?: number) => MatchedTopics

/**
 * The matching names, starting at index `from`. If the time ran out, `next` is the index from which to continue in a
 * later operation. `error` is the reason why the pattern is invalid, phrased to follow a colon.
 */
export type MatchedTopics = { readonly topics: readonly string[]; readonly next?: number } | { readonly error: string }
