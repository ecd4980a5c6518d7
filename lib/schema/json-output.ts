/** Writes JSON text directly as bytes, which lets decoders avoid creating objects and strings. */
import { ValueError } from './errors.ts'
import type { TypedScalar } from '../values/record-value.ts'

const slabBytes = 64 * 1024
/** The maximum size of one decoded value. Avro can describe an array of billions of nulls in a few bytes. */
const maxValueBytes = 64 * 1024 * 1024
const quote = 0x22

/** JSON text that is written for many values, such as the name of a field. */
export interface Fragment {
  /** The UTF-8 bytes in little-endian order, padded with zeros. */
  readonly words: readonly number[]
  readonly length: number
}

/** Prepares JSON text for `JsonOutput.fragment`. */
export function fragmentOf(text: string): Fragment {
  const length = Buffer.byteLength(text)
  const bytes = Buffer.from(`${text}\0\0\0`)
  return { length, words: Array.from({ length: Math.ceil(length / 4) }, (_, index) => bytes.readInt32LE(4 * index)) }
}

/** A buffer for one value at a time. Values share slabs, which are never overwritten. */
export class JsonOutput {
  #bytes = Buffer.allocUnsafe(0)
  #view = new DataView(new ArrayBuffer(0))
  #start = 0
  #at = 0
  /** The typed scalars of the current value, in ascending order. */
  typed: TypedScalar[] = []
  /** The name of the current value's Protobuf message. */
  message: string | undefined

  /** The size of the current value so far. */
  get length(): number {
    return this.#at - this.#start
  }

  /** Returns everything that was written since the last call. */
  take(): Buffer {
    const value = this.#bytes.subarray(this.#start, this.#at)
    this.#start = this.#at
    this.typed = []
    this.message = undefined
    return value
  }

  /** Discards an incomplete value. */
  discard(): void {
    this.#at = this.#start
    this.typed = []
    this.message = undefined
  }

  /** Declares the type of the scalar that is written next. */
  mark(type: TypedScalar['type']): void {
    this.typed.push({ at: this.length, type })
  }

  byte(code: number): void {
    this.#reserve(1)
    this.#bytes[this.#at++] = code
  }

  /** Writes a fragment four bytes at a time. For short text, that is faster than a call into the runtime. */
  fragment({ words, length }: Fragment): void {
    this.#reserve(length + 3)
    const view = this.#view
    const at = this.#at
    for (let index = 0; index < words.length; index++) view.setInt32(at + 4 * index, words[index] as number, true)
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

  /** Writes a floating-point number. JSON has no numbers for NaN and the infinities, so they become strings. */
  number(value: number): void {
    if (!Number.isFinite(value)) this.mark('number')
    // Most numbers, such as prices, have few decimal places, and are written faster as two integers.
    const magnitude = Math.abs(value)
    const scaled = Math.round(magnitude * 1e4)
    if (magnitude >= 1e9 || scaled / 1e4 !== magnitude) return this.ascii(numberText(value))
    if (value < 0 || Object.is(value, -0)) this.byte(0x2d)
    const whole = Math.floor(magnitude)
    this.integer(whole)
    let fraction = (scaled - whole * 1e4) | 0
    let places = 4
    if (fraction === 0) return
    for (; fraction % 10 === 0; places--) fraction = (fraction / 10) | 0
    this.byte(0x2e)
    this.digits(fraction, places)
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
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
    this.#start = 0
    this.#at = used
  }
}

function numberText(value: number): string {
  if (!Number.isFinite(value)) return `"${value}"`
  // Without the exponent, readers that keep large integers exact would take the number for an integer.
  return Math.abs(value) > Number.MAX_SAFE_INTEGER ? value.toExponential() : String(value)
}
