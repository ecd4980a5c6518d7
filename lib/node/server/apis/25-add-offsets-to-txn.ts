/** AddOffsetsToTxn (25), versions 0–4: adds the partition that stores the offsets of a group to a transaction. */
import { offsetsTopic } from '../../broker/groups/group-coordinator.ts'
import { ApiError, errorCode } from '../../../common/errors.ts'
import { addOffsetsToTxn } from '../../../protocol/schemas/25-add-offsets-to-txn.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { AutoCreation } from './shared/auto-creation.ts'
import { authorizeGroup } from './shared/groups.ts'
import { askCoordinator, authorizeTransaction, fencingError } from './shared/transactions.ts'

const firstVersionWithFenced = 2

export function addOffsetsToTxnApi(services: Services): ApiHandler {
  const { broker, quorum } = services
  const creation = new AutoCreation(services)
  return defineApi({
    schema: addOffsetsToTxn,
    async handle({ transactionalId, producerId, producerEpoch, groupId }, context) {
      authorizeTransaction(context, 'write', transactionalId)
      authorizeGroup(context, 'read', groupId)
      if (!quorum.image.topicsByName.has(offsetsTopic)) await creation.create([offsetsTopic])
      const partition = broker.groups.partitionOf(groupId)
      if (partition === undefined) throw new ApiError('COORDINATOR_NOT_AVAILABLE')
      const { error } = await askCoordinator(services, {
        kind: 'addPartitions',
        transactionalId,
        producerId,
        producerEpoch,
        partitions: [{ topic: offsetsTopic, partitions: [partition] }],
        version: 0,
      })
      return { errorCode: errorCode(fencingError(error, context, firstVersionWithFenced)) }
    },
    errorResponse: (_request, error) => ({ errorCode: errorCode(error) }),
  })
}
