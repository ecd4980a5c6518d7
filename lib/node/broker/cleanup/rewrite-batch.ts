/**
 * Removes the obsolete and aborted records from one batch, like Kafka's cleaner (`MemoryRecords.filterTo`, KIP-534).
 * The base and last offset, producer, leader epoch, codec and timestamp type are preserved. A batch with nothing to
 * remove is not changed at all. The functions are generators, so that the caller can yield to the event loop,
 * and can run the codecs in another thread.
 */
import { assert } from '../../../common/assert.ts'
import type { Millis, Offset, ProducerId, Timestamp } from '../../../common/ids.ts'
import * as recordBatch from '../../../common/record-batch.ts'
import { codecName } from '../../../protocol/records/codecs.ts'
import { RecordCursor } from '../../../protocol/records/record-cursor.ts'
import { varintBytes, writeVarint } from '../../../protocol/records/varints.ts'
import type { SectionJob } from '../codecs/section-jobs.ts'

/** A computation that yields undefined to let other work run, or a job to receive the job's result. */
export type Cleaning<T> = Generator<SectionJob | undefined, T, Buffer>

/** The inputs that determine which records are obsolete. */
export interface CleaningRules {
  /** The last offset of a key in the mapped range, or -1. */
  lastOffset(bytes: Uint8Array, at: number, length: number): Offset
  /** The start of the mapped range, which this log has not compacted yet. */
  readonly mapStart: Offset
  /** The end (exclusive) of the mapped range. Records at or above it are kept. */
  readonly mapEnd: Offset
  readonly now: Timestamp
  /** `delete.retention.ms`: how long tombstones are retained after the first round that processed them. */
  readonly deleteRetentionMs: Millis
  /** An upper limit on that time for transaction markers. */
  readonly markerRetentionMs?: Millis | undefined
  /**
   * Whether all replicas have everything below `mapEnd`. A replica that missed a tombstone would keep the old value
   * forever.
   */
  readonly mayDropTombstones: boolean
  /**
   * Whether to keep a batch that has no records left. A producer's last batch preserves its sequence number, and the
   * last batch of the cleaned range marks the end of that range.
   */
  keepsEmpty(batch: Buffer): boolean
  /** Whether a batch with data belongs to an aborted transaction. */
  isAborted(batch: Buffer): boolean
  /** The producers whose current transaction still has batches in the log, so that its marker must be kept. */
  readonly unfinished: Set<ProducerId>
  /** The maximum decompressed size of a batch's records. */
  readonly maxSectionBytes: number
  /** The compression level for gzip and zstd. */
  readonly codecLevel: number | undefined
}

/** The number of records between two yields. */
const recordsPerStep = 256

/** The records to keep. */
interface Retained {
  /** The start and end of each retained byte range in the records section. */
  readonly ranges: readonly number[]
  readonly count: number
  readonly keepsTombstones: boolean
  readonly maxTimestamp: Timestamp
  readonly minTimestamp: Timestamp
}

/**
 * Cleans a batch. Returns the same buffer if nothing changes, a new buffer if records were removed, or undefined if the
 * whole batch is removed. Throws CodecError or DecodeError for unreadable records.
 */
export function* cleanBatch(batch: Buffer, rules: CleaningRules): Cleaning<Buffer | undefined> {
  if (recordBatch.baseOffset(batch) >= rules.mapEnd) return batch
  if (recordBatch.isControl(batch)) return yield* cleanMarker(batch, rules)
  const cleaned = yield* cleanData(batch, rules)
  // An empty batch also keeps the transaction's marker in the log, because a follower that replicates the batch
  // considers the transaction open until it sees the marker.
  if (cleaned !== undefined && recordBatch.isTransactional(batch)) rules.unfinished.add(recordBatch.producerId(batch))
  return cleaned
}

