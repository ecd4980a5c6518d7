/** Merges small batches, which would otherwise need a request each, or fill requests with headers. */
import { putInt64 } from '../../common/big-endian.ts'
import type { Offset, Timestamp } from '../../common/ids.ts'
import * as recordBatch from '../../common/record-batch.ts'
import { recordsSection } from './batch-reader.ts'
import { codecName, compress } from './codecs.ts'
import { RecordCursor } from './record-cursor.ts'
import { varintBytes, writeVarint } from './varints.ts'

/** Selects the batches to merge. */
export interface MergeRules {
  /** A batch of at least this size stays as it is. */
  readonly smallBytes: number
  /** A merged batch is closed when it reaches this size before compression. */
  readonly mergedBytes: number
  /** Whether a batch with LogAppendTime keeps that type. It can then only join batches with the same timestamp. */
  readonly keepsAppendTime: boolean
}

const baseTimestampAt = 27
const maxOffsetDelta = 2 ** 30
/** Timestamps up to this value have exact deltas, so batches with later ones are not merged. */
const maxExactTimestamp = 2 ** 50

/**
 * Returns batches with the records at and after the offset `from`, which keep their offsets, timestamps, bytes and
 * codec. The input must be in order, and have no control batches. Merged batches have no producer. The codecs must be
 * loaded. Throws CodecError and DecodeError.
 */
export function mergeBatches(batches: readonly Buffer[], from: Offset, rules: MergeRules): Buffer[] {
  const result: Buffer[] = []
  let open: MergedBatch | undefined
  const close = (): void => {
    if (open !== undefined && open.count > 0) result.push(open.build())
    open = undefined
  }
  for (const batch of batches) {
    if (recordBatch.recordCount(batch) === 0 || recordBatch.nextOffset(batch) <= from) continue
    const isSmall = batch.length < rules.smallBytes && recordBatch.maxTimestamp(batch) < maxExactTimestamp
    if (recordBatch.baseOffset(batch) >= from && (!isSmall || batches.length === 1)) {
      close()
      result.push(batch)
      continue
    }
    if (open?.accepts(batch) === false) close()
    open ??= new MergedBatch(batch, rules)
    open.add(batch, from)
  }
  close()
  return result
}

class MergedBatch {
  count = 0
  readonly #rules: MergeRules
  readonly #codec: number
  readonly #appendTime: Timestamp | undefined
  #records: Buffer
  #size = 0
  #baseOffset: Offset
  #lastOffset: Offset = 0
  #baseTimestamp: Timestamp = 0
  #maxTimestamp: Timestamp = -1
  #leaderEpoch = -1

  constructor(first: Buffer, rules: MergeRules) {
    this.#rules = rules
    this.#codec = recordBatch.codecOf(first)
    this.#appendTime = this.#appendTimeOf(first)
    this.#baseOffset = recordBatch.baseOffset(first)
    this.#records = Buffer.allocUnsafe(first.length)
  }

  accepts(batch: Buffer): boolean {
    return (
      this.#size < this.#rules.mergedBytes &&
      recordBatch.codecOf(batch) === this.#codec &&
      this.#appendTimeOf(batch) === this.#appendTime &&
      recordBatch.nextOffset(batch) - this.#baseOffset < maxOffsetDelta
    )
  }

  add(batch: Buffer, from: Offset): void {
    const section = recordsSection(batch)
    const cursor = new RecordCursor(batch, section)
    this.#leaderEpoch = recordBatch.partitionLeaderEpoch(batch)
    while (cursor.next()) if (cursor.offset >= from) this.#addRecord(cursor, section)
  }

  build(): Buffer {
    const header = recordBatch.emptyBatch(this.#baseOffset, this.#leaderEpoch)
    recordBatch.setCodec(header, this.#codec)
    recordBatch.setLogAppendTime(header, this.#appendTime !== undefined)
    recordBatch.setLastOffsetDelta(header, this.#lastOffset - this.#baseOffset)
    recordBatch.setMaxTimestamp(header, this.#maxTimestamp)
    putInt64(header, baseTimestampAt, this.#baseTimestamp)
    const records = this.#records.subarray(0, this.#size)
    return recordBatch.withRecords(header, compress(codecName(this.#codec), records), this.count)
  }

  /** Rewrites the two deltas of a record, and copies its key, value and headers without decoding them. */
  #addRecord({ offset, timestamp, keyAt, keyLength, end }: RecordCursor, section: Buffer): void {
    if (this.count++ === 0) [this.#baseOffset, this.#baseTimestamp] = [offset, timestamp]
    this.#lastOffset = offset
    this.#maxTimestamp = Math.max(this.#maxTimestamp, timestamp)
    const timestampDelta = timestamp - this.#baseTimestamp
    const offsetDelta = offset - this.#baseOffset
    const length = 1 + varintBytes(timestampDelta) + varintBytes(offsetDelta) + varintBytes(keyLength) + end - keyAt
    const out = this.#reserve(varintBytes(length) + length)
    let at = writeVarint(out, this.#size, length)
    out[at++] = 0
    at = writeVarint(out, at, timestampDelta)
    at = writeVarint(out, at, offsetDelta)
    at = writeVarint(out, at, keyLength)
    this.#size = at + section.copy(out, at, keyAt, end)
  }

  #reserve(bytes: number): Buffer {
    if (this.#size + bytes <= this.#records.length) return this.#records
    const larger = Buffer.allocUnsafe(2 * (this.#size + bytes))
    this.#records.copy(larger, 0, 0, this.#size)
    return (this.#records = larger)
  }

  #appendTimeOf(batch: Buffer): Timestamp | undefined {
    return this.#rules.keepsAppendTime && recordBatch.isLogAppendTime(batch)
      ? recordBatch.maxTimestamp(batch)
      : undefined
  }
}
