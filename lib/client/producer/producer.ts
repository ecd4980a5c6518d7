/**
 * Collects records into one batch per partition, which is sent when it is full or `lingerMs` old. Memory is bounded:
 * `append` returns a promise while too much is buffered. Idempotent by default, so that retries do not store records
 * twice.
 */
import type { Millis, Offset } from '../../common/ids.ts'
import type { Timer } from '../../common/deps.ts'
import type { RecordInput } from '../../protocol/records/batch-builder.ts'
import type { CodecName } from '../../protocol/records/codecs.ts'
import {
  addBatch,
  type Batch,
  type BatchContent,
  type BatchOutcome,
  type BatchQueue,
  closeBatch,
  type Delivery,
  newQueue,
  type OpenBatch,
  openBatch,
  type Waiter,
} from './batch-queue.ts'
import { BatchSender } from './batch-sender.ts'
import type { Cluster, TopicInfo } from '../cluster.ts'
import { ResponseError, ClientError } from '../errors.ts'
import type { NamedPartition } from '../topic-partition.ts'
import { Partitioner } from './partitioner.ts'
import type { SenderTransaction } from './sender-options.ts'
import { TopicLookup } from './topic-lookup.ts'

export interface ProducerRecord extends RecordInput {
  /** Defaults to the hash of the key, or to the sticky partition if there is no key. */
  readonly partition?: number
}

/** The compression codec for batches. */
export type Compression = CodecName

/** Producer settings. See `defaultProducerOptions` for the defaults. */
export interface ProducerOptions {
  /** Required acknowledgements: 0 for none, 1 for the leader, or -1 for all in-sync replicas. */
  readonly acks: 0 | 1 | -1
  /** Ignored unless acks is -1. */
  readonly idempotent: boolean
  readonly codec: Compression
  /** The compression level for gzip and zstd, or undefined for the codec's default. */
  readonly codecLevel: number | undefined
  /** The maximum size of a batch before compression. A larger record gets its own batch. */
  readonly batchBytes: number
  readonly lingerMs: Millis
  /** When more than this many bytes are buffered, `append` returns a promise to apply backpressure. */
  readonly maxBufferedBytes: number
  readonly maxRequestBytes: number
  /** Maximum number of in-flight requests per broker. With idempotence, a partition has at most 5 batches in flight. */
  readonly maxInFlight: number
  /** Timeout from `append` to the acknowledgement, including retries and the metadata lookup. */
  readonly deliveryTimeoutMs: Millis
  /** Restarts the delivery timeout with each acknowledged batch, so that a slow cluster does not cause failures. */
  readonly waitsForProgress: boolean
  /** Called when a broker throttles this client because of a quota. */
  readonly onThrottle: (ms: Millis) => void
  readonly requestTimeoutMs: Millis
  /** Extra time for the response, since the broker itself times out after `requestTimeoutMs`. */
  readonly responseGraceMs: Millis
  /** Called for every batch when it is acknowledged or fails. */
  readonly onOutcome: (outcome: BatchOutcome) => void
  /** The transaction to send in, if any. It requires idempotence. */
  readonly transaction: SenderTransaction | undefined
}

/** The defaults, tuned for high throughput at low latency. */
export const defaultProducerOptions: ProducerOptions = {
  acks: -1,
  idempotent: true,
  codec: 'none',
  codecLevel: undefined,
  batchBytes: 256 * 1024,
  lingerMs: 5,
  maxBufferedBytes: 32 * 1024 * 1024,
  maxRequestBytes: 1024 * 1024,
  maxInFlight: 5,
  deliveryTimeoutMs: 120_000,
  waitsForProgress: false,
  onThrottle: () => {},
  requestTimeoutMs: 30_000,
  responseGraceMs: 5000,
  onOutcome: () => {},
  transaction: undefined,
}

/**
 * The default batch size with acks=0, which is Kafka's default. Without a response, the producer would never learn that
 * a larger batch has exceeded the limit of its topic.
 */
const unacknowledgedBatchBytes = 16 * 1024

