/** A consumer instance of the REST Proxy API, which a client creates and then polls with successive requests. */
import { throwError } from '../../../client/admin/changes.ts'
import { commitOffsets, fetchOffsets } from '../../../client/admin/group-offsets.ts'
import type { AssignedPartition } from '../../../client/consumer/assigned-partitions.ts'
import type { RecordChunk } from '../../../client/consumer/fetched-batches.ts'
import { GroupConsumer } from '../../../client/consumer/group-consumer.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { GroupCoordinator } from '../../../client/group-coordinator.ts'
import type { NamedPartition } from '../../../client/topic-partition.ts'
import type { Millis, Offset } from '../../../common/ids.ts'
import { delay } from '../../../io/delay.ts'
import { httpClientId, type Kafka, timeoutMs } from '../kafka.ts'
import { RestFailure } from './failure.ts'
import { type Format, recordText } from './formats.ts'
import { ReaderMemory } from '../records/reader-memory.ts'

/** The options that a consumer is created with. */
export interface RestConsumerOptions {
  readonly groupId: string
  readonly format: Format
  readonly offsetReset: 'earliest' | 'latest' | 'none'
  readonly autoCommit: boolean
  readonly maxWaitMs: Millis
}

const autoCommitMs: Millis = 5000
const assignmentCheckMs: Millis = 5

/** A consumer instance. The caller must close it. */
export class RestConsumer {
  readonly options: RestConsumerOptions
  readonly #kafka: Kafka
  #cluster: Cluster | undefined
  #memory: ReaderMemory | undefined
  #deliveredBytes = 0
  #consumer: GroupConsumer | undefined
  #topics: readonly string[] = []
  #partitions: readonly NamedPartition[] | undefined
  #next: Promise<void> | undefined
  /** The current chunk, of which `#taken` records have been delivered. `#held` is its partition. */
  #chunk: RecordChunk | undefined
  #taken = 0
  #held: AssignedPartition | undefined
  #failure: Error | undefined
  /** Time of the last request. */
  usedAt: Millis

  constructor(kafka: Kafka, options: RestConsumerOptions) {
    this.#kafka = kafka
    this.options = options
    this.usedAt = kafka.deps.clock.monotonic()
  }

  get topics(): readonly string[] {
    return this.#topics
  }

  get assignment(): readonly NamedPartition[] {
    return this.#consumer?.assignment ?? []
  }

