/**
 * The interface between a broker's replicas and the inter-broker replication service. Replicas know nothing of nodes,
 * sessions and sockets; the ReplicationService knows nothing of roles and in-sync replicas.
 */
import type { BrokerEpoch, NodeId, Offset, TopicPartition } from '../../../common/ids.ts'
import type { FetchResponse, FetchPosition, FetchResult } from '../../replication/fetch-messages.ts'
import type { SendStateKind } from '../../replication/session-partitions.ts'
import type { LogSlice, ReadLimits } from '../../../../storage/types.ts'

/** The leader to fetch from, and the position to fetch at. */
export interface NextFetch {
  readonly leader: NodeId
  readonly position: FetchPosition
}

/** An open local replica. */
export interface Replica {
  readonly topicPartition: TopicPartition
  readonly topicName: string
  readonly state: {
    readonly highWatermark: Offset
    readonly log: { readonly logStartOffset: Offset; readonly storedEndOffset: Offset }
  }
  /** Follower: whether the leader may push records. It is false while too many bytes wait for the local disk. */
  readonly acceptsPushes: boolean
  /** Follower: returns the next fetch, or undefined if the replica is not fetching. */
  nextFetch(): NextFetch | undefined
  /**
   * Follower: applies a response, and appends its batches after checking them. It retains the pooled buffers that it
   * keeps.
   */
  applyResponse(response: FetchResponse, batches: readonly Buffer[]): void
  /** Leader: records that a follower is fetching at `position`. */
  updateFollower(from: NodeId, brokerEpoch: BrokerEpoch, position: FetchPosition): void
  /** Leader: whether a stream may be opened at the follower's last position. */
  mayStream(from: NodeId, brokerEpoch: BrokerEpoch, position: FetchPosition): boolean
  /** Leader: records an acknowledgement in the stream that began at `opened`. */
  followerHolds(from: NodeId, brokerEpoch: BrokerEpoch, opened: FetchPosition, heldEndOffset: Offset): void
  /**
   * Leader: returns the response for a follower at `position`, or undefined while there is nothing new. In a `records`
   * result, `endOffset` is the upper limit of what may be sent.
   */
  pendingResponse(from: NodeId, brokerEpoch: BrokerEpoch, position: FetchPosition): FetchResult | undefined
  /** Leader: reads records for a follower. Returns undefined if they are not in memory. Throws StorageError. */
  readCached(from: Offset, limits: ReadLimits): LogSlice | undefined
  read(from: Offset, limits: ReadLimits): Promise<LogSlice>
  /** See `PartitionLog.maxBytesFrom`. */
  maxBytesFrom(offset: Offset): number
}

/** Returns the open local replica of a partition, if there is one. */
export type FindReplica = (topicPartition: TopicPartition) => Replica | undefined

/**
 * The replication service as replicas see it. All methods are cheap, and may be called many times per event loop turn.
 */
export interface Replicator {
  /** Signals that the replica's `nextFetch` has changed. */
  scheduleFetch(replica: Replica): void
  /** Signals that `pendingResponse` may have changed for any follower. */
  wakeFollowers(replica: Replica): void
  /** Pushes the batches that a leader has just stored after `fetchOffset`. They are valid during the call. */
  push(replica: Replica, fetchOffset: Offset, batches: readonly Buffer[]): void
  /** Signals that a leader's epochs, replicas or brokers may have changed, which ends its streams. */
  endStreams(replica: Replica): void
  /** Returns the state of a partition in a follower's session, or undefined if the follower does not fetch it. */
  sendStateOf(topicPartition: TopicPartition, follower: NodeId): SendStateKind | undefined
  /** Signals that the replica was closed. */
  remove(replica: Replica): void
}
