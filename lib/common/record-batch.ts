/**
 * Accessors for the header of a record batch (magic 2, 61 bytes), for code that does not need to decode the records.
 * lib/protocol/records decodes them.
 */
import { int32At, int64At, putInt32, putInt64 } from './big-endian.ts'
import { crc32cOfRange } from './crc32c.ts'
import type { LeaderEpoch, Offset, ProducerId, Timestamp } from './ids.ts'

/** Size of the header. */
export const batchHeaderBytes = 61
/** Size of base offset and batch length, which the batch length does not include. */
export const batchOverheadBytes = 12
/** The only format version that Kafka 4.0 and later write. */
export const currentMagic = 2

const attributesAt = 21

/** The flags in a batch's attributes. */
export const batchFlags = { codec: 7, logAppendTime: 8, transactional: 16, control: 32, deleteHorizon: 64 } as const

/** The fields of a header. Code that runs for every batch decodes them once, instead of calling the accessors. */
export interface BatchHeader {
  readonly baseOffset: Offset
  /** The offset after the last record. */
  readonly nextOffset: Offset
  /** The size of the batch according to its length field. */
  readonly sizeBytes: number
  readonly leaderEpoch: LeaderEpoch
  readonly magic: number
  readonly crc: number
  readonly attributes: number
  readonly lastOffsetDelta: number
  readonly baseTimestamp: Timestamp
  readonly maxTimestamp: Timestamp
  readonly producerId: ProducerId
  readonly producerEpoch: number
  readonly baseSequence: number
  readonly lastSequence: number
  readonly recordCount: number
}

const headerCopy = new Uint8Array(batchHeaderBytes)
const headerView = new DataView(headerCopy.buffer)

/** Decodes the header of a batch, without validating it. Throws RangeError if the batch is shorter than a header. */
export function readHeader(batch: Buffer): BatchHeader {
  if (batch.length < batchHeaderBytes) throw new RangeError(`a batch of ${batch.length} bytes has no header`)
  // Copying the header is faster than creating a view of it, and much faster than the methods of Buffer.
  for (let i = 0; i < batchHeaderBytes; i++) headerCopy[i] = batch[i] as number
  const view = headerView
  const base = view.getInt32(0) * 4294967296 + view.getUint32(4)
  const delta = view.getInt32(23)
  const sequence = view.getInt32(53)
  return {
    baseOffset: base,
    nextOffset: base + delta + 1,
    sizeBytes: view.getInt32(8) + batchOverheadBytes,
    leaderEpoch: view.getInt32(12),
    magic: view.getInt8(16),
    crc: view.getUint32(17),
    attributes: view.getInt16(attributesAt),
    lastOffsetDelta: delta,
    baseTimestamp: view.getInt32(27) * 4294967296 + view.getUint32(31),
    maxTimestamp: view.getInt32(35) * 4294967296 + view.getUint32(39),
    producerId: view.getInt32(43) * 4294967296 + view.getUint32(47),
    producerEpoch: view.getInt16(51),
    baseSequence: sequence,
    // Sequence numbers wrap from 2³¹ - 1 to 0.
    lastSequence: sequence < 0 ? -1 : (sequence + delta) % 0x80000000,
    recordCount: view.getInt32(57),
  }
}

/** Returns the size of the batch at `position`, according to its header. The caller must validate it. */
export function batchSizeBytes(bytes: Buffer, position = 0): number {
  return int32At(bytes, position + 8) + batchOverheadBytes
}

/** Base offset of the batch. After compaction, its first record may have a higher offset. */
export function baseOffset(batch: Buffer, position = 0): Offset {
  return int64At(batch, position)
}

/** Sets the base offset; the CRC does not cover it. */
export function setBaseOffset(batch: Buffer, offset: Offset): void {
  putInt64(batch, 0, offset)
}

/** Leader epoch in which the batch was appended. */
export function partitionLeaderEpoch(batch: Buffer, position = 0): LeaderEpoch {
  return int32At(batch, position + 12)
}

