/**
 * A page of the offset index, which holds the locations of up to 128 consecutive batches. A packed entry takes about
 * ten bytes, because it stores the differences from the previous entry as varints. Compaction may leave offset gaps
 * between entries and after the last entry.
 */
import type { LeaderEpoch, Offset, Timestamp } from '../../lib/common/ids.ts'
import * as recordBatch from '../../lib/common/record-batch.ts'
import type { Position } from '../journal/entry.ts'
import type { Summary } from './summary.ts'
import { VarintReader, VarintWriter } from './varints.ts'

/** The place of a batch: a journal position, or a negative number for a byte offset in its segment file. */
export type Address = number

/** Returns the address of a byte offset in a segment file. */
export function addressOf(fileOffset: number): Address {
  return -1 - fileOffset
}

/** Returns the byte offset that a negative address stands for. */
export function fileOffsetOf(address: Address): number {
  return -1 - address
}

/** Address deltas are stored modulo this number, because replacing batches makes some deltas negative. */
const positionModulus = 2 ** 52
/**
 * In a packed page, addresses from this value on stand for byte offsets in segment files. Journal positions never get
 * this high.
 */
const firstFileAddress = positionModulus - 2 ** 32

/** The column that all empty pages share. This saves memory, because most logs of a large cluster are empty. */
const noColumn: number[] = []
Object.freeze(noColumn)

/** The entries of a page, stored as one array per field and ordered by offset. */
export class IndexPage implements Summary {
  readonly firstOffset: Offset
  bases: Offset[] = noColumn
  /** The end offset of each batch (exclusive). */
  ends: Offset[] = noColumn
  positions: Address[] = noColumn
  sizes: number[] = noColumn
  epochs: LeaderEpoch[] = noColumn
  timestamps: Timestamp[] = noColumn
  /** Sum of `sizes`. */
  bytes = 0
  /**
   * The end offset of the page (exclusive), where the next page begins. It is the end of the last batch, or of the gap
   * that follows that batch.
   */
  endOffset: Offset

  /** Creates an empty page whose first batch will start at or above `firstOffset`. */
  constructor(firstOffset: Offset) {
    this.firstOffset = firstOffset
    this.endOffset = firstOffset
  }

  get count(): number {
    return this.bases.length
  }

  get oldestPosition(): Position {
    let oldest = Infinity
    for (const position of this.positions) if (position >= 0 && position < oldest) oldest = position
    return oldest
  }

  get newestPosition(): Position {
    let newest = 0
    for (const position of this.positions) if (position > newest) newest = position
    return newest
  }

  get maxTimestamp(): Timestamp {
    let largest = -1
    for (const timestamp of this.timestamps) if (timestamp > largest) largest = timestamp
    return largest
  }

  /** Returns the largest timestamp of the entries that overlap [from, to), or -1 if there are none. */
  maxTimestampBetween(from: Offset, to: Offset): Timestamp {
    return this.timestamps.reduce(
      (max, t, i) => (t > max && (this.ends[i] as Offset) > from && (this.bases[i] as Offset) < to ? t : max),
      -1,
    )
  }

  add(base: Offset, end: Offset, position: Address, size: number, epoch: LeaderEpoch, timestamp: Timestamp): void {
    if (this.bases === noColumn) this.#begin()
    this.bases.push(base)
    this.ends.push(end)
    this.positions.push(position)
    this.sizes.push(size)
    this.epochs.push(epoch)
    this.timestamps.push(timestamp)
    this.bytes += size
    this.endOffset = end
  }

