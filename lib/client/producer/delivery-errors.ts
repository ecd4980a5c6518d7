/** Creates and classifies the errors of batches. */
import { type ErrorName, messageOf } from '../../common/errors.ts'
import type { Millis } from '../../common/ids.ts'
import type { CodecName } from '../../protocol/records/codecs.ts'
import { ClientError, isTransient, KafkaError, ResponseError } from '../errors.ts'
import type { Batch, BatchQueue } from './batch-queue.ts'

/** The batch's sequence number does not follow the last one in the log. */
const sequenceErrors: ReadonlySet<ErrorName> = new Set([
  'OUT_OF_ORDER_SEQUENCE_NUMBER',
  'UNKNOWN_PRODUCER_ID',
  'INVALID_PRODUCER_EPOCH',
])

/** Returns whether the broker has rejected a batch because of its sequence number. */
export function isSequenceError(error: Error): boolean {
  return error instanceof ResponseError && sequenceErrors.has(error.error)
}

/** Returns whether a batch exceeds "max.message.bytes" or "segment.bytes" of its topic. */
export function isTooLarge(error: Error): boolean {
  return error instanceof ResponseError && ['MESSAGE_TOO_LARGE', 'RECORD_LIST_TOO_LARGE'].includes(error.error)
}

/** Creates the error for a codec that cannot be loaded, or that rejects its compression level. */
export function cannotCompress(codec: CodecName, cause: unknown): KafkaError {
  const remedy =
    cause instanceof RangeError
      ? 'Choose a valid compression level.'
      : 'Install the packages on this platform, or choose gzip compression, which needs no package.'
  const message = `The records cannot be compressed with ${codec}: ${messageOf(cause).replace(/\.$/, '')}. ${remedy}`
  return new KafkaError('UNSUPPORTED_COMPRESSION_TYPE', false, message, cause)
}

/** Creates the error for a batch whose delivery timeout has expired. */
export function notDelivered({ topic, partition }: BatchQueue, batch: Batch, throttledUntil: Millis): ResponseError {
  const { openedAt, deadline } = batch
  const quota = throttledUntil > openedAt ? ' This client is throttled by a quota; see "samsa quota list".' : ''
  const reason = `Partition ${partition} of "${topic}" has not acknowledged the records within ${Math.round(deadline - openedAt)} ms.${quota}`
  return new ResponseError('REQUEST_TIMED_OUT', '', reason)
}

/** Returns whether a batch that failed with this error may have been written, or may still be. */
export function mayHaveStored(error: Error): boolean {
  if (error instanceof ResponseError)
    return error.error === 'UNKNOWN_SERVER_ERROR' || (isTransient(error) && error.error !== 'NOT_ENOUGH_REPLICAS')
  return !(error instanceof ClientError && error.kind === 'unsupported')
}