/** Sets the leader epoch; the CRC does not cover it. */
export function setPartitionLeaderEpoch(batch: Buffer, epoch: LeaderEpoch): void {
  putInt32(batch, 12, epoch)
}

/** Sets the two fields that a leader assigns. */
export function assignOffset(batch: Buffer, offset: Offset, epoch: LeaderEpoch): void {
  putInt64(batch, 0, offset)
  putInt32(batch, 12, epoch)
}

/** Format version. */
export function magic(batch: Buffer, position = 0): number {
  return batch.readInt8(position + 16)
}

/** The stored CRC-32C, which covers the attributes and everything after them. */
export function storedCrc(batch: Buffer): number {
  return int32At(batch, 17) >>> 0
}

/** Computes the CRC-32C that the batch should have. */
export function computedCrc(batch: Buffer): number {
  return crc32cOfRange(batch, attributesAt, batch.length)
}

/** Whether the batch in [start, end) has the CRC-32C that its header states. */
export function hasValidCrc(bytes: Buffer, start: number, end: number): boolean {
  return int32At(bytes, start + 17) === (crc32cOfRange(bytes, start + attributesAt, end) | 0)
}

/** Updates the stored CRC after a change. */
export function rewriteCrc(batch: Buffer): void {
  batch.writeUInt32BE(computedCrc(batch), 17)
}

/** The attribute bits: 0–2 codec, 3 log append time, 4 transactional, 5 control, 6 delete horizon. */
export function attributes(batch: Buffer): number {
  return batch.readInt16BE(attributesAt)
}

/** Codec: 0 none, 1 gzip, 2 snappy, 3 lz4, 4 zstd; 5–7 are unknown. */
export function codecOf(batch: Buffer): number {
  return attributes(batch) & batchFlags.codec
}

/** Sets the codec; the CRC covers it. */
export function setCodec(batch: Buffer, codec: number): void {
  batch.writeInt16BE((attributes(batch) & ~7) | codec, attributesAt)
}

/** Whether the broker set the timestamps (log append time). */
export function isLogAppendTime(batch: Buffer): boolean {
  return (attributes(batch) & batchFlags.logAppendTime) !== 0
}

/** Whether the batch is part of a transaction. */
export function isTransactional(batch: Buffer): boolean {
  return (attributes(batch) & batchFlags.transactional) !== 0
}

/** Whether the batch has control records, such as transaction markers. */
export function isControl(batch: Buffer): boolean {
  return (attributes(batch) & batchFlags.control) !== 0
}

/** Last offset minus base offset. */
export function lastOffsetDelta(batch: Buffer): number {
  return int32At(batch, 23)
}

/** Sets the last offset minus the base offset; the CRC covers it. */
export function setLastOffsetDelta(batch: Buffer, delta: number): void {
  putInt32(batch, 23, delta)
}

/** Offset of the last record (inclusive). */
export function lastOffset(batch: Buffer): Offset {
  return baseOffset(batch) + lastOffsetDelta(batch)
}

/** The offset after the last record of the batch. */
export function nextOffset(batch: Buffer): Offset {
  return lastOffset(batch) + 1
}

/** The base timestamp, to which the records' timestamp deltas are added. */
export function baseTimestamp(batch: Buffer): Timestamp {
  return int64At(batch, 27)
}

/** Largest timestamp of the batch; -1 if it has none. */
export function maxTimestamp(batch: Buffer): Timestamp {
  return int64At(batch, 35)
}

/** Sets the largest timestamp; the CRC covers it. */
export function setMaxTimestamp(batch: Buffer, timestamp: Timestamp): void {
  batch.writeBigInt64BE(BigInt(timestamp), 35)
}

/** Sets whether the broker set the timestamps; the CRC covers it. */
export function setLogAppendTime(batch: Buffer, on: boolean): void {
  const bits = attributes(batch)
  batch.writeInt16BE(on ? bits | 8 : bits & ~8, attributesAt)
}

