/** Lets a producer send record batches from another log without decoding their records. */
import {
  attributes,
  batchHeaderBytes,
  lastOffsetDelta,
  recordCount,
  rewriteCrc,
  setBaseOffset,
  setPartitionLeaderEpoch,
  setProducer,
} from '../../common/record-batch.ts'
import type { BatchContent } from './batch-queue.ts'

/** Attribute bits that only brokers may set: LogAppendTime, control batch, and delete horizon. */
const brokersOnly = 8 | 32 | 64
const transactional = 16

/**
 * Returns whether brokers would accept the batch from a producer: it has no offset gaps and no broker-only attributes.
 */
export function isCopyable(batch: Buffer): boolean {
  return (
    batch.length > batchHeaderBytes &&
    recordCount(batch) === lastOffsetDelta(batch) + 1 &&
    (attributes(batch) & brokersOnly) === 0
  )
}

/** The content of a copyable batch. Its buffer must not be used afterwards, because the header is changed in place. */
export function copiedBatch(batch: Buffer): BatchContent {
  return {
    count: recordCount(batch),
    sizeBytes: batch.length,
    build: ({ transactional: isTransactional, producerId = -1, producerEpoch = -1, baseSequence = -1 }) => {
      const bits = attributes(batch) & ~transactional
      setBaseOffset(batch, 0)
      setPartitionLeaderEpoch(batch, -1)
      batch.writeInt16BE(isTransactional === true ? bits | transactional : bits, 21)
      setProducer(batch, producerId, producerEpoch, baseSequence)
      rewriteCrc(batch)
      return batch
    },
  }
}
