/**
 * Reads assigned partitions from given offsets, with one long poll per broker at a time. The next fetch is sent while
 * the application processes records, unless the buffer is full. position-validator.ts detects log
 * truncation, and group-consumer.ts adds the group protocol.
 */
import { backoffMs } from '../../common/backoff.ts'
import { errorName } from '../../common/errors.ts'
import { type Millis, type NodeId, type Offset, zeroUuid } from '../../common/ids.ts'
import { nextOffset, partitionLeaderEpoch } from '../../common/record-batch.ts'
import type { Timer } from '../../common/deps.ts'
import { addTo } from '../../common/lists.ts'
import { loadCodecs } from '../../protocol/records/codecs.ts'
import type { ResponseOf } from '../../protocol/schema.ts'
import { fetch as fetchApi } from '../../protocol/schemas/01-fetch.ts'
import type { FetchEvent } from '../api/metrics.ts'
import type { Truncation } from '../api/records.ts'
import { fetched } from '../channels.ts'
import type { Cluster } from '../cluster.ts'
import { ResponseError, isTransient, withOperation } from '../errors.ts'
import { BatchPreparation } from './batch-preparation.ts'
import { type ConsumerOptions, defaultConsumerOptions, truncationText } from './consumer-options.ts'
import { FetchBuffer } from './fetch-buffer.ts'
import type { FetchLimits } from './fetch-gate.ts'
import { FetchSession } from './fetch-session.ts'
import {
  decodeBatch,
  type FetchedBatch,
  fetchedBatches,
  needsCodecs,
  type RecordChunk,
  type RecordStream,
  streamBatch,
} from './fetched-batches.ts'
import { type Assignment, type Fetch, fetchOf, type Position, selectReplica, startOf } from './position.ts'
import { PositionValidator } from './position-validator.ts'
import { leaderCheckMs } from '../time-limit.ts'
import { type NamedPartition, partitionKey } from '../topic-partition.ts'
import { isolationLevel } from '../admin/offsets.ts'
import { withLeaderWatch } from '../leader-watch.ts'

/** Later versions of Fetch have topic ids instead of names. */
const fetchByName = 12

/** How long partitions are read from their leaders after a nearby replica has failed. */
const nearbyRetryMs: Millis = 30_000

type PartitionResponse = ResponseOf<typeof fetchApi>['responses'][number]['partitions'][number]

/** Restricts `next` to the partitions that the application can process now, and lets it cancel the wait. */
export interface Choice {
  readonly accepts: (partition: NamedPartition) => boolean
  readonly isOver: () => boolean
}

/** A consumer without a group. */
export class Fetcher {
  readonly #cluster: Cluster
  readonly #options: ConsumerOptions
  readonly #positions = new Map<string, Position>()
  readonly #sessions = new Map<NodeId, FetchSession<Fetch>>()
  readonly #fetching = new Set<NodeId>()
  readonly #buffer = new FetchBuffer()
  readonly #preparation: BatchPreparation | undefined
  readonly #validator: PositionValidator
  /** Monotonic time before which nearby replicas are not used. */
  #nearbyAfter: Millis = 0
  #hasCodecs = false
  /** Whether the application reads partitions concurrently, in which case each gets only its share of the buffer. */
  #isShared = false
  /** Whether fetching has stopped because the buffer was full. */
  #wasFull = false
  #isStarting = false
  #startAgain = false
  #timer: Timer | undefined
  #failure: Error | undefined
  #closed = false
  #waiting: (() => void) | undefined

