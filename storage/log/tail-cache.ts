/**
 * Caches the newest batches of all logs, so that readers at the end of a log do not need the disk. Batches that are not
 * stored yet can be read only from this cache. The cache size is limited per node. The oldest batch is evicted first,
 * but never before it is stored.
 *
 * Logs without readers, such as follower replicas, cache their batches only until the batches are stored. This leaves
 * more room for other logs. V8 also frees such young buffers quickly, whereas evicted buffers wait for a major
 * collection.
 */
import { assert } from '../../lib/common/assert.ts'
import { release, retain, viewOf } from '../../lib/common/buffer-pool.ts'
import type { Offset } from '../../lib/common/ids.ts'
import type { Position } from '../journal/entry.ts'
import { defaultLimits } from '../limits.ts'

/** A cached batch. */
export interface CachedBatch {
  readonly base: Offset
  /** The end offset of the batch (exclusive). */
  readonly end: Offset
  readonly position: Position
  readonly bytes: Buffer
  /** True if the batch was removed from its tail before the cache evicted it. */
  isRemoved: boolean
}

/** A placeholder for removed batches, so that the lists do not keep their bytes in memory. */
const removed: CachedBatch = { base: 0, end: 0, position: 0, bytes: Buffer.alloc(0), isRemoved: true }

/** A shared empty array. It saves memory, because most logs of a large cluster have no cached batches. */
const noBatches: CachedBatch[] = []
Object.freeze(noBatches)

/** The cached batches of one log, without gaps up to its end. */
export class CachedTail {
  #batches: CachedBatch[] = noBatches
  #first = 0
  /** The end offset of the last cached batch, now and at the time of the last read. */
  #end: Offset = 0
  #endAtRead: Offset = 0
  /**
   * Becomes false when the cache evicts a batch that was appended after the last read, and true again at the next read.
   */
  hasReaders = true
  /**
   * End of the last batch that was added without readers. The cache neither counts nor evicts such a batch, so the tail
   * must drop it when it is stored, even if a reader has arrived in the meantime. Only the write queue retains it.
   */
  #uncountedEnd: Offset = 0

  /** Base offset of the first cached batch; undefined if none. */
  get firstOffset(): Offset | undefined {
    return this.#batches[this.#first]?.base
  }

