/** Tracks the chunks that the application is processing. A partition cannot be revoked until its chunk is finished. */
import type { AssignedPartition } from './assigned-partitions.ts'
import { type NamedPartition, partitionKey } from '../topic-partition.ts'
import type { ConsumedRecord, RecordChunk } from './fetched-batches.ts'

/** A chunk that the application is processing, possibly concurrently with chunks of other partitions. */
export class InFlightChunk {
  readonly chunk: RecordChunk
  readonly held: AssignedPartition
  /** Set when the application seeks in the partition, which invalidates the rest of the chunk. */
  isDropped = false

  constructor(chunk: RecordChunk, held: AssignedPartition) {
    this.chunk = chunk
    this.held = held
  }

  /**
   * Yields the records to deliver, and stops if the partition is revoked or paused. Each record is marked as processed
   * when the next one is requested.
   */
  *records(): Generator<ConsumedRecord, void> {
    const { chunk } = this
    for (const record of chunk.records) {
      if (!this.#mayDeliver(record.offset)) return
      yield record
      this.#advance(record.offset + 1)
    }
    this.#advance(chunk.nextOffset)
  }

  #mayDeliver(offset: number): boolean {
    const { isRevoked, isPaused, end } = this.held
    return !this.isDropped && !isRevoked && !isPaused && offset < end
  }

  #advance(offset: number): void {
    if (!this.isDropped) this.held.position = Math.min(offset, this.held.end)
  }
}

/** All chunks that are currently in flight. */
export class InFlightChunks {
  /** The chunk last returned by `next`. */
  last: RecordChunk | undefined
  /**
   * The chunks from `nextConcurrent`, at most one per partition. An entry stays even if its partition is lost, so that
   * later records are not delivered before the chunk is finished.
   */
  readonly concurrent = new Map<string, InFlightChunk>()
  #onChange: (() => void)[] = []

  /** Whether a concurrent chunk belongs to a partition that is being revoked or was lost. */
  get hasRevoked(): boolean {
    for (const { held } of this.concurrent.values()) if (held.isRevoked) return true
    return false
  }

  includes(partition: NamedPartition): boolean {
    const key = partitionKey(partition)
    return this.concurrent.has(key) || (this.last !== undefined && partitionKey(this.last) === key)
  }

  /** Resolves when the application finishes a chunk or loses its partitions. */
  change(): Promise<void> {
    return new Promise((resolve) => void this.#onChange.push(resolve))
  }

  changed(): void {
    for (const resolve of this.#onChange.splice(0)) resolve()
  }
}
