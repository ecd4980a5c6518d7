/**
 * Splits a byte stream into frames, each prefixed with an int32 length. Both client and inter-node connections use this
 * framing. After a BadFrameError, the rest of the stream cannot be read.
 */
import type { ReusableMemory } from './reusable-memory.ts'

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
const preallocatedBytes = 1 << 20
const trustedBytes = 8 << 20

/** The size of the buffer for chunks that are not read directly into their frame. */
const readBufferBytes = 16 << 10

/** Reassembles the frames of one connection. */
export class FrameSplitter {
  #maxBytes: number
  readonly #pool: ReusableMemory | undefined
  #readBuffer: Buffer | undefined
  readonly #length = Buffer.alloc(4)
  #lengthBytes = 0
  /** Size of the incomplete frame; 0 between frames. */
  #size = 0
  #partial: Buffer | undefined
  #filled = 0

  /**
   * `maxBytes` is the largest accepted frame, excluding its length prefix. A frame that fits in one chunk is returned
   * as a view, unless the chunk is from `nextBuffer`. Other frames get a separate buffer, from `pool` if it is given.
   */
  constructor(maxBytes: number, pool?: ReusableMemory) {
    this.#maxBytes = maxBytes
    this.#pool = pool
  }

  /** Returns a buffer to read the next chunk into. Most of a large frame is read in place, and need not be copied. */
  nextBuffer(): Buffer {
    const partial = this.#partial
    if (partial !== undefined && partial.length - this.#filled >= readBufferBytes) return partial.subarray(this.#filled)
    return (this.#readBuffer ??= Buffer.allocUnsafeSlow(readBufferBytes))
  }

  /** Changes the limit for the next frames. */
  limit(maxBytes: number): void {
    this.#maxBytes = maxBytes
  }

  /** Number of bytes received so far for the incomplete frame. */
  get pendingBytes(): number {
    return this.#lengthBytes + this.#filled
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

  /** Like `push`, but passes each frame to `take` before parsing the next one. */
  split(chunk: Buffer, take: (frame: Buffer) => void): void {
    const isReused = this.#readBuffer !== undefined && chunk.buffer === this.#readBuffer.buffer
    let position = 0
    while (position < chunk.length) {
      if (this.#size === 0) {
        position = this.#takeLength(chunk, position)
        if (this.#size === 0) break
      }
      if (this.#partial === undefined && !isReused && chunk.length - position >= this.#size) {
        const frame = chunk.subarray(position, position + this.#size)
        position += this.#size
        this.#size = 0
        take(frame)
        continue
      }
      position += this.#collect(chunk, position)
      if (this.#partial === undefined || this.#filled < this.#size) continue
      const frame = this.#partial
      this.#partial = undefined
      this.#filled = 0
      this.#size = 0
      take(frame)
    }
  }

  #takeLength(chunk: Buffer, from: number): number {
    let position = from
    if (this.#lengthBytes === 0 && chunk.length - position >= 4) {
      this.#size = this.#checked(chunk.readInt32BE(position))
      return position + 4
    }
    while (this.#lengthBytes < 4 && position < chunk.length)
      this.#length[this.#lengthBytes++] = chunk[position++] as number
    if (this.#lengthBytes === 4) {
      this.#size = this.#checked(this.#length.readInt32BE(0))
      this.#lengthBytes = 0
    }
    return position
  }

  #checked(size: number): number {
    if (size <= 0) throw new BadFrameError(`invalid frame length ${size}`, size)
    if (size > this.#maxBytes)
      throw new BadFrameError(`frame of ${size} bytes exceeds the limit of ${this.#maxBytes}`, size)
    return size
  }

  #collect(chunk: Buffer, position: number): number {
    const count = Math.min(this.#size - this.#filled, chunk.length - position)
    const needed = this.#filled + count
    if (this.#partial === undefined || this.#partial.length < needed) {
      const larger = this.#allocate(needed)
      this.#partial?.copy(larger, 0, 0, this.#filled)
      this.#partial = larger
    }
    const partial = this.#partial
    const isInPlace =
      chunk.buffer === partial.buffer && chunk.byteOffset + position === partial.byteOffset + this.#filled
    if (!isInPlace) chunk.copy(partial, this.#filled, position, position + count)
    this.#filled = needed
    return count
  }

  #allocate(needed: number): Buffer {
    const pooled = this.#pool?.tryTake(this.#size)
    if (pooled !== undefined) return pooled
    const grown = needed > trustedBytes ? this.#size : Math.max(preallocatedBytes, 8 * needed)
    return Buffer.allocUnsafe(Math.min(this.#size, grown))
  }
}
