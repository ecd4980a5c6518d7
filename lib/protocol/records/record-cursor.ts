/**
 * Iterates over the records of a batch without allocating an object for each, because brokers inspect every produced
 * record and compaction visits every record twice. A record consists of: varint length, int8 attributes, varlong
 * timestamp delta, varint offset delta, varint key length (-1 for null) and key, varint value length and value, varint
 * header count, and a length-prefixed key and value for each header.
 */
import { baseTimestamp, isLogAppendTime, maxTimestamp, readHeader } from '../../common/record-batch.ts'
import type { Offset, Timestamp } from '../../common/ids.ts'
import { DecodeError } from '../reader.ts'

export interface RecordHeader {
  readonly key: string
  readonly value: Buffer | null
}

/** One byte each for the attributes, the two deltas, the two lengths and the header count. */
const minRecordBytes = 6

/** A cursor whose fields describe the current record. Positions are relative to the records section. */
export class RecordCursor {
  readonly #bytes: Buffer
  readonly #batch: Buffer
  readonly #baseOffset: Offset
  #remaining: number
  #at = 0

  /** The number of records according to the batch's header. */
  readonly count: number
  /** Index in the batch. */
  index = -1
  /** The byte range of the record, including its length prefix. `end` is exclusive. */
  start = 0
  end = 0
  /** Where the timestamp delta starts, after the attributes. */
  timestampAt = 0
  /** Where the offset delta starts. */
  offsetAt = 0
  timestampDelta = 0
  /** The offset delta, which equals `index` unless compaction has removed records. */
  offsetDelta = 0
  keyAt = 0
  /** The length of the key, or -1 if it is null. */
  keyLength = -1
  valueAt = 0
  /** The length of the value, or -1 for a tombstone. */
  valueLength = -1

  /** `section` is the result of `recordsSection` for `batch`. */
  constructor(batch: Buffer, section: Buffer) {
    this.#bytes = section
    this.#batch = batch
    const header = readHeader(batch)
    this.#baseOffset = header.baseOffset
    this.#remaining = this.count = header.recordCount
  }

  /** Advances to the next record, or returns false after the last one. Throws DecodeError. */
  next(): boolean {
    if (this.#remaining <= 0) return false
    this.#remaining--
    this.index++
    this.start = this.#at = this.end
    const length = this.#varint()
    if (length < minRecordBytes || length > this.#bytes.length - this.#at) throw this.#malformed()
    this.end = this.#at + length
    this.timestampAt = ++this.#at
    this.timestampDelta = this.#varlong()
    this.offsetAt = this.#at
    this.offsetDelta = this.#varint()
    this.keyLength = this.#varint()
    this.keyAt = this.#at
    if (this.keyLength > 0) this.#at += this.keyLength
    this.valueLength = this.#varint()
    this.valueAt = this.#at
    if (this.valueLength > 0) this.#at += this.valueLength
    // The header count must follow the value.
    if (this.#at >= this.end) throw this.#malformed()
    return true
  }

  get offset(): Offset {
    return this.#baseOffset + this.offsetDelta
  }

  get timestamp(): Timestamp {
    return isLogAppendTime(this.#batch) ? maxTimestamp(this.#batch) : baseTimestamp(this.#batch) + this.timestampDelta
  }

  /** The current record's key, as a view into the section. */
  get key(): Buffer | null {
    return this.#view(this.keyAt, this.keyLength)
  }

  /** The current record's value, as a view into the section. */
  get value(): Buffer | null {
    return this.#view(this.valueAt, this.valueLength)
  }

  /** Decodes the current record's headers. Their values are views into the section. Throws DecodeError. */
  headers(): readonly RecordHeader[] {
    const headers: RecordHeader[] = []
    const headersAt = this.#at
    for (let left = this.#headerCount(); left > 0; left--) {
      const keyLength = this.#varint()
      const keyAt = this.#skip(keyLength)
      const valueLength = this.#varint()
      const valueAt = this.#skip(valueLength)
      if (keyLength < 0) throw this.#malformed()
      const key = this.#bytes.toString('utf8', keyAt, keyAt + keyLength)
      headers.push({ key, value: this.#view(valueAt, valueLength) })
    }
    this.#at = headersAt
    return headers
  }

  /** Throws DecodeError unless the record ends where its headers do. */
  checkHeaders(): void {
    // Most records have no headers.
    if (this.#at + 1 === this.end && this.#bytes[this.#at] === 0) return
    for (let left = this.#headerCount(); left > 0; left--) {
      const keyLength = this.#varint()
      if (keyLength < 0) throw this.#malformed()
      this.#at += keyLength
      this.#skip(this.#varint())
    }
    if (this.#at !== this.end) throw this.#malformed()
  }

  #headerCount(): number {
    const count = this.#varint()
    // Every header takes at least two bytes.
    if (count < 0 || count > this.end - this.#at) throw this.#malformed()
    return count
  }

  #view(position: number, length: number): Buffer | null {
    return length < 0 ? null : this.#bytes.subarray(position, position + length)
  }

  /** Skips `length` bytes (none for null), and returns their start position. */
  #skip(length: number): number {
    const position = this.#at
    if (length > 0) this.#at += length
    return position
  }

  #malformed(): DecodeError {
    return new DecodeError(`malformed record at index ${this.index} of the batch at offset ${this.#baseOffset}`)
  }

  /** Reads a zigzag varint of at most 5 bytes. */
  #varint(): number {
    const bytes = this.#bytes
    let byte = bytes[this.#at++]
    if (byte === undefined) throw this.#malformed()
    if (byte < 0x80) return (byte >>> 1) ^ -(byte & 1)
    let value = byte & 0x7f
    for (let shift = 7; shift < 35; shift += 7) {
      byte = bytes[this.#at++]
      if (byte === undefined) break
      value |= (byte & 0x7f) << shift
      if (byte < 0x80) return (value >>> 1) ^ -(value & 1)
    }
    throw this.#malformed()
  }

  /** Reads a zigzag varlong of at most 10 bytes. Values beyond 2^53 are rounded. */
  #varlong(): number {
    const bytes = this.#bytes
    let low = 0
    for (let shift = 0; shift < 28; shift += 7) {
      const byte = bytes[this.#at++]
      if (byte === undefined) throw this.#malformed()
      low |= (byte & 0x7f) << shift
      if (byte < 0x80) return (low >>> 1) ^ -(low & 1)
    }
    return this.#longVarlong(low)
  }

  #longVarlong(low: number): number {
    let high = 0
    let scale = 1
    for (let i = 0; i < 6; i++) {
      const byte = this.#bytes[this.#at++]
      if (byte === undefined) break
      high += (byte & 0x7f) * scale
      scale *= 128
      if (byte < 0x80) {
        const half = high * 134217728 + (low >>> 1)
        return (low & 1) === 0 ? half : -half - 1
      }
    }
    throw this.#malformed()
  }
}
