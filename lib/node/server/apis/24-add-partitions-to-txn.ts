/**
 * AddPartitionsToTxn (24), versions 0–5. If any partition of a transaction is invalid, none is added.
 *
 * v4: a request can include several transactions, and can verify partitions without adding them.
 */
import type { NamedPartitions } from '../../../common/ids.ts'
import { ApiError, errorCode, type ErrorName } from '../../../common/errors.ts'
import { isInternalTopic } from '../../../config/internal-topics.ts'
import { addPartitionsToTxn } from '../../../protocol/schemas/24-add-partitions-to-txn.ts'
import type { RequestOf } from '../../../protocol/schema.ts'
import { type ApiHandler, defineApi, type RequestContext, type Services } from '../handler.ts'
import { authorize, clusterResource } from '../security/authorization.ts'
import { findPartition, findTopic } from './shared/topics.ts'
import { askCoordinator, fencingError, mayUseTransaction } from './shared/transactions.ts'

type Request = RequestOf<typeof addPartitionsToTxn>
type Transaction = Request['transactions'][number]
type Topics = Transaction['topics']
type ErrorOf = (topic: string, partition: number) => ErrorName

const firstVersionWithSeveral = 4
const firstVersionWithFenced = 2

export function addPartitionsToTxnApi(services: Services): ApiHandler {
  return defineApi({
    schema: addPartitionsToTxn,
    async handle(request, context) {
      // Only brokers may send these versions.
      if (context.apiVersion >= firstVersionWithSeveral && !authorize(context, 'clusterAction', clusterResource))
        throw new ApiError('CLUSTER_AUTHORIZATION_FAILED')
      const transactions = transactionsOf(request, context)
      const results = await Promise.all(
        transactions.map(async (transaction) => ({
          transactionalId: transaction.transactionalId,
          topicResults: resultsOf(transaction.topics, await add(transaction, context)),
        })),
      )
      return buildResponse(results, context)
    },
    errorResponse(request, error, _message, context) {
      const results = transactionsOf(request, context).map(({ transactionalId, topics }) => ({
        transactionalId,
        topicResults: resultsOf(topics, () => error),
      }))
      return buildResponse(results, context, error)
    },
  })

  async function add(transaction: Transaction, context: RequestContext): Promise<ErrorOf> {
    const { transactionalId, producerId, producerEpoch, verifyOnly, topics } = transaction
    if (!mayUseTransaction(context, 'write', transactionalId)) return () => 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED'
    if (topics.length === 0) return () => 'NONE'
    const problems = invalidPartitions(topics, context)
    if (problems.size > 0)
      return (topic, partition) => problems.get(`${topic}-${partition}`) ?? 'OPERATION_NOT_ATTEMPTED'
    const partitions = topics.map(({ name, partitions }): NamedPartitions => ({ topic: name, partitions }))
    const producer = { transactionalId, producerId, producerEpoch, partitions }
    const version = context.apiVersion < firstVersionWithSeveral ? 0 : 2
    const { error, missing = [] } = await askCoordinator(
      services,
      verifyOnly ? { kind: 'verifyPartitions', ...producer } : { kind: 'addPartitions', ...producer, version },
    )
    return (topic, partition) =>
      missing.some((entry) => entry.topic === topic && entry.partitions.includes(partition))
        ? 'TRANSACTION_ABORTABLE'
        : fencingError(error, context, firstVersionWithFenced)
  }

  function invalidPartitions(topics: Topics, context: RequestContext): ReadonlyMap<string, ErrorName> {
    const problems = new Map<string, ErrorName>()
    for (const { name, partitions } of topics) {
      const topic = findTopic(services.quorum.image, { name, topicId: '' }, false, context, 'write')
      for (const partition of partitions) {
        const error = isInternalTopic(name) ? 'TOPIC_AUTHORIZATION_FAILED' : findPartition(topic, partition).error
        if (error !== 'NONE') problems.set(`${name}-${partition}`, error)
      }
    }
    return problems
  }
}

function transactionsOf(request: Request, { apiVersion }: RequestContext): readonly Transaction[] {
  if (apiVersion >= firstVersionWithSeveral) return request.transactions
  return [
    {
      transactionalId: request.v3AndBelowTransactionalId,
      producerId: request.v3AndBelowProducerId,
      producerEpoch: request.v3AndBelowProducerEpoch,
      verifyOnly: false,
      topics: request.v3AndBelowTopics,
    },
  ]
}

function resultsOf(topics: Topics, errorOf: ErrorOf) {
  return topics.map(({ name, partitions }) => ({
    name,
    resultsByPartition: partitions.map((partitionIndex) => ({
      partitionIndex,
      partitionErrorCode: errorCode(errorOf(name, partitionIndex)),
    })),
  }))
}

function buildResponse(
  results: readonly { readonly transactionalId: string; readonly topicResults: ReturnType<typeof resultsOf> }[],
  { apiVersion }: RequestContext,
  error: ErrorName = 'NONE',
) {
  if (apiVersion < firstVersionWithSeveral) return { resultsByTopicV3AndBelow: results[0]?.topicResults ?? [] }
  return { errorCode: errorCode(error), resultsByTransaction: results }
}
