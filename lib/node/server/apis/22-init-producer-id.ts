/**
 * InitProducerId (22), versions 0–5. Returns a new producer id with epoch 0, or the next epoch of a transactional id,
 * which fences the previous producer with that id.
 */
import { ApiError, errorCode } from '../../../common/errors.ts'
import { initProducerId } from '../../../protocol/schemas/22-init-producer-id.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { mayProduce } from '../security/authorization.ts'
import { askCoordinator, authorizeTransaction, fencingError } from './shared/transactions.ts'

const firstVersionWithFenced = 4

export function initProducerIdApi(services: Services): ApiHandler {
  const { broker, config } = services
  return defineApi({
    schema: initProducerId,
    async handle(request, context) {
      const { transactionalId, transactionTimeoutMs: timeoutMs, producerId, producerEpoch } = request
      if ((producerId === -1) !== (producerEpoch === -1)) throw new ApiError('INVALID_REQUEST')
      if (transactionalId === null) {
        if (!mayProduce(context)) throw new ApiError('CLUSTER_AUTHORIZATION_FAILED')
        return { errorCode: 0, producerId: await broker.nextProducerId(), producerEpoch: 0 }
      }
      authorizeTransaction(context, 'write', transactionalId)
      if (transactionalId !== '' && (timeoutMs <= 0 || timeoutMs > config['transaction.max.timeout.ms']))
        throw new ApiError('INVALID_TRANSACTION_TIMEOUT')
      const response = await askCoordinator(services, {
        kind: 'initProducer',
        transactionalId,
        timeoutMs,
        producerId,
        producerEpoch,
      })
      if (response.error !== 'NONE') throw new ApiError(fencingError(response.error, context, firstVersionWithFenced))
      return { errorCode: 0, producerId: response.producerId, producerEpoch: response.producerEpoch }
    },
    errorResponse: (_request, error) => ({ errorCode: errorCode(error), producerId: -1, producerEpoch: -1 }),
  })
}
