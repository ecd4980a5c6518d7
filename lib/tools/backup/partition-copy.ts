/** The progress of copying one partition up to a cut. */
import { ClientError } from '../../client/errors.ts'
import type { Offset, Timestamp } from '../../common/ids.ts'
import {
  baseOffset,
  computedCrc,
  isTransactional,
  maxTimestamp,
  nextOffset,
  recordCount,
  storedCrc,
} from '../../common/record-batch.ts'
import { splitBatches } from '../../protocol/records/split.ts'
import type { RequestInput, ResponseOf } from '../../protocol/schema.ts'
import type { backupRead } from '../../protocol/schemas/10041-backup-read.ts'
import type { CutPartition } from './cut.ts'
import { type ExtentWriter, objectBytes } from './extents.ts'
import { endOf, withoutRange } from './gaps.ts'
import {
  type CopiedRecords,
  emptyPartition,
  type Extent,
  type ExtentSummary,
  type MissingRange,
  type SavedPartition,
  sizeOf,
} from './manifest.ts'
import { damagedUntil } from '../../common/backup.ts'

type ReadResult = ResponseOf<typeof backupRead>['partitions'][number]

/** A partition is copied again in full if it has more extents than this, plus one per `bytesPerExtent` saved. */
const spareExtents = 32
const bytesPerExtent = 256 << 10

/** Returns the part of an earlier copy that is still within the log, or undefined if nothing can be continued. */
function continuable(earlier: CopiedRecords | undefined, cut: CutPartition): CopiedRecords | undefined {
  // The start of a log can also fall, for example when a replica with an older disk becomes the leader.
  if (earlier === undefined || cut.startOffset < earlier.startOffset || cut.startOffset >= earlier.copiedTo)
    return undefined
  const { copiedTo, history } = earlier
  const extents = earlier.extents.filter(({ endOffset }) => endOffset > cut.startOffset)
  const gaps = withoutRange(withoutRange(earlier.gaps, 0, cut.startOffset), copiedTo, Infinity)
  return { extents, gaps, startOffset: cut.startOffset, copiedTo, history }
}

/**
 * Whether a new copy would be better, because compaction has removed most of the records, or because many small
 * increments would make manifests and restores grow with the number of backups.
 */
