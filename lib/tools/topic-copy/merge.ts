/**
 * Merges the partitions of the source by timestamp. The target then keeps the order in time on which retention, lookups
 * by time and windows depend, and the records that a group has not read yet are close to its end.
 */
import type { Range } from '../../client/consumer/ranges.ts'
import type { CopyJob } from './job.ts'
import { maxFetchBytes, RangeReader } from './range-reader.ts'

/** The memory for the responses of all readers. Each reader has one response, and fetches the next. */
const readBytes = 24 << 20
const minFetchBytes = 64 << 10

/** Returns the records of several partitions. Each partition keeps its own order, whatever its timestamps are. */
export class Merge {
  readonly readers: readonly RangeReader[]
  /** A binary heap of the readers that have a current record. */
  #heap: RangeReader[] = []

  constructor(job: CopyJob, ranges: readonly Range[]) {
    const fetchBytes = Math.min(maxFetchBytes, Math.max(minFetchBytes, Math.floor(readBytes / 2 / ranges.length)))
    this.readers = ranges.map((range) => new RangeReader(job, range, fetchBytes))
  }

  /** The reader with the next record, or undefined at the end. */
  get first(): RangeReader | undefined {
    return this.#heap[0]
  }

  /** Fetches the first record of every partition. Throws KafkaError. */
  async open(): Promise<void> {
    const hasRecord = await Promise.all(this.readers.map((reader) => reader.fill()))
    this.#heap = this.readers.filter((_, index) => hasRecord[index]).sort((a, b) => a.timestamp - b.timestamp)
  }

  /** Moves past the first record. Returns a promise, which the caller must await, if that needs a fetch. */
  advance(): Promise<void> | undefined {
    const first = this.#heap[0] as RangeReader
    if (!first.next()) return this.#refill(first)
    this.#sink(first)
    return undefined
  }

  async #refill(first: RangeReader): Promise<void> {
    if (await first.fill()) return this.#sink(first)
    const last = this.#heap.pop() as RangeReader
    if (last !== first) this.#sink(last)
  }

  /** Replaces the root of the heap, and moves the reader down to its place. */
  #sink(reader: RangeReader): void {
    const heap = this.#heap
    let at = 0
    for (let child = 1; child < heap.length; child = 2 * at + 1) {
      let earliest = heap[child] as RangeReader
      const right = heap[child + 1]
      if (right !== undefined && right.timestamp < earliest.timestamp) {
        earliest = right
        child++
      }
      if (reader.timestamp <= earliest.timestamp) break
      heap[at] = earliest
      at = child
    }
    heap[at] = reader
  }
}
