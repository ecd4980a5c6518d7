/**
 * Reference-counted buffers for large reads from sockets and from the disk. Without the pool, every read would allocate
 * new pages and increase garbage collection.
 *
 * A view of a pooled buffer is valid for as long as its holder has a reference. Code that keeps a view after the call
 * that passed it must `retain` it. Every reference has one owner, which must `release` it, or `forfeit` the buffer if
 * it cannot know when the last use ends. All functions accept other buffers too, and ignore them.
 */
import { assert, AssertionError } from './assert.ts'
import { smallestPooledBytes } from './sizes.ts'

/** Larger buffers are not pooled. */
export const largestPooledBytes = 8 << 20

/** The part of a file that holds the contents of an unread buffer. */
export interface FileRange {
  readonly descriptor: number
  readonly position: number
  /** The number of offsets in the batches of the range. */
  readonly offsetCount: number
  /** Allows the descriptor to be closed. */
  readonly release: () => void
}

interface Block {
  readonly memory: Buffer
  /** The pool holds free blocks weakly, so that an idle node returns their memory. */
  readonly weak: WeakRef<Buffer>
  /** Infinity once the buffer is forfeited. */
  references: number
  onReturn: (() => void) | undefined
  range: FileRange | undefined
}

const blocks = new WeakMap<ArrayBufferLike, Block>()
/** Free blocks by size. The most recently freed one is last, and is the most likely to be in the CPU's cache. */
const free = new Map<number, WeakRef<Buffer>[]>()
let poisons = false
let observeLoan: LoanObserver | undefined

/** Called when a buffer leaves the pool. The returned function is called when the buffer is free or forfeited. */
export type LoanObserver = (bytes: number) => (() => void) | undefined

/** Sets the observer with which tests find buffers that never come back. */
export function observeLoans(observer: LoanObserver | undefined): void {
  observeLoan = observer
}

/** Makes the pool overwrite released buffers, so that a test fails as soon as one is used too late. */
export function poisonReleasedBuffers(): void {
  poisons = true
}

/** Buffer's constructor for views, which skips the argument checks that make `subarray` and `allocUnsafe` slow. */
const BufferView = (Buffer as typeof Buffer & { readonly [Symbol.species]: ViewConstructor })[Symbol.species]
type ViewConstructor = new (memory: ArrayBufferLike, byteOffset: number, length: number) => Buffer

/** Like `bytes.subarray(start, end)`, for a range that is within `bytes`. */
export function viewOf(bytes: Uint8Array, start: number, end: number): Buffer {
  if (start < 0 || end < start || end > bytes.length)
    throw new RangeError(`${start} to ${end} of ${bytes.length} bytes`)
  return new BufferView(bytes.buffer, bytes.byteOffset + start, end - start)
}

/** Small buffers are cut from a shared slab, which is never reused. */
const slabBytes = 8 << 10
const largestSlabPiece = slabBytes >> 1
let slab: ArrayBufferLike = new ArrayBuffer(0)
let slabLeft = 0

/** Like `Buffer.allocUnsafe`: returns an uninitialized buffer that is not pooled. */
export function allocate(bytes: number): Buffer {
  if (bytes > largestSlabPiece) return Buffer.allocUnsafeSlow(bytes)
  if (bytes >= slabLeft) {
    slab = Buffer.allocUnsafeSlow(slabBytes).buffer
    slabLeft = slabBytes
  }
  slabLeft -= bytes
  return new BufferView(slab, slabLeft, bytes)
}

/** Returns an uninitialized buffer with one reference. */
export function takeBuffer(bytes: number): Buffer {
  if (bytes < smallestPooledBytes || bytes > largestPooledBytes) return allocate(bytes)
  // There are four size classes per power of two, because batches are often slightly larger than a power of two.
  const step = 1 << (29 - Math.clz32(bytes))
  const size = Math.ceil(bytes / step) * step
  const block = takeFree(size) ?? newBlock(size)
  if (block.references !== 0) throw new AssertionError('a free buffer has no references')
  block.references = 1
  block.onReturn = observeLoan?.(bytes)
  return viewOf(block.memory, 0, bytes)
}

/**
 * Returns a buffer that stands for a range of a file, and keeps the file open until the buffer is released. Its memory
 * is uninitialized, so it may be passed only to a socket that sends files (see file-writes.ts), and only as a whole.
 */
export function takeUnreadBuffer(bytes: number, range: FileRange): Buffer {
  const buffer = takeBuffer(bytes)
  const block = blocks.get(buffer.buffer)
  assert(block !== undefined, 'an unread buffer must have a pooled size')
  block.range = range
  return buffer
}

/** Returns the range that an unread buffer stands for, or undefined for any other buffer. */
export function fileRangeOf(bytes: Uint8Array): FileRange | undefined {
  return blocks.get(bytes.buffer)?.range
}

function takeFree(size: number): Block | undefined {
  const list = free.get(size)
  while (list !== undefined && list.length > 0) {
    const memory = list.pop()?.deref()
    if (memory !== undefined) return blocks.get(memory.buffer)
  }
  return undefined
}

function newBlock(size: number): Block {
  const memory = Buffer.allocUnsafeSlow(size)
  const block = { memory, weak: new WeakRef(memory), references: 0, onReturn: undefined, range: undefined }
  blocks.set(memory.buffer, block)
  return block
}

/** Adds a reference to the buffer that `bytes` is a view of. */
export function retain(bytes: Uint8Array): void {
  const block = blocks.get(bytes.buffer)
  if (block === undefined) return
  if (block.references <= 0) throw new AssertionError('a released buffer must not be retained')
  block.references++
}

/** Removes a reference. After the last reference is removed, the pool may reuse the buffer. */
export function release(bytes: Uint8Array): void {
  const block = blocks.get(bytes.buffer)
  if (block === undefined) return
  if (block.references <= 0) throw new AssertionError('a buffer must not be released more often than it was retained')
  if (--block.references > 0) return
  endLoan(block)
  const { memory, weak } = block
  if (poisons) memory.fill(0xdb)
  const list = free.get(memory.length)
  if (list === undefined) free.set(memory.length, [weak])
  else list.push(weak)
}

function endLoan(block: Block): void {
  block.onReturn?.()
  block.onReturn = undefined
  block.range?.release()
  block.range = undefined
}

/** The result of a read, with one reference for each buffer. A batch that is missing on disk is undefined. */
export type Buffers = readonly (Uint8Array | undefined)[]

/** Releases each buffer. */
export function releaseAll(buffers: Buffers): void {
  for (const bytes of buffers) if (bytes !== undefined) release(bytes)
}

/** Leaves a buffer to the garbage collector, so that all its views stay valid. The pool must allocate a replacement. */
export function forfeit(bytes: Uint8Array): void {
  const block = blocks.get(bytes.buffer)
  if (block === undefined) return
  assert(block.references > 0, 'a released buffer must not be forfeited')
  block.references = Infinity
  endLoan(block)
}

/** Exchanges a reference for a copy, which needs no owner. */
export function unpooled(bytes: Buffer): Buffer {
  if (!isPooled(bytes)) return bytes
  const copy = Buffer.from(bytes)
  release(bytes)
  return copy
}

/** Whether `bytes` is a view of a pooled buffer. */
export function isPooled(bytes: Uint8Array): boolean {
  return blocks.has(bytes.buffer)
}

/** Returns the memory that `bytes` holds: the whole buffer if it is pooled, and otherwise its own length. */
export function heldBytesOf(bytes: Uint8Array): number {
  return blocks.get(bytes.buffer)?.memory.length ?? bytes.length
}
