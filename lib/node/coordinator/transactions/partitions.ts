/**
 * Handles AddPartitionsToTxn and AddOffsetsToTxn, which add partitions to a transaction or verify that they are in it.
 */
import type { ErrorName } from '../../../common/errors.ts'
import type { Token } from '../shard.ts'
import { scheduleTimeoutCheck } from './expiration.ts'
import type { Operation } from './operation.ts'
import type { AddPartitionsRequest, VerifyPartitionsRequest } from './requests.ts'
import { hasPartitions, isPrepared, type Transaction, withPartitions } from './transaction.ts'

/** Adds partitions to the transaction, and starts one if none is open. */
export function addPartitions(op: Operation, request: AddPartitionsRequest, token: Token): void {
  const { transactionalId, partitions, version } = request
  const current = op.transactions.get(transactionalId)
  if (isPrepared(current))
    return op.waitForMarkers(transactionalId, token, (later) => addPartitions(later, request, token))
  const error = checkProducer(current, request)
  if (current === undefined || error !== 'NONE') return op.reply(token, { error })
  if (current.state !== 'Ongoing' || !hasPartitions(current, partitions)) {
    op.apply(transactionalId, withPartitions(current, partitions, version, op.now.wallMs))
    scheduleTimeoutCheck(op)
  }
  op.reply(token, {})
}

/** Responds with the partitions that are not part of the transaction. */
export function verifyPartitions(op: Operation, request: VerifyPartitionsRequest, token: Token): void {
  const current = op.transactions.get(request.transactionalId)
  const error = checkProducer(current, request)
  if (current === undefined || error !== 'NONE') return op.reply(token, { error })
  if (isPrepared(current)) return op.reply(token, { error: 'CONCURRENT_TRANSACTIONS' })
  const missing = request.partitions
    .map(({ topic, partitions }) => ({
      topic,
      partitions: partitions.filter((index) => !hasPartitions(current, [{ topic, partitions: [index] }])),
    }))
    .filter(({ partitions }) => partitions.length > 0)
  op.reply(token, { missing })
}

function checkProducer(
  current: Transaction | undefined,
  { producerId, producerEpoch }: AddPartitionsRequest | VerifyPartitionsRequest,
): ErrorName {
  if (current?.isInherited === true) return 'PRODUCER_FENCED'
  if (current?.producerId !== producerId) return 'INVALID_PRODUCER_ID_MAPPING'
  return current.producerEpoch === producerEpoch ? 'NONE' : 'PRODUCER_FENCED'
}
