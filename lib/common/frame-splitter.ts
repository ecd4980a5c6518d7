/**
 * Splits a byte stream into frames, each prefixed with an int32 length. Both client and inter-node connections use this
 * framing. After a BadFrameError, the rest of the stream cannot be read.
 */
import { heldBytesOf, release, releaseAll, retain, takeBuffer, viewOf } from './buffer-pool.ts'
import { readBufferBytes } from './sizes.ts'

/** A frame whose length or content is invalid. */
export class BadFrameError extends Error {
  override readonly name = 'BadFrameError'
  /** The frame's length prefix, if that is what was invalid. */
  readonly length: number | undefined

  constructor(message: string, length?: number) {
    super(message)
    this.length = length
  }
}

/**
 * The length prefix is untrusted, so the buffer of a frame larger than this grows eightfold as data arrives. After
 * `trustedBytes` have arrived, the whole frame is allocated, because larger copies would block other connections.
 */
const preallocatedBytes = 1280 << 10
const trustedBytes = 8 << 20

/**
 * The size of the first read after a large frame. A busy producer sends several requests together, and copying them
 * costs less than handling each one in its own pass, with its own writes to the journal and the followers.
 */
const longReadBytes = readBufferBytes << 3
/** A smaller rest of a frame is not read in place, so that the same read can also return the next frames. */
const minInPlaceBytes = readBufferBytes >> 4

/**
 * With `shareBlocks`, reads fill the first half of a block. The second half has room for the rest of the last frame.
 * Smaller frames than `minBlockFrameBytes` are copied, so that they do not keep a block in memory.
 */
const halfBlockBytes = readBufferBytes << 4
const minBlockFrameBytes = readBufferBytes >> 3

/** The read buffer of all connections that can share one. It is only in use while a chunk is being split. */
let sharedBuffers: ReadBuffers | undefined

interface ReadBuffers {
  readonly usual: Buffer
  readonly long: Buffer
}

function newSharedBuffers(): ReadBuffers {
  const long = Buffer.allocUnsafeSlow(longReadBytes)
  return { usual: long.subarray(0, readBufferBytes), long }
}

/** Reassembles the frames of one connection. */
export class FrameSplitter {
  /** The memory that the incomplete frame holds. */
  heldBytes = 0
  /** Whether the next read may be a long one, if the last frame was large. */
  mayReadLong = true
  readonly #mayPreallocate: (frameBytes: number, arrivedBytes: number) => boolean
  #maxBytes: number
  #ownBuffer: Buffer | undefined
  /**
   * The buffers that `nextBuffer` last returned: a general read buffer, and the unfilled part of the incomplete frame.
   */
  #readBuffer: Buffer | undefined
  #inPlace: Buffer | undefined
  #wasLarge = false
  #sharesBlocks = false
  /** The block that receives the next chunks, and the end of its last frame. The first large frame allocates it. */
  #block: Buffer | undefined
  #blockFill = 0
  /** The part of the length prefix that has arrived, and its number of bytes. */
  #length = 0
  #lengthBytes = 0
  /** Size of the incomplete frame; 0 between frames. */
  #size = 0
  #partial: Buffer | undefined
  #filled = 0

  /**
   * `maxBytes` is the largest accepted frame, excluding its length prefix. A frame that fits in one chunk is returned
   * as a view, unless the chunk is from `nextBuffer`. Other frames get a separate buffer, which may be pooled. The
   * receiver owns each frame.
   *
   * If `mayPreallocate` returns false, an incomplete frame gets only twice the size that has arrived.
   */
  constructor(maxBytes: number, mayPreallocate: (frameBytes: number, arrivedBytes: number) => boolean = () => true) {
    this.#mayPreallocate = mayPreallocate
    this.#maxBytes = maxBytes
  }

