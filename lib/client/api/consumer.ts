/** The public consumer. */
import type { AssignedPartition } from '../consumer/assigned-partitions.ts'
import type { ConsumedRecord, RecordChunk } from '../consumer/fetched-batches.ts'
import { GroupConsumer } from '../consumer/group-consumer.ts'
import { InvalidRecordError } from '../errors.ts'
import { checkOptions } from './check-options.ts'
import type { ConsumerOptions } from './consumer-options.ts'
import { consumerEngineOptions } from './engine-options.ts'
import { partitionKey } from '../topic-partition.ts'
import { warn } from '../../common/system-ports.ts'
import { ForEach } from './for-each.ts'
import { Lifetime } from './lifetime.ts'
import { rawRecords, RecordDecoder } from './record-decoder.ts'
import { warningsFor } from './warnings.ts'
import { openCluster } from './open-cluster.ts'
import type { ConsumerBatch, ConsumerRecord, Position, TopicPartition, Truncation } from './records.ts'

/** Identifies a member of a group in transactions. */
export interface GroupMetadata {
  readonly groupId: string
  readonly memberId: string
  readonly groupInstanceId: string | null
  /** Generation, or member epoch with the consumer protocol; -1 before the member has joined. */
  readonly generationId: number
}

/** Returns the leader epoch of the record before an offset; -1: not known. */
type EpochBefore = (partition: TopicPartition, offset: number) => number

/** So that a transaction, which only gets the metadata of a group, can ask the consumer. */
const epochsByGroup = new WeakMap<GroupMetadata, EpochBefore>()

