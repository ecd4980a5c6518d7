/** Writes the protocol's primitive types. A frame is a list of buffers, so that large buffers need not be copied. */
import { AssertionError } from '../common/assert.ts'
import { putInt32, putInt64 } from '../common/big-endian.ts'
import { allocate, viewOf } from '../common/buffer-pool.ts'

/** Buffers of at least this size are referenced instead of copied. */
const referenceFromBytes = 2048

/** ASCII strings up to this length are copied in JavaScript, which is faster than a call into Node.js. */
const shortStringLength = 64

/** The size of one step of a stepwise encoder, which takes well below a millisecond. */
const stepBytes = 4096

function outOfRange(what: string, value: number): AssertionError {
  return new AssertionError(`invalid ${what}: ${value}`)
}

/** Merges buffers that are adjacent in memory, such as batches from one read, because each buffer adds overhead. */
function joinNeighbors(pieces: readonly Buffer[]): readonly Buffer[] {
  const joined: Buffer[] = []
  for (let i = 0; i < pieces.length;) {
    const first = pieces[i] as Buffer
    let bytes = first.length
    for (let next = pieces[++i]; next !== undefined && isAt(next, first, bytes); next = pieces[++i])
      bytes += next.length
    joined.push(bytes === first.length ? first : Buffer.from(first.buffer, first.byteOffset, bytes))
  }
  return joined
}

/** Whether `piece` begins `bytes` after the start of `first` in memory. */
function isAt(piece: Buffer, first: Buffer, bytes: number): boolean {
  return piece.buffer === first.buffer && piece.byteOffset === first.byteOffset + bytes
}

/** Writes one frame. */
export class Writer {
  #buffer: Buffer
  #start = 0
  #position = 0
  #pieces: Buffer[] = []
  #pieceBytes = 0
  #stepEnd = stepBytes

  constructor(sizeHint = 256) {
    this.#buffer = allocate(sizeHint)
  }

  /** Bytes written so far. */
  get size(): number {
    return this.#pieceBytes + this.#position - this.#start
  }

