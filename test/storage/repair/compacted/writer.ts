/** Builds the batches of a compacted, transactional partition, and knows what a consumer must find in it. */
import * as recordBatch from '../../../../lib/common/record-batch.ts'
import { buildMarker, type TransactionOutcome } from '../../../../lib/common/transaction-marker.ts'
import { buildBatch } from '../../../../lib/protocol/records/batch-builder.ts'

/** A key with its value, or with null for a tombstone. */
export type Entry = readonly [key: string, value: string | null]

export class Writer {
  now = 1_700_000_000_000
  leaderEpoch = 0
  endOffset = 0
  /** The offsets at which batches end. */
  readonly ends: number[] = []
  /** The next sequence number of each producer. */
  readonly sequences = new Map<number, number>()
  /** The offsets of the records of each open transaction. */
  readonly open = new Map<number, readonly number[]>()
  readonly #records = new Map<number, Entry>()

  /** Builds the next batch. With a producer, the batch is transactional. */
  data(entries: readonly Entry[], producerId?: number): Buffer {
    const baseSequence = this.sequences.get(producerId) ?? 0
    const batch = buildBatch(
      entries.map(([key, value]) => ({
        key: Buffer.from(key),
        value: value === null ? null : Buffer.from(value),
        timestamp: this.now,
      })),
      producerId === undefined ? {} : { producerId, producerEpoch: 0, baseSequence, transactional: true },
    )
    const offsets = entries.map((_, i) => this.endOffset + i)
    for (const [i, entry] of entries.entries()) this.#records.set(offsets[i], entry)
    if (producerId !== undefined) {
      this.sequences.set(producerId, baseSequence + entries.length)
      this.open.set(producerId, [...(this.open.get(producerId) ?? []), ...offsets])
    }
    return this.#place(batch)
  }

  marker(producerId: number, outcome: TransactionOutcome): Buffer {
    if (outcome === 'abort') for (const offset of this.open.get(producerId)) this.#records.delete(offset)
    this.open.delete(producerId)
    return this.#place(buildMarker({ producerId, producerEpoch: 0, coordinatorEpoch: 0, outcome }, this.now))
  }

  #place(batch: Buffer): Buffer {
    recordBatch.setBaseOffset(batch, this.endOffset)
    recordBatch.setPartitionLeaderEpoch(batch, this.leaderEpoch)
    this.endOffset = recordBatch.nextOffset(batch)
    this.ends.push(this.endOffset)
    return batch
  }

  /** Returns the expected `Replica.view` of a complete log. */
  view(logStartOffset: number) {
    const pending = new Set([...this.open.values()].flat())
    const visible = [...this.#records].filter(([offset]) => offset >= logStartOffset && !pending.has(offset))
    const table = [...new Map(visible.map(([, entry]) => entry))].filter(([, value]) => value !== null)
    return { table: Object.fromEntries(table), open: [...this.open.keys()].sort() }
  }
}
