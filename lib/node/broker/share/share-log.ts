/** Reads a partition's log for one share group, and selects the bytes that a member has acquired. */
import { release, retain, takeBuffer } from '../../../common/buffer-pool.ts'
import type { Offset } from '../../../common/ids.ts'
import * as recordBatch from '../../../common/record-batch.ts'
import type { LogBatch } from '../../coordinator/share/delivery/acquisition.ts'
import type { OffsetRange } from '../../coordinator/share/state/share-state.ts'
import { RecordCursor } from '../../../protocol/records/record-cursor.ts'
import type { LogSlice, PartitionLog } from '../../../../storage/types.ts'
import { AbortedBatches } from '../cleanup/aborted-batches.ts'
import { readCached } from '../fetch/gap-end.ts'
import type { Partition } from '../partition.ts'
import type { ShareSettings } from './types.ts'

/** A record batch that was read, with its offsets. */
export interface ReadBatch extends LogBatch {
  readonly bytes: Buffer
}

/** The result of a read, which the reader must pass to `releaseRead`. */
export interface ShareRead {
  readonly from: Offset
  readonly batches: readonly ReadBatch[]
  readonly sizeBytes: number
  /** Whether the size limit has cut off further records. */
  readonly hasMore: boolean
}

const minReadBytes = 16 * 1024
/** The approximate limit for the batches of a read, each of which costs heap objects. */
const maxReadBatches = 4096
/** Batches below this size are sent whole, because copying a part of them would save little. */
const minTrimmedBytes = 4096

/** The log of a share partition. */
export class ShareLog {
  readonly #partition: Partition
  /**
   * The average size of a record in the last read. It is used to size reads, so that a fetch of a few records does not
   * read a whole megabyte.
   */
  #bytesPerOffset = Infinity
  #bytesPerBatch = 256

  constructor(partition: Partition) {
    this.#partition = partition
  }

  /** Returns the exclusive end of the records that the group may receive. */
  endOffset({ isolation }: ShareSettings): Offset {
    return isolation === 'readCommitted' ? this.#partition.lastStableOffset : this.#partition.highWatermark
  }

  /** Reads about `offsets` offsets. The result is a promise only if they are not cached. Fails with a StorageError. */
  read(from: Offset, offsets: number, maxBytes: number, settings: ShareSettings): ShareRead | Promise<ShareRead> {
    const { log } = this.#partition
    const endOffset = this.endOffset(settings)
    const expectedBytes = Math.max(minReadBytes, Math.ceil(1.5 * offsets * this.#bytesPerOffset))
    const limits = {
      maxBytes: Math.min(maxBytes, expectedBytes, Math.ceil(maxReadBatches * this.#bytesPerBatch)),
      endOffset,
      atLeastOne: true,
    }
    const describe = (slice: LogSlice): ShareRead => this.#describe(log, slice, from, endOffset, settings)
    const cached = readCached(log, from, limits)
    return cached === undefined ? log.read(from, limits).then(describe) : describe(cached)
  }

  #describe(
    log: PartitionLog,
    slice: LogSlice,
    from: Offset,
    endOffset: Offset,
    { isolation }: ShareSettings,
  ): ShareRead {
    const { sizeBytes, nextOffset } = slice
    const aborted = isolation === 'readCommitted' ? new AbortedBatches(log, nextOffset, from) : undefined
    const batches = slice.batches.map((bytes): ReadBatch => ({
      firstOffset: recordBatch.baseOffset(bytes),
      lastOffset: recordBatch.lastOffset(bytes),
      // As in Kafka, transaction markers are delivered, and the client acknowledges them as gaps.
      isHidden: recordBatch.recordCount(bytes) === 0 || (aborted?.has(bytes) === true && !recordBatch.isControl(bytes)),
      bytes,
    }))
    if (batches[0] !== undefined) this.#bytesPerOffset = sizeBytes / (nextOffset - batches[0].firstOffset)
    if (batches.length > 0) this.#bytesPerBatch = sizeBytes / batches.length
    return { from, batches, sizeBytes, hasMore: nextOffset < endOffset && batches.length > 0 }
  }
}

/** Releases the reader's reference to each batch. */
export function releaseRead(read: ShareRead | undefined): void {
  for (const { bytes } of read?.batches ?? []) release(bytes)
}

/** Returns the batches that contain acquired offsets, each with a new reference. `acquired` is in ascending order. */
export function acquiredBatches(batches: readonly ReadBatch[], acquired: readonly OffsetRange[]): Buffer[] {
  const selected: Buffer[] = []
  const lastAcquired = acquired.at(-1)?.lastOffset ?? -1
  let index = 0
  for (const batch of batches) {
    while ((acquired[index]?.lastOffset ?? Infinity) < batch.firstOffset) index++
    const firstOffset = acquired[index]?.firstOffset ?? Infinity
    if (firstOffset > batch.lastOffset) continue
    const bytes = trimmed(batch, { firstOffset, lastOffset: lastAcquired })
    if (bytes === batch.bytes) retain(bytes)
    selected.push(bytes)
  }
  return selected
}

/**
 * Removes the records outside `wanted` from a large uncompressed batch, as compaction would. Otherwise, a batch of a
 * thousand records would be sent a thousand times to consumers that fetch one record at a time.
 */
function trimmed({ bytes, firstOffset, lastOffset }: ReadBatch, wanted: OffsetRange): Buffer {
  const kept = Math.min(lastOffset, wanted.lastOffset) - Math.max(firstOffset, wanted.firstOffset) + 1
  if (bytes.length < minTrimmedBytes || recordBatch.codecOf(bytes) !== 0 || 2 * kept > lastOffset - firstOffset + 1)
    return bytes
  const section = bytes.subarray(recordBatch.batchHeaderBytes)
  const cursor = new RecordCursor(bytes, section)
  let [start, end, count] = [0, 0, 0]
  while (cursor.next() && cursor.offset <= wanted.lastOffset) {
    if (cursor.offset < wanted.firstOffset) start = cursor.end
    else count++
    end = cursor.end
  }
  return count === 0 ? bytes : recordBatch.withRecords(bytes, section.subarray(start, end), count, takeBuffer)
}
