/**
 * Handles Produce requests with transactional batches. The partitions join the transaction before any batch is
 * appended.
 */
import type { ErrorName } from '../../../common/errors.ts'
import * as recordBatch from '../../../common/record-batch.ts'
import type { FirstBatch, TransactionalProducer, TransactionJoins } from '../transactions/joins.ts'
import type { ProducePartition, ProduceRequest, ProduceResult } from '../types.ts'
import { type BatchRejection, rejectBatch } from './batch-rejection.ts'

/** Appends a batch, unless `check` rejects it immediately before the append. */
export type Append = (part: ProducePartition, check?: () => BatchRejection | undefined) => Promise<ProduceResult>

/** Whether the producer marked the batch as part of a transaction. */
export function isTransactionalBatch({ records }: ProducePartition): boolean {
  if (records.length < recordBatch.batchHeaderBytes) return false
  const { magic, attributes } = recordBatch.readHeader(records)
  return magic === recordBatch.currentMagic && (attributes & recordBatch.batchFlags.transactional) !== 0
}

/** Returns the results in partition order, or the rejection of the whole request. */
export function produceInTransaction(
  request: ProduceRequest,
  joins: TransactionJoins,
  append: Append,
  refused: (part: ProducePartition, refusal: BatchRejection) => ProduceResult,
): Promise<ProduceResult[]> | BatchRejection {
  const { transactionalId, partitions, joinMode = 'verify' } = request
  if (transactionalId === null) return rejectBatch('TRANSACTIONAL_ID_AUTHORIZATION_FAILED')
  const parts = partitions.filter((part) => isTransactionalBatch(part))
  const producer = soleProducer(transactionalId, parts)
  if (producer === undefined) return rejectBatch('INVALID_PRODUCER_ID_MAPPING')
  if (joinMode === 'verify' && !joins.verifies) return Promise.all(partitions.map((part) => append(part)))
  const batches = parts.map(firstBatch)
  const outcomes = joins.join(producer, batches, joinMode)
  const results = partitions.map(async (part) => {
    const i = parts.indexOf(part)
    const batch = batches[i]
    if (batch === undefined) return append(part)
    const check = (): BatchRejection | undefined => rejectionFor(joins.enter(batch, producer), request)
    const outcome = outcomes[i]
    if (outcome === undefined) return append(part, check)
    const rejection = rejectionFor(await outcome, request)
    // The leadership may have moved during the join, and only a leadership error makes the producer move too.
    if (rejection?.refused === 'NOT_ENOUGH_REPLICAS') return append(part, () => rejection)
    return rejection === undefined ? append(part, check) : refused(part, rejection)
  })
  return Promise.all(results)
}

function firstBatch({ topicPartition, records }: ProducePartition): FirstBatch {
  return { topicPartition, sequence: recordBatch.baseSequence(records) }
}

/** Returns the producer of all batches, or undefined if they have different producers. */
function soleProducer(transactionalId: string, parts: readonly ProducePartition[]): TransactionalProducer | undefined {
  const [first] = parts
  if (first === undefined) return undefined
  const [producerId, producerEpoch] = [recordBatch.producerId(first.records), recordBatch.producerEpoch(first.records)]
  const isSame = ({ records }: ProducePartition): boolean =>
    recordBatch.producerId(records) === producerId && recordBatch.producerEpoch(records) === producerEpoch
  return parts.every(isSame) ? { transactionalId, producerId, producerEpoch } : undefined
}

/** Maps an error from the transaction coordinator to a rejection that producers of all versions can handle. */
function rejectionFor(error: ErrorName, { joinMode = 'verify', knowsAbortable = false }: ProduceRequest) {
  switch (error) {
    case 'NONE':
      return undefined
    case 'PRODUCER_FENCED':
      return rejectBatch('INVALID_PRODUCER_EPOCH')
    case 'INVALID_TXN_STATE':
    case 'TRANSACTION_ABORTABLE':
      if (joinMode === 'add') return rejectBatch(error)
      return rejectBatch(
        knowsAbortable ? 'TRANSACTION_ABORTABLE' : 'INVALID_TXN_STATE',
        'the partition is not part of the transaction',
      )
    case 'CONCURRENT_TRANSACTIONS':
    case 'COORDINATOR_LOAD_IN_PROGRESS':
    case 'COORDINATOR_NOT_AVAILABLE':
    case 'NOT_COORDINATOR':
    case 'NETWORK_EXCEPTION':
    case 'REQUEST_TIMED_OUT':
      // Producers of all versions retry on this error, without refreshing their metadata.
      return rejectBatch('NOT_ENOUGH_REPLICAS', `could not join the transaction: ${error}`)
    default:
      return rejectBatch(error)
  }
}
