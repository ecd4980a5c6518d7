/**
 * Buffers output records in serialized form until the next commit. Record objects would live long enough for V8 to
 * promote them to the old generation, and collecting them would cost much memory and more CPU time than the program
 * itself.
 */
import { writeKey } from '../../../common/key-text.ts'
import type { OutputRecord } from './types.ts'

/** The fields that consecutive records usually share, and that are therefore stored only once. */
type Destination = Pick<OutputRecord, 'topic' | 'partition' | 'headers'>

/** Size of an entry's header: destination index, timestamp, key length and value length. A length of -1 means null. */
const fixedBytes = 4 + 8 + 4 + 4

const firstBytes = 16 << 10

/** An append-only buffer of records. Iteration returns them in the order in which they were pushed. */
export class Outbox implements Iterable<OutputRecord> {
  #bytes = Buffer.alloc(0)
  readonly #destinations: Destination[] = []
  /** The number of buffer bytes in use. */
  #end = 0

  /** The size of the buffered records. Passing this value to `truncate` later undoes subsequent pushes. */
  get sizeBytes(): number {
    return this.#end
  }

  push(record: OutputRecord): void {
    const { key, value, timestamp } = record
    const keyRoom = typeof key === 'string' ? 3 * key.length : (key?.length ?? 0)
    const start = this.#end
    this.#reserve(fixedBytes + keyRoom + (value?.length ?? 0))
    const bytes = this.#bytes
    const keyAt = start + fixedBytes
    let keyLength = -1
    if (typeof key === 'string') keyLength = writeKey(key, bytes, keyAt)
    else if (key !== null) {
      bytes.set(key, keyAt)
      keyLength = key.length
    }
    const valueAt = keyAt + Math.max(0, keyLength)
    if (value !== null) bytes.set(value, valueAt)
    bytes.writeInt32LE(this.#destinationOf(record), start)
    bytes.writeDoubleLE(timestamp, start + 4)
    bytes.writeInt32LE(keyLength, start + 12)
    bytes.writeInt32LE(value?.length ?? -1, start + 16)
    this.#end = valueAt + (value?.length ?? 0)
  }

  /** Removes the records that were pushed since the outbox had the given size. */
  truncate(sizeBytes: number): void {
    this.#end = sizeBytes
  }

  /** Yields the records. Their keys and values are views into the buffer, not copies. */
  *[Symbol.iterator](): Generator<OutputRecord, void> {
    const bytes = this.#bytes
    for (let position = 0; position < this.#end;) {
      const destination = this.#destinations[bytes.readInt32LE(position)] as Destination
      const timestamp = bytes.readDoubleLE(position + 4)
      const [keyLength, valueLength] = [bytes.readInt32LE(position + 12), bytes.readInt32LE(position + 16)]
      const keyAt = position + fixedBytes
      const valueAt = keyAt + Math.max(0, keyLength)
      position = valueAt + Math.max(0, valueLength)
      const key = keyLength < 0 ? null : bytes.subarray(keyAt, valueAt)
      const value = valueLength < 0 ? null : bytes.subarray(valueAt, position)
      yield {
        topic: destination.topic,
        partition: destination.partition,
        key,
        value,
        timestamp,
        headers: destination.headers,
      }
    }
  }

  #destinationOf({ topic, partition, headers }: OutputRecord): number {
    const last = this.#destinations.at(-1)
    if (last?.topic !== topic || last.partition !== partition || last.headers !== headers)
      this.#destinations.push({ topic, partition, headers })
    return this.#destinations.length - 1
  }

  #reserve(count: number): void {
    if (this.#end + count <= this.#bytes.length) return
    const larger = Buffer.allocUnsafe(Math.max(firstBytes, 2 * this.#bytes.length, this.#end + count))
    this.#bytes.copy(larger, 0, 0, this.#end)
    this.#bytes = larger
  }
}
