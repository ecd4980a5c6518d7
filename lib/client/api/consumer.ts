/** The public consumer. */
import { type Membership, noMember } from '../admin/group-offsets.ts'
import type { AssignedPartition } from '../consumer/assigned-partitions.ts'
import type { ConsumedRecord, RecordChunk } from '../consumer/fetched-batches.ts'
import { GroupConsumer } from '../consumer/group-consumer.ts'
import { PartitionOwnership } from '../consumer/partition-ownership.ts'
import { InvalidRecordError } from '../errors.ts'
import { checkPartitions, checkPosition, wrongArgument } from './check-arguments.ts'
import { checkOptions } from './check-options.ts'
import type { ConsumerOptions } from './consumer-options.ts'
import { consumerEngineOptions } from './engine-options.ts'
import { partitionKey } from '../topic-partition.ts'
import { warn } from '../../common/system-deps.ts'
import { ForEach } from './for-each.ts'
import { type EpochBefore, groupMetadataOf, offsetsToCommit, periodsOfBatches } from './group-metadata.ts'
import { Lifetime } from './lifetime.ts'
import { rawRecords, RecordDecoder } from './record-decoder.ts'
import { warningsFor } from './warnings.ts'
import { openCluster } from './open-cluster.ts'
import type {
  Committable,
  GroupMetadata,
  ConsumerBatch,
  ConsumerRecord,
  Position,
  TopicPartition,
  Truncation,
} from './records.ts'

/**
 * Consumes records with at-least-once delivery: `for await (const record of consumer)`. A record is considered
 * processed when the loop requests the next one. If the loop exits with `break` or an error, the next loop starts with
 * the same record. Close the consumer when you are done, or declare it with `await using`. By default, closing commits
 * its offsets and releases its partitions immediately.
 */