  /**
   * Returns a buffer to read the next chunk into. The rest of an incomplete frame is read in place. With
   * `mayShare`, other connections use the same buffer, so the chunk must be split as soon as it has been read.
   */
  nextBuffer(mayShare = false): Buffer {
    const partial = this.#partial
    if (partial !== undefined && partial.length - this.#filled >= minInPlaceBytes)
      return (this.#inPlace = viewOf(partial, this.#filled, partial.length))
    if (this.#block !== undefined) return (this.#readBuffer = this.#restOfBlock(this.#block))
    if (!mayShare) return (this.#readBuffer = this.#ownBuffer ??= Buffer.allocUnsafeSlow(readBufferBytes >> 2))
    sharedBuffers ??= newSharedBuffers()
    return (this.#readBuffer = this.#wasLarge && this.mayReadLong ? sharedBuffers.long : sharedBuffers.usual)
  }

  #restOfBlock(block: Buffer): Buffer {
    if (this.#blockFill <= halfBlockBytes - readBufferBytes) return viewOf(block, this.#blockFill, halfBlockBytes)
    release(block)
    this.#block = takeBuffer(2 * halfBlockBytes)
    this.#blockFill = 0
    return viewOf(this.#block, 0, halfBlockBytes)
  }

  /**
   * Lets one read deliver many large frames, as views of one pooled block. The connection then keeps a block while it
   * is idle, which `heldBytes` does not count, so this suits only the few connections between nodes.
   */
  shareBlocks(): void {
    this.#sharesBlocks = true
  }

  /** Changes the limit for the next frames. */
  limit(maxBytes: number): void {
    this.#maxBytes = maxBytes
  }

  /** Whether the last complete frame was larger than a usual read. */
  get wasLarge(): boolean {
    return this.#wasLarge
  }

  /** Number of bytes received so far for the incomplete frame. */
  get pendingBytes(): number {
    return this.#lengthBytes + this.#filled
  }

  /** Releases the incomplete frame and the block. The socket must be closed, because it may be reading into them. */
  close(): void {
    releaseAll([this.#partial, this.#block])
    this.#block = undefined
    this.#partial = undefined
    this.heldBytes = 0
    this.#inPlace = undefined
  }

  /** Size of the incomplete frame, or 0 before its length is known. */
  get expectedBytes(): number {
    return this.#size
  }

  /** Returns the frames that `chunk` completes, without length prefixes. Throws BadFrameError for an invalid length. */
  push(chunk: Buffer): Buffer[] {
    const frames: Buffer[] = []
    this.split(chunk, (frame) => frames.push(frame))
    return frames
  }

  /** Takes a chunk that was read in place, unless it fills its buffer. Returns false if the chunk needs `split`. */
  extend(chunk: Buffer, length: number): boolean {
    if (chunk !== this.#inPlace || length === chunk.length) return false
    this.#inPlace = undefined
    this.#filled += length
    return true
  }

  /** Like `push`, but passes each frame to `take` before parsing the next one. The chunk ends at `length`. */
  split(chunk: Buffer, take: (frame: Buffer) => void, length = chunk.length): void {
    let isInPlace = chunk === this.#inPlace
    this.#inPlace = undefined
    let position = 0
    while (position < length) {
      if (this.#size === 0) {
        while (this.#lengthBytes < 4 && position < length) {
          this.#length = (this.#length << 8) | (chunk[position++] as number)
          this.#lengthBytes++
        }
        if (this.#lengthBytes < 4) return
        if (this.#length <= 0 || this.#length > this.#maxBytes) throw this.#badLength()
        this.#size = this.#length
        this.#lengthBytes = 0
        if (position === length) return
      }
      const size = this.#size
      const end = Math.min(length, position + size - this.#filled)
      if (this.#filled === 0)
        isInPlace = this.#sharesBlocks && size >= minBlockFrameBytes && this.#claim(chunk, position)
      const isWhole = !isInPlace && end - position === size
      let frame: Buffer
      if (isWhole && chunk !== this.#readBuffer) frame = viewOf(chunk, position, end)
      else if (isWhole) (frame = takeBuffer(size)).set(viewOf(chunk, position, end))
      else {
        const needed = this.#filled + end - position
        frame = this.#partial !== undefined && this.#partial.length >= needed ? this.#partial : this.#grow(needed)
        if (!isInPlace) frame.set(viewOf(chunk, position, end), this.#filled)
        this.#filled = needed
        if (needed < size) return
      }
      position = end
      this.#partial = undefined
      this.heldBytes = 0
      this.#filled = 0
      this.#size = 0
      this.#wasLarge = size > readBufferBytes
      take(frame)
    }
  }

  /** Makes the frame that starts at `position` a view of the block, and returns whether that was possible. */
  #claim(chunk: Buffer, position: number): boolean {
    if (chunk !== this.#readBuffer) return false
    const block = (this.#block ??= takeBuffer(2 * halfBlockBytes))
    const start = chunk.byteOffset - block.byteOffset + position
    if (chunk.buffer !== block.buffer || start + this.#size > block.length) return false
    retain(block)
    this.#blockFill = start + this.#size
    this.#partial = viewOf(block, start, this.#blockFill)
    return true
  }

  #badLength(): BadFrameError {
    const size = this.#length
    if (size <= 0) return new BadFrameError(`invalid frame length ${size}`, size)
    return new BadFrameError(`frame of ${size} bytes exceeds the limit of ${this.#maxBytes}`, size)
  }

  /** Replaces the buffer of the incomplete frame by one of at least `needed` bytes. */
  #grow(needed: number): Buffer {
    const preferred = needed > trustedBytes ? this.#size : Math.max(preallocatedBytes, 8 * needed)
    const grown = this.#mayPreallocate(this.#size, needed) ? preferred : 2 * needed
    // Use the pool only if the receiver reads with `nextBuffer`, because other receivers never release their frames.
    const isForPool = grown >= this.#size && this.#readBuffer !== undefined
    const larger = isForPool ? takeBuffer(this.#size) : Buffer.allocUnsafe(Math.min(this.#size, grown))
    this.#partial?.copy(larger, 0, 0, this.#filled)
    this.heldBytes = heldBytesOf(larger)
    return (this.#partial = larger)
  }
}
