/** Builds record batches of magic 2. */
import { assert } from '../../common/assert.ts'
import { putInt64 } from '../../common/big-endian.ts'
import type { LeaderEpoch, Offset, ProducerId, Timestamp } from '../../common/ids.ts'
import {
  batchHeaderBytes,
  batchOverheadBytes,
  currentMagic,
  rewriteCrc,
  setProducer,
} from '../../common/record-batch.ts'
import { type CodecName, codecNumber, compress } from './codecs.ts'
import { varintBytes, writeVarint } from './varints.ts'

export interface RecordInput {
  readonly key?: Uint8Array | null
  readonly value: Uint8Array | null
  /** Defaults to the timestamp of the batch's first record, or 0. */
  readonly timestamp?: Timestamp
  readonly headers?: readonly { readonly key: string; readonly value: Uint8Array | null }[]
}

/** Header fields of a batch, and its compression. */
export interface BatchOptions {
  readonly codec?: CodecName
  /** Compression level of gzip and zstd. */
  readonly level?: number | undefined
  /** The base offset, which is 0 in batches from producers because the leader assigns it. */
  readonly baseOffset?: Offset
  readonly leaderEpoch?: LeaderEpoch
  readonly producerId?: ProducerId
  readonly producerEpoch?: number
  readonly baseSequence?: number
  readonly transactional?: boolean
  readonly control?: boolean
  /** Marks the batch as LogAppendTime, so that all records take the batch's maximum timestamp. */
  readonly logAppendTime?: boolean
}

export class BatchBuilder {
  #bytes: Buffer
  #at = batchHeaderBytes
  #count = 0
  #baseTimestamp: Timestamp = 0
  #maxTimestamp: Timestamp = -1

  /** `sizeHint` is the initial size of the buffer. */
  constructor(sizeHint = 1024) {
    this.#bytes = Buffer.allocUnsafe(Math.max(sizeHint, batchHeaderBytes))
  }

  get count(): number {
    return this.#count
  }

  /** Size of the batch before compression. */
  get sizeBytes(): number {
    return this.#at
  }

