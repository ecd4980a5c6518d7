/** The interface that all group types implement, for offset commits, deletion and ListGroups. */
import type { ErrorName } from '../../../common/errors.ts'
import type { Timestamp, TopicId } from '../../../common/ids.ts'
import type { CoordinatorRecord } from './records.ts'

/** A partition that an offset is committed for. */
export interface CommittedPartition {
  readonly topic: string
  readonly topicId: TopicId
  readonly partition: number
}

/** The sender of an offset commit. */
export interface Committer {
  readonly memberId: string
  readonly groupInstanceId: string | null
  /** -1 if the sender is not a member of the group. */
  readonly generationIdOrMemberEpoch: number
  /** The request version, which determines the error codes that the client understands. */
  readonly apiVersion: number
  readonly offsets: readonly CommittedPartition[]
  /** Whether this is a TxnOffsetCommit, which identifies no member in older versions. */
  readonly isTransactional: boolean
}

/** The policy that determines when offset retention starts, for topics without subscribers. */
export type ExpiryBase =
  /** Offsets do not expire. */
  | { readonly kind: 'never' }
  /** Retention starts when the offset is committed. */
  | { readonly kind: 'commit' }
  /** Retention starts when the group becomes empty (KIP-211). */
  | { readonly kind: 'emptySince'; readonly timestamp: Timestamp }

/**
 * The interface that each group type implements. Validation methods return NONE or an error, and have no side effects.
 */
export interface GroupKind {
  readonly groupId: string
  /** The state as ListGroups and DescribeGroups report it. */
  readonly stateName: string
  /** Empty for a simple group, which has only offsets. */
  readonly protocolTypeName: string
  /** Whether the group has neither members nor pending members. */
  readonly isEmpty: boolean
  /**
   * Validates an offset commit. The possible errors are ILLEGAL_GENERATION, UNKNOWN_MEMBER_ID, FENCED_INSTANCE_ID,
   * REBALANCE_IN_PROGRESS and STALE_MEMBER_EPOCH.
   */
  checkCommit(committer: Committer): ErrorName
  /** Validates the member of an OffsetFetch (v9+). The possible errors are UNKNOWN_MEMBER_ID and STALE_MEMBER_EPOCH. */
  checkFetch(memberId: string | null, memberEpoch: number): ErrorName
  /** Returns NON_EMPTY_GROUP if none of the group's offsets may be deleted. */
  checkOffsetDelete(): ErrorName
  /** Returns NON_EMPTY_GROUP if the group may not be deleted. */
  checkDelete(): ErrorName
  /** Whether a member consumes the topic, so that its offsets neither expire nor can be deleted. */
  isSubscribedTo(topic: string): boolean
  readonly expiryBase: ExpiryBase
  /** Returns the tombstones that delete an empty group. They do not include the tombstones of its offsets. */
  tombstones(): readonly CoordinatorRecord[]
}
