/** Buffers fetched batches until the application takes them. */
import type { Offset } from '../../common/ids.ts'
import { baseOffset } from '../../common/record-batch.ts'
import { type NamedPartition, partitionKey } from '../topic-partition.ts'
import type { FetchedBatch } from './fetched-batches.ts'

/** Number of bytes to deliver from one partition before moving on to the next. */
const turnBytes = 1 << 20

/** The batches of a partition. */
class PartitionQueue {
  #batches: FetchedBatch[] = []
  #takenCount = 0
  bytes = 0
  /** Bytes taken during this partition's current turn. */
  takenBytes = 0

  /** The next batch. A queue in the buffer is never empty. */
  get first(): FetchedBatch {
    return this.#batches[this.#takenCount] as FetchedBatch
  }

  get all(): readonly FetchedBatch[] {
    return this.#batches.slice(this.#takenCount)
  }

  add(batch: FetchedBatch): void {
    this.#batches.push(batch)
    this.bytes += batch.bytes.length
  }

  takeFirst(): void {
    const { length } = this.first.bytes
    this.bytes -= length
    this.takenBytes += length
    this.#takenCount++
    // Release consumed batches periodically, because the queue never drains while the application lags.
    if (2 * this.#takenCount < this.#batches.length) return
    this.#batches = this.#batches.slice(this.#takenCount)
    this.#takenCount = 0
  }
}

/** Delivers partitions in round-robin order, so that no partition is starved. */
export class FetchBuffer {
  /** Queues keyed by partition, in round-robin order. */
  readonly #queues = new Map<string, PartitionQueue>()
  #bytes = 0

  get bytes(): number {
    return this.#bytes
  }

  bytesOf(partition: NamedPartition): number {
    return this.#queues.get(partitionKey(partition))?.bytes ?? 0
  }

  add(batch: FetchedBatch): void {
    const key = partitionKey(batch)
    let queue = this.#queues.get(key)
    if (queue === undefined) this.#queues.set(key, (queue = new PartitionQueue()))
    queue.add(batch)
    this.#bytes += batch.bytes.length
  }

  /** Returns the next batch from a partition that `isWanted` accepts, without removing it. */
  first(isWanted?: (partition: NamedPartition) => boolean): FetchedBatch | undefined {
    for (const { first } of this.#queues.values()) if (isWanted === undefined || isWanted(first)) return first
    return undefined
  }

  /** Removes the first batch of a partition. */
  take(partition: NamedPartition): void {
    const key = partitionKey(partition)
    const queue = this.#queues.get(key) as PartitionQueue
    this.#bytes -= queue.first.bytes.length
    queue.takeFirst()
    if (queue.bytes > 0 && queue.takenBytes < turnBytes) return
    this.#queues.delete(key)
    queue.takenBytes = 0
    if (queue.bytes > 0) this.#queues.set(key, queue)
  }

  /** Removes and returns all batches of a partition. */
  takeAll(partition: NamedPartition): readonly FetchedBatch[] {
    const batches = this.#queues.get(partitionKey(partition))?.all ?? []
    this.drop(partition)
    return batches
  }

  /** Returns the first buffered offset of a partition, or undefined if nothing is buffered. */
  startOf(partition: NamedPartition): Offset | undefined {
    const first = this.#queues.get(partitionKey(partition))?.first
    return first === undefined ? undefined : Math.max(first.from, baseOffset(first.bytes))
  }

  drop(partition: NamedPartition): void {
    this.#bytes -= this.bytesOf(partition)
    this.#queues.delete(partitionKey(partition))
  }
}
