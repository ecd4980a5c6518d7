/**
 * The broker interface that the APIs of lib/node/server use. Requests are plain data, with topics already resolved to
 * ids. Each partition's error is part of its result, and an invalid request never throws.
 */
import type { ErrorName } from '../../common/errors.ts'
import type { LeaderEpoch, Millis, NodeId, Offset, ProducerId, Timestamp, TopicPartition } from '../../common/ids.ts'
import type { Later } from '../../io/later.ts'
import type { LocalGroupCoordinator } from './groups/group-coordinator.ts'
import type { LogInspection } from './log-inspection.ts'
import type { LocalShareGroups } from './share/types.ts'
import type { JoinMode } from './transactions/joins.ts'
import type { WriteMarkers } from './transactions/types.ts'
import type { LocalTransactionCoordinator } from './transactions/transaction-coordinator.ts'
import type { Backups } from './backup/backups.ts'
import type { ReadMemory } from './fetch/read-memory.ts'

/** One partition of a Produce request. */
export interface ProducePartition {
  readonly topicPartition: TopicPartition
  /**
   * The record batch. The broker writes the offset and epoch into this buffer and the store keeps it, so the caller
   * must not change it. A pooled buffer may be released once the result is available.
   */
  readonly records: Buffer
  /** If it is set, the batch is rejected with OFFSET_NOT_AVAILABLE unless it would get this offset. */
  readonly expectedOffset?: Offset
}

/** A Produce request. */
export interface ProduceRequest {
  /** 0, 1 or -1 (all in-sync replicas). */
  readonly acks: number
  readonly timeoutMs: number
  readonly transactionalId: string | null
  /**
   * How partitions join the transaction of `transactionalId`. It is `add` from Produce version 12 on, and defaults to
   * `verify`.
   */
  readonly joinMode?: JoinMode
  /** Whether the client supports TRANSACTION_ABORTABLE (Produce 11+). */
  readonly knowsAbortable?: boolean
  /** Identifies the connection, whose batches are appended in order. The node's own requests have none. */
  readonly connection?: object
  /** Receives the processing time of the batches, if the client has quotas. */
  readonly usage?: { addWork(ms: Millis): void } | undefined
  readonly partitions: readonly ProducePartition[]
}

/** The result for one partition. */
export interface ProduceResult {
  readonly topicPartition: TopicPartition
  readonly error: ErrorName
  readonly message: string | null
  /** The offset of the first record, or -1 if nothing was appended. */
  readonly baseOffset: Offset
  /**
   * The timestamp that the broker assigned with LogAppendTime, or the timestamp of the original batch for a duplicate.
   * Otherwise -1.
   */
  readonly logAppendTimeMs: Timestamp
  readonly logStartOffset: Offset
  /** Invalid records, by their index in the batch (Produce 8+). */
  readonly recordErrors: readonly { readonly batchIndex: number; readonly message: string | null }[]
}

/** One partition of a Fetch. */
export interface FetchPartition {
  readonly topicPartition: TopicPartition
  /** The leader epoch that the client knows, or -1 to skip the check. */
  readonly currentLeaderEpoch: LeaderEpoch
  readonly fetchOffset: Offset
  /** The epoch of the last record that the client fetched, or -1 to skip the divergence check. */
  readonly lastFetchedEpoch: LeaderEpoch
  readonly maxBytes: number
}

/** A consumer's Fetch, with all partitions of its session. */
export interface FetchRequest {
  /** See `ReadLimits.allowsUnread`. */
  readonly allowsUnread?: boolean | undefined
  readonly maxWaitMs: number
  readonly minBytes: number
  readonly maxBytes: number
  readonly isolation: 'readUncommitted' | 'readCommitted'
  /**
   * The consumer's rack, or ''. A leader with the rack-aware selector redirects the consumer to an in-sync replica in
   * that rack (KIP-392).
   */
  readonly rack: string
  /** Whether a follower may serve the request (KIP-392). By default, only the leader may. */
  readonly fromFollower?: boolean
  /** The consumer's client id, or undefined for the node's internal reads. */
  readonly clientId?: string | null
  readonly partitions: readonly FetchPartition[]
  /** Undefined for the node's internal reads, which never wait for clients. */
  readonly memory?: ReadMemory | undefined
}

