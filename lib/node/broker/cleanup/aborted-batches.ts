/** Determines which batches of a log belong to aborted transactions. */
import type { Offset, ProducerId } from '../../../common/ids.ts'
import * as recordBatch from '../../../common/record-batch.ts'
import { addTo } from '../../../common/lists.ts'
import type { PartitionLog } from '../../../../storage/types.ts'

type Aborted = ReturnType<PartitionLog['transactions']['abortedBetween']>[number]

/**
 * A snapshot of the aborted transactions in a range of offsets. It stays valid while compaction removes some of them
 * from the log's own index.
 */
export class AbortedBatches {
  /** The aborted transactions of each producer, ordered by marker offset. */
  readonly #byProducer = new Map<ProducerId, Aborted[]>()

  constructor({ transactions, logStartOffset }: PartitionLog, to: Offset, from: Offset = logStartOffset) {
    for (const transaction of transactions.abortedBetween(from, to))
      addTo(this.#byProducer, transaction.producerId, transaction)
  }

  has(batch: Buffer): boolean {
    if (this.#byProducer.size === 0 || !recordBatch.isTransactional(batch)) return false
    const transactions = this.#byProducer.get(recordBatch.producerId(batch)) ?? []
    const offset = recordBatch.baseOffset(batch)
    // Find the producer's first aborted transaction that ends after this batch.
    let [low, high] = [0, transactions.length]
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((transactions[middle] as Aborted).lastOffset > offset) high = middle
      else low = middle + 1
    }
    return (transactions[low]?.firstOffset ?? Infinity) <= recordBatch.lastOffset(batch)
  }
}
