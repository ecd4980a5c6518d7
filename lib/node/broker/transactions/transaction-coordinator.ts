/** The interface of the transaction coordinator for lib/server. */
import type { ErrorName } from '../../../common/errors.ts'
import type { NodeId } from '../../../common/ids.ts'
import type {
  ListedTransaction,
  TransactionResponse,
  TransactionRequest,
} from '../../coordinator/transactions/requests.ts'
import type { Participation } from './types.ts'

/** The topic that stores transactional ids. */
export const transactionsTopic = '__transaction_state'

/** Serves the transactional ids whose partition of `__transaction_state` this broker leads. */
export interface LocalTransactionCoordinator extends Participation {
  /**
   * Rejects with ApiError NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS or COORDINATOR_NOT_AVAILABLE (no leader, too
   * few in-sync replicas, a full disk).
   */
  handle(request: TransactionRequest): Promise<TransactionResponse>
  /** All transactional ids of this broker; with COORDINATOR_LOAD_IN_PROGRESS while some are not loaded yet. */
  list(): { readonly error: ErrorName; readonly listed: readonly ListedTransaction[] }
  /** The broker that coordinates a transactional id; COORDINATOR_NOT_AVAILABLE without a topic or a leader. */
  coordinatorOf(transactionalId: string): { readonly error: ErrorName; readonly nodeId: NodeId }
  /** Whether every broker knows transactions. False while one that is not fenced cannot be asked. */
  isKnownEverywhere(): Promise<boolean>
}
