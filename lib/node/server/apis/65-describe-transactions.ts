/** DescribeTransactions (65), version 0 (KIP-664): the state of transactional ids that this node coordinates. */
import { errorCode, type ErrorName } from '../../../common/errors.ts'
import { describeTransactions } from '../../../protocol/schemas/65-describe-transactions.ts'
import { type ApiHandler, defineApi, type RequestContext, type Services } from '../handler.ts'
import { authorize } from '../security/authorization.ts'
import { askCoordinator, mayUseTransaction } from './shared/transactions.ts'
import { mapInSlices } from './shared/in-slices.ts'

export function describeTransactionsApi(services: Services): ApiHandler {
  return defineApi({
    schema: describeTransactions,
    async handle({ transactionalIds }, context) {
      const describeOne = (id: string) => describe(id, context)
      return {
        transactionStates: await mapInSlices(services.turns, describeTransactions, transactionalIds, describeOne),
      }
    },
    errorResponse: ({ transactionalIds }, error) => ({
      transactionStates: transactionalIds.map((id) => failure(id, error)),
    }),
  })

  async function describe(transactionalId: string, context: RequestContext) {
    if (!mayUseTransaction(context, 'describe', transactionalId))
      return failure(transactionalId, 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED')
    const response = await askCoordinator(services, { kind: 'describeTransaction', transactionalId })
    const { error, producerId, producerEpoch, described } = response
    if (described === undefined) return failure(transactionalId, error)
    const { state, timeoutMs, startMs, partitions } = described
    return {
      errorCode: 0,
      transactionalId,
      transactionState: state,
      transactionTimeoutMs: timeoutMs,
      transactionStartTimeMs: startMs,
      producerId,
      producerEpoch,
      topics: partitions
        .filter(({ topic }) => authorize(context, 'describe', { type: 'topic', name: topic }))
        .map(({ topic, partitions: indexes }) => ({ topic, partitions: indexes })),
    }
  }
}

function failure(transactionalId: string, error: ErrorName) {
  return {
    errorCode: errorCode(error),
    transactionalId,
    transactionState: '',
    transactionTimeoutMs: 0,
    transactionStartTimeMs: 0,
    producerId: 0,
    producerEpoch: 0,
    topics: [],
  }
}
