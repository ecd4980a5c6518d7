/** Collects records into batches of the target, and commits them in one transaction with the progress. */
import type { NewOffset } from '../../client/admin/group-offsets.ts'
import { TransactionalWriter } from '../../client/producer/position-writer.ts'
import type { BatchingProducer } from '../../client/producer/producer.ts'
import type { Millis } from '../../common/ids.ts'
import { BatchBuilder } from '../../protocol/records/batch-builder.ts'
import { codecName } from '../../protocol/records/codecs.ts'
import { exit, Failure } from '../common/failure.ts'
import { copyGroup, type CopyJob, findTopics } from './job.ts'
import type { RangeReader } from './range-reader.ts'
import { type CopyHeader, nextDigest, offsetsOf, type StoredCopy, type TargetProgress } from './stored-copy.ts'

/** The memory for the batches that are being filled, and for those that are being sent. */
const openBytes = 16 << 20
const sentBytes = 16 << 20
const maxBatchBytes = 512 << 10
const minBatchBytes = 4 << 10
const transactionTimeoutMs: Millis = 60_000

/** The transactions of a copy. A later run fences them. All methods throw KafkaError and Failure. */
export class CopyTransactions {
  readonly #job: CopyJob
  readonly #writer: TransactionalWriter
  #producer: BatchingProducer | undefined
  /** The committed metadata by partition, so that a commit can leave out the partitions that have not changed. */
  #committed = new Map<string, string | undefined>()

  constructor(job: CopyJob) {
    this.#job = job
    this.#writer = new TransactionalWriter(job.cluster, copyGroup(job), copyGroup(job), {
      timeoutMs: transactionTimeoutMs,
      retryMs: job.timeoutMs,
      deliveryTimeoutMs: job.timeoutMs,
      waitsForProgress: true,
      maxBufferedBytes: sentBytes,
      maxRequestBytes: 8 * maxBatchBytes,
    })
  }

  /** Fences every earlier run, and ends the transaction that it has left open. */
  async takeOver(): Promise<void> {
    await this.producer()
    await this.abort()
  }

  /** Returns the producer of the open transaction, and begins one if necessary. */
  async producer(): Promise<BatchingProducer> {
    return (this.#producer ??= await this.#writer.begin())
  }

  async commitOffsets(offsets: readonly NewOffset[]): Promise<void> {
    await this.producer()
    await this.#writer.commit(offsets)
    this.#producer = undefined
  }

  /** Commits the records that were sent, together with the progress. */
  async commit(stored: StoredCopy): Promise<void> {
    // The progress has the end offsets only after all batches are acknowledged.
    await this.#producer?.flush()
    await requireSameTopics(this.#job, stored.header)
    const keyOf = ({ topic, partition }: NewOffset): string => `${topic}/${partition}`
    const offsets = offsetsOf(this.#job, stored)
    const changed = offsets.filter((offset) => this.#committed.get(keyOf(offset)) !== offset.metadata)
    if (changed.length > 0) await this.commitOffsets(changed)
    this.#committed = new Map(offsets.map((offset) => [keyOf(offset), offset.metadata]))
  }

  /** Aborts the open transaction. Does not throw. */
  async abort(): Promise<void> {
    this.#producer = undefined
    await this.#writer.abort()
  }
}

/** Throws Failure if a topic was replaced. Fetch and Produce would not notice that, because they use names. */
export async function requireSameTopics(job: CopyJob, { sourceId, targetId }: CopyHeader): Promise<void> {
  const { source, target } = await findTopics(job)
  const changed = source?.id !== sourceId ? job.source : target?.id !== targetId ? job.target : undefined
  if (changed !== undefined)
    throw new Failure(exit.conflict, `topic "${changed}" was deleted during the copy.`, { resource: changed })
}

interface OpenBatch {
  readonly builder: BatchBuilder
  codec: number
}

/** The open batches of the target's partitions. */
export class TargetBatches {
  readonly #topic: string
  readonly #transactions: CopyTransactions
  readonly #targets: readonly TargetProgress[]
  readonly #batchBytes: number
  readonly #open: (OpenBatch | undefined)[]

  /** A batch with several records stays below `limitBytes`, which is the final `max.message.bytes` of the target. */
  constructor(job: CopyJob, transactions: CopyTransactions, { targets }: StoredCopy, limitBytes: number) {
    this.#topic = job.target
    this.#transactions = transactions
    this.#targets = targets
    const share = Math.max(minBatchBytes, Math.floor(openBytes / targets.length))
    this.#batchBytes = Math.min(maxBatchBytes, share, limitBytes)
    this.#open = targets.map(() => undefined)
  }

  /** Adds the current record of a reader. Returns a promise, which the caller must await, if a batch was full. */
  add(partition: number, record: RangeReader): Promise<void> | undefined {
    const { section, start, end, timestamp } = record
    const batch = (this.#open[partition] ??= { builder: new BatchBuilder(this.#batchBytes), codec: 0 })
    if (batch.builder.appendEncoded(section, start, end, timestamp, this.#batchBytes) < 0)
      return this.#send(partition).then(() => this.add(partition, record))
    batch.codec ||= record.codec
    const progress = this.#targets[partition] as TargetProgress
    progress.records++
    progress.digest = nextDigest(progress.digest, record.fingerprint())
    // An oversized record must not stay in memory in every partition.
    return batch.builder.sizeBytes >= this.#batchBytes ? this.#send(partition) : undefined
  }

  async sendAll(): Promise<void> {
    for (const partition of this.#open.keys()) await this.#send(partition)
  }

  async #send(partition: number): Promise<void> {
    const batch = this.#open[partition]
    if (batch === undefined) return
    this.#open[partition] = undefined
    const { builder } = batch
    const progress = this.#targets[partition] as TargetProgress
    const build: BatchBuilder['build'] = (options) => builder.build({ ...options, codec: codecName(batch.codec) })
    const producer = await this.#transactions.producer()
    await producer.appendBatch(
      { topic: this.#topic, partition },
      { count: builder.count, sizeBytes: builder.sizeBytes, build },
      (_, count, baseOffset) => (progress.end = Math.max(progress.end, baseOffset + count)),
    )
  }
}