/** The result for one partition. */
export interface FetchResult {
  readonly topicPartition: TopicPartition
  readonly error: ErrorName
  readonly highWatermark: Offset
  readonly lastStableOffset: Offset
  readonly logStartOffset: Offset
  /** The aborted transactions among the records. Undefined is encoded as null. */
  readonly abortedTransactions: readonly { readonly producerId: ProducerId; readonly firstOffset: Offset }[] | undefined
  readonly divergingEpoch: { readonly epoch: LeaderEpoch; readonly endOffset: Offset } | undefined
  readonly preferredReadReplica: NodeId
  /** Buffers of one or more batches. The caller holds a reference to each, and may release it after use. */
  readonly records: readonly Buffer[]
}

/** The result of a lookup by timestamp; -1 for fields without a value. */
export interface OffsetResult {
  readonly error: ErrorName
  readonly offset: Offset
  readonly timestamp: Timestamp
  readonly leaderEpoch: LeaderEpoch
}

/** A lookup in ListOffsets. */
export interface OffsetLookup extends TopicPartition {
  readonly timestamp: Timestamp
  readonly isolation: FetchRequest['isolation']
}

/** The end of a leader epoch in this replica's log. */
export interface EpochEndResult {
  readonly error: ErrorName
  readonly leaderEpoch: LeaderEpoch
  readonly endOffset: Offset
}

/** The state of an idempotent producer in a partition. Unknown values are -1. */
export interface ActiveProducer {
  readonly producerId: ProducerId
  readonly producerEpoch: number
  readonly lastSequence: number
  readonly lastTimestamp: Timestamp
  readonly coordinatorEpoch: number
  readonly currentTxnStartOffset: Offset
}

/** The size of one replica on this node. */
export interface ReplicaSize {
  readonly topicPartition: TopicPartition
  readonly sizeBytes: number
  /** The number of records by which this replica is behind the last high watermark that its leader sent. */
  readonly offsetLag: number
}

/** The broker of one node. */
export interface Broker {
  readonly nodeId: NodeId
  /**
   * Appends batches, and resolves as `acks` requires. acks=0 waits like acks=1 until the batches are stored, which
   * bounds pending writes and lets the client's next request see the records.
   */
  produce(request: ProduceRequest): Later<readonly ProduceResult[]>
  /** Waits up to `maxWaitMs` for `minBytes`; `abandoned` ends the wait when the connection closes. */
  fetch(request: FetchRequest, abandoned: AbortSignal): Later<readonly FetchResult[]>
  /**
   * `timestamp` may be one of ListOffsets' special values, -1 to -6. Returns OFFSET_NOT_AVAILABLE until a new leader
   * knows the end of its log (KIP-207).
   */
  listOffset(
    topicPartition: TopicPartition,
    timestamp: Timestamp,
    currentLeaderEpoch: LeaderEpoch,
    isolation: FetchRequest['isolation'],
    fromFollower?: boolean,
    connection?: object,
  ): Promise<OffsetResult>
  endOffsetForEpoch(
    topicPartition: TopicPartition,
    leaderEpoch: LeaderEpoch,
    currentLeaderEpoch: LeaderEpoch,
  ): EpochEndResult
  activeProducers(topicPartition: TopicPartition): {
    readonly error: ErrorName
    readonly producers: readonly ActiveProducer[]
  }
  /**
   * Deletes the records below `offset`, where -1 means the high watermark. Resolves with the new log start once all
   * in-sync replicas have it.
   */
  deleteRecords(
    topicPartition: TopicPartition,
    offset: Offset,
    timeoutMs: Millis,
  ): Promise<{ readonly error: ErrorName; readonly logStartOffset: Offset }>
  nextProducerId(): Promise<ProducerId>
  readonly writeMarkers: WriteMarkers
  /** Reads each size only when it is requested, so that the caller can work in slices. */
  replicaSizes(): Iterable<ReplicaSize>
  readonly groups: LocalGroupCoordinator
  readonly transactions: LocalTransactionCoordinator
  readonly share: LocalShareGroups
  readonly inspection: LogInspection
  readonly backups: Pick<Backups, 'begin' | 'cutOf'>
  /** Resolves with the log end offset once it is replicated. Rejects with ApiError. */
  restoreRecords(request: RestoreRequest): Promise<Offset>
  close(): Promise<void>
}

/** Batches of a backup. The schema of RestoreRecords explains the fields. */
export interface RestoreRequest extends TopicPartition {
  readonly restoreId: string
  readonly timeoutMs: Millis
  readonly previousEndOffset: Offset
  readonly batches: Buffer
  readonly startOffset: Offset
  readonly endOffset: Offset
}