export class Consumer<Key = Buffer, Value = Buffer, Header = string>
  implements AsyncDisposable, AsyncIterable<ConsumerRecord<Key, Value, Header>>
{
  readonly #consumer: GroupConsumer
  readonly #lifetime: Lifetime
  readonly #signal: AbortSignal | undefined
  readonly #groupId: string
  readonly #decoder: RecordDecoder<Key, Value, Header>
  readonly #onInvalid: ConsumerOptions<Key, Value, Header>['onInvalid']
  /** Tracks the owned partitions for transactional commits. Undefined unless a group assigns the partitions. */
  readonly #ownership: PartitionOwnership | undefined
  /** The membership at the time of the last assignment, and the membership at the time partitions were last lost. */
  #assignedMembership = noMember
  #lostMembership = noMember
  /** Start offsets passed to `assign`, keyed by partition. */
  readonly #starts = new Map<string, number>()
  #chunk: RecordChunk | undefined
  /** The partition that the current chunk belongs to. */
  #held: AssignedPartition | undefined
  /** Number of processed records in the chunk. The next `#inFlight` records have been delivered to the application. */
  #processed = 0
  #inFlight = 0
  /**
   * Number of records in flight when the last loop exited. These records are redelivered unless `commit` is called
   * first.
   */
  #abandoned = 0
  #onIdle: (() => void) | undefined
  /** Whether a loop is waiting for records. */
  #isWaiting = false
  #forEach: ForEach | undefined

  /** Creates the consumer, and joins the group in the background if `groupId` and `topics` are set. */
  constructor(options: ConsumerOptions<Key, Value, Header>) {
    checkOptions(options)
    const { groupId = '', signal } = options
    const cluster = openCluster(options)
    this.#groupId = groupId
    this.#signal = signal
    this.#decoder = new RecordDecoder(options)
    this.#onInvalid = options.onInvalid
    const { onLost, onRevoked, onRetry = warningsFor(cluster.deps.clock) } = options
    const engineOptions = consumerEngineOptions(options)
    const ownership = engineOptions.protocol === 'manual' ? undefined : new PartitionOwnership(groupId)
    this.#ownership = ownership
    this.#consumer = new GroupConsumer(cluster, {
      ...engineOptions,
      onRetry,
      onRevoked: async (partitions) => {
        const notify = async (): Promise<void> => onRevoked?.(partitions)
        await (ownership?.revoke(partitions, this.#consumer.membership, notify) ?? notify())
      },
      onLost: async (partitions, { message }) => {
        ownership?.lost(partitions)
        this.#lostMembership = this.#assignedMembership
        if (options.onRetry === undefined) warn(message)
        await onLost?.(partitions)
      },
      groupId,
      onAssigned: async (partitions) => {
        ownership?.assigned(partitions)
        this.#assignedMembership = this.#consumer.membership ?? noMember
        this.#seekToStarts(partitions)
        await options.onAssigned?.(partitions)
      },
      ...(options.onTruncation && { onTruncation: (truncation) => this.#reportTruncation(truncation, options) }),
    })
    const end = async (): Promise<void> => {
      try {
        if (this.#forEach !== undefined) await this.#forEach.stop(cluster.deps.clock)
        await this.#consumer.close()
      } finally {
        cluster.close()
      }
    }
    this.#lifetime = new Lifetime(signal, end, () => this.#idle())
  }

  /** The partitions that are currently assigned to this consumer. */
  get assignment(): readonly TopicPartition[] {
    return this.#consumer.assignment
  }

  /** The group membership to pass to `Transaction.sendOffsets`. */
  get groupMetadata(): GroupMetadata {
    const membership = (): Membership => this.#consumer.membership ?? noMember
    // If the application copies the metadata, the copy has no link to this consumer. After partitions were lost, return
    // the old epoch, so that the coordinator rejects a commit that uses such a copy.
    const shown = this.#consumer.loss === undefined ? membership() : this.#lostMembership
    const source = { epochBefore: this.#epochBefore, ownership: this.#ownership, membership }
    return groupMetadataOf(this.#groupId, shown, source)
  }

  /**
   * Returns the leader epoch of the record before an offset. It prefers the epoch of the current chunk, because a
   * truncation may have removed that epoch from the epoch history.
   */
  readonly #epochBefore: EpochBefore = (partition, offset) => {
    const chunk = this.#isCurrent(partition) ? this.#chunk : undefined
    const first = chunk?.records[0]?.offset ?? Infinity
    if (chunk !== undefined && first < offset && offset <= chunk.nextOffset) return chunk.leaderEpoch
    return this.#consumer.epochBefore(partition, offset)
  };

  /** Iterates over records one at a time. Throws KafkaError, or InvalidRecordError if a codec fails. */
  [Symbol.asyncIterator](): AsyncIterator<ConsumerRecord<Key, Value, Header>, undefined> {
    return this.#iterator((chunk) => {
      const record = this.#decoder.decode(chunk, recordAt(chunk, this.#processed))
      this.#inFlight = 1
      this.#ownership?.delivered(chunk, record.offset, record.offset + 1)
      return record
    })
  }

  /**
   * Calls `work` for each record, processing up to `concurrency` partitions concurrently and each partition in order. A
   * record is considered processed when the promise returned by `work` resolves. Resolves when the consumer is closed.
   * If `work` throws, this method waits for the other in-flight handlers and rethrows the first error. The failed
   * record is the next one to be delivered from its partition.
   */
  async forEach(
    work: (record: ConsumerRecord<Key, Value, Header>) => unknown,
    { concurrency = 1 }: { readonly concurrency?: number } = {},
  ): Promise<void> {
    if (typeof work !== 'function') throw wrongArgument('work', 'a function', work, 'Call forEach((record) => …).')
    if (!(concurrency >= 1)) throw new RangeError(`concurrency must be at least 1, not ${concurrency}.`)
    this.#assertOneLoop()
    this.#markProcessed()
    const chunk = this.#chunk
    if (chunk !== undefined && this.#held !== undefined)
      this.seek({ topic: chunk.topic, partition: chunk.partition, nextOffset: this.#held.position })
    if (this.#signal?.aborted === true) return this.close()
    const run = new ForEach(
      this.#consumer,
      async (chunk, record) => {
        this.#ownership?.delivered(chunk, record.offset, record.offset + 1)
        let decoded
        try {
          decoded = this.#decoder.decode(chunk, record)
        } catch (error) {
          if (await this.#handleInvalid(error, chunk, record)) return
          throw error
        }
        await work(decoded)
      },
      this.#signal,
    )
    this.#forEach = run
    try {
      await this.#lifetime.during(() => run.run(concurrency))
    } finally {
      this.#forEach = undefined
    }
    // A caller of `close` receives its error directly. After an abort there is no such caller, so rethrow here.
    await this.close().catch((error: unknown) => {
      if (this.#signal?.aborted === true) throw error
    })
  }

  /**
   * Iterates over batches of records, each from one partition. A batch is considered processed when the loop requests
   * the next one.
   */
  batches(): AsyncIterable<ConsumerBatch<Key, Value, Header>> {
    const next = (chunk: RecordChunk): ConsumerBatch<Key, Value, Header> => {
      const { topic, partition, highWatermark } = chunk
      const records: ConsumerRecord<Key, Value, Header>[] = []
      for (const record of chunk.records.slice(this.#processed)) {
        try {
          records.push(this.#decoder.decode(chunk, record))
        } catch (error) {
          // Return the valid records first. The next batch starts with the invalid record.
          if (records.length === 0) throw error
          break
        }
      }
      this.#inFlight = records.length
      const nextOffset = this.#positionInChunk(chunk, this.#processed + records.length)
      const batch = { topic, partition, records, nextOffset, highWatermark }
      const period = this.#ownership?.delivered(chunk, recordAt(chunk, this.#processed).offset, nextOffset)
      if (period !== undefined) periodsOfBatches.set(batch, period)
      return batch
    }
    return { [Symbol.asyncIterator]: () => this.#iterator(next) }
  }

  /**
   * Commits the offsets of all records delivered so far, including the current one except in `forEach`. With `upTo`,
   * commits only up to the given records, batches or positions. Throws KafkaError.
   */
  async commit(upTo?: Committable | readonly Committable[]): Promise<void> {
    if (this.#groupId === '') throw new TypeError('Only a consumer with a groupId can commit.')
    if (this.#consumer.loss !== undefined) throw this.#consumer.loss
    if (upTo !== undefined)
      return this.#lifetime.during(() => this.#consumer.commitOffsets(offsetsToCommit(upTo, this.#epochBefore)))
    this.#inFlight += this.#abandoned
    this.#abandoned = 0
    this.#markProcessed()
    return this.#lifetime.during(() => this.#consumer.commit())
  }

  /**
   * Assigns partitions manually, replacing the previous assignment. Use it only without the `topics` option. A
   * partition without `nextOffset` starts at the group's committed offset, or else according to `autoOffsetReset`.
   */
  assign(partitions: readonly (TopicPartition & { readonly nextOffset?: number })[]): void {
    checkPartitions(partitions)
    for (const [index, start] of partitions.entries())
      if (start.nextOffset !== undefined || 'offset' in start) checkPosition(`partitions[${index}]`, start as Position)
    for (const { topic, partition, nextOffset } of partitions) {
      if (nextOffset === undefined) continue
      this.#starts.set(partitionKey({ topic, partition }), nextOffset)
      this.seek({ topic, partition, nextOffset })
    }
    this.#consumer.assign(partitions)
  }

  /** Sets the offset of the next record to read from an assigned partition. */
  seek(position: Position): void {
    checkPosition('position', position)
    if (this.#isCurrent(position)) this.#dropChunk()
    this.#consumer.seek(position, position.nextOffset)
  }

  /** Stops delivering records from these partitions until they are resumed or reassigned. */
  pause(partitions: readonly TopicPartition[]): void {
    checkPartitions(partitions)
    for (const partition of partitions) {
      const chunk = this.#isCurrent(partition) ? this.#chunk : undefined
      this.#abandoned = chunk === undefined ? this.#abandoned : 0
      const end = this.#processed + this.#inFlight
      const rest = chunk?.records[end]?.offset
      this.#consumer.pause(partition, rest)
      if (chunk !== undefined && rest !== undefined)
        this.#chunk = { ...chunk, records: chunk.records.slice(0, end), nextOffset: rest }
    }
  }

  /** Resumes delivering records from paused partitions. */
  resume(partitions: readonly TopicPartition[]): void {
    checkPartitions(partitions)
    for (const partition of partitions) this.#consumer.resume(partition)
  }

  /**
   * Commits the offsets of processed records (unless `autoCommit` is false), leaves the group (unless
   * `groupInstanceId` is set) and ends the loop. A failure of that commit is ignored. In-flight `forEach` handlers get
   * one second to finish. For a graceful shutdown that waits for them without a time limit, abort the `signal` option
   * instead.
   */
  close(): Promise<void> {
    return this.#lifetime.close()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  #iterator<T>(take: (chunk: RecordChunk) => T): AsyncIterator<T, undefined> {
    return {
      next: async () => {
        this.#assertOneLoop()
        for (;;) {
          this.#markProcessed()
          this.#abandoned = 0
          if (this.#signal?.aborted === true) await this.close()
          const chunk = this.#hasRecords() ? this.#chunk : await this.#wait()
          if (chunk === undefined) return { done: true, value: undefined }
          this.#consumer.hold(chunk)
          try {
            return { done: false, value: take(chunk) }
          } catch (error) {
            if (!(await this.#handleInvalid(error, chunk, recordAt(chunk, this.#processed)))) throw error
            this.#inFlight = 1
          }
        }
      },
      return: () => {
        this.#abandoned = this.#inFlight
        this.#inFlight = 0
        // No record is in flight, so a rebalance does not have to wait.
        this.#consumer.release()
        this.#onIdle?.()
        return Promise.resolve({ done: true, value: undefined })
      },
    }
  }

  #assertOneLoop(): void {
    if (this.#isWaiting || this.#forEach !== undefined)
      throw new TypeError('Another loop is already reading from this consumer. Use a separate consumer for each loop.')
  }

  #hasRecords(): boolean {
    const next = this.#chunk?.records[this.#processed]
    return next !== undefined && this.#held?.isRevoked === false && next.offset < this.#held.end
  }

  async #wait(): Promise<RecordChunk | undefined> {
    this.#isWaiting = true
    try {
      return await this.#lifetime.during(() => this.#nextChunk())
    } finally {
      this.#isWaiting = false
    }
  }

  async #nextChunk(): Promise<RecordChunk | undefined> {
    do {
      this.#dropChunk()
      this.#chunk = await this.#consumer.next()
      if (this.#chunk === undefined) return undefined
      this.#held = this.#consumer.processing
      if (this.#chunk.records.length === 0) this.#advance(this.#chunk.nextOffset)
    } while (!this.#hasRecords())
    return this.#chunk
  }

  /** Marks the in-flight records as processed. */
  #markProcessed(): void {
    if (this.#chunk === undefined || this.#inFlight === 0) return
    this.#processed += this.#inFlight
    this.#inFlight = 0
    this.#advance(this.#positionInChunk(this.#chunk, this.#processed))
    this.#onIdle?.()
  }

  #advance(offset: number): void {
    if (this.#held !== undefined) this.#held.position = Math.min(offset, this.#held.end)
  }

  /** Returns the offset that follows the first `count` records of the chunk. */
  #positionInChunk({ records, nextOffset }: RecordChunk, count: number): number {
    return count === records.length ? nextOffset : (records[count - 1]?.offset ?? -1) + 1
  }

  /** Reports a truncation, but only for records that were already delivered to the application. */
  #reportTruncation(
    truncation: Truncation,
    { onTruncation }: Pick<ConsumerOptions<Key, Value, Header>, 'onTruncation'>,
  ): void {
    const chunk = this.#isCurrent(truncation) ? this.#chunk : undefined
    const next = chunk?.records[this.#processed + this.#inFlight + this.#abandoned]
    const from = Math.min(next?.offset ?? Infinity, truncation.from)
    if (from > truncation.to) onTruncation?.({ ...truncation, from })
  }

  #dropChunk(): void {
    this.#chunk = undefined
    this.#held = undefined
    this.#processed = 0
    this.#inFlight = 0
    this.#abandoned = 0
    this.#consumer.release()
    this.#onIdle?.()
  }

  #idle(): Promise<void> {
    if (this.#forEach !== undefined) return this.#forEach.idle()
    return this.#inFlight === 0 ? Promise.resolve() : new Promise((resolve) => (this.#onIdle = resolve))
  }

  #isCurrent({ topic, partition }: TopicPartition): boolean {
    return this.#chunk?.topic === topic && this.#chunk.partition === partition
  }

  #seekToStarts(partitions: readonly TopicPartition[]): void {
    for (const partition of partitions) {
      const key = partitionKey(partition)
      const start = this.#starts.get(key)
      if (start !== undefined) this.#consumer.seek(partition, start)
      this.#starts.delete(key)
    }
  }

  /** Passes an undecodable record to `onInvalid`. Returns false if the caller must throw the error instead. */
  async #handleInvalid(error: unknown, chunk: RecordChunk, record: ConsumedRecord): Promise<boolean> {
    if (this.#onInvalid === undefined || !(error instanceof InvalidRecordError)) return false
    this.#ownership?.delivered(chunk, record.offset, record.offset + 1)
    await this.#onInvalid(error, rawRecords.decode(chunk, record))
    return true
  }
}

function recordAt({ records }: RecordChunk, index: number): ConsumedRecord {
  return records[index] as ConsumedRecord
}