/** Id of the idempotent producer, or -1. */
export function producerId(batch: Buffer): ProducerId {
  return int64At(batch, 43)
}

/** Epoch of the idempotent producer, or -1. */
export function producerEpoch(batch: Buffer): number {
  return batch.readInt16BE(51)
}

/** Sequence number of the first record, or -1. */
export function baseSequence(batch: Buffer): number {
  return int32At(batch, 53)
}

/** Sets producer, epoch and first sequence number; the CRC covers them. */
export function setProducer(batch: Buffer, id: ProducerId, epoch: number, sequence: number): void {
  batch.writeBigInt64BE(BigInt(id), 43)
  batch.writeInt16BE(epoch, 51)
  batch.writeInt32BE(sequence, 53)
}

/** Removes the producer and the transactional flag, and updates the CRC. */
export function clearProducer(batch: Buffer): void {
  if (producerId(batch) === -1 && !isTransactional(batch)) return
  setProducer(batch, -1, -1, -1)
  batch.writeInt16BE(attributes(batch) & ~batchFlags.transactional, attributesAt)
  rewriteCrc(batch)
}

/**
 * Removes the delete horizon, so that the next compaction sets a new one, and updates the CRC. The base timestamp keeps
 * the old horizon, because the timestamps of the records are relative to it.
 */
export function clearDeleteHorizon(batch: Buffer): void {
  if ((attributes(batch) & batchFlags.deleteHorizon) === 0) return
  batch.writeInt16BE(attributes(batch) & ~batchFlags.deleteHorizon, attributesAt)
  rewriteCrc(batch)
}

/** Sequence number of the last record, or -1; wraps from 2³¹ - 1 to 0. */
export function lastSequence(batch: Buffer): number {
  return readHeader(batch).lastSequence
}

/** Number of records, as stated in the header. */
export function recordCount(batch: Buffer): number {
  return int32At(batch, 57)
}

/** Returns the number of records in consecutive batches, of which the last may be incomplete. */
export function totalRecordCount(batches: Buffer): number {
  let count = 0
  for (
    let at = 0;
    at + batchHeaderBytes <= batches.length;
    at += Math.max(batchHeaderBytes, batchSizeBytes(batches, at))
  )
    count += int32At(batches, at + 57)
  return count
}

/**
 * Returns a copy of the header with its offsets, producer and sequence numbers but no records, as compaction leaves it.
 */
export function withoutRecords(batch: Buffer): Buffer {
  const header = Buffer.from(batch.subarray(0, batchHeaderBytes))
  header.writeInt32BE(batchHeaderBytes - batchOverheadBytes, 8)
  // Clear the codec and the delete horizon flag, whose value is stored in the base timestamp.
  header.writeInt16BE(attributes(batch) & ~(batchFlags.codec | batchFlags.deleteHorizon), attributesAt)
  header.writeBigInt64BE(-1n, 27)
  header.writeInt32BE(0, 57)
  rewriteCrc(header)
  return header
}

/** Copies a batch with other records, encoded in its codec. The offsets in the header stay, as after compaction. */
export function withRecords(
  batch: Buffer,
  records: Buffer,
  count: number,
  allocate = (bytes: number): Buffer => Buffer.allocUnsafe(bytes),
): Buffer {
  const copy = allocate(batchHeaderBytes + records.length)
  batch.copy(copy, 0, 0, batchHeaderBytes)
  copy.set(records, batchHeaderBytes)
  copy.writeInt32BE(copy.length - batchOverheadBytes, 8)
  copy.writeInt32BE(count, 57)
  rewriteCrc(copy)
  return copy
}

/** A batch without records, producer or timestamps. */
export function emptyBatch(offset: Offset, leaderEpoch: LeaderEpoch): Buffer {
  const header = Buffer.alloc(batchHeaderBytes)
  setBaseOffset(header, offset)
  setPartitionLeaderEpoch(header, leaderEpoch)
  header.writeInt8(currentMagic, 16)
  header.fill(0xff, 27, 57)
  return withoutRecords(header)
}
