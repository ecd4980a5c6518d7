/** Reads the protocol's primitive types from a frame, never beyond its end. */
import { int32At } from '../common/big-endian.ts'
import { viewOf } from '../common/buffer-pool.ts'
import { uuidText } from './uuid-text.ts'

/** Thrown if the input does not match the schema, for example because of an invalid length or an overlong varint. */
export class DecodeError extends Error {
  override readonly name = 'DecodeError'
}

/** Reads one frame. */
export class Reader {
  readonly bytes: Buffer
  position: number
  readonly end: number
  /** The remaining budget of array elements, which take far more memory than their one or two bytes in the frame. */
  #elements: number

  constructor(bytes: Buffer, maxElements: number = Infinity) {
    this.bytes = bytes
    this.position = 0
    this.end = bytes.length
    this.#elements = maxElements
  }

  /** Number of bytes left in the frame. */
  get remaining(): number {
    return this.end - this.position
  }

  #take(count: number): number {
    const position = this.position
    if (count > this.end - position || count < 0) throw this.#short(count)
    this.position = position + count
    return position
  }

  #short(count: number): DecodeError {
    return new DecodeError(`expected ${count} bytes at ${this.position}, but only ${this.remaining} remain`)
  }

  bool(): boolean {
    return this.bytes[this.#take(1)] !== 0
  }

  int8(): number {
    return ((this.bytes[this.#take(1)] as number) << 24) >> 24
  }

  int16(): number {
    const position = this.#take(2)
    const { bytes } = this
    return (((bytes[position] as number) << 24) >> 16) | (bytes[position + 1] as number)
  }

  uint16(): number {
    return this.int16() & 0xffff
  }

  int32(): number {
    return int32At(this.bytes, this.#take(4))
  }

  uint32(): number {
    return this.int32() >>> 0
  }

  /** Reads an int64 as a number. Values beyond 2^53 are rounded. */
  int64(): number {
    const high = this.int32()
    return high * 4294967296 + (this.int32() >>> 0)
  }

  /** Reads an int64 as a bigint, without loss of precision. */
  bits64(): bigint {
    return this.bytes.readBigInt64BE(this.#take(8))
  }

  float64(): number {
    return this.bytes.readDoubleBE(this.#take(8))
  }

  uuid(): string {
    return uuidText(this.bytes, this.#take(16))
  }

  /** Reads an unsigned 32-bit varint of at most 5 bytes. */
  uvarint(): number {
    let value = 0
    for (let shift = 0; shift < 28; shift += 7) {
      const byte = this.bytes[this.#take(1)] as number
      value |= (byte & 0x7f) << shift
      if (byte < 0x80) return value
    }
    const last = this.bytes[this.#take(1)] as number
    return last > 0x0f ? this.#badVarint() : value + last * 0x10000000
  }

  #badVarint(): never {
    throw new DecodeError(`varint exceeds 32 bits at ${this.position}`)
  }

  /** Reads the length of a string, byte array or array. As in Kafka, any negative length means null. */
  length(flexible: boolean, short: boolean): number {
    if (flexible) {
      // Most lengths take one byte.
      const first = this.bytes[this.position] ?? 0x80
      if (first >= 0x80) return this.uvarint() - 1
      this.position++
      return first - 1
    }
    const length = short ? this.int16() : this.int32()
    return length < 0 ? -1 : length
  }

  /** Reads an array length, or -1 for null, and checks that the frame can hold that many elements of `elementBytes`. */
  count(flexible: boolean, elementBytes: number): number {
    const count = this.length(flexible, false)
    if (count > 0) {
      if (count * elementBytes > this.end - this.position)
        throw new DecodeError(`array of ${count} elements, but only ${this.remaining} bytes remain`)
      this.#elements -= count
      if (this.#elements < 0) throw new DecodeError('too many array elements in one message')
    }
    return count
  }

  /** Reads a string. As in Kafka, invalid UTF-8 becomes U+FFFD. */
  string(flexible: boolean, nullable?: false): string
  string(flexible: boolean, nullable: boolean): string | null
  string(flexible: boolean, nullable = false): string | null {
    const length = this.length(flexible, true)
    if (length < 0 && !nullable) throw this.unexpectedNull()
    if (length < 0) return null
    const position = this.#take(length)
    // Passing undefined selects UTF-8, and saves Node.js from looking up the encoding by name.
    return this.bytes.toString(undefined, position, position + length)
  }

  /** Reads length-prefixed bytes as a view into the frame. */
  sized(flexible: boolean): Buffer {
    const bytes = this.nullableSized(flexible)
    if (bytes === null) throw this.unexpectedNull()
    return bytes
  }

  nullableSized(flexible: boolean): Buffer | null {
    const length = this.length(flexible, false)
    if (length < 0) return null
    const position = this.#take(length)
    return viewOf(this.bytes, position, position + length)
  }

  skip(length: number): void {
    this.#take(length)
  }

  /** Skips a section of tagged fields. */
  skipTags(): void {
    if (this.bytes[this.position] === 0) return void this.position++
    for (let left = this.uvarint(); left > 0; left--) {
      this.uvarint()
      this.skip(this.uvarint())
    }
  }

  /** Reads the size of a tagged field and returns where it ends. */
  tagEnd(tag: number): number {
    const size = this.uvarint()
    if (size > this.remaining) throw new DecodeError(`tag ${tag} has ${size} bytes, but only ${this.remaining} remain`)
    return this.position + size
  }

  /** The error for a tagged field that does not match its size. */
  badTag(tag: number): DecodeError {
    return new DecodeError(`tag ${tag} does not match its size`)
  }

  /** The error for null in a field that is not nullable. */
  unexpectedNull(): DecodeError {
    return new DecodeError(`unexpected null before ${this.position}`)
  }
}
