/** Writes the protocol's primitive types. A frame is a list of buffers, so that large buffers need not be copied. */
import { assert, AssertionError } from '../common/assert.ts'

/** Buffers of at least this size are referenced instead of copied. */
const referenceFromBytes = 2048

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

  constructor(sizeHint = 256) {
    this.#buffer = Buffer.allocUnsafe(sizeHint)
  }

  /** Bytes written so far. */
  get size(): number {
    return this.#pieceBytes + this.#position - this.#start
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
    this.#put16(value)
  }

  uint16(value: number): void {
    if ((value & 0xffff) !== value) throw outOfRange('uint16', value)
    this.#put16(value)
  }

  #put16(value: number): void {
    const position = this.#reserve(2)
    const buffer = this.#buffer
    buffer[position] = value >>> 8
    buffer[position + 1] = value
  }

  int32(value: number): void {
    if ((value | 0) !== value) throw outOfRange('int32', value)
    this.#put32(value)
  }

  uint32(value: number): void {
    if (value >>> 0 !== value) throw outOfRange('uint32', value)
    this.#put32(value)
  }

  #put32(value: number): void {
    const position = this.#reserve(4)
    const buffer = this.#buffer
    buffer[position] = value >>> 24
    buffer[position + 1] = value >>> 16
    buffer[position + 2] = value >>> 8
    buffer[position + 3] = value
  }

  /** Writes a number as an int64. It is exact up to 2^53, and values outside the int64 range are clamped. */
  int64(value: number): void {
    if (!Number.isInteger(value)) throw outOfRange('int64', value)
    const high = Math.floor(value / 4294967296)
    if (high > 0x7fffffff) return this.#put64(0x7fffffff, 0xffffffff)
    if (high < -0x80000000) return this.#put64(-0x80000000, 0)
    this.#put64(high, value - high * 4294967296)
  }

  #put64(high: number, low: number): void {
    this.#put32(high)
    this.#put32(low)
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
    assert(this.#buffer.write(value, position, 16, 'base64url') === 16, `not a uuid: ${value}`)
  }

  uvarint(value: number): void {
    let rest = value
    while (rest > 0x7f) {
      this.#put8((rest & 0x7f) | 0x80)
      rest = Math.floor(rest / 128)
    }
    this.#put8(rest)
  }

  /** Writes the length of a string, byte array or array. -1 means null. */
  length(length: number, flexible: boolean, short: boolean): void {
    if (flexible) this.uvarint(length + 1)
    else if (short) this.int16(length)
    else this.int32(length)
  }

  string(value: string, flexible: boolean): void {
    const size = Buffer.byteLength(value)
    if (!flexible && size > 0x7fff) throw outOfRange('length of a string', size)
    this.length(size, flexible, true)
    const position = this.#reserve(size)
    this.#buffer.write(value, position, size, 'utf8')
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

  /** The error for null in a field that is not nullable. */
  unexpectedNull(): AssertionError {
    return new AssertionError('unexpected null')
  }

  /** Writes bytes without a length. Large buffers are referenced, so they must not change until the frame is sent. */
  raw(bytes: Buffer): void {
    if (bytes.length < referenceFromBytes) {
      const position = this.#reserve(bytes.length)
      bytes.copy(this.#buffer, position)
      return
    }
    this.#cut()
    this.#pieces.push(bytes)
    this.#pieceBytes += bytes.length
  }

  #cut(): void {
    if (this.#position === this.#start) return
    this.#pieces.push(this.#buffer.subarray(this.#start, this.#position))
    this.#pieceBytes += this.#position - this.#start
    this.#start = this.#position
  }

  /** Returns the buffers of the frame. The writer must not be used afterwards. */
  finish(): Buffer[] {
    this.#cut()
    return this.#pieces
  }
}
