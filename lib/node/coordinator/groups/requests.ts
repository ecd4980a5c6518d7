/**
 * Group coordinator requests and responses. They mirror the protocol messages, but are version-independent and use
 * error names instead of error codes. A request for several groups is split into one request per group.
 */
import type { ErrorName } from '../../../common/errors.ts'
import type { LeaderEpoch, Offset, TopicId, Uuid } from '../../../common/ids.ts'
import type { RequestOf, ResponseOf } from '../../../protocol/schema.ts'
import type { offsetCommit } from '../../../protocol/schemas/08-offset-commit.ts'
import type { offsetFetch } from '../../../protocol/schemas/09-offset-fetch.ts'
import type { joinGroup } from '../../../protocol/schemas/11-join-group.ts'
import type { heartbeat } from '../../../protocol/schemas/12-heartbeat.ts'
import type { leaveGroup } from '../../../protocol/schemas/13-leave-group.ts'
import type { syncGroup } from '../../../protocol/schemas/14-sync-group.ts'
import type { describeGroups } from '../../../protocol/schemas/15-describe-groups.ts'
import type { txnOffsetCommit } from '../../../protocol/schemas/28-txn-offset-commit.ts'
import type { consumerGroupHeartbeat } from '../../../protocol/schemas/68-consumer-group-heartbeat.ts'
import type { consumerGroupDescribe } from '../../../protocol/schemas/69-consumer-group-describe.ts'
import type { streamsGroupHeartbeat } from '../../../protocol/schemas/88-streams-group-heartbeat.ts'
import type { streamsGroupDescribe } from '../../../protocol/schemas/89-streams-group-describe.ts'
import type { InternalTopic, TopicPartitions } from './records.ts'
import type { ShareGroupApis } from './share/requests.ts'

/** The client connection that sent a request. */
export interface Caller {
  readonly clientId: string
  /** The client's address with a leading slash, as Kafka formats it. */
  readonly clientHost: string
  /** A random value that becomes the id, or part of the id, of a new member. */
  readonly randomId: Uuid
  /** Whether the caller may describe a topic. If undefined, it may describe all topics. */
  readonly mayDescribe?: ((topic: string) => boolean) | undefined
}

/** Maximum length of a member id's prefix. A client id of maximum length would leave no room for the random suffix. */
const maxPrefixLength = 255

/** Generates the id of a new classic member. */
export function newMemberId({ clientId, randomId }: Caller, groupInstanceId: string | null): string {
  const name = groupInstanceId ?? clientId
  return `${name.length > maxPrefixLength ? Array.from(name).slice(0, maxPrefixLength).join('') : name}-${randomId}`
}

/** Response that consists of an error code. */
export interface ErrorResponse {
  readonly error: ErrorName
}

/** A deeply read-only message. */
type DeepReadonly<T> = T extends Buffer | string | number | boolean | null
  ? T
  : T extends readonly (infer Each)[]
    ? readonly DeepReadonly<Each>[]
    : { readonly [Name in keyof T]: DeepReadonly<T[Name]> }

type Request<Api> = DeepReadonly<RequestOf<Api>>
type Response<Api> = DeepReadonly<ResponseOf<Api>>

/** A message with an error name instead of an error code. */
type WithErrorName<Message> = ErrorResponse & Omit<Message, 'errorCode' | 'throttleTimeMs'>

/** The fields of a group description that the coordinator provides. */
type Described<Group> = Omit<WithErrorName<Group>, 'groupId' | 'authorizedOperations'>

/** A JoinGroup request. In version 0, the session timeout is also the rebalance timeout. */
export interface JoinGroupRequest extends Request<typeof joinGroup> {
  readonly kind: 'joinGroup'
  /** Whether a new dynamic member first gets an id and then joins with it (v4+, KIP-394). */
  readonly requiresKnownMemberId: boolean
  /** Whether the leader may be instructed to skip its assignor (v9+, KIP-814). */
  readonly supportsSkippingAssignment: boolean
}

/** Response to JoinGroup. Only the leader receives the member list. */
export type JoinGroupResponse = WithErrorName<Response<typeof joinGroup>>

/** A SyncGroup request. Only the leader sends assignments. */
export interface SyncGroupRequest extends Request<typeof syncGroup> {
  readonly kind: 'syncGroup'
}

/** Response to SyncGroup. */
export type SyncGroupResponse = WithErrorName<Response<typeof syncGroup>>

/** A Heartbeat request of a classic member. */
export interface HeartbeatRequest extends Request<typeof heartbeat> {
  readonly kind: 'heartbeat'
}