  #begin(): void {
    this.bases = []
    this.ends = []
    this.positions = []
    this.sizes = []
    this.epochs = []
    this.timestamps = []
  }

  /** Returns a copy with other addresses. It shares the remaining columns, so this page must be discarded. */
  withAddresses(positions: Address[]): IndexPage {
    return Object.assign(new IndexPage(this.firstOffset), this, { positions })
  }

  /** Returns a copy with only the entries at indexes [from, to). */
  slice(from: number, to: number): IndexPage {
    const page = new IndexPage(this.firstOffset)
    for (let i = from; i < to; i++) page.copy(this, i)
    return page
  }

  /** Returns a copy without the entries at the given journal positions. */
  without(positions: ReadonlySet<Position>): IndexPage {
    const page = new IndexPage(this.firstOffset)
    for (const [i, position] of this.positions.entries()) if (!positions.has(position)) page.copy(this, i)
    return page
  }

  /** Returns a copy with only the entries at journal positions below `position`. */
  below(position: Position): IndexPage {
    return this.without(new Set(this.positions.filter((entryPosition) => entryPosition >= position)))
  }

  /** Copies an entry of another page to the end of this one. */
  copy({ bases, ends, positions, sizes, epochs, timestamps }: IndexPage, i: number): void {
    const [base, end, position] = [bases[i] as Offset, ends[i] as Offset, positions[i] as Position]
    this.add(base, end, position, sizes[i] as number, epochs[i] as LeaderEpoch, timestamps[i] as Timestamp)
  }

  /** Returns the index of the first entry that ends above `offset`, or `count` if there is none. */
  find(offset: Offset): number {
    let [low, high] = [0, this.ends.length]
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((this.ends[middle] as Offset) > offset) high = middle
      else low = middle + 1
    }
    return low
  }

  /** Whether there is a batch with records at `offset`. */
  hasRecordsAt(offset: Offset): boolean {
    const i = this.find(offset)
    return i < this.count && (this.bases[i] as Offset) <= offset && this.hasRecords(i)
  }

  /** Whether the batch of an entry has records. Compaction may leave only the header. */
  hasRecords(i: number): boolean {
    return (this.sizes[i] as number) > recordBatch.batchHeaderBytes
  }

  /** Whether `offset` is inside a batch, not at its boundary. */
  isInsideBatch(offset: Offset): boolean {
    const i = this.find(offset)
    return i < this.count && (this.bases[i] as Offset) < offset
  }

  /** Returns the total size of the batches that end at or below `offset`. */
  bytesBelow(offset: Offset): number {
    let sum = 0
    for (let i = 0; i < this.count && (this.ends[i] as Offset) <= offset; i++) sum += this.sizes[i] as number
    return sum
  }

  /** Encodes the page for `unpackPage`. */
  pack(): Buffer {
    const writer = new VarintWriter(24 + this.count * 44)
    writer.unsigned(this.firstOffset)
    writer.unsigned(this.count)
    let [end, position, epoch, timestamp] = [this.firstOffset, 0, 0, 0]
    for (let i = 0; i < this.count; i++) {
      writer.unsigned((this.bases[i] as Offset) - end)
      writer.unsigned((this.ends[i] as Offset) - (this.bases[i] as Offset))
      const address = this.positions[i] as Address
      const stored = address < 0 ? firstFileAddress + fileOffsetOf(address) : address
      writer.unsigned(stored < position ? stored - position + positionModulus : stored - position)
      writer.unsigned(this.sizes[i] as number)
      writer.signed((this.epochs[i] as LeaderEpoch) - epoch)
      writer.signed((this.timestamps[i] as Timestamp) - timestamp)
      end = this.ends[i] as Offset
      position = stored
      epoch = this.epochs[i] as LeaderEpoch
      timestamp = this.timestamps[i] as Timestamp
    }
    writer.unsigned(this.endOffset - end)
    return writer.bytes()
  }
}

/** Decodes a page. The caller has verified its checksum. */
export function unpackPage(bytes: Buffer): IndexPage {
  const reader = new VarintReader(bytes)
  const page = new IndexPage(reader.unsigned())
  const count = reader.unsigned()
  let [end, position, epoch, timestamp] = [page.firstOffset, 0, 0, 0]
  for (let i = 0; i < count; i++) {
    const base = end + reader.unsigned()
    end = base + reader.unsigned()
    position += reader.unsigned()
    if (position >= positionModulus) position -= positionModulus
    const size = reader.unsigned()
    epoch += reader.signed()
    timestamp += reader.signed()
    const address = position < firstFileAddress ? position : addressOf(position - firstFileAddress)
    page.add(base, end, address, size, epoch, timestamp)
  }
  // Format 1 pages do not have this field. It then reads as 0, which means no gap after the last batch.
  page.endOffset = end + reader.unsigned()
  return page
}
