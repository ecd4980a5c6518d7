/** Requests to the transaction coordinator, and its responses. */
import type { TransactionOutcome } from '../../../common/transaction-marker.ts'
import type { ErrorName } from '../../../common/errors.ts'
import type { Millis, NamedPartitions, ProducerId, Timestamp } from '../../../common/ids.ts'
import type { TransactionState } from './transaction.ts'

/** Assigns a transactional id to a producer, and fences the previous producer with that id. */
export interface InitProducerRequest {
  readonly kind: 'initProducer'
  readonly transactionalId: string
  readonly timeoutMs: Millis
  /** The producer's current id and epoch if it is recovering from an error (KIP-360); otherwise -1. */
  readonly producerId: ProducerId
  readonly producerEpoch: number
  /** An unused producer id, supplied if the previous response set `needsProducerId`. */
  readonly newProducerId?: ProducerId | undefined
}

/** Adds partitions to a transaction, or starts one with them. */
export interface AddPartitionsRequest {
  readonly kind: 'addPartitions'
  readonly transactionalId: string
  readonly producerId: ProducerId
  readonly producerEpoch: number
  readonly partitions: readonly NamedPartitions[]
  /** The transaction version of the client. */
  readonly version: number
}

/** Asks whether partitions are part of the producer's transaction. */
export interface VerifyPartitionsRequest extends Omit<AddPartitionsRequest, 'kind' | 'version'> {
  readonly kind: 'verifyPartitions'
}

/** Commits or aborts a transaction. */
export interface EndTransactionRequest {
  readonly kind: 'endTransaction'
  readonly transactionalId: string
  readonly producerId: ProducerId
  readonly producerEpoch: number
  readonly outcome: TransactionOutcome
  /** The transaction version of the client. */
  readonly version: number
  /** An unused producer id, supplied if the previous response set `needsProducerId`. */
  readonly newProducerId?: ProducerId | undefined
}

/** Sent by the broker when all markers of a transaction are written. */
export interface MarkersWrittenRequest {
  readonly kind: 'markersWritten'
  readonly transactionalId: string
  readonly producerId: ProducerId
  readonly producerEpoch: number
  readonly decidedMs: Timestamp
}

/** Asks for the state of a transactional id. */
export interface DescribeTransactionRequest {
  readonly kind: 'describeTransaction'
  readonly transactionalId: string
}

/** Any request to the transaction coordinator. */
export type TransactionRequest =
  | InitProducerRequest
  | AddPartitionsRequest
  | VerifyPartitionsRequest
  | EndTransactionRequest
  | MarkersWrittenRequest
  | DescribeTransactionRequest

/** The response to any transaction request. */
export interface TransactionResponse {
  readonly error: ErrorName
  /** The producer id and epoch to use from now on; -1 after an error. */
  readonly producerId: ProducerId
  readonly producerEpoch: number
  /** Set if nothing has changed and the request must be retried with a new producer id. */
  readonly needsProducerId?: true
  /** For `verifyPartitions`: partitions that are not part of the transaction. */
  readonly missing?: readonly NamedPartitions[]
  readonly described?: DescribedTransaction
}

/** A transaction as DescribeTransactions reports it. */
export interface DescribedTransaction {
  readonly state: TransactionState
  readonly timeoutMs: Millis
  readonly startMs: Timestamp
  readonly partitions: readonly NamedPartitions[]
}

/** A transaction as ListTransactions reports it. */
export interface ListedTransaction {
  readonly transactionalId: string
  readonly state: TransactionState
  readonly producerId: ProducerId
  readonly producerEpoch: number
  readonly partitions: readonly NamedPartitions[]
  readonly startMs: Timestamp
}
