/** Moves the remaining records from the source to the partitions that their keys have in the target. */
import type { Range } from '../../client/consumer/ranges.ts'
import type { Millis } from '../../common/ids.ts'
import { plural } from '../../common/quantities.ts'
import { exit, Failure } from '../common/failure.ts'
import { configValue } from './held-configs.ts'
import type { CopyJob } from './job.ts'
import { splitAtIncrease } from './key-order.ts'
import { Merge } from './merge.ts'
import { MovedKeys } from './moved-keys.ts'
import { type KeyEvidence, keyHash, type Partitioner } from './partitioners.ts'
import type { CopyPlan } from './plan.ts'
import { offsetsIn, type RangeReader, stopIfInterrupted } from './range-reader.ts'
import type { SourceProgress, StoredCopy } from './stored-copy.ts'
import { type CopyTransactions, TargetBatches } from './target-writer.ts'

/** The duration of a transaction, which limits the work that a kill undoes. */
const stepMs: Millis = 1000
/** Each partition of a merge has at least one batch in memory, so a larger topic needs several merges. */
const mergedPartitions = 100

/** Returns the target partition of a record. Records without a hash stay together, so that they keep their order. */
export function targetPartition(hash: number, sourcePartition: number, partitions: number): number {
  return (hash < 0 ? sourcePartition : hash) % partitions
}

/** The transfer of one run. */
export class Transfer {
  records = 0
  /** The size of the keys, values and headers, without compression. */
  bytes = 0
  /** The number of offsets that the source deleted before they were copied. */
  deletedOffsets = 0
  readonly #job: CopyJob
  readonly #plan: CopyPlan
  readonly #stored: StoredCopy
  readonly #transactions: CopyTransactions
  readonly #batches: TargetBatches
  /** The partitioner of the source's producers. The user may have chosen another one for the target. */
  #sourcePartitioner: Partitioner
  /** The number of records that are not in the source partition of their key. */
  #strays = 0
  #moved: MovedKeys | undefined
  /** The number of records that follow a record of their key with a later timestamp, from another partition. */
  #reversed = 0

  constructor(job: CopyJob, plan: CopyPlan, stored: StoredCopy, transactions: CopyTransactions) {
    this.#job = job
    this.#plan = plan
    this.#stored = stored
    this.#transactions = transactions
    this.#sourcePartitioner = stored.header.partitioner
    const limit =
      stored.header.savedConfigs['max.message.bytes'] ?? configValue(plan.sourceConfigs, 'max.message.bytes')
    this.#batches = new TargetBatches(job, transactions, stored, Number(limit ?? Infinity))
  }

  /** Copies and commits the remaining ranges of the plan. Throws KafkaError and Failure. */
  async run({ verdict, grownWith }: KeyEvidence): Promise<void> {
    let ranges = this.#plan.remaining
    if (verdict === 'murmur2' || verdict === 'crc32') this.#sourcePartitioner = verdict
    if (grownWith.includes(this.#sourcePartitioner)) {
      const { older, newer } = await splitAtIncrease(this.#job, ranges, this.#sourcePartitioner)
      this.#moved = new MovedKeys()
      await this.#copyRanges(older)
      // An increase explains these records, and their keys have kept their order.
      this.#strays = 0
      ranges = newer
    }
    await this.#copyRanges(ranges)
    if (this.#reversed > 0)
      this.#job.onWarning(
        `the copy has put ${plural(this.#reversed, 'record')} after a record of the same key with a later timestamp, because the partitions of "${this.#job.source}" seem to have been increased. If a producer has chosen other partitions instead, those keys now end with an older value.`,
      )
    if (this.#strays === 0) return
    const order =
      this.#plan.whole.length > mergedPartitions
        ? `may have lost their order, because only ${mergedPartitions} partitions at a time are ordered by timestamp`
        : 'are ordered by their timestamps'
    this.#job.onWarning(
      `${this.#sourcePartitioner} does not explain the source partition of ${plural(this.#strays, 'record')}. Where a key is in several partitions of "${this.#job.source}", its records ${order}.`,
    )
  }

  async #copyRanges(ranges: readonly Range[]): Promise<void> {
    const unread = ranges.filter(({ from, to }) => from < to)
    for (let start = 0; start < unread.length; start += mergedPartitions) {
      const merge = new Merge(this.#job, unread.slice(start, start + mergedPartitions))
      await merge.open()
      do {
        await this.#step(merge)
        await this.#commit(merge)
      } while (merge.first !== undefined)
      for (const { deletedOffsets } of merge.readers) this.deletedOffsets += deletedOffsets
    }
  }

  /** Sends records for the duration of one transaction. */
  async #step(merge: Merge): Promise<void> {
    const { cluster, signal } = this.#job
    const deadline = cluster.deps.clock.monotonic() + stepMs
    for (let record = merge.first; record !== undefined; record = merge.first) {
      const sending = this.#add(record)
      if (sending !== undefined) await sending
      const fetching = merge.advance()
      if (fetching !== undefined) await fetching
      if ((sending ?? fetching) !== undefined && (signal.aborted || cluster.deps.clock.monotonic() >= deadline)) return
    }
  }

  #add(record: RangeReader): Promise<void> | undefined {
    const { key, range } = record
    if (!Number.isSafeInteger(record.timestamp))
      throw new Failure(
        exit.failed,
        `cannot copy offset ${record.offset} of ${range.topic}/${range.partition}: its timestamp is above 2^53 milliseconds.`,
      )
    const { partitioner } = this.#stored.header
    const hash = keyHash(partitioner, key)
    const sourceHash = partitioner === this.#sourcePartitioner ? hash : keyHash(this.#sourcePartitioner, key)
    if (sourceHash >= 0 && sourceHash % this.#plan.whole.length !== range.partition) {
      this.#strays++
      this.#moved?.add(sourceHash, key, record.timestamp)
    } else if (sourceHash >= 0 && this.#moved?.hasLater(sourceHash, key, record.timestamp) === true) this.#reversed++
    this.records++
    this.bytes += record.end - record.start
    return this.#batches.add(targetPartition(hash, range.partition, this.#job.partitions), record)
  }

  async #commit({ readers }: Merge): Promise<void> {
    const { sources } = this.#stored
    await this.#batches.sendAll()
    for (const { range, offset } of readers) (sources[range.partition] as SourceProgress).next = offset
    await this.#transactions.commit(this.#stored)
    const { remaining } = this.#plan
    const copied = remaining.map((range) => ({ ...range, to: sources[range.partition]?.next ?? range.from }))
    this.#job.onProgress('copying', offsetsIn(copied), offsetsIn(remaining))
    stopIfInterrupted(this.#job)
  }
}