/** A batching producer. Call `flush` before the process exits, or buffered records are lost. */
export class BatchingProducer {
  readonly #cluster: Cluster
  readonly #options: ProducerOptions
  readonly #queues = new Set<BatchQueue>()
  readonly #byTopic = new Map<string, BatchQueue[]>()
  readonly #topics: TopicLookup
  readonly #partitioner: Partitioner
  readonly #sender: BatchSender
  #bufferedBytes = 0
  #deletedTopicCount = 0
  /** Number of batches that have been neither acknowledged nor failed. */
  #unfinished = 0
  #lingering: Timer | undefined
  #isDrainScheduled = false
  #waitingForMemory: (() => void)[] = []
  #waitingForFlush: (() => void)[] = []

  constructor(cluster: Cluster, options: Partial<ProducerOptions> = {}) {
    this.#cluster = cluster
    const merged = { ...defaultProducerOptions, ...options }
    const { batchBytes = merged.acks === 0 ? unacknowledgedBatchBytes : merged.batchBytes } = options
    this.#options = {
      ...merged,
      idempotent: merged.idempotent && merged.acks === -1,
      batchBytes: Math.min(batchBytes, merged.maxRequestBytes),
    }
    this.#topics = new TopicLookup(cluster, Math.min(merged.deliveryTimeoutMs, merged.requestTimeoutMs))
    this.#partitioner = new Partitioner(cluster.deps.random)
    this.#sender = new BatchSender(
      cluster,
      {
        ...this.#options,
        onOutcome: (outcome) => this.#finished(outcome),
        onSplit: (batch, pieces) => this.#split(batch, pieces),
        closeBatch: (queue) => this.#close(queue),
      },
      this.#queues,
    )
  }

  /**
   * Adds a record to a batch; `onOutcome` reports the result. Returns a promise if the buffer is full or the topic's
   * metadata is not known yet, and the caller must await it before appending more. The promise can reject with
   * ResponseError, for example for an unknown topic, or with ClientError.
   */
  append(topic: string, record: ProducerRecord): Promise<void> | undefined {
    const info = this.#topics.known(topic)
    if (info === undefined) return this.#appendUnknown(topic, record)
    this.#add(topic, info, record).isObserved = false
    return this.#bufferedBytes > this.#options.maxBufferedBytes ? this.#waitForMemory() : undefined
  }

  /** Resolves once the record is acknowledged. Throws ResponseError and ClientError. */
  async send(topic: string, record: ProducerRecord): Promise<Delivery> {
    const cached = this.#topics.known(topic)
    const mustWait = cached === undefined || this.#bufferedBytes > this.#options.maxBufferedBytes
    const deadline = mustWait ? this.#deadline() : undefined
    const info = cached ?? (await this.#topics.find(topic))
    if (this.#bufferedBytes > this.#options.maxBufferedBytes) await this.#waitForMemory()
    const timestamp = record.timestamp ?? this.#cluster.deps.clock.now()
    const batch = this.#add(topic, info, record, timestamp, deadline)
    return new Promise((resolve, reject) => {
      waitFor(batch, batch.builder.count - 1, 1, (outcome, { first }) => {
        if (outcome.error === undefined) resolve(deliveryOf(outcome, first, timestamp))
        else reject(outcome.error)
      })
    })
  }

  /**
   * Resolves with the deliveries in input order once all records are acknowledged. Throws the first error, in which
   * case some of the other records may have been written.
   */
  async sendAll(topic: string, records: readonly ProducerRecord[]): Promise<Delivery[]> {
    const deadline = this.#deadline()
    const info = this.#topics.known(topic) ?? (await this.#topics.find(topic))
    const deliveries: Delivery[] = []
    const batches: Promise<void>[] = []
    const now = this.#cluster.deps.clock.now()
    for (let next = 0; next < records.length;) {
      if (this.#bufferedBytes > this.#options.maxBufferedBytes) await this.#waitForMemory()
      // This loop does not yield, so the records that it adds to one batch get consecutive offsets.
      const parts = new Map<Batch, { readonly first: number; readonly indexes: number[] }>()
      do {
        const record = records[next] as ProducerRecord
        const batch = this.#add(topic, info, record, record.timestamp ?? now, deadline)
        const part = parts.get(batch)
        if (part === undefined) parts.set(batch, { first: batch.builder.count - 1, indexes: [next] })
        else part.indexes.push(next)
      } while (++next < records.length && this.#bufferedBytes <= this.#options.maxBufferedBytes)
      for (const [batch, { first, indexes }] of parts) {
        const done = new Promise<void>((resolve, reject) => {
          let remaining = indexes.length
          waitFor(batch, first, remaining, (outcome, piece) => {
            indexes.slice(piece.skipped, piece.skipped + piece.count).forEach((recordIndex, index) => {
              deliveries[recordIndex] = deliveryOf(outcome, piece.first + index, records[recordIndex]?.timestamp ?? now)
            })
            remaining -= piece.count
            if (outcome.error !== undefined) reject(outcome.error)
            else if (remaining === 0) resolve()
          })
        })
        // A batch may fail while later records still wait for memory.
        done.catch(() => undefined)
        batches.push(done)
      }
    }
    await Promise.all(batches)
    return deliveries
  }

  /**
   * Adds a prebuilt batch, and resolves as soon as the buffer has space. `stored` is later called with the index, count
   * and base offset of the stored records, several times if the batch was split. Throws the same errors as `append`.
   */
  async appendBatch(
    { topic, partition }: NamedPartition,
    content: BatchContent,
    stored: (first: number, count: number, baseOffset: Offset) => void,
  ): Promise<void> {
    const info = this.#topics.known(topic) ?? (await this.#topics.find(topic))
    const now = this.#cluster.deps.clock.monotonic()
    const batch = addBatch(this.#queue(topic, info, partition), content, now, this.#deadline())
    batch.isObserved = false
    waitFor(batch, 0, content.count, ({ error, baseOffset }, { skipped, count }) => {
      if (error === undefined) stored(skipped, count, baseOffset)
    })
    this.#unfinished++
    this.#bufferedBytes += content.sizeBytes
    this.#drainSoon()
    if (this.#bufferedBytes > this.#options.maxBufferedBytes) await this.#waitForMemory()
  }

  /** Sends all batches now; resolves once each is acknowledged or has failed. */
  async flush(): Promise<void> {
    if (this.#unfinished === 0) return
    for (const queue of this.#queues) closeBatch(queue)
    const flushed = new Promise<void>((resolve) => this.#waitingForFlush.push(resolve))
    this.#sender.drain()
    await flushed
  }

  /** Fails all unsent batches, and resolves once nothing is in flight. The producer cannot be used afterwards. */
  async discard(): Promise<void> {
    this.#sender.stop(new ClientError('stopped', 'The transaction was aborted.'))
    await this.flush()
  }

  async #appendUnknown(topic: string, record: ProducerRecord): Promise<void> {
    const deadline = this.#deadline()
    this.#add(topic, await this.#topics.find(topic), record, undefined, deadline).isObserved = false
  }

  /** Returns the delivery deadline for a record that is appended now. */
  #deadline(): Millis {
    return this.#cluster.deps.clock.monotonic() + this.#options.deliveryTimeoutMs
  }

  #waitForMemory(): Promise<void> {
    return new Promise((resolve) => this.#waitingForMemory.push(resolve))
  }

  #add(
    topic: string,
    info: TopicInfo,
    record: ProducerRecord,
    timestamp = record.timestamp ?? this.#cluster.deps.clock.now(),
    deadline?: Millis,
  ): Batch {
    const queue = this.#queue(topic, info, record.partition ?? this.#partitioner.partition(info, record.key))
    const batch = queue.open ?? this.#open(queue, deadline)
    const before = batch.builder.sizeBytes
    const limitBytes = Math.min(this.#options.batchBytes, queue.limitBytes)
    let index
    try {
      index = batch.builder.append(record, timestamp, limitBytes)
    } catch (error) {
      // The record is invalid, and an empty batch can never be sent.
      if (batch.builder.count === 0) this.#dropEmpty(queue)
      throw error
    }
    const size = batch.builder.sizeBytes
    this.#bufferedBytes += size - before
    if (index < 0 || size >= limitBytes) {
      this.#close(queue)
      this.#drainSoon()
    }
    // A record that does not fit starts a new batch, possibly in the next sticky partition.
    return index < 0 ? this.#add(topic, info, record, timestamp, deadline) : batch
  }

  #queue(topic: string, info: TopicInfo, partition: number): BatchQueue {
    const queue = this.#queuesOf(topic, info)[partition]
    if (queue !== undefined) return queue
    throw new ResponseError('UNKNOWN_TOPIC_OR_PARTITION', '', `Topic "${topic}" has no partition ${partition}.`)
  }

  #queuesOf(topic: string, info: TopicInfo): BatchQueue[] {
    let queues = this.#byTopic.get(topic)
    if (queues === undefined) this.#byTopic.set(topic, (queues = []))
    while (queues.length < info.partitions.length) {
      const queue = newQueue(topic, queues.length)
      queues.push(queue)
      this.#queues.add(queue)
    }
    return queues
  }

  #open(queue: BatchQueue, deadline = this.#deadline()): OpenBatch {
    const batch = openBatch(queue, this.#cluster.deps.clock.monotonic(), deadline)
    this.#unfinished++
    this.#bufferedBytes += batch.builder.sizeBytes
    const { lingerMs } = this.#options
    batch.isDue = lingerMs === 0
    if (batch.isDue) this.#drainSoon()
    else this.#linger(lingerMs)
    return batch
  }

  #dropEmpty(queue: BatchQueue): void {
    this.#bufferedBytes -= queue.open?.builder.sizeBytes ?? 0
    this.#unfinished--
    queue.open = undefined
  }

  #close(queue: BatchQueue): void {
    closeBatch(queue)
    const info = this.#cluster.knownTopic(queue.topic)
    if (info !== undefined) this.#partitioner.batchClosed(info, queue.partition)
  }

  /** Schedules a single drain for all records that are appended in the current tick. */
  #drainSoon(): void {
    if (this.#isDrainScheduled) return
    this.#isDrainScheduled = true
    queueMicrotask(() => {
      this.#isDrainScheduled = false
      this.#sender.drain()
    })
  }

  #linger(ms: Millis): void {
    this.#lingering ??= this.#cluster.deps.clock.after(ms, () => {
      this.#lingering = undefined
      const now = this.#cluster.deps.clock.monotonic()
      let next = Infinity
      for (const queue of this.#queues) {
        if (queue.open === undefined) continue
        const due = queue.open.openedAt + this.#options.lingerMs
        if (due > now) next = Math.min(next, due)
        else queue.open.isDue = true
      }
      if (next < Infinity) this.#linger(next - now)
      this.#sender.drain()
    })
  }

  #split(batch: Batch, pieces: readonly Batch[]): void {
    this.#unfinished += pieces.length - 1
    this.#bufferedBytes += pieces.reduce((sum, { builder }) => sum + builder.sizeBytes, 0) - batch.builder.sizeBytes
  }

  /** Drops the empty queues of deleted topics. A transaction keeps them, because it cannot choose a new epoch. */
  #forgetDeletedTopics(): void {
    const { count } = this.#cluster.deletedTopics
    if (count === this.#deletedTopicCount || this.#options.transaction !== undefined) return
    this.#deletedTopicCount = count
    for (const [topic, queues] of this.#byTopic) {
      if (this.#cluster.knownTopic(topic) !== undefined || !queues.every(isEmpty)) continue
      this.#byTopic.delete(topic)
      this.#partitioner.forget(topic)
      for (const queue of queues) {
        this.#queues.delete(queue)
        this.#sender.forget(queue)
      }
    }
  }

  #finished(outcome: BatchOutcome): void {
    // A failure may be reported while the sender is building a request, when its identity must not change.
    if (outcome.error === undefined) this.#forgetDeletedTopics()
    this.#bufferedBytes -= outcome.bytes
    this.#unfinished--
    this.#options.onOutcome(outcome)
    if (this.#bufferedBytes <= this.#options.maxBufferedBytes)
      for (const resume of this.#waitingForMemory.splice(0)) resume()
    if (this.#unfinished === 0) for (const resume of this.#waitingForFlush.splice(0)) resume()
  }
}

function isEmpty({ open, ready, inFlight }: BatchQueue): boolean {
  return open === undefined && ready.length + inFlight.length === 0
}

function waitFor(batch: Batch, first: number, count: number, done: Waiter['done']): void {
  batch.waiters.push({ first, count, skipped: 0, done })
}

function deliveryOf({ topic, partition, baseOffset, logAppendTime }: BatchOutcome, index: number, timestamp: number) {
  const offset = baseOffset < 0 ? -1 : baseOffset + index
  return { topic, partition, offset, timestamp: logAppendTime < 0 ? timestamp : logAppendTime }
}