  /** Whether a stepwise encoder has written enough since this method last returned true. */
  isStepDone(): boolean {
    if (this.size < this.#stepEnd) return false
    this.#stepEnd = this.size + stepBytes
    return true
  }

  #reserve(count: number): number {
    const position = this.#position
    if (position + count > this.#buffer.length) return this.#grow(count)
    this.#position = position + count
    return position
  }

  #grow(count: number): number {
    const used = this.#position - this.#start
    const larger = Buffer.allocUnsafe(Math.max(2 * this.#buffer.length, used + count, 256))
    this.#buffer.copy(larger, 0, this.#start, this.#position)
    this.#buffer = larger
    this.#start = 0
    this.#position = used + count
    return used
  }

  bool(value: boolean): void {
    this.#put8(value ? 1 : 0)
  }

  int8(value: number): void {
    if ((value << 24) >> 24 !== value) throw outOfRange('int8', value)
    this.#put8(value)
  }

  #put8(value: number): void {
    const position = this.#reserve(1) // Call this first, because it may replace the buffer.
    this.#buffer[position] = value
  }

  int16(value: number): void {
    if ((value << 16) >> 16 !== value) throw outOfRange('int16', value)
    const position = this.#reserve(2)
    this.#buffer[position] = value >>> 8
    this.#buffer[position + 1] = value
  }

  uint16(value: number): void {
    if ((value & 0xffff) !== value) throw outOfRange('uint16', value)
    this.int16((value << 16) >> 16)
  }

  int32(value: number): void {
    if ((value | 0) !== value) throw outOfRange('int32', value)
    const position = this.#reserve(4)
    putInt32(this.#buffer, position, value)
  }

  uint32(value: number): void {
    if (value >>> 0 !== value) throw outOfRange('uint32', value)
    this.int32(value | 0)
  }

  /** Writes a number as an int64. It is exact up to 2^53, and values outside the int64 range are clamped. */
  int64(value: number): void {
    if (!Number.isInteger(value)) throw outOfRange('int64', value)
    if (Math.abs(value) >= 2 ** 63) return this.bits64(value > 0 ? 2n ** 63n - 1n : -(2n ** 63n))
    const position = this.#reserve(8)
    putInt64(this.#buffer, position, value)
  }

  /** Writes a bigint as an int64. Throws RangeError if it is out of range. */
  bits64(value: bigint): void {
    const position = this.#reserve(8)
    this.#buffer.writeBigInt64BE(value, position)
  }

  float64(value: number): void {
    const position = this.#reserve(8)
    this.#buffer.writeDoubleBE(value, position)
  }

  uuid(value: string): void {
    const position = this.#reserve(16)
    if (this.#buffer.write(value, position, 16, 'base64url') !== 16) throw new AssertionError(`not a uuid: ${value}`)
  }

  uvarint(value: number): void {
    // Most varints are lengths and tag counts of one byte.
    if (value <= 0x7f && this.#position < this.#buffer.length) return void (this.#buffer[this.#position++] = value)
    for (let rest = value; ; rest = Math.floor(rest / 128)) {
      const position = this.#reserve(1)
      this.#buffer[position] = rest > 0x7f ? (rest & 0x7f) | 0x80 : rest
      if (rest <= 0x7f) return
    }
  }

  /** Writes the length of a string, byte array or array. -1 means null. */
  length(length: number, flexible: boolean, short: boolean): void {
    if (flexible && length < 0x7f && this.#position < this.#buffer.length) this.#buffer[this.#position++] = length + 1
    else if (flexible) this.uvarint(length + 1)
    else if (short) this.int16(length)
    else this.int32(length)
  }

  string(value: string, flexible: boolean): void {
    let isShortAscii = value.length <= shortStringLength
    for (let i = 0; isShortAscii && i < value.length; i++) isShortAscii = value.charCodeAt(i) < 0x80
    const size = isShortAscii ? value.length : Buffer.byteLength(value)
    if (!flexible && size > 0x7fff) throw outOfRange('length of a string', size)
    this.length(size, flexible, true)
    const position = this.#reserve(size)
    if (isShortAscii) for (let i = 0; i < size; i++) this.#buffer[position + i] = value.charCodeAt(i)
    else this.#buffer.write(value, position, size, 'utf8')
  }

  /** Writes length-prefixed bytes. A list of buffers is written as one value. */
  sized(value: Buffer | readonly Buffer[], flexible: boolean): void {
    if (value instanceof Uint8Array) {
      this.length(value.length, flexible, false)
      this.raw(value)
      return
    }
    let size = 0
    for (const piece of value) size += piece.length
    this.length(size, flexible, false)
    for (const piece of joinNeighbors(value)) this.raw(piece)
  }

  /** A writer for a tagged field, whose size is written before it. */
  inner(): Writer {
    return new Writer(64)
  }

  /** Writes the size and content of another writer. */
  embed(other: Writer): void {
    this.uvarint(other.size)
    for (const piece of other.finish()) this.raw(piece)
  }

  /** Returns a copy of the bytes that may be kept. The writer must not be used afterwards. */
  copy(): Buffer {
    return Buffer.concat(this.finish())
  }

  /** The error for null in a field that is not nullable. */
  unexpectedNull(): AssertionError {
    return new AssertionError('unexpected null')
  }

  /** Writes bytes without a length. Large buffers are referenced, so they must not change until the frame is sent. */
  raw(bytes: Buffer): void {
    if (bytes.length < referenceFromBytes) {
      const position = this.#reserve(bytes.length)
      this.#buffer.set(bytes, position)
      return
    }
    this.#cut()
    this.#pieces.push(bytes)
    this.#pieceBytes += bytes.length
  }

  #cut(): void {
    if (this.#position === this.#start) return
    this.#pieces.push(viewOf(this.#buffer, this.#start, this.#position))
    this.#pieceBytes += this.#position - this.#start
    this.#start = this.#position
  }

  /** Like `finish`, and fills in the frame's length. The first four bytes must have been reserved for it. */
  finishFrame(): Buffer[] {
    this.#cut()
    putInt32(this.#pieces[0] as Buffer, 0, this.#pieceBytes - 4)
    return this.#pieces
  }

  /** Returns the buffers of the frame. The writer must not be used afterwards. */
  finish(): Buffer[] {
    this.#cut()
    return this.#pieces
  }
}