function isWasteful({ extents }: CopiedRecords, cut: CutPartition): boolean {
  const { bytes } = sizeOf(extents)
  return bytes > 2 * cut.sizeBytes || extents.length > spareExtents + bytes / bytesPerExtent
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

/** Adds batches that are consecutive in memory. */
function append(pending: Pending, batches: readonly Buffer[]): void {
  const [first] = batches
  if (first === undefined) return
  const { summary } = pending
  const timestamps = batches.map(maxTimestamp)
  const bytes = batches.reduce((sum, { length }) => sum + length, 0)
  pending.parts.push(Buffer.from(first.buffer, first.byteOffset, bytes))
  pending.bytes += bytes
  pending.records += recordsIn(batches)
  pending.summary = {
    minTimestamp: timestamps.reduce((a, b) => Math.min(a, b), summary.minTimestamp),
    maxTimestamp: timestamps.reduce((a, b) => Math.max(a, b), summary.maxTimestamp),
    hasTransactions: summary.hasTransactions || batches.some(isTransactional),
    copiedAt: summary.copiedAt,
  }
}

const recordsIn = (batches: readonly Buffer[]): number => batches.reduce((sum, batch) => sum + recordCount(batch), 0)

function extentsOfPending(
  { parts, bytes, records, summary }: Pending,
  endOffset: Offset,
  writer: ExtentWriter,
): Extent[] {
  return bytes === 0 ? [] : [{ ...writer.add(parts), records, endOffset, summary }]
}

/** Whether the batches have a record at every offset of [from, to), and end at `to`. */
function hasEveryOffset(batches: readonly Buffer[], from: Offset, to: Offset): boolean {
  const [first, last] = [batches[0], batches.at(-1)]
  if (first === undefined || last === undefined) return false
  return baseOffset(first) <= from && nextOffset(last) === to && recordsIn(batches) === to - baseOffset(first)
}

/** Collects the batches of a partition into extents. It first reads the gaps of the earlier copy, and then the rest. */
export class PartitionCopy {
  readonly name: string
  readonly cut: CutPartition
  /** The records that were passed to the writer. Its offsets state what they cover, not what the cut requires. */
  saved: SavedPartition = emptyPartition
  isDone = false
  /** The offset of the next read. It is below `#readTo` within an earlier gap, and above it after failed reads. */
  #offset: Offset = 0
  /** The end of the saved and pending batches, with the `history` that the broker reported for it. */
  #readTo: Pick<CopiedRecords, 'copiedTo' | 'history'> = emptyPartition
  /** The earlier copy with which the broker compares its log, even if that copy is not continued. */
  #compared: CopiedRecords | undefined
  /** An earlier copy that is being replaced only to save space. It is continued after all if a read fails. */
  #replaced: CopiedRecords | undefined
  #pending: Pending
  /** The number of offsets to skip if the next read fails without naming a range. It doubles with each failure. */
  #stride = 1

  constructor(name: string, cut: CutPartition, earlier: CopiedRecords | undefined) {
    this.name = name
    this.cut = cut
    this.#pending = nothingPending(cut.time)
    const kept = continuable(earlier, cut)
    const isReplaced = kept !== undefined && kept.gaps === undefined && isWasteful(kept, cut)
    this.restart(isReplaced ? undefined : kept)
    if (isReplaced) this.#replaced = kept
    if (earlier !== undefined && earlier.copiedTo > cut.startOffset) this.#compared = earlier
  }

  /** The next read. */
  get position(): RequestInput<typeof backupRead>['partitions'][number] {
    const { copiedTo: continuesAt = -1, history = '' } = this.#compared ?? {}
    return { topicId: this.cut.topicId, partition: this.cut.partition, offset: this.#offset, continuesAt, history }
  }

  /** Discards all records, and continues `kept` instead, or else begins at the start of the log. */
  restart(kept?: CopiedRecords): void {
    const { startOffset, time } = this.cut
    const start = kept ?? { startOffset, extents: [], copiedTo: startOffset, history: '' }
    this.saved = { ...start, endOffset: start.copiedTo, tail: [] }
    this.#compared = kept
    this.#replaced = undefined
    this.#readTo = start
    this.#pending = nothingPending(time)
    this.#stride = 1
    this.#seek(startOffset)
  }

  /** Moves to the first offset from `offset` on that the copy lacks. */
  #seek(offset: Offset): void {
    this.#offset = Math.max(offset, this.#gapAfter(offset)?.from ?? this.#readTo.copiedTo)
  }

  #gapAfter(offset: Offset): MissingRange | undefined {
    return this.saved.gaps?.find((gap) => endOf(gap) > offset)
  }

  /**
   * Adds the result of a read, and returns its number of records. Returns undefined if it has discarded all records,
   * because they cannot be combined with the result. Throws ClientError.
   */
  add(result: ReadResult, writer: ExtentWriter): number | undefined {
    const { batches, trailingBytes } = splitBatches(result.batches)
    if (trailingBytes > 0 || batches.some((batch) => storedCrc(batch) !== computedCrc(batch)))
      throw new ClientError('corrupt', `A batch of ${this.name} has arrived with a wrong checksum.`)
    // After skipping, the read may have begun in the middle of a batch.
    const from = Math.min(this.#offset, batches[0] === undefined ? Infinity : baseOffset(batches[0]))
    const [to, { copiedTo: known }] = [result.nextOffset, this.#readTo]
    if (!this.#fillGaps(batches, from, to, writer)) return void this.restart()
    if (from > known) this.#addGap(from, writer)
    this.isDone = to >= this.cut.endOffset
    this.#stride = 1
    if (to > known) {
      append(
        this.#pending,
        batches.filter((batch) => nextOffset(batch) > known),
      )
      this.#readTo = { copiedTo: to, history: result.history }
      if (this.isDone || to === this.cut.stableOffset || this.#pending.bytes >= objectBytes) this.#write(writer)
    }
    this.#seek(to)
    return recordsIn(batches)
  }

  /** Moves past the offsets that the broker could not read. They become a gap once its end is known. */
  skip(message: string | null, writer: ExtentWriter): void {
    const [offset, { stableOffset, endOffset }] = [this.#offset, this.cut]
    if (offset < (this.#replaced?.copiedTo ?? 0)) return this.restart(this.#replaced)
    const named = damagedUntil(message)
    const next = Math.max(offset + 1, named ?? offset + this.#stride)
    const gap = this.#gapAfter(offset)
    this.#stride = named === undefined && next < (gap?.to ?? Infinity) ? 2 * this.#stride : 1
    if (gap !== undefined) return this.#seek(Math.min(next, endOf(gap)))
    this.#offset = Math.min(next, offset < stableOffset ? stableOffset : endOffset)
    if (this.#offset < endOffset) return
    this.#addGap(endOffset, writer)
    this.isDone = true
  }

  /** Records that the offsets from the end of the copy up to `to` are missing. */
  #addGap(to: Offset, writer: ExtentWriter): void {
    this.#write(writer)
    const gap = { from: this.#readTo.copiedTo, to, reason: 'unreadable' } as const
    this.saved = { ...this.saved, endOffset: to, gaps: [...(this.saved.gaps ?? []), gap] }
  }

  /**
   * Inserts the batches of a read of [from, to) into the gaps. Returns false if an offset there has no record, because
   * compaction may have removed a tombstone whose deleted value is in the copy.
   */
  #fillGaps(batches: readonly Buffer[], from: Offset, to: Offset, writer: ExtentWriter): boolean {
    for (const gap of this.saved.gaps ?? []) {
      const [start, end] = [Math.max(from, gap.from), Math.min(to, endOf(gap))]
      if (start >= end) continue
      const inside = batches.filter((batch) => nextOffset(batch) > start && baseOffset(batch) < end)
      if (!hasEveryOffset(inside, start, end)) return false
      const pending = nothingPending(this.cut.time)
      append(pending, inside)
      const extents = [...this.saved.extents, ...extentsOfPending(pending, end, writer)]
      extents.sort((a, b) => a.endOffset - b.endOffset)
      this.saved = { ...this.saved, extents, gaps: withoutRange(this.saved.gaps, start, end) }
    }
    return true
  }

  #write(writer: ExtentWriter): void {
    const [{ copiedTo: endOffset, history }, { saved }] = [this.#readTo, this]
    const added = extentsOfPending(this.#pending, endOffset, writer)
    this.#pending = nothingPending(this.cut.time)
    this.saved =
      endOffset > this.cut.stableOffset
        ? { ...saved, endOffset, tail: saved.tail.concat(added) }
        : { ...saved, endOffset, extents: saved.extents.concat(added), copiedTo: endOffset, history }
  }
}
