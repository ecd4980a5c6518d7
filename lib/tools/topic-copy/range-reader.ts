/** Reads the committed records of one partition without decoding them, and fetches ahead. */
import { earliestTimestamp, listOffsets } from '../../client/admin/offsets.ts'
import { type FetchedBatch, needsCodecs, UnreadableBatchError } from '../../client/consumer/fetched-batches.ts'
import type { Range } from '../../client/consumer/ranges.ts'
import { ResponseError } from '../../client/errors.ts'
import { crc32cOfRange } from '../../common/crc32c.ts'
import { messageOf } from '../../common/errors.ts'
import type { Offset, Timestamp } from '../../common/ids.ts'
import * as recordBatch from '../../common/record-batch.ts'
import { recordsSection } from '../../protocol/records/batch-reader.ts'
import { loadCodecs } from '../../protocol/records/codecs.ts'
import { RecordCursor } from '../../protocol/records/record-cursor.ts'
import { exit, Failure } from '../common/failure.ts'
import { fetchBatches } from '../mirror/read-log.ts'
import type { CopyJob } from './job.ts'

/** The fetch size of a reader that does not share its memory with others. */
export const maxFetchBytes = 2 << 20

interface Fetched {
  readonly batches: readonly FetchedBatch[]
  /** The offset at which the next fetch starts. */
  readonly next: Offset
  readonly deleted: number
}

/** A cursor whose fields describe the current record. Call `next`, and `fill` whenever that returns false. */
export class RangeReader {
  readonly range: Range
  /** The offset of the current record. Without one, all records below this offset have been read. */
  offset: Offset
  timestamp: Timestamp = -1
  /** The encoded key, value and headers are in `section`, from `start` to `end`. */
  section: Buffer = Buffer.alloc(0)
  start = 0
  end = 0
  /** The codec number of the record's batch. */
  codec = 0
  /** The number of records of aborted transactions that were skipped. */
  abortedRecords = 0
  /** The number of offsets that were deleted before the reader reached them. */
  deletedOffsets = 0
  /** The stored size of the batches that were opened, including the skipped ones. */
  batchBytes = 0
  readonly #job: CopyJob
  readonly #fetchBytes: number
  /** The remaining batches of the last response, in reverse order. */
  #batches: FetchedBatch[] = []
  #cursor: RecordCursor | undefined
  /** The offset at which the batch was fetched. A broker also returns the batch's earlier, deleted records. */
  #batchFrom: Offset = 0
  #baseTimestamp: Timestamp = -1
  #hasAppendTime = false
  #fetchFrom: Offset
  #fetching: Promise<Fetched> | undefined

  constructor(job: CopyJob, range: Range, fetchBytes = maxFetchBytes) {
    this.#job = job
    this.range = range
    this.#fetchBytes = fetchBytes
    this.offset = this.#fetchFrom = range.from
  }

  get key(): Buffer | null {
    return this.#cursor?.key ?? null
  }

  /** Returns a 32-bit hash of the record's timestamp, key, value and headers. */
  fingerprint(): number {
    const time = Math.imul(this.timestamp | 0, 0x9e3779b1) ^ Math.imul((this.timestamp / 2 ** 32) | 0, 0x85ebca6b)
    return crc32cOfRange(this.section, this.start, this.end) ^ time
  }

