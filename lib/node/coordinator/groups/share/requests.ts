/** The group coordinator's requests for share groups (KIP-932), and their responses. */
import type { ErrorName } from '../../../../common/errors.ts'
import type { Millis } from '../../../../common/ids.ts'
import type { ShareMember, TopicPartitions } from '../records.ts'

/** The name under which ShareGroupDescribe reports the only assignor. */
export const shareAssignorName = 'simple'

/** An error code, and a message if the code is not NONE. */
export interface ShareResponse {
  readonly error: ErrorName
  readonly errorMessage: string | null
}

/** A ShareGroupHeartbeat request. Member epoch 0 joins the group and -1 leaves it. A null field is unchanged. */
export interface ShareHeartbeatRequest {
  readonly kind: 'shareHeartbeat'
  readonly groupId: string
  readonly memberId: string
  readonly memberEpoch: number
  readonly rackId: string | null
  readonly subscribedTopicNames: readonly string[] | null
}

/** Partitions whose state the broker must create in the share coordinator, unless the state exists already. */
export interface StateCreation {
  readonly partitions: readonly TopicPartitions[]
  /** The subset of `partitions` that starts at offset 0. */
  readonly added: readonly TopicPartitions[]
}

export interface ShareHeartbeatResponse extends ShareResponse {
  readonly memberEpoch: number
  readonly heartbeatIntervalMs: Millis
  /** Undefined if the assignment is unchanged. */
  readonly assignment: readonly TopicPartitions[] | undefined
  /**
   * The share state that the broker must create. Every heartbeat returns the same object until the broker reports that
   * the state exists.
   */
  readonly creation: StateCreation | undefined
}

/** Reports that the state which a heartbeat has requested now exists. */
export interface StateCreatedRequest {
  readonly kind: 'shareStateCreated'
  readonly groupId: string
  readonly creation: StateCreation
}

export interface DescribeShareGroupRequest {
  readonly kind: 'describeShareGroup'
  readonly groupId: string
}

export interface DescribedShareMember extends ShareMember {
  readonly memberId: string
  readonly memberEpoch: number
  readonly assignment: readonly TopicPartitions[]
}

/** The partitions of a share group. */
export interface GroupPartitions {
  /** The partitions in which the group may have state. */
  readonly statePartitions: readonly TopicPartitions[]
  /** The subset of `statePartitions` that starts at offset 0, even if no member has created its state yet. */
  readonly addedPartitions: readonly TopicPartitions[]
}

export interface DescribeShareGroupResponse extends ShareResponse, GroupPartitions {
  readonly groupState: string
  readonly groupEpoch: number
  readonly assignmentEpoch: number
  readonly members: readonly DescribedShareMember[]
}

/**
 * Changes the set of partitions in which an empty group may have state. The broker adds partitions before it resets
 * their offsets, which creates the group if necessary, and removes them after it has deleted their state.
 */
export interface StatePartitionsRequest {
  readonly kind: 'addSharePartitions' | 'removeSharePartitions'
  readonly groupId: string
  readonly partitions: readonly TopicPartitions[]
}

/** Maps each request kind to its request and response types. */
export interface ShareGroupApis {
  readonly shareHeartbeat: readonly [ShareHeartbeatRequest, ShareHeartbeatResponse]
  readonly shareStateCreated: readonly [StateCreatedRequest, ShareResponse]
  readonly describeShareGroup: readonly [DescribeShareGroupRequest, DescribeShareGroupResponse]
  readonly addSharePartitions: readonly [StatePartitionsRequest, ShareResponse]
  readonly removeSharePartitions: readonly [StatePartitionsRequest, ShareResponse]
}

/** Any request for a share group. */
export type ShareGroupRequest = ShareGroupApis[keyof ShareGroupApis][0]