  /**
   * Appends a copy of a record, optionally overriding its timestamp, and returns its offset delta. An invalid record
   * throws TypeError and leaves the batch unchanged. Returns -1 instead of appending if the batch already has records
   * and would grow beyond `limitBytes`.
   */
  append(
    record: RecordInput,
    timestamp: Timestamp = record.timestamp ?? this.#baseTimestamp,
    limitBytes = Infinity,
  ): number {
    const key = record.key ?? null
    const { value } = record
    const headers = record.headers ?? []
    const offsetDelta = this.#count
    if (!Number.isSafeInteger(timestamp)) throw new TypeError(`A timestamp must be a whole number, not ${timestamp}.`)
    const baseTimestamp = offsetDelta === 0 ? timestamp : this.#baseTimestamp
    const timestampDelta = timestamp - baseTimestamp
    let size =
      1 +
      varintBytes(timestampDelta) +
      varintBytes(offsetDelta) +
      sizedBytes(key) +
      sizedBytes(value) +
      varintBytes(headers.length)
    for (const header of headers) {
      const keyBytes = Buffer.byteLength(header.key)
      size += varintBytes(keyBytes) + keyBytes + sizedBytes(header.value)
    }
    const recordBytes = varintBytes(size) + size
    if (offsetDelta > 0 && this.#at + recordBytes > limitBytes) return -1
    this.#reserve(recordBytes)
    this.#count++
    this.#baseTimestamp = baseTimestamp
    if (timestamp > this.#maxTimestamp) this.#maxTimestamp = timestamp
    this.#varint(size)
    this.#bytes[this.#at++] = 0
    this.#at = writeVarint(this.#bytes, this.#at, timestampDelta)
    this.#varint(offsetDelta)
    this.#sized(key)
    this.#sized(value)
    this.#varint(headers.length)
    for (const header of headers) {
      this.#sized(Buffer.from(header.key))
      this.#sized(header.value)
    }
    return offsetDelta
  }

  /**
   * Like `append`, for a record of another batch whose key, value and headers are encoded in `section`, from `start` to
   * `end`. The timestamp must be a safe integer.
   */
  appendEncoded(section: Buffer, start: number, end: number, timestamp: Timestamp, limitBytes: number): number {
    const offsetDelta = this.#count
    if (offsetDelta === 0) this.#baseTimestamp = timestamp
    const timestampDelta = timestamp - this.#baseTimestamp
    const size = 1 + varintBytes(timestampDelta) + varintBytes(offsetDelta) + end - start
    const recordBytes = varintBytes(size) + size
    if (offsetDelta > 0 && this.#at + recordBytes > limitBytes) return -1
    this.#reserve(recordBytes)
    this.#count++
    if (timestamp > this.#maxTimestamp) this.#maxTimestamp = timestamp
    this.#varint(size)
    this.#bytes[this.#at++] = 0
    this.#at = writeVarint(this.#bytes, this.#at, timestampDelta)
    this.#varint(offsetDelta)
    this.#at += section.copy(this.#bytes, this.#at, start, end)
    return offsetDelta
  }

  /**
   * Returns the encoded batch. The builder must not be used afterwards, because an uncompressed batch shares its
   * buffer.
   */
  build(options: BatchOptions = {}): Buffer {
    const codec = options.codec ?? 'none'
    assert(this.#count > 0, 'a batch needs at least one record')
    let batch = this.#bytes.subarray(0, this.#at)
    if (codec !== 'none') {
      const section = compress(codec, batch.subarray(batchHeaderBytes), options.level)
      batch = Buffer.concat([batch.subarray(0, batchHeaderBytes), section])
    }
    let attributes = codecNumber(codec)
    if (options.logAppendTime === true) attributes |= 8
    if (options.transactional === true) attributes |= 16
    if (options.control === true) attributes |= 32
    putInt64(batch, 0, options.baseOffset ?? 0)
    batch.writeInt32BE(batch.length - batchOverheadBytes, 8)
    batch.writeInt32BE(options.leaderEpoch ?? -1, 12)
    batch.writeInt8(currentMagic, 16)
    batch.writeInt16BE(attributes, 21)
    batch.writeInt32BE(this.#count - 1, 23)
    batch.writeBigInt64BE(BigInt(this.#baseTimestamp), 27)
    batch.writeBigInt64BE(BigInt(this.#maxTimestamp), 35)
    setProducer(batch, options.producerId ?? -1, options.producerEpoch ?? -1, options.baseSequence ?? -1)
    batch.writeInt32BE(this.#count, 57)
    rewriteCrc(batch)
    return batch
  }

  #reserve(count: number): void {
    if (this.#at + count <= this.#bytes.length) return
    const larger = Buffer.allocUnsafe(Math.max(2 * this.#bytes.length, this.#at + count))
    this.#bytes.copy(larger, 0, 0, this.#at)
    this.#bytes = larger
  }

  #sized(bytes: Uint8Array | null): void {
    this.#varint(bytes === null ? -1 : bytes.length)
    if (bytes === null) return
    this.#bytes.set(bytes, this.#at)
    this.#at += bytes.length
  }

  #varint(value: number): void {
    let rest = ((value << 1) ^ (value >> 31)) >>> 0
    while (rest > 0x7f) {
      this.#bytes[this.#at++] = (rest & 0x7f) | 0x80
      rest >>>= 7
    }
    this.#bytes[this.#at++] = rest
  }
}

function sizedBytes(bytes: Uint8Array | null): number {
  return bytes === null ? 1 : varintBytes(bytes.length) + bytes.length
}

/** Builds a batch of `records`. */
export function buildBatch(records: readonly RecordInput[], options: BatchOptions = {}): Buffer {
  let size = batchHeaderBytes
  for (const { key, value } of records) size += (key?.length ?? 0) + (value?.length ?? 0) + 32
  const builder = new BatchBuilder(size)
  for (const record of records) builder.append(record)
  return builder.build(options)
}
