/** Contracts between the transaction coordinator, the partitions of a transaction and the group coordinator. */
import type { TransactionOutcome } from '../../../common/transaction-marker.ts'
import type { ErrorName } from '../../../common/errors.ts'
import type { LeaderEpoch, ProducerId, TopicPartition } from '../../../common/ids.ts'

/** A partition that gets a marker. */
export interface MarkerPartition extends TopicPartition {
  /**
   * The leader epoch that the sender knows, or -1 or absent if it sent none. It fences a marker request that is delayed
   * while another node becomes the leader and writes the marker. The delayed marker could otherwise end the producer's
   * next transaction when the original node leads again.
   */
  readonly leaderEpoch?: LeaderEpoch
}

/** A request to end one transaction in partitions that one node leads. */
export interface Markers {
  readonly producerId: ProducerId
  readonly producerEpoch: number
  /** Leader epoch of the coordinator's partition; a partition rejects markers of older coordinators. */
  readonly coordinatorEpoch: number
  readonly outcome: TransactionOutcome
  /** The transaction version, which is 2 if the producer's epoch is bumped for each transaction (KIP-890). */
  readonly transactionVersion: number
  readonly partitions: readonly MarkerPartition[]
}

/** The result for one partition: NONE once the marker is replicated. */
export interface MarkerResult {
  readonly topicPartition: TopicPartition
  readonly error: ErrorName
}

/** Writes markers to partitions that this node leads. */
export type WriteMarkers = (markers: Markers) => Promise<readonly MarkerResult[]>

/** A client of the transaction coordinator, which may be on this node or on another node. */
export interface Participation {
  /**
   * Called before the first batch of a transaction on a partition. 'verify': the partition must be part of the
   * transaction; 'add': it becomes part of it (`transaction.version` 2). Returns one error for each partition.
   */
  join(
    transactionalId: string,
    producerId: ProducerId,
    producerEpoch: number,
    partitions: readonly TopicPartition[],
    how: 'verify' | 'add',
  ): Promise<readonly ErrorName[]>
}