/** A LeaveGroup request for one or more members. */
export interface LeaveGroupRequest extends Omit<Request<typeof leaveGroup>, 'memberId'> {
  readonly kind: 'leaveGroup'
}

/** Response to LeaveGroup: a top-level error, and one error per member in request order. */
export interface LeaveGroupResponse extends ErrorResponse {
  readonly members: readonly WithErrorName<Response<typeof leaveGroup>['members'][number]>[]
}

/**
 * A ConsumerGroupHeartbeat request (KIP-848). A null field, or a rebalance timeout of -1, is unchanged since the last
 * heartbeat. Member epoch 0 joins the group, -1 leaves it, and -2 means that a static member leaves temporarily.
 */
export interface ConsumerGroupHeartbeatRequest extends Request<typeof consumerGroupHeartbeat> {
  readonly kind: 'consumerGroupHeartbeat'
  /** Whether the client generates the member id (v1+). Otherwise, a new member sends an empty id. */
  readonly bringsMemberId: boolean
}

/** Response to ConsumerGroupHeartbeat. */
export interface ConsumerGroupHeartbeatResponse extends Omit<
  WithErrorName<Response<typeof consumerGroupHeartbeat>>,
  'assignment'
> {
  /** Undefined if the assignment is unchanged. */
  readonly assignment: readonly TopicPartitions[] | undefined
}

/**
 * OffsetCommit. The epoch is the generation of a classic group, or the member's epoch in a consumer group; -1 for a
 * client outside the group. A retention time of -1 means the broker's default; clients can choose in versions 2 to 4.
 */
export interface OffsetCommitRequest extends Omit<Request<typeof offsetCommit>, 'topics'> {
  readonly kind: 'offsetCommit'
  readonly offsets: readonly OffsetCommitPartition[]
  /** The request version, which determines the error codes that the client understands. */
  readonly apiVersion: number
}

/** TxnOffsetCommit: offsets in the producer's transaction. */
export interface TxnOffsetCommitRequest extends Omit<Request<typeof txnOffsetCommit>, 'topics'> {
  readonly kind: 'txnOffsetCommit'
  /** -1, with an empty member id, before version 3 or if the producer is not a group member. */
  readonly generationIdOrMemberEpoch: number
  readonly offsets: readonly OffsetCommitPartition[]
  readonly apiVersion: number
}

/** One partition of an OffsetCommit or TxnOffsetCommit. The API has checked that its topic exists. */
export interface OffsetCommitPartition {
  readonly topicId: TopicId
  readonly topic: string
  readonly partition: number
  readonly offset: Offset
  readonly leaderEpoch: LeaderEpoch
  readonly metadata: string | null
}

/** Response to OffsetCommit and TxnOffsetCommit: an error for each partition, in the order of the request. */
export interface OffsetCommitResponse {
  readonly errors: readonly ErrorName[]
}

/** An OffsetFetch request for one group. If the client is not a member, the member id is null and the epoch is -1. */
export interface OffsetFetchRequest extends Omit<Request<typeof offsetFetch>['groups'][number], 'topics'> {
  readonly kind: 'offsetFetch'
  /** The requested partitions; undefined means all topics. */
  readonly topics: readonly { readonly topic: string; readonly partitions: readonly number[] }[] | undefined
  /** Whether partitions with pending transactional offsets fail with UNSTABLE_OFFSET_COMMIT. */
  readonly requireStable: boolean
}

/** Response to OffsetFetch; a partition without a committed offset has -1 and empty metadata. */
export interface OffsetFetchResponse extends ErrorResponse {
  readonly topics: readonly {
    readonly topic: string
    readonly partitions: readonly {
      readonly partition: number
      readonly offset: Offset
      readonly leaderEpoch: LeaderEpoch
      readonly metadata: string
      readonly error: ErrorName
      /** See `CommittedOffset.inheritedFrom`. */
      readonly inheritedFrom?: number
      /** The leader epoch of the commit, if the partition may have lost records since. */
      readonly lostAfter?: LeaderEpoch
    }[]
  }[]
}

/** A request that contains only a group id. */
interface NamedGroup<Kind extends string> {
  readonly kind: Kind
  readonly groupId: string
}

/** An OffsetDelete request. */
export interface OffsetDeleteRequest extends NamedGroup<'offsetDelete'> {
  readonly partitions: readonly { readonly topic: string; readonly partition: number }[]
}

