/**
 * Transaction markers are control batches with one record that end a producer's transaction in a partition. The
 * record's key contains a version and the outcome, and its value contains a version and the coordinator epoch.
 */
import type { ProducerId, Timestamp } from './ids.ts'
import * as recordBatch from './record-batch.ts'

/** How a transaction ended. */
export type TransactionOutcome = 'abort' | 'commit'

export interface TransactionMarker {
  readonly producerId: ProducerId
  readonly producerEpoch: number
  readonly coordinatorEpoch: number
  readonly outcome: TransactionOutcome
}

const outcomes: readonly TransactionOutcome[] = ['abort', 'commit']

/** Size of a new marker: the header, and a record of 17 bytes. */
export const markerBytes = recordBatch.batchHeaderBytes + 17

/** Builds a marker batch. The caller sets its offset and leader epoch when appending it. */
export function buildMarker(marker: TransactionMarker, timestamp: Timestamp): Buffer {
  const batch = Buffer.alloc(markerBytes)
  recordBatch.setPartitionLeaderEpoch(batch, -1)
  batch.writeInt32BE(markerBytes - recordBatch.batchOverheadBytes, 8)
  batch.writeInt8(recordBatch.currentMagic, 16)
  // Set the transactional and control attributes.
  batch.writeInt16BE(16 | 32, 21)
  batch.writeBigInt64BE(BigInt(timestamp), 27)
  batch.writeBigInt64BE(BigInt(timestamp), 35)
  recordBatch.setProducer(batch, marker.producerId, marker.producerEpoch, -1)
  batch.writeInt32BE(1, 57)
  const recordStart = recordBatch.batchHeaderBytes
  // Lengths are doubled because varints are zigzag-encoded. Attributes, deltas, versions and the header count are 0.
  batch[recordStart] = 2 * 16
  batch[recordStart + 4] = 2 * 4
  batch.writeInt16BE(outcomes.indexOf(marker.outcome), recordStart + 7)
  batch[recordStart + 9] = 2 * 6
  batch.writeInt32BE(marker.coordinatorEpoch, recordStart + 12)
  recordBatch.rewriteCrc(batch)
  return batch
}

/** Decodes a marker. Returns undefined for other batches, and for markers whose record was removed by compaction. */
export function readMarker(batch: Buffer): TransactionMarker | undefined {
  if (!recordBatch.isControl(batch) || recordBatch.recordCount(batch) !== 1) return undefined
  // Skip the record's length, attributes, timestamp delta and offset delta.
  const keyLengthAt = skipVarint(batch, skipVarint(batch, skipVarint(batch, recordBatch.batchHeaderBytes) + 1))
  const keyAt = keyLengthAt + 1
  const valueAt = skipVarint(batch, keyAt + (batch[keyLengthAt] ?? 0) / 2)
  if (valueAt + 6 > batch.length) return undefined
  const outcome = outcomes[batch.readInt16BE(keyAt + 2)]
  if (outcome === undefined) return undefined
  return {
    producerId: recordBatch.producerId(batch),
    producerEpoch: recordBatch.producerEpoch(batch),
    coordinatorEpoch: batch.readInt32BE(valueAt + 2),
    outcome,
  }
}

/** Returns the position after the varint at `from`. */
function skipVarint(bytes: Buffer, from: number): number {
  let position = from
  while ((bytes[position] ?? 0) > 0x7f) position++
  return position + 1
}
