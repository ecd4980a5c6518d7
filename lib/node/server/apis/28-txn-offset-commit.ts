/**
 * TxnOffsetCommit (28), versions 0–6. Commits offsets as part of a producer's transaction.
 *
 * v3: the request identifies the group member that consumed the records (KIP-447).
 * v5: the request also adds the group to the transaction, which older clients do with AddOffsetsToTxn.
 * v6: topics are identified by id (KIP-1319).
 */
import { errorCode } from '../../../common/errors.ts'
import { txnOffsetCommit } from '../../../protocol/schemas/28-txn-offset-commit.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { committedTopics, planCommit } from './shared/committed-offsets.ts'
import { catchApiError, authorizeGroup, callerOf } from './shared/groups.ts'
import { authorizeTransaction } from './shared/transactions.ts'

const firstVersionWithTopicIds = 6

export function txnOffsetCommitApi({ broker, quorum, random }: Services): ApiHandler {
  return defineApi({
    schema: txnOffsetCommit,
    async handle(request, context) {
      const {
        transactionalId,
        groupId,
        producerId,
        producerEpoch,
        generationIdOrMemberEpoch,
        memberId,
        groupInstanceId,
      } = request
      authorizeTransaction(context, 'write', transactionalId)
      authorizeGroup(context, 'read', groupId)
      const plan = planCommit(request.topics, context.apiVersion >= firstVersionWithTopicIds, quorum.image, context)
      const { offsets } = plan
      if (offsets.length === 0) return { topics: committedTopics(plan, []) }
      const commit = {
        kind: 'txnOffsetCommit',
        transactionalId,
        groupId,
        producerId,
        producerEpoch,
        generationIdOrMemberEpoch,
        memberId,
        groupInstanceId,
        offsets,
        apiVersion: context.apiVersion,
      } as const
      const { errors } = await catchApiError(
        () => broker.groups.handle('txnOffsetCommit', commit, callerOf(context, random), context.signal),
        ({ error }) => ({ errors: offsets.map(() => error) }),
      )
      return { topics: committedTopics(plan, errors) }
    },
    errorResponse: (request, error) => ({
      topics: request.topics.map(({ name, topicId, partitions }) => ({
        name,
        topicId,
        partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode: errorCode(error) })),
      })),
    }),
  })
}
