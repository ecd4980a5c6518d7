/** Tails topics across node failures, and delivers each committed record exactly once. */
import type { Cluster } from '../../../client/cluster.ts'
import { decodedBatch, type FetchedBatch, type RecordChunk } from '../../../client/consumer/fetched-batches.ts'
import { readBatches } from '../../../client/consumer/ranges.ts'
import { ClientError } from '../../../client/errors.ts'
import { partitionKey } from '../../../client/topic-partition.ts'
import type { Millis, Offset } from '../../../common/ids.ts'
import { nextOffset } from '../../../common/record-batch.ts'
import { placeName } from '../core/application/observation.ts'
import { delay } from '../../../io/delay.ts'

/** How long reading the remaining records may take. */
const reachMs: Millis = 90_000

/** The offset at which reading a partition starts. */
export interface Beginning {
  readonly topic: string
  readonly partition: number
  readonly offset: Offset
}

/** Tails a set of partitions. It needs a dedicated client, as `readBatches` explains. */
export class Follower {
  readonly #cluster: Cluster
  readonly #positions: Map<string, Beginning>
  readonly #onBatch: (batch: FetchedBatch, chunk: RecordChunk) => void | Promise<void>
  readonly #onError: (error: unknown) => void
  readonly #stopped = new AbortController()

  constructor(
    cluster: Cluster,
    startPositions: readonly Beginning[],
    onBatch: (batch: FetchedBatch, chunk: RecordChunk) => void | Promise<void>,
    onError: (error: unknown) => void,
  ) {
    this.#cluster = cluster
    this.#positions = new Map(startPositions.map((position) => [partitionKey(position), position]))
    this.#onBatch = onBatch
    this.#onError = onError
  }

  /** Returns the next offset to read. */
  positionOf(topicPartition: { readonly topic: string; readonly partition: number }): Offset {
    return this.#positions.get(partitionKey(topicPartition))?.offset ?? 0
  }

  /** Waits until these offsets are read, or `signal` is aborted. They are keyed by `placeName`. Throws ClientError. */
  async reach(ends: ReadonlyMap<string, Offset>, signal: AbortSignal): Promise<void> {
    const { clock } = this.#cluster.deps
    for (const deadline = clock.monotonic() + reachMs; !signal.aborted; await delay(clock, 20)) {
      const behind = [...this.#positions.values()].find((at) => at.offset < (ends.get(placeName(at)) ?? 0))
      if (behind === undefined) return
      if (clock.monotonic() > deadline)
        throw new ClientError('timeout', `Cannot read ${placeName(behind)} to its end, so the run has no verdict.`)
    }
  }

  /** Reads until `stop` is called. */
  async run(): Promise<void> {
    while (!this.#stopped.signal.aborted) {
      try {
        await this.#read()
      } catch (error) {
        this.#onError(error)
        await delay(this.#cluster.deps.clock, 200)
      }
    }
  }

  stop(): void {
    this.#stopped.abort()
  }

  async #read(): Promise<void> {
    const ranges = [...this.#positions.values()].map((position) => ({
      ...position,
      from: position.offset,
      to: Infinity,
    }))
    for await (const batch of readBatches(this.#cluster, ranges, true, this.#stopped.signal, 'readCommitted')) {
      await this.#onBatch(batch, await decodedBatch(batch))
      const { topic, partition } = batch
      this.#positions.set(partitionKey(batch), { topic, partition, offset: nextOffset(batch.bytes) })
    }
  }
}
