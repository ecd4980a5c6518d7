/**
 * Handles InitProducerId with a transactional id. The producer gets the next epoch, which fences the previous producer.
 * An open transaction is aborted first.
 */
import { markReached } from '../../../common/mark.ts'
import type { Token } from '../shard.ts'
import { abortAndFence } from './end.ts'
import { scheduleExpirationCheck } from './expiration.ts'
import type { Operation } from './operation.ts'
import type { InitProducerRequest } from './requests.ts'
import { isExhausted, isPrepared, maxEpoch, type Transaction } from './transaction.ts'

/** Responds with the producer's id and epoch. */
export function initProducer(op: Operation, request: InitProducerRequest, token: Token): void {
  const { transactionalId, newProducerId } = request
  const current = op.transactions.get(transactionalId)
  const wait = (): void => op.waitForMarkers(transactionalId, token, (later) => initProducer(later, request, token))
  if (isPrepared(current)) return wait()
  if (current !== undefined && !isCurrentProducer(current, request))
    return op.reply(token, { error: 'PRODUCER_FENCED' })
  if (current?.state === 'Ongoing') {
    markReached('a new producer aborts an open transaction')
    abortAndFence(op, transactionalId, current)
    return wait()
  }
  // Partitions may have seen later epochs of an inherited producer id.
  let next = current === undefined || current.isInherited === true ? undefined : nextEpoch(current, request)
  if (next === undefined) {
    if (newProducerId === undefined) return op.reply(token, { needsProducerId: true })
    next = {
      producerId: newProducerId,
      producerEpoch: 0,
      lastProducerEpoch: current === undefined ? -1 : request.producerEpoch,
      previousProducerId: current?.producerId ?? -1,
    }
  }
  op.apply(transactionalId, {
    ...next,
    state: 'Empty',
    nextProducerId: -1,
    timeoutMs: request.timeoutMs,
    partitions: [],
    lastUpdateMs: op.now.wallMs,
    startMs: -1,
    version: current?.version ?? 0,
  })
  scheduleExpirationCheck(op)
  op.reply(token, { producerId: next.producerId, producerEpoch: next.producerEpoch })
}

/**
 * Whether the request is from the current producer, or has no producer id. The previous epoch is also accepted, because
 * the producer's last request may have succeeded while its response was lost. This is stricter than Kafka, where a
 * fenced producer can abort the transaction of its successor.
 */
function isCurrentProducer(current: Transaction, { producerId, producerEpoch }: InitProducerRequest): boolean {
  if (producerId === -1) return true
  if (current.isInherited === true) return false
  const isLast = current.lastProducerEpoch !== -1 && producerEpoch === current.lastProducerEpoch
  if (producerId === current.producerId) return producerEpoch === current.producerEpoch || isLast
  return producerId === current.previousProducerId && isExhausted(producerEpoch) && isLast
}

type Identity = Pick<Transaction, 'producerId' | 'producerEpoch' | 'lastProducerEpoch' | 'previousProducerId'>

/** Returns the producer's next identity, or undefined if the epochs of its producer id are exhausted. */
function nextEpoch(current: Transaction, request: InitProducerRequest): Identity | undefined {
  const { producerId, producerEpoch, previousProducerId } = current
  const isNamed = request.producerId !== -1
  const isRepeated = isNamed && (request.producerId !== producerId || request.producerEpoch !== producerEpoch)
  if (isRepeated && producerEpoch < maxEpoch) return current
  if (isExhausted(producerEpoch)) return undefined
  return {
    producerId,
    producerEpoch: producerEpoch + 1,
    lastProducerEpoch: isNamed ? producerEpoch : -1,
    previousProducerId,
  }
}
