/**
 * Handles EndTxn, and aborts that the coordinator initiates. A successful response means that the decision is
 * replicated, and the markers are written after that. A retry succeeds if the transaction ended with the same outcome.
 */
import type { ErrorName } from '../../../common/errors.ts'
import { markReached } from '../../../common/mark.ts'
import type { Token } from '../shard.ts'
import { type Operation, replay } from './operation.ts'
import type { EndTransactionRequest, MarkersWrittenRequest } from './requests.ts'
import {
  completed,
  fenced,
  isExhausted,
  isPrepared,
  maxEpoch,
  outcomeOf,
  prepared,
  type Transaction,
} from './transaction.ts'

/** Commits or aborts a transaction. With transaction version 2, the response has the producer's next id and epoch. */
export function endTransaction(op: Operation, request: EndTransactionRequest, token: Token): void {
  const { transactionalId, outcome, version, newProducerId = -1 } = request
  const current = op.transactions.get(transactionalId)
  const verdict = current && judge(current, request)
  // librdkafka aborts and repeats a transaction after INVALID_PRODUCER_ID_MAPPING. After a loss, the transaction of an
  // unknown producer may have been committed.
  const mayBeLost = op.state.mayHaveLostRecords && request.producerId < (op.firstIdAfterLoss ?? Infinity)
  if (current === undefined || verdict === undefined || verdict === 'INVALID_PRODUCER_ID_MAPPING')
    return op.reply(token, { error: mayBeLost ? 'PRODUCER_FENCED' : 'INVALID_PRODUCER_ID_MAPPING' })
  if (verdict === 'CONCURRENT_TRANSACTIONS')
    return op.waitForMarkers(transactionalId, token, (later) => endTransaction(later, request, token))
  if (verdict === 'NONE') return op.reply(token, version >= 2 ? nextIdentity(current) : {})
  if (verdict !== 'end') return op.reply(token, { error: verdict })
  const needsId = version >= 2 && isExhausted(current.producerEpoch)
  if (needsId && newProducerId === -1) return op.reply(token, { needsProducerId: true })
  const decided = prepared(current, outcome, version, needsId ? newProducerId : -1, op.now.wallMs)
  markReached('a transaction is decided')
  // Without partitions there are no markers to wait for.
  op.apply(transactionalId, decided.partitions.length === 0 ? completed(decided, op.now.wallMs) : decided)
  op.reply(token, version >= 2 ? nextIdentity(decided) : {})
}

/**
 * Returns the id and epoch for the response. A new producer id is returned while the transaction still has the old one.
 */
function nextIdentity({ producerId, producerEpoch, nextProducerId }: Transaction) {
  return nextProducerId === -1 ? { producerId, producerEpoch } : { producerId: nextProducerId, producerEpoch: 0 }
}

/** Returns 'end' if the transaction must be ended, or else the error code for a request that changes nothing. */
function judge(current: Transaction, request: EndTransactionRequest): ErrorName | 'end' {
  const verdict = request.version >= 2 ? judgeVersion2(current, request) : judgeVersion0(current, request)
  if (current.isInherited !== true) return verdict
  // Only version 2 identifies a transaction by its epoch. Any other request may be about a later, lost transaction.
  const isIdentified = request.version >= 2 && current.version >= 2
  return isIdentified && (verdict === 'NONE' || verdict === 'CONCURRENT_TRANSACTIONS') ? verdict : 'PRODUCER_FENCED'
}

function judgeVersion0(
  current: Transaction,
  { producerId, producerEpoch, outcome }: EndTransactionRequest,
): ErrorName | 'end' {
  if (producerId !== current.producerId) return 'INVALID_PRODUCER_ID_MAPPING'
  if (producerEpoch !== current.producerEpoch) return 'PRODUCER_FENCED'
  if (isPrepared(current)) return 'CONCURRENT_TRANSACTIONS'
  return current.state === 'Ongoing' ? 'end' : judgeRepeated(current, outcome)
}

/**
 * Like `judgeVersion0`, for version 2, where the epoch distinguishes a retry from the next request. An abort is
 * accepted even without an open transaction, because the client cannot know whether one of its batches has started one.
 */
function judgeVersion2(
  current: Transaction,
  { producerId, producerEpoch, outcome }: EndTransactionRequest,
): ErrorName | 'end' {
  if (isPrepared(current)) return 'CONCURRENT_TRANSACTIONS'
  const gotNewId =
    producerId === current.previousProducerId && producerEpoch === maxEpoch - 1 && current.producerEpoch === 0
  if (producerId !== current.producerId && !gotNewId) return 'INVALID_PRODUCER_ID_MAPPING'
  const isRepeated = current.producerEpoch === producerEpoch + 1 || gotNewId
  if (isRepeated && outcomeOf(current) !== undefined) {
    // The producer requested a commit, so the coordinator must have aborted the transaction after the producer timed
    // out or was replaced (KAFKA-20785).
    if (outcome === 'commit' && outcomeOf(current) === 'abort') return 'PRODUCER_FENCED'
    const verdict = judgeRepeated(current, outcome)
    // If the coordinator's abort used up the last epoch, the producer needs a new id to continue.
    return verdict === 'NONE' && current.producerEpoch === maxEpoch ? 'end' : verdict
  }
  if (producerEpoch !== current.producerEpoch) return 'PRODUCER_FENCED'
  return current.state === 'Ongoing' || outcome === 'abort' ? 'end' : 'INVALID_TXN_STATE'
}

function judgeRepeated(current: Transaction, outcome: EndTransactionRequest['outcome']): ErrorName {
  markReached('a producer repeats EndTxn')
  return outcomeOf(current) === outcome ? 'NONE' : 'INVALID_TXN_STATE'
}

/** Aborts the transaction of a producer that was replaced or has timed out. */
export function abortAndFence(op: Operation, transactionalId: string, current: Transaction): void {
  op.apply(transactionalId, fenced(current, op.settings.version >= 2 ? 2 : 0, op.now.wallMs))
}

/**
 * Completes a transaction. Markers may be written twice, so the request is ignored if another transaction has started.
 */
export function markersWritten(op: Operation, request: MarkersWrittenRequest, token: Token): void {
  const { transactionalId, producerId, producerEpoch, decidedMs } = request
  const current = op.transactions.get(transactionalId)
  const isSame =
    current?.producerId === producerId && current.producerEpoch === producerEpoch && current.lastUpdateMs === decidedMs
  op.reply(token, {})
  if (current === undefined || !isSame || !isPrepared(current)) return
  // A new record would not count as inherited. Without one, the next coordinator merely repeats the markers.
  if (current.isInherited === true)
    replay(op.state.transactions, { transactionalId, value: completed(current, current.lastUpdateMs) })
  else op.apply(transactionalId, completed(current, op.now.wallMs))
  op.endWaits(transactionalId)
}