/**
 * Reads records, at least once each: `for await (const record of consumer)`. A record counts as processed when the loop
 * asks for the next one. If the loop ends earlier, by `break` or an error, the next loop starts with the same record.
 * Close the consumer, or declare it with `await using`: that commits, and lets others have its partitions at once.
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
  /** Where `assign` wants partitions to start. */
  readonly #starts = new Map<string, number>()
  #chunk: RecordChunk | undefined
  /** The partition of the chunk. */
  #held: AssignedPartition | undefined
  /** Records of the chunk that are processed, and how many of the following ones the application has. */
  #processed = 0
  #inWork = 0
  /** How many records the last loop had when it was left. They come again, unless `commit` says they are processed. */
  #left = 0
  #onIdle: (() => void) | undefined
  /** Whether a loop waits for records. */
  #isWaiting = false
  #forEach: ForEach | undefined

  /** Connects, and joins the group. */
  constructor(options: ConsumerOptions<Key, Value, Header>) {
    checkOptions(options)
    const { groupId = '', signal } = options
    const cluster = openCluster(options)
    this.#groupId = groupId
    this.#signal = signal
    this.#decoder = new RecordDecoder(options)
    this.#onInvalid = options.onInvalid
    const { onLost, onRetry = warningsFor(cluster.ports.clock) } = options
    this.#consumer = new GroupConsumer(cluster, {
      ...consumerEngineOptions(options),
      onRetry,
      onLost: async (partitions, { message }) => {
        if (options.onRetry === undefined) warn(message)
        await onLost?.(partitions)
      },
      groupId,
      onAssigned: async (partitions) => {
        this.#seekToStarts(partitions)
        await options.onAssigned?.(partitions)
      },
      ...(options.onTruncation && { onTruncation: (truncation) => this.#truncated(truncation, options) }),
    })
    const end = async (): Promise<void> => {
      try {
        if (this.#forEach !== undefined) await this.#forEach.stop(cluster.ports.clock)
        await this.#consumer.close()
      } finally {
        cluster.close()
      }
    }
    this.#lifetime = new Lifetime(signal, end, () => this.#idle())
  }

  /** The partitions that this consumer reads. */
  get assignment(): readonly TopicPartition[] {
    return this.#consumer.assignment
  }

  /** For offsets that a transaction commits. */
  get groupMetadata(): GroupMetadata {
    const { memberId, instanceId, epoch } = this.#consumer.membership ?? { memberId: '', instanceId: null, epoch: -1 }
    const metadata = { groupId: this.#groupId, memberId, groupInstanceId: instanceId, generationId: epoch }
    epochsByGroup.set(metadata, this.#epochBefore)
    return metadata
  }

  /** The log may have lost the records in work, and the consumer then knows no more of them than the chunk. */
  readonly #epochBefore: EpochBefore = (partition, offset) => {
    const chunk = this.#isCurrent(partition) ? this.#chunk : undefined
    const first = chunk?.records[0]?.offset ?? Infinity
    if (chunk !== undefined && first < offset && offset <= chunk.nextOffset) return chunk.leaderEpoch
    return this.#consumer.epochBefore(partition, offset)
  };

  /** One record at a time. Throws KafkaError, and InvalidRecordError where a codec fails. */
  [Symbol.asyncIterator](): AsyncIterator<ConsumerRecord<Key, Value, Header>, undefined> {
    return this.#iterator((chunk) => {
      const record = this.#decoder.decode(chunk, recordAt(chunk, this.#processed))
      this.#inWork = 1
      return record
    })
  }

  /**
   * Calls `work` with each record, for up to `concurrency` partitions at once; records of one partition wait for each
   * other. A record counts as processed when the promise of `work` resolves. Resolves once the consumer is closed.
   * Throws the first error of `work`, when the others in work have ended; that record is the next one of its partition.
   */
  async forEach(
    work: (record: ConsumerRecord<Key, Value, Header>) => unknown,
    { concurrency = 1 }: { readonly concurrency?: number } = {},
  ): Promise<void> {
    if (!(concurrency >= 1)) throw new RangeError(`concurrency must be at least 1, not ${concurrency}.`)
    this.#assertOneLoop()
    this.#finishWork()
    const chunk = this.#chunk
    if (chunk !== undefined && this.#held !== undefined)
      this.seek({ topic: chunk.topic, partition: chunk.partition, nextOffset: this.#held.position })
    if (this.#signal?.aborted === true) return this.close()
    const run = new ForEach(
      this.#consumer,
      async (chunk, record) => {
        let decoded
        try {
          decoded = this.#decoder.decode(chunk, record)
        } catch (error) {
          if (await this.#putAside(error, chunk, record)) return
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
    // Only an abort has no caller of `close` to hear of a failure.
    await this.close().catch((error: unknown) => {
      if (this.#signal?.aborted === true) throw error
    })
  }

  /** Many records of one partition at a time, as they were stored. Each batch counts as processed as a whole. */
  batches(): AsyncIterable<ConsumerBatch<Key, Value, Header>> {
    const next = (chunk: RecordChunk): ConsumerBatch<Key, Value, Header> => {
      const { topic, partition, highWatermark } = chunk
      const records: ConsumerRecord<Key, Value, Header>[] = []
      for (const record of chunk.records.slice(this.#processed)) {
        try {
          records.push(this.#decoder.decode(chunk, record))
        } catch (error) {
          // The next batch begins with this record.
          if (records.length === 0) throw error
          break
        }
      }
      this.#inWork = records.length
      const nextOffset = this.#positionInChunk(chunk, this.#processed + records.length)
      return { topic, partition, records, nextOffset, highWatermark }
    }
    return { [Symbol.asyncIterator]: () => this.#iterator(next) }
  }

  /**
   * Commits all records that the loop has had, the current one included; or up to the given records and positions.
   * Throws KafkaError.
   */
  async commit(upTo?: Committable | readonly Committable[]): Promise<void> {
    if (this.#groupId === '') throw new TypeError('Only a consumer with a groupId can commit.')
    this.#consumer.assertNotLost()
    if (upTo !== undefined)
      return this.#lifetime.during(() => this.#consumer.commitOffsets(offsetsToCommit(upTo, this.#epochBefore)))
    this.#inWork += this.#left
    this.#left = 0
    this.#finishWork()
    return this.#lifetime.during(() => this.#consumer.commit())
  }

  /**
   * Without `topics`: chooses the partitions to read, instead of all earlier ones. Without `nextOffset` they start at
   * the committed offset of the group, or where `autoOffsetReset` says.
   */
  assign(partitions: readonly (TopicPartition & { readonly nextOffset?: number })[]): void {
    for (const { topic, partition, nextOffset } of partitions) {
      if (nextOffset === undefined) continue
      this.#starts.set(partitionKey({ topic, partition }), nextOffset)
      this.seek({ topic, partition, nextOffset })
    }
    this.#consumer.assign(partitions)
  }

  /** Continues elsewhere in an assigned partition. */
  seek(position: Position): void {
    if (this.#isCurrent(position)) this.#dropChunk()
    this.#consumer.seek(position, position.nextOffset)
  }

  /** Returns no more records of these partitions until `resume`, or until they are assigned again. */
  pause(partitions: readonly TopicPartition[]): void {
    for (const each of partitions) {
      const chunk = this.#isCurrent(each) ? this.#chunk : undefined
      this.#left = chunk === undefined ? this.#left : 0
      const end = this.#processed + this.#inWork
      const rest = chunk?.records[end]?.offset
      this.#consumer.pause(each, rest)
      if (chunk !== undefined && rest !== undefined)
        this.#chunk = { ...chunk, records: chunk.records.slice(0, end), nextOffset: rest }
    }
  }

  /** Ends a pause. */
  resume(partitions: readonly TopicPartition[]): void {
    for (const each of partitions) this.#consumer.resume(each)
  }

  /**
   * Commits processed records unless `autoCommit` is false, leaves the group, and ends the loop. Records that `forEach`
   * has in work get a second to end; an aborted `signal` waits as long as they take.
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
          this.#finishWork()
          this.#left = 0
          if (this.#signal?.aborted === true) await this.close()
          const chunk = this.#hasRecords() ? this.#chunk : await this.#wait()
          if (chunk === undefined) return { done: true, value: undefined }
          this.#consumer.hold(chunk)
          try {
            return { done: false, value: take(chunk) }
          } catch (error) {
            if (!(await this.#putAside(error, chunk, recordAt(chunk, this.#processed)))) throw error
            this.#inWork = 1
          }
        }
      },
      return: () => {
        this.#left = this.#inWork
        this.#inWork = 0
        // Nothing is in work, so a rebalance need not wait.
        this.#consumer.release()
        this.#onIdle?.()
        return Promise.resolve({ done: true, value: undefined })
      },
    }
  }

  #assertOneLoop(): void {
    if (this.#isWaiting || this.#forEach !== undefined)
      throw new TypeError('Another loop waits for records of this consumer: each loop needs a consumer of its own.')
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

  /** What the application had is processed. */
  #finishWork(): void {
    if (this.#chunk === undefined || this.#inWork === 0) return
    this.#processed += this.#inWork
    this.#inWork = 0
    this.#advance(this.#positionInChunk(this.#chunk, this.#processed))
    this.#onIdle?.()
  }

  #advance(offset: number): void {
    if (this.#held !== undefined) this.#held.position = Math.min(offset, this.#held.end)
  }

  /** The offset behind the first `count` records. */
  #positionInChunk({ records, nextOffset }: RecordChunk, count: number): number {
    return count === records.length ? nextOffset : (records[count - 1]?.offset ?? -1) + 1
  }

  /** What the loop has not had of the chunk is not lost to the application. */
  #truncated(
    truncation: Truncation,
    { onTruncation }: Pick<ConsumerOptions<Key, Value, Header>, 'onTruncation'>,
  ): void {
    const chunk = this.#isCurrent(truncation) ? this.#chunk : undefined
    const next = chunk?.records[this.#processed + this.#inWork + this.#left]
    const from = Math.min(next?.offset ?? Infinity, truncation.from)
    if (from > truncation.to) onTruncation?.({ ...truncation, from })
  }

  #dropChunk(): void {
    this.#chunk = undefined
    this.#held = undefined
    this.#processed = 0
    this.#inWork = 0
    this.#left = 0
    this.#consumer.release()
    this.#onIdle?.()
  }

  #idle(): Promise<void> {
    if (this.#forEach !== undefined) return this.#forEach.idle()
    return this.#inWork === 0 ? Promise.resolve() : new Promise((resolve) => (this.#onIdle = resolve))
  }

  #isCurrent({ topic, partition }: TopicPartition): boolean {
    return this.#chunk?.topic === topic && this.#chunk.partition === partition
  }

  #seekToStarts(partitions: readonly TopicPartition[]): void {
    for (const each of partitions) {
      const key = partitionKey(each)
      const start = this.#starts.get(key)
      if (start !== undefined) this.#consumer.seek(each, start)
      this.#starts.delete(key)
    }
  }

  /** Whether `onInvalid` took a record that could not be decoded. */
  async #putAside(error: unknown, chunk: RecordChunk, record: ConsumedRecord): Promise<boolean> {
    if (this.#onInvalid === undefined || !(error instanceof InvalidRecordError)) return false
    await this.#onInvalid(error, rawRecords.decode(chunk, record))
    return true
  }
}

function recordAt({ records }: RecordChunk, at: number): ConsumedRecord {
  return records[at] as ConsumedRecord
}

/** A record or batch that is processed, or a position. `metadata` is stored with the offset. */
export type Committable = TopicPartition &
  ({ readonly offset: number } | { readonly nextOffset: number }) & { readonly metadata?: string }

/** The offsets behind what is processed, with what tells whether a log still has these records. */
function offsetsToCommit(upTo: Committable | readonly Committable[], epochBefore: EpochBefore) {
  return [upTo].flat().map((each) => {
    const { topic, partition, metadata } = each
    const offset = 'nextOffset' in each ? each.nextOffset : each.offset + 1
    const leaderEpoch = epochBefore({ topic, partition }, offset)
    return { topic, partition, offset, leaderEpoch, ...(metadata === undefined ? undefined : { metadata }) }
  })
}

/** As a transaction commits them for a consumer with this `groupMetadata`. */
export function offsetsInTransaction(upTo: Committable | readonly Committable[], group: GroupMetadata) {
  return offsetsToCommit(upTo, epochsByGroup.get(group) ?? (() => -1))
}