  constructor(cluster: Cluster, options: Partial<ConsumerOptions> = {}) {
    this.#cluster = cluster
    this.#options = { ...defaultConsumerOptions, ...options }
    this.#preparation = options.prepare && new BatchPreparation(options.prepare)
    this.#validator = new PositionValidator({
      cluster,
      buffer: this.#buffer,
      isCurrent: (position) => this.#positions.get(position.key) === position,
      postpone: (positions, error) => this.#postpone(positions, error),
      outOfRange: (position) => this.#outOfRange(position, ''),
      onTruncation: (truncation) => this.#reportTruncation(truncation),
    })
    const { fetchGate } = cluster.deps
    if (fetchGate !== undefined) fetchGate.dropBuffer = () => this.#dropBuffer()
  }

  /** Adds partitions, or seeks in partitions that are already assigned and drops their buffered records. */
  assign(assignments: readonly Assignment[]): void {
    for (const assignment of assignments) {
      const { topic, partition, offset, epochs } = assignment
      const existing = this.#positions.get(partitionKey({ topic, partition }))
      this.unassign(topic, partition)
      if (existing === undefined) this.#setPosition(startOf(assignment))
      else {
        const validIn = offset <= existing.offset ? existing.validIn : -1
        this.#setPosition({ ...existing, offset, epochs: epochs ?? existing.epochs, validIn, truncatedFrom: undefined })
      }
    }
    this.#fetchMore()
  }

  /** Like `assign`, but has no effect on a partition that is not assigned. */
  seek({ topic, partition }: NamedPartition, offset: Offset): void {
    if (this.#positions.has(partitionKey({ topic, partition }))) this.assign([{ topic, partition, offset }])
  }

  /** Removes a partition and drops its buffered records. */
  unassign(topic: string, partition: number): void {
    if (this.#positions.delete(partitionKey({ topic, partition }))) this.#buffer.drop({ topic, partition })
  }

  /** Pauses a partition and drops its buffer. Fetching resumes at `offset`, or else at the first dropped record. */
  pause(partition: NamedPartition, offset?: Offset): void {
    const position = this.#positions.get(partitionKey(partition))
    if (position === undefined) return
    this.#setPosition({ ...position, offset: offset ?? this.#returnedOf(position), isPaused: true })
    this.#buffer.drop(partition)
  }

  /** Resumes fetching from a paused partition. */
  resume(partition: NamedPartition): void {
    const position = this.#positions.get(partitionKey(partition))
    if (position === undefined) return
    position.isPaused = false
    this.#fetchMore()
  }

  #dropBuffer(): void {
    for (const position of [...this.#positions.values()]) this.seek(position, this.#returnedOf(position))
  }

  /** Stores a position as a new object, so that responses to earlier fetches are recognized as stale. */
  #setPosition(start: Position): void {
    const fresh = { isChecking: false, lastFetch: undefined, notBefore: 0, failures: 0, failingSince: undefined }
    this.#positions.set(start.key, { ...start, ...fresh })
  }

  /** Returns the offset after the last record that `next` has returned. */
  #returnedOf(position: Position): Offset {
    return this.#buffer.startOf(position) ?? position.offset
  }

  /**
   * Waits for the next chunk, from a partition that `choice` accepts if it is given. Returns undefined if the consumer
   * is closed or `choice.isOver()`. Throws ResponseError, such as OFFSET_OUT_OF_RANGE, and ClientError.
   */
  async next(choice?: Choice): Promise<RecordChunk | undefined> {
    this.#isShared = choice !== undefined
    const batch = await this.#nextReadable(choice)
    return batch === undefined ? undefined : decodeBatch(batch)
  }

  /** Wakes a pending `next` call so that it re-evaluates its `choice`. */
  chooseAgain(): void {
    this.#wake()
  }

  /** Like `next`, but decodes records lazily, so errors in a batch are thrown during iteration. */
  async nextStream(): Promise<RecordStream | undefined> {
    const batch = await this.#nextReadable()
    return batch === undefined ? undefined : streamBatch(batch)
  }

  /** Returns the next batch, after loading its codec if necessary. */
  async #nextReadable(choice?: Choice): Promise<FetchedBatch | undefined> {
    while (!this.#closed && choice?.isOver() !== true) {
      const first = this.#buffer.first(choice?.accepts)
      if (first === undefined) await this.#waitForMore()
      else if (needsCodecs(first) && !this.#hasCodecs) {
        // Leave the batch in the buffer while loading, so that a seek or unassign can still drop it.
        await loadCodecs()
        this.#hasCodecs = true
      } else if (this.#preparation?.isDone(first) === false) {
        await Promise.race([this.#preparation.run(first), new Promise<void>((resolve) => (this.#waiting = resolve))])
      } else {
        this.#buffer.take(first)
        this.#refill(first)
        return first
      }
    }
    return undefined
  }

  /** Like `next`, but does not decode the batch. */
  async nextBatch(): Promise<FetchedBatch | undefined> {
    while (!this.#closed) {
      const batch = this.#buffer.first()
      if (batch !== undefined) {
        this.#buffer.take(batch)
        this.#refill(batch)
        return batch
      }
      await this.#waitForMore()
    }
    return undefined
  }

  /** Like `nextBatch`, but returns all buffered batches of one partition, which is faster if they are small. */
  async nextBatches(): Promise<readonly FetchedBatch[] | undefined> {
    while (!this.#closed) {
      const first = this.#buffer.first()
      if (first !== undefined) {
        const batches = this.#buffer.takeAll(first)
        this.#refill(first)
        return batches
      }
      await this.#waitForMore()
    }
    return undefined
  }

  async #waitForMore(): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure
    this.#cluster.deps.fetchGate?.drained()
    if (this.#wasFull || this.#buffer.bytes === 0) this.#fetchMore()
    await new Promise<void>((resolve) => (this.#waiting = resolve))
  }

  /** Stops fetching and makes `next` return undefined. The cluster's connections stay open. */
  close(): void {
    this.#closed = true
    this.#timer?.cancel()
    this.#wake()
  }

  #wake(): void {
    const waiting = this.#waiting
    this.#waiting = undefined
    waiting?.()
  }

  /** Starts the fetches that were waiting for buffer space. A scan of all partitions for each batch would be slow. */
  #refill(taken: NamedPartition): void {
    if (this.#wasFull || (this.#isShared && this.#canFetch(taken))) this.#fetchMore()
  }

  /** Returns whether a partition has space in its share of the buffer, and no fetch is in flight to its broker. */
  #canFetch({ topic, partition }: NamedPartition): boolean {
    const position = this.#positions.get(partitionKey({ topic, partition }))
    if (position === undefined || this.#hasShare(position)) return false
    const replica = position.nearby?.replica ?? this.#cluster.freshTopic(topic)?.partitions[partition]?.leader
    return replica === undefined || !this.#fetching.has(replica)
  }

  /** Fetches from every broker without a pending fetch, unless the buffer is full. */
  #fetchMore(): void {
    if (this.#isStarting) {
      this.#startAgain = true
      return
    }
    if (this.#closed || this.#failure !== undefined) return
    this.#wasFull = !this.#isShared && this.#buffer.bytes >= this.#options.maxBufferedBytes
    if (this.#wasFull) return
    this.#isStarting = true
    void this.#startFetches()
      .catch((error: unknown) => this.#fail(error))
      .finally(() => {
        this.#isStarting = false
        if (!this.#startAgain) return
        this.#startAgain = false
        this.#fetchMore()
      })
  }

  async #startFetches(): Promise<void> {
    const now = this.#now()
    const fetches = new Map<NodeId, Fetch[]>()
    const checks = new Map<NodeId, Fetch[]>()
    let next = Infinity
    for (const position of [...this.#positions.values()]) {
      if (position.isPaused || position.isChecking || (this.#isShared && this.#hasShare(position))) continue
      if (position.notBefore > now) {
        next = Math.min(next, position.notBefore)
        continue
      }
      try {
        const { topic, partition } = position
        const info = this.#cluster.freshTopic(topic) ?? (await this.#cluster.topic(topic))
        const { leader, leaderEpoch } = this.#cluster.ledPartition(info, partition)
        // Exit early: this runs often, and most of the time every broker already has a fetch in flight.
        if (position.validIn === leaderEpoch && this.#fetching.has(position.nearby?.replica ?? leader)) continue
        const fetch = fetchOf(position, info.id, leaderEpoch)
        const isValid = position.validIn === leaderEpoch || fetch.lastEpoch < 0 || leaderEpoch < 0
        if (isValid) addTo(fetches, selectReplica(position, leader, leaderEpoch, now), fetch)
        else addTo(checks, leader, fetch)
      } catch (error) {
        this.#postpone([position], error)
        next = Math.min(next, position.notBefore)
      }
    }
    for (const [leader, batch] of checks) void this.#validator.check(leader, batch).then(() => this.#fetchMore())
    for (const [replica, batch] of fetches) {
      if (this.#fetching.has(replica)) continue
      this.#fetching.add(replica)
      void this.#fetch(replica, batch)
        .catch((error: unknown) => this.#fetchFailed(replica, batch, error))
        .finally(() => {
          this.#fetching.delete(replica)
          this.#fetchMore()
        })
    }
    if (next < Infinity) this.#fetchLater(next - now)
  }

  /** Returns whether a partition has used up its share of the buffer. */
  #hasShare(position: Position): boolean {
    const bytes = this.#buffer.bytesOf(position)
    return bytes > 0 && bytes >= this.#options.maxBufferedBytes / this.#positions.size
  }

  #reportTruncation(truncation: Truncation): void {
    if (this.#closed) return
    const { onTruncation, onRetry } = this.#options
    if (onTruncation === undefined) onRetry(new ResponseError('OFFSET_OUT_OF_RANGE', '', truncationText(truncation)))
    else onTruncation(truncation)
  }

  async #fetch(replica: NodeId, fetches: readonly Fetch[]): Promise<void> {
    const opening = this.#cluster.broker(replica, 'fetch')
    const connection = await withLeaderWatch(this.#cluster, replica, fetches, leaderCheckMs, opening, () =>
      this.#fetchMore(),
    )
    const { minBytes, partitionMaxBytes, isolation, rackId } = this.#options
    const usesIds =
      connection.supports(fetchApi, fetchByName + 1) && fetches.every(({ topicId }) => topicId !== zeroUuid)
    let session = this.#sessions.get(replica)
    if (session === undefined) this.#sessions.set(replica, (session = new FetchSession(partitionMaxBytes)))
    const queuedAt = this.#now()
    const send = ({ maxWaitMs, maxBytes }: FetchLimits): Promise<ResponseOf<typeof fetchApi>> => {
      // Waiting for memory does not count towards the timeout of the retries.
      for (const { position } of fetches) position.failingSince &&= position.failingSince + this.#now() - queuedAt
      const request = connection.request(
        fetchApi,
        {
          maxWaitMs,
          minBytes,
          maxBytes,
          isolationLevel: isolationLevel(isolation),
          rackId: this.#now() < this.#nearbyAfter ? '' : rackId,
          ...session.next(fetches, usesIds),
        },
        {
          ...(usesIds ? {} : { maxVersion: fetchByName }),
          timeoutMs: maxWaitMs + this.#cluster.options.requestTimeoutMs,
        },
      )
      const giveUp = (): void => connection.abandon('and other brokers report a new leader')
      return withLeaderWatch(this.#cluster, replica, fetches, maxWaitMs + leaderCheckMs, request, giveUp)
    }
    const reply = await (this.#cluster.deps.fetchGate?.fetch(replica, this.#options, send) ?? send(this.#options))
    if (!session.accepts(reply)) {
      // The session error may be caused by outdated topic ids.
      for (const { topic } of fetches) this.#cluster.markStale(topic)
      return
    }
    if (reply.errorCode !== 0) throw new ResponseError(errorName(reply.errorCode), connection.address)
    for (const response of reply.responses) {
      const topic = session.nameOf(response)
      for (const partitionData of response.partitions) {
        const fetch = session.asked(partitionKey({ topic, partition: partitionData.partitionIndex }))
        // Ignore the response if the partition was unassigned or repositioned in the meantime.
        if (fetch !== undefined && this.#positions.get(fetch.key) === fetch.position)
          this.#handlePartition(fetch, partitionData, connection.address, replica)
      }
    }
    this.#wake()
  }

  #handlePartition(fetch: Fetch, response: PartitionResponse, broker: string, replica: NodeId): void {
    const { position, topic, partition, offset: from, topicId, leaderEpoch } = fetch
    const error = errorName(response.errorCode)
    const isNewTopic = topicId !== position.epochs.topicId
    if (!isNewTopic && position.offset !== from) return
    const diverges = response.divergingEpoch.endOffset >= 0
    if (position.nearby?.replica === replica && (error !== 'NONE' || diverges)) return this.#returnToLeader(position)
    if (isNewTopic && (error === 'NONE' || error === 'OFFSET_OUT_OF_RANGE')) {
      this.#validator.restartInNewTopic(fetch)
      if (this.#positions.get(fetch.key) !== position || position.offset !== from) return
    }
    if (error === 'OFFSET_OUT_OF_RANGE') return this.#outOfRange(position, broker)
    if (error !== 'NONE') {
      const where = `Partition ${partition} of "${topic}" at offset ${from}: ${error}.`
      return this.#postpone(
        [position],
        new ResponseError(error, broker, where, { topic, partition, operation: 'read' }),
      )
    }
    if (diverges) return this.#validator.compare(position, leaderEpoch, response.divergingEpoch)
    if (response.preferredReadReplica >= 0) {
      const until = this.#now() + this.#cluster.options.metadataMaxAgeMs
      position.nearby = { replica: response.preferredReadReplica, until }
    }
    position.failingSince = undefined
    position.failures = 0
    const { highWatermark, lastStableOffset } = response
    const endOffset =
      this.#options.isolation === 'readCommitted' && lastStableOffset >= 0 ? lastStableOffset : highWatermark
    const aborted = response.abortedTransactions ?? []
    const records = response.records ?? Buffer.alloc(0)
    const batches = fetchedBatches({ topic, topicId, partition, records, from, highWatermark, endOffset, aborted })
    if (batches.length === 0) return
    for (const batch of batches) {
      this.#buffer.add(batch)
      const end = nextOffset(batch.bytes)
      position.epochs.add(partitionLeaderEpoch(batch.bytes), position.offset, end)
      position.offset = end
    }
    // Move this partition to the end of the fetch order, so that the size limit does not starve the others.
    this.#positions.delete(position.key)
    this.#positions.set(position.key, position)
    if (!fetched.hasSubscribers) return
    const { clientId } = this.#cluster.options
    const bytes = batches.reduce((sum, batch) => sum + batch.bytes.length, 0)
    const event: FetchEvent = { clientId, topic, partition, bytes, lag: Math.max(0, endOffset - position.offset) }
    fetched.publish(event)
  }

  /** Handles a position that is outside the leader's log. */
  #outOfRange(position: Position, broker: string): void {
    const { topic, partition, offset } = position
    const error = new ResponseError(
      'OFFSET_OUT_OF_RANGE',
      broker,
      `Partition ${partition} of "${topic}" at offset ${offset}.`,
    )
    // Deliver the buffered records before reporting the error.
    if (this.#buffer.startOf(position) !== undefined) {
      position.notBefore = this.#now() + this.#cluster.options.retryBackoffMaxMs
      return
    }
    if (this.#options.onOutOfRange === undefined) return this.#fail(error)
    this.unassign(topic, partition)
    this.#options.onOutOfRange({ topic, partition, offset, epochs: position.epochs })
  }

  #fetchFailed(replica: NodeId, fetches: readonly Fetch[], error: unknown): void {
    this.#sessions.get(replica)?.reset()
    for (const { position } of fetches) if (position.nearby?.replica === replica) this.#returnToLeader(position)
    this.#postpone(
      fetches.map(({ position }) => position),
      error,
    )
  }

  #returnToLeader(position: Position): void {
    position.nearby = undefined
    this.#nearbyAfter = this.#now() + nearbyRetryMs
  }

  /** Backs off after a transient error. Any other error, or one that persists for too long, fails the consumer. */
  #postpone(positions: readonly Position[], error: unknown): void {
    const now = this.#now()
    const failure = error instanceof Error ? error : new Error(String(error))
    for (const position of positions) {
      position.failingSince ??= now
      if (!isRetriable(error) || now - position.failingSince >= this.#options.retryTimeoutMs) return this.#fail(failure)
      const { retryBackoffMs, retryBackoffMaxMs } = this.#cluster.options
      position.notBefore = now + backoffMs(++position.failures, retryBackoffMs, retryBackoffMaxMs)
      this.#cluster.markStale(position.topic)
    }
    if (!this.#closed) this.#options.onRetry(failure)
    this.#fetchLater((positions[0]?.notBefore ?? now) - now)
  }

  #fetchLater(ms: Millis): void {
    this.#timer?.cancel()
    this.#timer = this.#cluster.deps.clock.after(Math.max(1, ms), () => this.#fetchMore())
  }

  #fail(error: unknown): void {
    this.#failure ??= error instanceof Error ? (withOperation('read', error) as Error) : new Error(String(error))
    this.#wake()
  }

  #now(): Millis {
    return this.#cluster.deps.clock.monotonic()
  }
}

/** Returns whether a failed fetch should be retried. */
function isRetriable(error: unknown): boolean {
  return isTransient(error) || (error instanceof ResponseError && error.error === 'UNKNOWN_SERVER_ERROR')
}