  push(batch: CachedBatch): void {
    if (this.#batches === noBatches) this.#batches = []
    this.#batches.push(batch)
    this.#end = batch.end
    if (!this.hasReaders) this.#uncountedEnd = batch.end
  }

  /** Records that the log is being read, from the cache or from disk. */
  noteRead(): void {
    this.hasReaders = true
    this.#endAtRead = this.#end
  }

  /** Records that all batches below `end` are stored, and drops those that were cached only until then. */
  stored(end: Offset): void {
    const below = this.hasReaders ? Math.min(end, this.#uncountedEnd) : end
    if (below > (this.#batches[this.#first]?.base ?? Infinity)) this.dropBelow(below)
  }

  /** Yields the batch that contains `offset` and all later batches. */
  *from(offset: Offset): Generator<CachedBatch> {
    let [low, high] = [this.#first, this.#batches.length]
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((this.#batches[middle] as CachedBatch).end > offset) high = middle
      else low = middle + 1
    }
    for (let i = low; i < this.#batches.length; i++) yield this.#batches[i] as CachedBatch
  }

  /** Removes the oldest batch. */
  dropOldest(batch: CachedBatch): void {
    assert(this.#batches[this.#first] === batch, 'the cache must evict the batches of a log in order')
    if (batch.base >= this.#endAtRead) this.hasReaders = false
    this.#batches[this.#first++] = removed
    if (this.#first === this.#batches.length) {
      this.#batches = noBatches
      this.#first = 0
    } else if (this.#first > 64 && this.#first * 2 > this.#batches.length) {
      this.#batches = this.#batches.slice(this.#first)
      this.#first = 0
    }
  }

  /** Removes batches that begin below `offset`. */
  dropBelow(offset: Offset): void {
    let first = this.#first
    for (let batch = this.#batches[first]; batch !== undefined && batch.base < offset; batch = this.#batches[++first])
      batch.isRemoved = true
    if (first === this.#first) return
    this.#batches = first === this.#batches.length ? noBatches : this.#batches.slice(first)
    this.#first = 0
  }

  /** Removes batches that end above `offset`. */
  truncateTo(offset: Offset): void {
    while (this.#batches.length > this.#first && (this.#batches.at(-1) as CachedBatch).end > offset)
      (this.#batches.pop() as CachedBatch).isRemoved = true
    this.#uncountedEnd = Math.min(this.#uncountedEnd, offset)
  }
}

/** The heap memory that the objects of a cached batch take, which is more than a small batch itself. */
export const batchOverheadBytes = 256

/** The cached batches of all logs, with their total size. */
export class TailCache {
  readonly #maxBytes: number
  /**
   * Batches below this size are copied into chunks that hold nothing else. A small batch is a view of a request or of
   * Node.js's shared allocation buffer, and would keep all of that in memory.
   */
  readonly #copyBelowBytes: number
  #bytes = 0
  /** The batches in journal order. The oldest come first, and unstored batches come last. */
  #queue: { readonly tail: CachedTail; batch: CachedBatch }[] = []
  #first = 0
  /**
   * The number of large batches in each allocation. For example, the batches of many partitions may share the buffer of
   * one Produce request.
   */
  readonly #allocations = new Map<ArrayBufferLike, number>()
  /** The chunk that receives the next small batch, and the number of bytes in it. */
  #chunk: Buffer | undefined
  #chunkFill = 0

  constructor(maxBytes: number, copyBelowBytes = defaultLimits.copyBelowBytes) {
    this.#copyBelowBytes = copyBelowBytes
    this.#maxBytes = maxBytes
  }

  /** The memory that the counted batches keep alive. */
  get bytes(): number {
    return this.#bytes
  }

  add(tail: CachedTail, base: Offset, end: Offset, position: Position, bytes: Buffer): void {
    if (!tail.hasReaders) return tail.push({ base, end, position, bytes, isRemoved: false })
    const isSmall = bytes.length < this.#copyBelowBytes
    const batch = { base, end, position, bytes: isSmall ? this.#copy(bytes) : bytes, isRemoved: false }
    tail.push(batch)
    this.#queue.push({ tail, batch })
    if (isSmall) this.#bytes += bytes.length + batchOverheadBytes
    else this.#countLarge(bytes, 1)
  }

  #copy(bytes: Buffer): Buffer {
    if (this.#chunk === undefined || this.#chunkFill + bytes.length > this.#chunk.length) {
      this.#chunk = Buffer.allocUnsafeSlow(8 * this.#copyBelowBytes)
      this.#chunkFill = 0
    }
    const copy = viewOf(this.#chunk, this.#chunkFill, this.#chunkFill + bytes.length)
    copy.set(bytes)
    this.#chunkFill += bytes.length
    return copy
  }

  /** A large batch is not copied, so its whole allocation is counted, but only once for all batches that share it. */
  #countLarge(bytes: Buffer, change: 1 | -1): void {
    const { buffer } = bytes
    const before = this.#allocations.get(buffer) ?? 0
    const after = before + change
    if (after === 0) this.#allocations.delete(buffer)
    else this.#allocations.set(buffer, after)
    if (before === 0 || after === 0) this.#bytes += change * buffer.byteLength
    if (change === 1) retain(bytes)
    else release(bytes)
  }

  /** Releases all batches. */
  close(): void {
    for (const { tail, batch } of this.#queue.splice(this.#first)) {
      tail.dropBelow(Infinity)
      this.#uncount(batch)
    }
  }

  #uncount({ bytes }: CachedBatch): void {
    if (bytes.length < this.#copyBelowBytes) this.#bytes -= bytes.length + batchOverheadBytes
    else this.#countLarge(bytes, -1)
  }

  /** Evicts the oldest batches if the cache is too large, but none at or above `storedEnd`. */
  evict(storedEnd: Position): void {
    while (this.#bytes > this.#maxBytes) {
      const oldest = this.#queue[this.#first]
      if (oldest === undefined || (oldest.batch.position >= storedEnd && !oldest.batch.isRemoved)) break
      this.#first++
      this.#uncount(oldest.batch)
      if (!oldest.batch.isRemoved) oldest.tail.dropOldest(oldest.batch)
      oldest.batch = removed
    }
    if (this.#first > 256 && this.#first * 2 > this.#queue.length) {
      this.#queue = this.#queue.slice(this.#first)
      this.#first = 0
    }
  }
}
