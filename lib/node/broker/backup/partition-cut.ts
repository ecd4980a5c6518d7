/** The committed records that a partition had at one moment, which a backup reads while the partition keeps growing. */
import { assert } from '../../../common/assert.ts'
import { release, releaseAll } from '../../../common/buffer-pool.ts'
import { idOfEpoch } from '../../../common/epoch-ids.ts'
import { ApiError } from '../../../common/errors.ts'
import type { LeaderEpoch, Offset, ProducerId } from '../../../common/ids.ts'
import * as recordBatch from '../../../common/record-batch.ts'
import { markReached } from '../../../common/mark.ts'
import { type LogSlice, StorageError } from '../../../../storage/types.ts'
import { AbortedBatches } from '../cleanup/aborted-batches.ts'
import type { Partition } from '../partition.ts'
import { damagedUntil, otherRecordsText } from '../../../common/backup.ts'

const minReadBytes = 4096

const namesRange = ({ message }: StorageError): boolean => damagedUntil(message) !== undefined

/** The position of a backup in a partition. The schema of BackupRead explains the fields. */
export interface CutPosition {
  readonly offset: Offset
  readonly continuesAt: Offset
  readonly history: string
}

/** The result of a read. The caller must release each batch. */
export interface CutRecords {
  readonly batches: readonly Buffer[]
  readonly nextOffset: Offset
  readonly history: string
  /** The size of the batches that were read, including those that were left out. */
  readonly readBytes: number
}

/** The cut of one partition. It is valid only within its leader epoch, because other replicas keep compacting. */
export class PartitionCut {
  readonly partition: Partition
  readonly leaderEpoch: LeaderEpoch
  readonly startOffset: Offset
  readonly stableOffset: Offset
  readonly endOffset: Offset
  /** The first offset of each transaction that was open at the cut. */
  readonly #open = new Map<ProducerId, Offset>()
  /** The limit of the next read, which is small near an unreadable batch. */
  #maxBytes = Infinity

  /** Transaction commits must be paused, so that no commit begins while the partitions are cut. */
  constructor(partition: Partition) {
    assert(partition.isEndKnown, 'only a partition with a known end is cut')
    const { log } = partition
    this.partition = partition
    this.leaderEpoch = partition.leaderEpoch
    this.startOffset = log.logStartOffset
    this.stableOffset = partition.lastStableOffset
    this.endOffset = partition.highWatermark
    assert(
      this.startOffset <= this.stableOffset && this.stableOffset <= this.endOffset,
      'the offsets of a cut are ordered',
    )
    if (this.stableOffset < this.endOffset) markReached('a backup cuts an open transaction')
    for (const [producerId, firstOffset] of log.producers.openTransactions) this.#open.set(producerId, firstOffset)
    for (const { producerId, firstOffset } of log.transactions.abortedBetween(this.endOffset, this.endOffset))
      this.#open.set(producerId, firstOffset)
  }