function* cleanData(batch: Buffer, rules: CleaningRules): Cleaning<Buffer | undefined> {
  if (recordBatch.recordCount(batch) === 0) return rules.keepsEmpty(batch) ? batch : undefined
  if (rules.isAborted(batch)) return rules.keepsEmpty(batch) ? recordBatch.withoutRecords(batch) : undefined
  const section = yield { batch, maxBytes: rules.maxSectionBytes }
  const retained = yield* selectRecords(batch, section, rules)
  const { ranges, count } = retained
  if (count === 0) return rules.keepsEmpty(batch) ? recordBatch.withoutRecords(batch) : undefined
  const horizon = rules.now + rules.deleteRetentionMs
  // All tombstones of a batch share one delete horizon, so it is set only when the whole batch is in the mapped range.
  const isMapped = recordBatch.nextOffset(batch) <= rules.mapEnd
  const getsHorizon =
    retained.keepsTombstones && isMapped && validHorizon(batch, rules) === undefined && canEncode(retained, horizon)
  if (count === recordBatch.recordCount(batch) && !getsHorizon) return batch
  const records = getsHorizon ? yield* rebase(batch, section, ranges, horizon) : join(section, ranges)
  return yield* rebuild(
    batch,
    records,
    count,
    retained.maxTimestamp,
    getsHorizon ? horizon : undefined,
    rules.codecLevel,
  )
}

function* selectRecords(batch: Buffer, section: Buffer, rules: CleaningRules): Cleaning<Retained> {
  const dropsTombstones = isExpired(batch, rules)
  const base = recordBatch.baseTimestamp(batch)
  const ranges: number[] = []
  let [count, keepsTombstones, max, min, seen] = [0, false, -Infinity, Infinity, 0]
  const cursor = new RecordCursor(batch, section)
  while (cursor.next()) {
    if (++seen % recordsPerStep === 0) yield
    const { offset } = cursor
    if (offset < rules.mapEnd) {
      // Records without a key were written before compaction was enabled for the topic.
      if (cursor.keyLength < 0 || rules.lastOffset(section, cursor.keyAt, cursor.keyLength) > offset) continue
      if (cursor.valueLength < 0 && dropsTombstones) continue
    }
    if (cursor.valueLength < 0) keepsTombstones = true
    const timestamp = base + cursor.timestampDelta
    if (timestamp > max) max = timestamp
    if (timestamp < min) min = timestamp
    if (ranges.at(-1) === cursor.start) ranges[ranges.length - 1] = cursor.end
    else ranges.push(cursor.start, cursor.end)
    count++
  }
  return { ranges, count, keepsTombstones, maxTimestamp: max, minTimestamp: min }
}

/**
 * Cleans a transaction marker. The marker is kept until all records of its transaction are gone, and then for as long
 * as a tombstone, because a consumer that has read the records must see how the transaction ended.
 */
function* cleanMarker(batch: Buffer, rules: CleaningRules): Cleaning<Buffer | undefined> {
  if (recordBatch.recordCount(batch) === 0) return rules.keepsEmpty(batch) ? batch : undefined
  if (rules.unfinished.delete(recordBatch.producerId(batch))) return batch
  if (deleteHorizon(batch) !== undefined) {
    if (!isExpired(batch, rules)) return batch
    return rules.keepsEmpty(batch) ? recordBatch.withoutRecords(batch) : undefined
  }
  const section = yield { batch, maxBytes: rules.maxSectionBytes }
  const horizon = rules.now + Math.min(rules.deleteRetentionMs, rules.markerRetentionMs ?? Infinity)
  const records = yield* rebase(batch, section, [0, section.length], horizon)
  return yield* rebuild(batch, records, recordBatch.recordCount(batch), recordBatch.maxTimestamp(batch), horizon)
}

/** Whether the tombstones or the marker of a batch may be removed now. */
export function isExpired(batch: Buffer, rules: CleaningRules): boolean {
  return rules.mayDropTombstones && rules.now >= (validHorizon(batch, rules) ?? Infinity)
}

