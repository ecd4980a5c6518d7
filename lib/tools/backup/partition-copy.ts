/** The progress of copying one partition up to a cut. */
import { ClientError } from '../../client/errors.ts'
import type { Offset } from '../../common/ids.ts'
import { computedCrc, recordCount, storedCrc } from '../../common/record-batch.ts'
import { splitBatches } from '../../protocol/records/split.ts'
import type { RequestInput, ResponseOf } from '../../protocol/schema.ts'
import type { backupRead } from '../../protocol/schemas/10041-backup-read.ts'
import type { CutPartition } from './cut.ts'
import { type ExtentWriter, objectBytes } from './extents.ts'
import { type CopiedRecords, type SavedPartition, sizeOf } from './manifest.ts'

/** A partition is copied again in full if it has more extents than this, plus one per `bytesPerExtent` saved. */
const spareExtents = 32
const bytesPerExtent = 256 << 10

/**
 * Returns the earlier records that are worth continuing. A partition is copied again if compaction has removed most of
 * them, or if many small increments would make manifests and restores grow with the number of backups.
 */
function reusable(earlier: CopiedRecords | undefined, cut: CutPartition): CopiedRecords | undefined {
  if (earlier === undefined || earlier.copiedTo <= cut.startOffset) return undefined
  const extents = earlier.extents.filter(({ endOffset }) => endOffset > cut.startOffset)
  const { bytes } = sizeOf(extents)
  if (bytes > 2 * cut.sizeBytes || extents.length > spareExtents + bytes / bytesPerExtent) return undefined
  return { extents, copiedTo: earlier.copiedTo, history: earlier.history }
}

/** Collects the batches of a partition into extents. */
export class PartitionCopy {
  readonly name: string
  readonly cut: CutPartition
  /** The records that were passed to the writer. */
  saved: SavedPartition
  /** The next read. */
  position: RequestInput<typeof backupRead>['partitions'][number]
  isDone = false
  #pending = { parts: [] as Buffer[], bytes: 0, records: 0 }

  constructor(name: string, cut: CutPartition, earlier: CopiedRecords | undefined) {
    const { topicId, partition, startOffset, endOffset } = cut
    const kept = reusable(earlier, cut)
    this.name = name
    this.cut = cut
    this.saved = { startOffset, endOffset, extents: [], copiedTo: startOffset, history: '', ...kept, tail: [] }
    const { copiedTo: offset, history } = this.saved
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
    if (this.isDone || nextOffset === this.cut.stableOffset || this.#pending.bytes >= objectBytes)
      this.#write(nextOffset, history, writer)
    return records
  }

  #write(endOffset: Offset, history: string, writer: ExtentWriter): void {
    const [{ parts, bytes, records }, { saved }] = [this.#pending, this]
    const added = bytes === 0 ? [] : [{ ...writer.add(parts), records, endOffset }]
    this.#pending = { parts: [], bytes: 0, records: 0 }
    this.saved =
      endOffset > this.cut.stableOffset
        ? { ...saved, tail: saved.tail.concat(added) }
        : { ...saved, extents: saved.extents.concat(added), copiedTo: endOffset, history }
  }
}
