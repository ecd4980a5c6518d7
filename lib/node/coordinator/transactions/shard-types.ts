/** The inputs and outputs of the transaction coordinator; see ../shard.ts. */
import type { TransactionOutcome } from '../../../common/transaction-marker.ts'
import type { Millis, NamedPartitions, ProducerId, Timestamp } from '../../../common/ids.ts'
import type { CoordinatorShard, Now, ShardResult } from '../shard.ts'
import type { ListedTransaction, TransactionResponse, TransactionRequest } from './requests.ts'
import type { TransactionRecord } from './transaction.ts'

/** The type parameters of a transaction shard. */
export interface TransactionShardTypes {
  readonly request: TransactionRequest
  readonly answer: TransactionResponse
  readonly caller: undefined
  readonly record: TransactionRecord
  readonly context: TransactionContext
  readonly event: TransactionEvent
  readonly listed: ListedTransaction
}

/** The transactional ids of one partition of `__transaction_state`, created by `createTransactionShard`. */
export type TransactionShard = CoordinatorShard<TransactionShardTypes>
/** The result of one call to a shard. */
export type TransactionResult = ShardResult<TransactionShardTypes>

/** Time and configs for one call. */
export interface TransactionContext {
  readonly now: Now
  readonly settings: TransactionSettings
  /** See `MetadataImage.firstIdAfterLoss`. */
  readonly firstIdAfterLoss: ProducerId | undefined
}

/** Configs of the coordinator. */
export interface TransactionSettings {
  /** The finalized level of `transaction.version`. */
  readonly version: number
  /** `transactional.id.expiration.ms` */
  readonly idExpirationMs: Millis
  /** `transaction.abort.timed.out.transaction.cleanup.interval.ms` */
  readonly timeoutCheckMs: Millis
  /** `transaction.remove.expired.transaction.cleanup.interval.ms` */
  readonly expirationCheckMs: Millis
}

/** An action that the broker performs once the decision is replicated and can no longer be undone. */
export type TransactionEvent = WriteMarkersEvent | TimedOutEvent

/** Instructs the broker to write the markers of a decided transaction, and then to send `markersWritten`. */
export interface WriteMarkersEvent {
  readonly kind: 'writeMarkers'
  readonly transactionalId: string
  readonly producerId: ProducerId
  readonly producerEpoch: number
  /** The time of the decision. It distinguishes the transactions of older clients, which all have the same epoch. */
  readonly decidedMs: Timestamp
  readonly outcome: TransactionOutcome
  readonly version: number
  readonly partitions: readonly NamedPartitions[]
}

/** Instructs the broker to log that a transaction timed out and was aborted. */
export interface TimedOutEvent {
  readonly kind: 'timedOut'
  readonly transactionalId: string
  readonly producerId: ProducerId
  readonly timeoutMs: Millis
}