/** Response to OffsetDelete: a top-level error, and one error per partition in request order. */
export interface OffsetDeleteResponse extends ErrorResponse {
  readonly errors: readonly ErrorName[]
}

/** A DeleteGroups request for one group. */
export type DeleteGroupRequest = NamedGroup<'deleteGroup'>

/** A DescribeGroups request for one group. */
export type DescribeGroupRequest = NamedGroup<'describeGroup'>

/** Response to DescribeGroups; an unknown group is Dead. */
export type DescribeGroupResponse = Described<Response<typeof describeGroups>['groups'][number]>

/** A ConsumerGroupDescribe request for one group. */
export type ConsumerGroupDescribeRequest = NamedGroup<'describeConsumerGroup'>

type ConsumerGroup = Response<typeof consumerGroupDescribe>['groups'][number]

/** Response to ConsumerGroupDescribe. */
export interface ConsumerGroupDescribeResponse extends Omit<Described<ConsumerGroup>, 'members'> {
  readonly members: readonly (Omit<ConsumerGroup['members'][number], 'assignment' | 'targetAssignment'> & {
    readonly assignment: readonly TopicPartitions[]
    readonly targetAssignment: readonly TopicPartitions[]
  })[]
}

/** A StreamsGroupHeartbeat request (KIP-1071). Null fields and member epochs are as in a consumer group. */
export interface StreamsHeartbeatRequest extends Request<typeof streamsGroupHeartbeat> {
  readonly kind: 'streamsHeartbeat'
}

/** The response to a request for a streams group that has failed. */
export interface StreamsFailure {
  readonly error: Exclude<ErrorName, 'NONE'>
  readonly errorMessage: string
}

/** The response to a successful StreamsGroupHeartbeat. An omitted field is unchanged. */
export interface StreamsHeartbeatResponse extends Partial<Response<typeof streamsGroupHeartbeat>> {
  readonly error: 'NONE'
  readonly memberEpoch: number
  readonly status: NonNullable<Response<typeof streamsGroupHeartbeat>['status']>
  /** The internal topics that the broker must create. */
  readonly missingTopics: readonly InternalTopic[]
}

/** The description of a streams group. */
export interface StreamsDescription extends Pick<
  Response<typeof streamsGroupDescribe>['groups'][number],
  'groupState' | 'groupEpoch' | 'assignmentEpoch' | 'topology' | 'members' | 'assignorName'
> {
  readonly error: 'NONE'
}

/** Maps each request kind to its request and response types. */
export interface GroupApis extends ShareGroupApis {
  readonly joinGroup: readonly [JoinGroupRequest, JoinGroupResponse]
  readonly syncGroup: readonly [SyncGroupRequest, SyncGroupResponse]
  readonly heartbeat: readonly [HeartbeatRequest, ErrorResponse]
  readonly leaveGroup: readonly [LeaveGroupRequest, LeaveGroupResponse]
  readonly consumerGroupHeartbeat: readonly [ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse]
  readonly offsetCommit: readonly [OffsetCommitRequest, OffsetCommitResponse]
  readonly txnOffsetCommit: readonly [TxnOffsetCommitRequest, OffsetCommitResponse]
  readonly offsetFetch: readonly [OffsetFetchRequest, OffsetFetchResponse]
  readonly offsetDelete: readonly [OffsetDeleteRequest, OffsetDeleteResponse]
  readonly deleteGroup: readonly [DeleteGroupRequest, ErrorResponse]
  readonly describeGroup: readonly [DescribeGroupRequest, DescribeGroupResponse]
  readonly describeConsumerGroup: readonly [ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponse]
  readonly streamsHeartbeat: readonly [StreamsHeartbeatRequest, StreamsHeartbeatResponse | StreamsFailure]
  readonly describeStreamsGroup: readonly [NamedGroup<'describeStreamsGroup'>, StreamsDescription | StreamsFailure]
}

/** The `kind` of a request. */
export type RequestKind = keyof GroupApis
/** The request of one kind, or of any kind. */
export type GroupRequest<K extends RequestKind = RequestKind> = GroupApis[K][0]
/** The response to a request of one kind, or of any kind. */
export type GroupResponse<K extends RequestKind = RequestKind> = GroupApis[K][1]

/** A group in ListGroups. */
export interface ListedGroup {
  readonly groupId: string
  readonly protocolType: string
  /** Wire value: Stable, Empty, PreparingRebalance, CompletingRebalance, NotReady, Assigning, Reconciling, Dead. */
  readonly state: string
  readonly type: 'classic' | 'consumer' | 'share' | 'streams'
}