  /** Joins the group. `pattern` is a regular expression for topic names. Throws RestFailure. */
  async subscribe(topics: readonly string[], pattern: string | undefined): Promise<void> {
    if (this.#partitions !== undefined)
      throw new RestFailure(409, 40903, 'Illegal state: Subscription to topics and partitions are mutually exclusive')
    await this.unsubscribe()
    this.#topics = topics
    this.#open('newest', topics, pattern)
  }

  async unsubscribe(): Promise<void> {
    const [consumer, cluster] = [this.#consumer, this.#cluster]
    this.#consumer = undefined
    this.#memory?.close()
    this.#topics = []
    this.#partitions = undefined
    this.#chunk = undefined
    this.#next = undefined
    this.#failure = undefined
    try {
      await consumer?.close()
    } finally {
      cluster?.close()
    }
  }

  /** Reads these partitions without joining the group. Throws RestFailure. */
  async assign(partitions: readonly NamedPartition[]): Promise<void> {
    if (this.#topics.length > 0)
      throw new RestFailure(409, 40903, 'Illegal state: Subscription to topics and partitions are mutually exclusive')
    if (this.#partitions === undefined) this.#open('manual', [], undefined)
    this.#partitions = partitions
    this.#consumer?.assign(partitions)
    // Wait for the assignment to take effect, because the client's next request may be a seek.
    const { clock } = this.#kafka.deps
    const deadline = clock.monotonic() + timeoutMs
    while (this.assignment.length < partitions.length && clock.monotonic() < deadline)
      await delay(clock, assignmentCheckMs)
  }

  /** Moves the consumer to these offsets. Throws RestFailure. */
  seek(positions: readonly (NamedPartition & { readonly offset: Offset })[]): void {
    for (const { topic, partition, offset } of positions) {
      if (!this.assignment.some((assigned) => assigned.topic === topic && assigned.partition === partition))
        throw new RestFailure(409, 40903, `Illegal state: No current assignment for partition ${topic}-${partition}`)
      if (this.#chunk?.topic === topic && this.#chunk.partition === partition) this.#chunk = undefined
      this.#consumer?.seek({ topic, partition }, offset)
    }
  }

  /** Returns the buffered records as JSON strings, or waits up to `waitMs` for the first ones to arrive. */
  async records(maxBytes: number, waitMs: Millis): Promise<readonly string[]> {
    const consumer = this.#consumer
    if (consumer === undefined)
      throw new RestFailure(
        409,
        40903,
        'Illegal state: Consumer is not subscribed to any topics or assigned any partitions',
      )
    const { clock } = this.#kafka.deps
    const deadline = clock.monotonic() + Math.min(waitMs, this.options.maxWaitMs)
    const texts: string[] = []
    let bytes = 0
    // Stop if another request has closed the consumer, which would otherwise make this a busy loop.
    while (consumer === this.#consumer) {
      if (this.#failure !== undefined) throw this.#failure
      for (let record = this.#peek(); record !== undefined; record = this.#peek()) {
        const text = recordText(this.#chunk?.topic ?? '', this.#chunk?.partition ?? 0, record, this.options.format)
        if (texts.length > 0 && bytes + text.length > maxBytes) return texts
        texts.push(text)
        bytes += text.length
        this.#deliveredBytes += text.length
        this.#take(consumer, record.offset)
      }
      const leftMs = deadline - clock.monotonic()
      if (texts.length > 0 || leftMs <= 0) return texts
      this.#next ??= this.#receive(consumer)
      await new Promise<void>((resolve) => {
        const timer = clock.after(leftMs, resolve)
        void this.#next?.then(() => {
          timer.cancel()
          resolve()
        })
      })
    }
    return texts
  }

  /** Commits these offsets, or by default the offsets of all delivered records. */
  async commit(
    offsets: readonly (NamedPartition & { readonly offset: Offset; readonly metadata?: string })[] | undefined,
  ) {
    if (offsets === undefined) return this.#consumer?.commit()
    if (this.#consumer !== undefined && this.#partitions === undefined) return this.#consumer.commitOffsets(offsets)
    throwError(await commitOffsets(this.#coordinator(), offsets, timeoutMs))
  }

  committed(partitions: readonly NamedPartition[]) {
    return fetchOffsets(this.#coordinator(), partitions, timeoutMs)
  }

  close(): Promise<void> {
    return this.unsubscribe()
  }

  #coordinator(): GroupCoordinator {
    return new GroupCoordinator(this.#kafka.cluster, this.options.groupId)
  }

  #open(protocol: 'newest' | 'manual', topics: readonly string[], topicRegex: string | undefined): void {
    const { groupId, offsetReset, autoCommit } = this.options
    const client = { progress: () => this.#deliveredBytes, evict: () => this.#discardRecords() }
    this.#memory = new ReaderMemory(this.#kafka.memory, this.#kafka.deps.clock, client)
    this.#cluster = this.#kafka.connect(httpClientId, this.#memory)
    this.#consumer = new GroupConsumer(this.#cluster, {
      groupId,
      topics,
      protocol,
      offsetReset,
      commits: autoCommit ? 'automatic' : 'manual',
      autoCommitMs: autoCommit ? autoCommitMs : undefined,
      ...(topicRegex === undefined ? {} : { topicRegex }),
    })
  }

  /** Frees the memory of a client that is not polling. Its next request fetches the same records again. */
  #discardRecords(): void {
    const next = this.#peek()
    if (this.#chunk !== undefined && next !== undefined) this.#consumer?.seek(this.#chunk, next.offset)
    this.#chunk = undefined
    this.#memory?.discard()
  }

  /** Fetches a chunk and releases it immediately, so that a client that never polls again cannot block a rebalance. */
  async #receive(consumer: GroupConsumer): Promise<void> {
    try {
      const chunk = await consumer.next()
      if (consumer !== this.#consumer) return
      this.#chunk = chunk
      this.#taken = 0
      this.#held = consumer.processing
      consumer.release()
      if (chunk?.records.length === 0) consumer.markProcessed(chunk.topic, chunk.partition, chunk.nextOffset)
    } catch (error) {
      if (consumer === this.#consumer) this.#failure = error instanceof Error ? error : new Error(String(error))
    } finally {
      if (consumer === this.#consumer) this.#next = undefined
    }
  }

  #peek() {
    const next = this.#chunk?.records[this.#taken]
    // Do not deliver records of a partition that was revoked, or records that were truncated from the log.
    return next !== undefined && this.#held?.isRevoked === false && next.offset < this.#held.end ? next : undefined
  }

  #take(consumer: GroupConsumer, offset: Offset): void {
    if (this.#chunk === undefined) return
    const { topic, partition, records, nextOffset } = this.#chunk
    this.#taken++
    consumer.markProcessed(topic, partition, this.#taken === records.length ? nextOffset : offset + 1)
  }
}