/**
 * Returns the horizon, unless it belongs to tombstones in the mapped range. After a repair or a copy, the log may still
 * have the values that they delete, and a consumer that reads such a value needs the whole retention time.
 */
function validHorizon(batch: Buffer, { mapStart }: CleaningRules): Timestamp | undefined {
  return recordBatch.nextOffset(batch) > mapStart && !recordBatch.isControl(batch) ? undefined : deleteHorizon(batch)
}

/** Returns the time from which a batch's tombstones may be removed, or undefined if no compaction has set it yet. */
export function deleteHorizon(batch: Buffer): Timestamp | undefined {
  return (recordBatch.attributes(batch) & recordBatch.batchFlags.deleteHorizon) === 0
    ? undefined
    : recordBatch.baseTimestamp(batch)
}

/**
 * Whether the timestamps can be encoded relative to `horizon`. Extreme timestamps cannot, so their tombstones are kept.
 */
function canEncode({ minTimestamp, maxTimestamp }: Retained, horizon: Timestamp): boolean {
  return [minTimestamp, maxTimestamp, minTimestamp - horizon, maxTimestamp - horizon].every((value) =>
    Number.isSafeInteger(2 * value),
  )
}

function join(section: Buffer, ranges: readonly number[]): Buffer {
  const pieces: Buffer[] = []
  for (let i = 0; i < ranges.length; i += 2) pieces.push(section.subarray(ranges[i], ranges[i + 1]))
  return pieces.length === 1 ? (pieces[0] as Buffer) : Buffer.concat(pieces)
}

/** Re-encodes the kept records with timestamps relative to `base`. */
function* rebase(batch: Buffer, section: Buffer, ranges: readonly number[], base: Timestamp): Cleaning<Buffer> {
  const shift = recordBatch.baseTimestamp(batch) - base
  // The length and the timestamp delta may both grow, by less than 14 bytes in total.
  const out = Buffer.allocUnsafe(section.length + 14 * recordBatch.recordCount(batch))
  const cursor = new RecordCursor(batch, section)
  let [position, next, seen] = [0, 0, 0]
  while (cursor.next()) {
    if (++seen % recordsPerStep === 0) yield
    while (next < ranges.length && cursor.start >= (ranges[next + 1] as number)) next += 2
    if (next >= ranges.length) break
    if (cursor.start < (ranges[next] as number)) continue
    const delta = cursor.timestampDelta + shift
    assert(Number.isSafeInteger(2 * delta), 'an encoded delta has 53 bits at most')
    const rest = cursor.end - cursor.offsetAt
    position = writeVarint(out, position, 1 + varintBytes(delta) + rest)
    out[position++] = section[cursor.timestampAt - 1] as number
    position = writeVarint(out, position, delta)
    position += section.copy(out, position, cursor.offsetAt, cursor.end)
  }
  return out.subarray(0, position)
}

function* rebuild(
  batch: Buffer,
  records: Buffer,
  count: number,
  maxTimestamp: Timestamp,
  horizon: Timestamp | undefined,
  level?: number,
): Cleaning<Buffer> {
  const section = yield { records, codec: codecName(recordBatch.codecOf(batch)), level }
  const result = Buffer.allocUnsafe(recordBatch.batchHeaderBytes + section.length)
  batch.copy(result, 0, 0, recordBatch.batchHeaderBytes)
  section.copy(result, recordBatch.batchHeaderBytes)
  result.writeInt32BE(result.length - recordBatch.batchOverheadBytes, 8)
  if (horizon !== undefined) {
    result.writeInt16BE(recordBatch.attributes(batch) | recordBatch.batchFlags.deleteHorizon, 21)
    result.writeBigInt64BE(BigInt(horizon), 27)
  }
  if (!recordBatch.isLogAppendTime(batch) && !recordBatch.isControl(batch))
    recordBatch.setMaxTimestamp(result, Math.max(-1, maxTimestamp))
  result.writeInt32BE(count, 57)
  recordBatch.rewriteCrc(result)
  return result
}
