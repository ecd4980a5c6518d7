/**
 * EndTxn (26), versions 0–5: commits or aborts a transaction. Clients that use version 5 get their next producer id and
 * epoch with the response (KIP-890).
 */
import { ApiError, errorCode } from '../../../common/errors.ts'
import { endTxn } from '../../../protocol/schemas/26-end-txn.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { askCoordinator, authorizeTransaction, fencingError } from './shared/transactions.ts'

const firstVersionWithFenced = 2
const firstVersionWithNextEpoch = 5

export function endTxnApi(services: Services): ApiHandler {
  return defineApi({
    schema: endTxn,
    async handle({ transactionalId, producerId, producerEpoch, committed }, context) {
      authorizeTransaction(context, 'write', transactionalId)
      const response = await askCoordinator(services, {
        kind: 'endTransaction',
        transactionalId,
        producerId,
        producerEpoch,
        outcome: committed ? 'commit' : 'abort',
        version: context.apiVersion < firstVersionWithNextEpoch ? 0 : 2,
      })
      if (response.error !== 'NONE') throw new ApiError(fencingError(response.error, context, firstVersionWithFenced))
      return { errorCode: 0, producerId: response.producerId, producerEpoch: response.producerEpoch }
    },
    errorResponse: (_request, error) => ({ errorCode: errorCode(error) }),
  })
}
