/** A partition for transaction histories, with the real producer state of a log but without the log itself. */
import { lastStableOffset } from '../../../lib/node/broker/transactions/last-stable-offset.ts'
import type { Markers } from '../../../lib/node/broker/transactions/types.ts'
import { assert } from '../../../lib/common/assert.ts'
import type { ErrorName } from '../../../lib/common/errors.ts'
import type { LeaderEpoch, NodeId, Offset, ProducerId, TopicId } from '../../../lib/common/ids.ts'
import type { Logger } from '../../../lib/common/deps.ts'
import * as recordBatch from '../../../lib/common/record-batch.ts'
import { buildMarker, type TransactionOutcome } from '../../../lib/common/transaction-marker.ts'
import { emptyImage, type MetadataImage } from '../../../lib/node/metadata/image.ts'
import { buildBatch } from '../../../lib/protocol/records/batch-builder.ts'
import { ProducerStates } from '../../../storage/state/producer-states.ts'
import { TransactionIndex } from '../../../storage/state/transaction-index.ts'
import { settledPartition } from '../metadata/plain-records.ts'

/** One transaction as its producer sees it, and how it has ended in each partition. */
export interface Written {
  readonly ended: Map<number, TransactionOutcome | undefined>
  told: TransactionOutcome | undefined
}

/** A partition that takes part in transactions. */
export class TransactionPartition {
  readonly producers = new ProducerStates()
  readonly transactions = new TransactionIndex()
  readonly logStartOffset = 0
  /** The open transaction of each producer, and its first offset. */
  readonly #open = new Map<ProducerId, { readonly transaction: Written; readonly firstOffset: Offset }>()
  #endOffset = 0
  #lastStable = 0

  /** Writes the first record of a transaction to which the partition has been added. */
  write(producerId: ProducerId, producerEpoch: number, transaction: Written): void {
    const options = { producerId, producerEpoch, baseSequence: -1, transactional: true }
    const batch = buildBatch([{ key: null, value: null, timestamp: 0 }], options)
    assert(this.producers.check(batch).kind === 'next', 'a producer can write to a partition of its transaction')
    const open = this.#open.get(producerId)
    assert(open === undefined || open.transaction === transaction, 'the previous transaction has ended')
    if (open === undefined) this.#open.set(producerId, { transaction, firstOffset: this.#endOffset })
    this.#append(batch)
  }

  end(markers: Markers, index: number): ErrorName {
    const verdict = this.producers.checkMarker(markers, markers.transactionVersion)
    if (verdict !== 'next')
      return verdict === 'staleEpoch' ? 'INVALID_PRODUCER_EPOCH' : 'TRANSACTION_COORDINATOR_FENCED'
    const open = this.#open.get(markers.producerId)
    // Until the marker is replicated, the transaction may still be open for the next leader.
    this.#append(buildMarker(markers, 0))
    this.#open.delete(markers.producerId)
    if (open === undefined) return 'NONE'
    open.transaction.ended.set(index, markers.outcome)
    const aborted = this.transactions.abortedBetween(open.firstOffset, this.#endOffset)
    const isSkipped = aborted.some(({ firstOffset }) => firstOffset === open.firstOffset)
    assert(isSkipped === (markers.outcome === 'abort'), 'consumers skip what was aborted, and nothing else')
    return 'NONE'
  }

  /** Appends a batch, and treats the previous record as replicated. */
  #append(batch: Buffer): void {
    const highWatermark = this.#endOffset
    recordBatch.setBaseOffset(batch, highWatermark)
    this.#endOffset = recordBatch.nextOffset(batch)
    const ended = this.producers.update(batch)
    if (ended !== undefined) this.transactions.add(batch, ended, this.producers.firstOpenOffset)
    this.transactions.replicated(highWatermark)
    const lastStable = lastStableOffset(this, highWatermark)
    assert(lastStable >= this.#lastStable, 'the last stable offset never decreases')
    for (const { firstOffset } of this.#open.values())
      assert(lastStable <= firstOffset, 'open transactions are not read')
    this.#lastStable = lastStable
  }
}

/** The leader of a partition. */
export interface Leadership {
  readonly leader: NodeId
  readonly leaderEpoch: LeaderEpoch
}

/** Metadata with one topic, whose partitions have these leaders. */
export function imageWith(topicId: TopicId, leaders: readonly Leadership[]): MetadataImage {
  const partitions = leaders.map(({ leader, leaderEpoch }, index) => ({
    ...settledPartition,
    partition: index,
    replicas: [leader],
    isr: [leader],
    leader,
    leaderEpoch,
    partitionEpoch: 0,
  }))
  return { ...emptyImage, topicsById: new Map([[topicId, { topicId, name: 't', partitions }]]) }
}

const ignore = (): void => undefined

/** A logger that writes nothing. */
export const quietLogger: Logger = {
  debug: ignore,
  info: ignore,
  warn: ignore,
  error: ignore,
  fatal: ignore,
  child: () => quietLogger,
}
