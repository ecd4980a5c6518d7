/** Builds a batch that Kafka accepts and Samsa rejects, with the encoder of kafkajs. */
import Encoder from 'kafkajs/src/protocol/encoder.js'
import { withRecords } from '../../../lib/common/record-batch.ts'
import { buildBatch } from '../../../lib/protocol/records/batch-builder.ts'

export const nanoseconds = 1_798_000_000_123_456_789n

/** Returns a batch whose records have these timestamps, and their indexes as values. */
export function batchWithTimestamps(timestamps: readonly bigint[], baseOffset = 0): Buffer {
  const header = buildBatch(
    timestamps.map(() => ({ value: null })),
    { baseOffset },
  )
  header.writeBigInt64BE(timestamps[0], 27)
  header.writeBigInt64BE(
    timestamps.reduce((a, b) => (a > b ? a : b)),
    35,
  )
  const section = new Encoder()
  for (const [index, timestamp] of timestamps.entries()) {
    const record = new Encoder()
      .writeInt8(0)
      .writeVarLong(String(timestamp - timestamps[0]))
      .writeVarInt(index)
    section.writeVarIntBytes(record.writeVarIntBytes(null).writeVarIntBytes(String(index)).writeVarInt(0).buffer)
  }
  return withRecords(header, section.buffer, timestamps.length)
}
