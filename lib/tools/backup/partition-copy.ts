/** The progress of copying one partition up to a cut. */
import { ClientError } from '../../client/errors.ts'
import type { Offset, Timestamp } from '../../common/ids.ts'
import { computedCrc, isTransactional, maxTimestamp, recordCount, storedCrc } from '../../common/record-batch.ts'
import { splitBatches } from '../../protocol/records/split.ts'
import type { RequestInput, ResponseOf } from '../../protocol/schema.ts'
import type { backupRead } from '../../protocol/schemas/10041-backup-read.ts'
import type { CutPartition } from './cut.ts'
import { type ExtentWriter, objectBytes } from './extents.ts'
import { type CopiedRecords, type ExtentSummary, type SavedPartition, sizeOf } from './manifest.ts'

/** A partition is copied again in full if it has more extents than this, plus one per `bytesPerExtent` saved. */
const spareExtents = 32
const bytesPerExtent = 256 << 10

/**
 * Returns the earlier records that are worth continuing. A partition is copied again if compaction has removed most of
 * them, or if many small increments would make manifests and restores grow with the number of backups.
 */
function reusable(earlier: CopiedRecords | undefined, cut: CutPartition): CopiedRecords | undefined {
  // The start of a log can also fall, for example when a replica with an older disk becomes the leader.
  if (earlier === undefined || cut.startOffset < earlier.startOffset || cut.startOffset >= earlier.copiedTo)
    return undefined
  const extents = earlier.extents.filter(({ endOffset }) => endOffset > cut.startOffset)
  const { bytes } = sizeOf(extents)
  if (bytes > 2 * cut.sizeBytes || extents.length > spareExtents + bytes / bytesPerExtent) return undefined
  const startOffset = Math.max(earlier.startOffset, cut.startOffset)
  return { extents, startOffset, copiedTo: earlier.copiedTo, history: earlier.history }
}

/** The batches that were read, but not yet passed to the writer. */
interface Pending {
  readonly parts: Buffer[]
  bytes: number
  records: number
  summary: ExtentSummary
}

function nothingPending(copiedAt: Timestamp): Pending {
  const summary = { minTimestamp: Infinity, maxTimestamp: -Infinity, hasTransactions: false, copiedAt }
  return { parts: [], bytes: 0, records: 0, summary }
}

function summaryWith(summary: ExtentSummary, batches: readonly Buffer[]): ExtentSummary {
  const timestamps = batches.map(maxTimestamp)
  return {
    minTimestamp: timestamps.reduce((a, b) => Math.min(a, b), summary.minTimestamp),
    maxTimestamp: timestamps.reduce((a, b) => Math.max(a, b), summary.maxTimestamp),
    hasTransactions: summary.hasTransactions || batches.some(isTransactional),
    copiedAt: summary.copiedAt,
  }
}

/** Collects the batches of a partition into extents. */
export class PartitionCopy {
  readonly name: string
  readonly cut: CutPartition
  /** The records that were passed to the writer. Its offsets state what they cover, not what the cut requires. */
  saved: SavedPartition
  /** The next read. */
  position: RequestInput<typeof backupRead>['partitions'][number]
  isDone = false
  #pending: Pending

  constructor(name: string, cut: CutPartition, earlier: CopiedRecords | undefined) {
    const { topicId, partition, startOffset } = cut
    const kept = reusable(earlier, cut)
    this.name = name
    this.cut = cut
    const start = kept ?? { startOffset, extents: [], copiedTo: startOffset, history: '' }
    const { copiedTo: offset, history } = start
    this.saved = { ...start, endOffset: offset, tail: [] }
    this.#pending = nothingPending(cut.time)
    this.position = { topicId, partition, offset, continuesAt: kept?.copiedTo ?? -1, history }
  }

  /** Discards all records, because the log does not continue them. */
  restart(): void {
    const fresh = new PartitionCopy(this.name, this.cut, undefined)
    this.saved = fresh.saved
    this.position = fresh.position
    this.#pending = fresh.#pending
  }

  /** Adds the result of a read, and returns its number of records. Throws ClientError. */
  add(result: ResponseOf<typeof backupRead>['partitions'][number], writer: ExtentWriter): number {
    const { batches: bytes, nextOffset, history } = result
    const { batches, trailingBytes } = splitBatches(bytes)
    if (trailingBytes > 0 || batches.some((batch) => storedCrc(batch) !== computedCrc(batch)))
      throw new ClientError('corrupt', `A batch of ${this.name} has arrived with a wrong checksum.`)
    const records = batches.reduce((sum, batch) => sum + recordCount(batch), 0)
    this.isDone = nextOffset >= this.cut.endOffset
    if (nextOffset === this.position.offset) return 0
    this.position = { ...this.position, offset: nextOffset }
    this.#pending.parts.push(bytes)
    this.#pending.bytes += bytes.length
    this.#pending.records += records
    this.#pending.summary = summaryWith(this.#pending.summary, batches)
    if (this.isDone || nextOffset === this.cut.stableOffset || this.#pending.bytes >= objectBytes)
      this.#write(nextOffset, history, writer)
    return records
  }

  #write(endOffset: Offset, history: string, writer: ExtentWriter): void {
    const [{ parts, bytes, records, summary }, { saved }] = [this.#pending, this]
    const added = bytes === 0 ? [] : [{ ...writer.add(parts), records, endOffset, summary }]
    this.#pending = nothingPending(this.cut.time)
    this.saved =
      endOffset > this.cut.stableOffset
        ? { ...saved, endOffset, tail: saved.tail.concat(added) }
        : { ...saved, endOffset, extents: saved.extents.concat(added), copiedTo: endOffset, history }
  }
}
