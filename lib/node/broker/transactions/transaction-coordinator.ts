/** The interface of the transaction coordinator for lib/node/server. */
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
   * Sends a request to the coordinator of its transactional id. Rejects with ApiError NOT_COORDINATOR,
   * COORDINATOR_LOAD_IN_PROGRESS or COORDINATOR_NOT_AVAILABLE (no leader, too few in-sync replicas, or a full disk).
   */
  handle(request: TransactionRequest): Promise<TransactionResponse>
  /**
   * Lists all transactional ids of this broker. The error is COORDINATOR_LOAD_IN_PROGRESS while some are still loading.
   */
  list(): { readonly error: ErrorName; readonly listed: readonly ListedTransaction[] }
  /**
   * Returns the broker that coordinates a transactional id, or COORDINATOR_NOT_AVAILABLE if the topic or the leader is
   * missing.
   */
  coordinatorOf(transactionalId: string): { readonly error: ErrorName; readonly nodeId: NodeId }
  /** Whether every broker supports transactions. False while any unfenced broker is unreachable. */
  isKnownEverywhere(): Promise<boolean>
}
