/** The interface of share groups for lib/node/server. */
import type { ErrorName } from '../../../common/errors.ts'
import type { Millis, NodeId, Offset, TopicId, TopicPartition } from '../../../common/ids.ts'
import type { DeliveryActivity, fetchConcurrency } from '../../../common/share-groups.ts'
import type { Caller } from '../../coordinator/groups/requests.ts'
import type {
  GroupPartitions,
  ShareHeartbeatRequest,
  ShareHeartbeatResponse,
} from '../../coordinator/groups/share/requests.ts'
import type { AcquiredRange, DeliveryRules } from '../../coordinator/share/delivery/acquisition.ts'
import type { Acknowledgement, Refusal } from '../../coordinator/share/delivery/delivery-state.ts'
import type { StateRequest, StateResponse } from '../../coordinator/share/state/requests.ts'
import type { ShareState } from '../../coordinator/share/state/share-state.ts'
import type { ReadMemory } from '../fetch/read-memory.ts'

/** The topic that stores the progress of share groups. */
export const shareStateTopic = '__share_group_state'

/** The effective configs of one share group on a partition leader. */
export interface ShareSettings extends DeliveryRules {
  /** `share.auto.offset.reset`. A number is the age of the oldest record to deliver. */
  readonly initialOffset: 'earliest' | 'latest' | Millis
  readonly isolation: 'readUncommitted' | 'readCommitted'
  /** `errors.deadletterqueue.topic.name`, or '' if the group has no dead-letter topic. */
  readonly deadLetterTopic: string
  /** `errors.deadletterqueue.copy.record.enable` */
  readonly copiesRecords: boolean
}

/** The fields that identify a request in a share session. */
export interface SessionRequest {
  readonly groupId: string
  readonly memberId: string
  readonly sessionEpoch: number
  readonly acknowledgements: readonly PartitionAcknowledgements[]
}

/** The acknowledgements for one partition, or the reason why the API has refused them. */
export interface PartitionAcknowledgements {
  readonly topicPartition: TopicPartition
  readonly acks: readonly Acknowledgement[] | Refusal
}

/** The limits of a ShareFetch. They apply to all partitions together. */
export interface FetchLimits {
  readonly maxWaitMs: Millis
  readonly minBytes: number
  readonly maxBytes: number
  readonly maxRecords: number
  /** True in the record-limit mode, in which `maxRecords` is not rounded up to the end of a batch. */
  readonly isExact: boolean
  readonly concurrency: keyof typeof fetchConcurrency
  readonly memory?: ReadMemory | undefined
}

/** A ShareFetch request. */
export interface ShareFetchRequest extends SessionRequest, FetchLimits {
  readonly added: readonly TopicPartition[]
  readonly forgotten: readonly TopicPartition[]
  /** Returns NONE if the partition exists and the client may read it. */
  readonly accessError: (topicPartition: TopicPartition) => ErrorName
}

/** The records that a fetch has acquired in one partition, or its error. */
export interface FetchedPartition {
  readonly topicPartition: TopicPartition
  readonly error: ErrorName
  readonly records: readonly Buffer[]
  readonly acquired: readonly AcquiredRange[]
}

/** The result of the acknowledgements for one partition. If `refusal` is undefined, they have been replicated. */
export interface AcknowledgedPartition {
  readonly topicPartition: TopicPartition
  readonly refusal: Refusal | undefined
}

/** The response to ShareFetch or ShareAcknowledge. */
export interface SessionResponse {
  readonly lockDurationMs: Millis
  /** Partitions without records or an error are omitted. */
  readonly fetched: readonly FetchedPartition[]
  readonly acknowledged: readonly AcknowledgedPartition[]
  /** True if a partition of the session has a record that may have crashed its consumers, and must be fetched alone. */
  readonly hasSuspect: boolean
}

/** The stored state of a share partition, and the number of offsets that it has not finished, or -1 if unknown. */
export interface SharePartitionOffsets {
  readonly error: ErrorName
  readonly state: ShareState
  readonly lag: number
  readonly activity?: DeliveryActivity | undefined
}

/** A new start offset for one partition. */
export interface StartOffset extends TopicPartition {
  readonly startOffset: Offset
}

/** The operations that involve the group coordinator. Each rejects with an ApiError if the group as a whole fails. */
export interface ShareGroupOperations {
  /** Handles a heartbeat, and creates the state of newly subscribed partitions before it responds. */
  heartbeat(request: ShareHeartbeatRequest, caller: Caller): Promise<ShareHeartbeatResponse>
  /** Returns the partitions in which a group may have state. */
  partitionsOf(groupId: string): Promise<GroupPartitions>
  /** `initialOffset` is the start offset of a partition that has no state yet, or -1 if it is not known in advance. */
  describeOffsets(
    groupId: string,
    topicPartition: TopicPartition,
    initialOffset: Offset,
  ): Promise<SharePartitionOffsets>
  /** Resets the start offsets of an empty group, and returns an error code for each. */
  alterOffsets(groupId: string, offsets: readonly StartOffset[]): Promise<readonly ErrorName[]>
  /** Deletes the state of an empty group in some or all topics. Returns an error code for each topic that had state. */
  deleteOffsets(groupId: string, topicIds: readonly TopicId[] | 'all'): Promise<ReadonlyMap<TopicId, ErrorName>>
}

/** The share groups of one broker. */
export interface LocalShareGroups {
  readonly groups: ShareGroupOperations
  /** Handles ShareFetch. `signal` fires when the connection closes. Rejects with an ApiError for a session error. */
  fetch(request: ShareFetchRequest, signal: AbortSignal): Promise<SessionResponse>
  /** Handles ShareAcknowledge. Rejects with an ApiError for a session error. */
  acknowledge(request: SessionRequest): Promise<SessionResponse>
  /** Sends a request to the share coordinator on this broker. */
  handleState(request: StateRequest): Promise<StateResponse>
  /** Returns the broker that is the share coordinator for a key. */
  coordinatorOf(key: string): { readonly error: ErrorName; readonly nodeId: NodeId }
}
