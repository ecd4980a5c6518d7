/** Writes JSON text directly as bytes, which lets decoders avoid creating objects and strings. */
import { ValueError } from './errors.ts'

const slabBytes = 64 * 1024
/** The maximum size of one decoded value. Avro can describe an array of billions of nulls in a few bytes. */
const maxValueBytes = 64 * 1024 * 1024
const quote = 0x22

/** A buffer for one value at a time. Values share slabs, which are never overwritten. */
export class JsonOutput {
  #bytes = Buffer.allocUnsafe(0)
  #start = 0
  #at = 0

  /** The size of the current value so far. */
  get length(): number {
    return this.#at - this.#start
  }

  /** Returns everything that was written since the last call. */
  take(): Buffer {
    const value = this.#bytes.subarray(this.#start, this.#at)
    this.#start = this.#at
    return value
  }

  /** Discards an incomplete value. */
  discard(): void {
    this.#at = this.#start
  }

  byte(code: number): void {
    this.#reserve(1)
    this.#bytes[this.#at++] = code
  }

  /** Writes bytes that already are JSON text. */
  raw(text: Uint8Array): void {
    const { length } = text
    this.#reserve(length)
    const bytes = this.#bytes
    const at = this.#at
    // A loop is faster than a call into the runtime for short text.
    if (length > 32) bytes.set(text, at)
    else for (let index = 0; index < length; index++) bytes[at + index] = text[index] as number
    this.#at = at + length
  }

  /** Writes short ASCII text. */
  ascii(text: string): void {
    this.#reserve(text.length)
    const bytes = this.#bytes
    const at = this.#at
    for (let index = 0; index < text.length; index++) bytes[at + index] = text.charCodeAt(index)
    this.#at = at + text.length
  }

  /** Writes JSON text. */
  text(text: string): void {
    this.#reserve(Buffer.byteLength(text))
    this.#at += this.#bytes.write(text, this.#at)
  }

  /** Writes a safe integer. */
  integer(value: number): void {
    if (value < 0) {
      this.byte(0x2d)
      return this.integer(-value)
    }
    if (value >= 1e9) {
      const low = value % 1e9
      this.integer((value - low) / 1e9)
      return this.digits(low, 9)
    }
    let width = 1
    for (let limit = 10; limit <= value; limit *= 10) width++
    this.digits(value, width)
  }

  /** Writes a non-negative 31-bit integer with leading zeros. */
  digits(value: number, width: number): void {
    this.#reserve(width)
    const bytes = this.#bytes
    const start = this.#at
    for (let at = start + width - 1, rest = value | 0; at >= start; at--) {
      const next = (rest / 10) | 0
      bytes[at] = 0x30 + rest - next * 10
      rest = next
    }
    this.#at = start + width
  }

  /** Writes UTF-8 text as a JSON string. */
  string(source: Buffer, start: number, end: number): void {
    this.#reserve(end - start + 2)
    const bytes = this.#bytes
    let at = this.#at
    bytes[at++] = quote
    for (let index = start; index < end; index++) {
      const code = source[index] as number
      if (code < 0x20 || code > 0x7e || code === quote || code === 0x5c)
        return this.text(JSON.stringify(source.toString('utf8', start, end)))
      bytes[at++] = code
    }
    bytes[at++] = quote
    this.#at = at
  }

  #reserve(count: number): void {
    if (this.#at + count > this.#bytes.length) this.#grow(count)
  }

  #grow(count: number): void {
    const used = this.#at - this.#start
    if (used + count > maxValueBytes) throw new ValueError(`The decoded value is larger than ${maxValueBytes} bytes.`)
    const bytes = Buffer.allocUnsafe(Math.min(maxValueBytes, Math.max(slabBytes, 2 * (used + count))))
    this.#bytes.copy(bytes, 0, this.#start, this.#at)
    this.#bytes = bytes
    this.#start = 0
    this.#at = used
  }
}
