/**
 * ListTransactions (66), versions 0–2 (KIP-664). Lists the transactional ids that this node coordinates. They can be
 * filtered by state and producer id, by duration from v1, and by a regular expression from v2.
 */
import { ApiError, errorCode } from '../../../common/errors.ts'
import type { ListedTransaction } from '../../coordinator/transactions/requests.ts'
import { transactionStates } from '../../coordinator/transactions/transaction.ts'
import { createMatchTopics } from '../../broker/groups/match-topics.ts'
import { listTransactions } from '../../../protocol/schemas/66-list-transactions.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { mayUseTransaction } from './shared/transactions.ts'

export function listTransactionsApi({ broker, clock }: Services): ApiHandler {
  const matchNames = createMatchTopics()
  return defineApi({
    schema: listTransactions,
    handle({ stateFilters, producerIdFilters, durationFilter, transactionalIdPattern: pattern }, context) {
      const { error, listed } = broker.transactions.list()
      if (error !== 'NONE') throw new ApiError(error)
      const matchesFilters = ({ transactionalId, state, producerId, startMs }: ListedTransaction): boolean =>
        (stateFilters.length === 0 || stateFilters.includes(state)) &&
        (producerIdFilters.length === 0 || producerIdFilters.includes(producerId)) &&
        (durationFilter < 0 || clock.now() - startMs > durationFilter) &&
        mayUseTransaction(context, 'describe', transactionalId)
      const candidates = listed.filter(matchesFilters)
      const matched =
        pattern === null || pattern === ''
          ? undefined
          : matchNames(
              pattern,
              candidates.map(({ transactionalId }) => transactionalId),
            )
      if (matched !== undefined && 'error' in matched) throw new ApiError('INVALID_REGULAR_EXPRESSION')
      const names = matched === undefined ? undefined : new Set(matched.topics)
      return {
        errorCode: 0,
        unknownStateFilters: stateFilters.filter((name) => !transactionStates.some((state) => state === name)),
        transactionStates: candidates
          .filter(({ transactionalId }) => names?.has(transactionalId) !== false)
          .map(({ transactionalId, state, producerId }) => ({ transactionalId, producerId, transactionState: state })),
      }
    },
    errorResponse: (_request, error) => ({
      errorCode: errorCode(error),
      unknownStateFilters: [],
      transactionStates: [],
    }),
  })
}
