/** Functions shared by the transaction APIs: authorization, and error conversion for older clients. */
import { ApiError, type ErrorName } from '../../../../common/errors.ts'
import type { TransactionResponse, TransactionRequest } from '../../../coordinator/transactions/requests.ts'
import type { RequestContext, Services } from '../../handler.ts'
import { authorize } from '../../security/authorization.ts'

/** Whether the principal may write to, or describe, a transactional id. */
export function mayUseTransaction(
  context: RequestContext,
  operation: 'write' | 'describe',
  transactionalId: string,
): boolean {
  return authorize(context, operation, { type: 'transactionalId', name: transactionalId })
}

/** Throws TRANSACTIONAL_ID_AUTHORIZATION_FAILED unless the operation is allowed. */
export function authorizeTransaction(
  context: RequestContext,
  operation: 'write' | 'describe',
  transactionalId: string,
): void {
  if (!mayUseTransaction(context, operation, transactionalId))
    throw new ApiError('TRANSACTIONAL_ID_AUTHORIZATION_FAILED')
}

/** Sends a request to the coordinator, and returns an ApiError as an error response. The empty id is invalid. */
export async function askCoordinator(
  { broker }: Pick<Services, 'broker'>,
  request: TransactionRequest,
): Promise<TransactionResponse> {
  if (request.transactionalId === '') return { error: 'INVALID_REQUEST', producerId: -1, producerEpoch: -1 }
  try {
    return await broker.transactions.handle(request)
  } catch (error) {
    if (error instanceof ApiError) return { error: error.error, producerId: -1, producerEpoch: -1 }
    throw error
  }
}

/** Converts PRODUCER_FENCED to INVALID_PRODUCER_EPOCH for API versions before `firstVersion` (KIP-588). */
export function fencingError(error: ErrorName, { apiVersion }: RequestContext, firstVersion: number): ErrorName {
  return error === 'PRODUCER_FENCED' && apiVersion < firstVersion ? 'INVALID_PRODUCER_EPOCH' : error
}