  /** Reads at least one batch, unless `offset` is the end of the cut. Throws ApiError. */
  async read(position: CutPosition, maxBytes: number): Promise<CutRecords> {
    const { offset } = position
    this.#check(position)
    if (offset === this.endOffset) return { batches: [], nextOffset: offset, history: '', readBytes: 0 }
    const { log, name } = this.partition
    const endOffset = offset < this.stableOffset ? this.stableOffset : this.endOffset
    const slice = await this.#readSome(offset, maxBytes, endOffset).catch(async (error: unknown) => {
      if (!(error instanceof StorageError)) throw error
      this.#check(position)
      this.partition.report(error, 'could not read a batch')
      const reason = namesRange(error)
        ? error.message
        : `offsets ${offset} to ${(await this.#nextReadable(offset, endOffset)) - 1} are damaged: ${error.message}`
      this.#check(position)
      throw new ApiError('KAFKA_STORAGE_ERROR', `${name} cannot be read: ${reason}`)
    })
    try {
      this.#check(position)
    } catch (error) {
      releaseAll(slice.batches)
      throw error
    }
    const nextOffset = slice.batches.length === 0 ? endOffset : slice.nextOffset
    const aborted = new AbortedBatches(log, nextOffset, offset)
    const batches: Buffer[] = []
    for (const batch of slice.batches) {
      if (this.#hasSettledRecords(batch) && !aborted.has(batch)) batches.push(batch)
      else release(batch)
    }
    return { batches, nextOffset, history: this.#historyBelow(nextOffset), readBytes: slice.sizeBytes }
  }

  /** Reads at least one batch. A bad sector fails a whole read, so a failed read is repeated with fewer bytes. */
  async #readSome(offset: Offset, maxBytes: number, endOffset: Offset): Promise<LogSlice> {
    for (;;) {
      const limit = Math.min(maxBytes, this.#maxBytes)
      try {
        const slice = await this.partition.log.read(offset, { maxBytes: limit, endOffset, atLeastOne: true })
        this.#maxBytes = 2 * Math.max(this.#maxBytes, slice.sizeBytes)
        return slice
      } catch (error) {
        if (!(error instanceof StorageError) || namesRange(error) || limit <= 1) throw error
        this.#maxBytes = limit < minReadBytes ? 1 : Math.floor(limit / 8)
      }
    }
  }

  /** Returns the first readable offset after an unreadable one. It needs few reads, because each can take seconds. */
  async #nextReadable(unreadable: Offset, endOffset: Offset): Promise<Offset> {
    let [bad, good, step] = [unreadable, endOffset, 1]
    while (good - bad > 1) {
      const offset = Math.min(bad + step, Math.floor((bad + good) / 2))
      try {
        releaseAll((await this.partition.log.read(offset, { maxBytes: 1, endOffset, atLeastOne: true })).batches)
        good = offset
      } catch (error) {
        if (!(error instanceof StorageError)) throw error
        bad = offset
        step *= 2
      }
    }
    return good
  }

  #hasSettledRecords(batch: Buffer): boolean {
    if (recordBatch.isControl(batch) || recordBatch.recordCount(batch) === 0) return false
    return recordBatch.baseOffset(batch) < (this.#open.get(recordBatch.producerId(batch)) ?? Infinity)
  }

  #check({ offset, continuesAt, history }: CutPosition): void {
    const { partition } = this
    const error = partition.servingError('leader', 'now', this.leaderEpoch)
    if (error !== 'NONE') throw new ApiError(error, `${partition.name} has a new leader, or was deleted`)
    // An earlier backup cannot be continued if compaction has removed a tombstone above `continuesAt`, because the
    // backup would keep the deleted value.
    const isBroken = continuesAt > this.stableOffset || partition.log.purgedTo > continuesAt
    if (continuesAt >= 0 && history !== this.#historyBelow(continuesAt))
      throw new ApiError('OFFSET_OUT_OF_RANGE', `${partition.name} ${otherRecordsText}`)
    if (offset > this.endOffset || (continuesAt >= 0 && isBroken))
      throw new ApiError('OFFSET_OUT_OF_RANGE', `${partition.name} does not continue the records of the backup`)
    if (offset < Math.min(partition.log.logStartOffset, this.endOffset))
      throw new ApiError('OFFSET_NOT_AVAILABLE', `records of ${partition.name} were deleted`)
  }

  /**
   * Returns the leader epoch and epoch id of the last record below `offset`. Two logs that agree on these have the same
   * records below that offset (docs/adr/0006-epoch-ids.md).
   */
  #historyBelow(offset: Offset): string {
    const { entries, ids } = this.partition.log.epochs
    const epoch = entries.findLast(({ startOffset }) => startOffset < offset)?.epoch ?? -1
    return `${epoch}.${idOfEpoch(ids, epoch)}`
  }
}