  /** Moves to the next record that has been fetched, or returns false. Throws ClientError. */
  next(): boolean {
    const { to } = this.range
    try {
      do {
        for (const cursor = this.#cursor; cursor?.next() === true;) {
          const { offset } = cursor
          if (offset < this.#batchFrom || offset >= to) continue
          this.offset = offset
          this.timestamp = this.#baseTimestamp + (this.#hasAppendTime ? 0 : cursor.timestampDelta)
          // The content follows the varint of the offset delta.
          let start = cursor.offsetAt
          while ((this.section[start++] as number) >= 0x80);
          this.start = start
          this.end = cursor.end
          return true
        }
      } while (this.#openBatch())
    } catch (error) {
      throw new UnreadableBatchError(this.range, this.offset, `an unreadable batch (${messageOf(error)})`)
    }
    this.offset = Math.min(this.#fetchFrom, to)
    return false
  }

  /** Fetches until there is a current record, or returns false at the end of the range. Throws KafkaError. */
  async fill(): Promise<boolean> {
    while (this.#fetchFrom < this.range.to) {
      const { batches, next, deleted } = await (this.#fetching ?? this.#fetch())
      this.#batches = batches.filter(({ bytes }) => recordBatch.baseOffset(bytes) < this.range.to).reverse()
      this.#fetchFrom = next
      this.deletedOffsets += deleted
      // A batch that exceeds the fetch size already takes more than this reader's share of the memory.
      const fetchesAhead = next < this.range.to && (batches[0]?.bytes.length ?? 0) <= this.#fetchBytes
      this.#fetching = fetchesAhead ? this.#fetch() : undefined
      // The next call reports the error, unless the reader is abandoned.
      this.#fetching?.catch(() => undefined)
      if (this.next()) return true
    }
    return false
  }

  #openBatch(): boolean {
    this.#cursor = undefined
    const batch = this.#batches.pop()
    if (batch === undefined) return false
    const { bytes, skipped } = batch
    this.batchBytes += bytes.length
    if (skipped) {
      if (!recordBatch.isControl(bytes)) this.abortedRecords += recordBatch.recordCount(bytes)
      return true
    }
    this.#batchFrom = batch.from
    this.section = recordsSection(bytes)
    this.codec = recordBatch.codecOf(bytes)
    this.#hasAppendTime = recordBatch.isLogAppendTime(bytes)
    this.#baseTimestamp = this.#hasAppendTime ? recordBatch.maxTimestamp(bytes) : recordBatch.baseTimestamp(bytes)
    this.#cursor = new RecordCursor(bytes, this.section)
    return true
  }

  async #fetch(): Promise<Fetched> {
    const { cluster, timeoutMs } = this.#job
    const rest = { ...this.range, from: this.#fetchFrom }
    try {
      const batches = await fetchBatches(cluster, rest, this.#fetchBytes, timeoutMs)
      if (batches.some(needsCodecs)) await loadCodecs()
      return { batches, next: recordBatch.nextOffset((batches.at(-1) as FetchedBatch).bytes), deleted: 0 }
    } catch (error) {
      if (!(error instanceof ResponseError) || error.error !== 'OFFSET_OUT_OF_RANGE') throw error
      const [start] = await listOffsets(cluster, [{ ...rest, timestamp: earliestTimestamp }], timeoutMs)
      if (start === undefined || start.offset <= rest.from) throw error
      const next = Math.min(start.offset, rest.to)
      return { batches: [], next, deleted: next - rest.from }
    }
  }
}

/** Throws Failure if the user has interrupted the copy. */
export function stopIfInterrupted({ signal }: CopyJob): void {
  if (signal.aborted) throw new Failure(exit.interrupted, 'the copy was interrupted.')
}

/**
 * Passes each record of a range to `visit` until it returns false. `onFetched` is called after each response. Returns
 * the reader at its last position. Throws KafkaError and Failure.
 */
export async function visitRecords(
  job: CopyJob,
  range: Range,
  visit: (record: RangeReader) => boolean,
  onFetched?: (offsets: number) => void,
): Promise<RangeReader> {
  const reader = new RangeReader(job, range)
  for (let reported = range.from; await reader.fill(); reported = reader.offset) {
    do if (!visit(reader)) return reader
    while (reader.next())
    onFetched?.(reader.offset - reported)
    stopIfInterrupted(job)
  }
  return reader
}

/** Returns the number of offsets in the ranges. */
export function offsetsIn(ranges: readonly Range[]): number {
  return ranges.reduce((sum, { from, to }) => sum + Math.max(0, to - from), 0)
}
