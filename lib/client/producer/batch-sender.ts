/**
 * Sends a producer's batches to the partition leaders, with up to five requests in flight per broker.
 *
 * With idempotence, a partition can also have five batches in flight, all on one connection. Batches that a hung leader
 * has not acknowledged are resent to the next leader before any other batches. If a batch fails and is retried, the
 * later batches are rejected as out of order and are also retried, in order. Without idempotence, a partition has only
 * one batch in flight, so that a retry cannot reorder records.
 */
import { backoffMs } from '../../common/backoff.ts'
import { type ErrorName, errorName } from '../../common/errors.ts'
import type { Millis, NodeId } from '../../common/ids.ts'
import type { Timer } from '../../common/deps.ts'
import { addTo } from '../../common/lists.ts'
import { loadCodecs } from '../../protocol/records/codecs.ts'
import type { ResponseOf } from '../../protocol/schema.ts'
import { produce } from '../../protocol/schemas/00-produce.ts'
import { initProducerId } from '../../protocol/schemas/22-init-producer-id.ts'
import {
  type Batch,
  type BatchOutcome,
  type BatchQueue,
  mustRenumber,
  abandonSequence,
  mayBeInLog,
  nextIdentity,
  noIdentity,
  type ProducerIdentity,
  renumber,
  requeue,
  takeBatch,
} from './batch-queue.ts'
import type { ProduceEvent } from '../api/metrics.ts'
import { produced } from '../channels.ts'
import type { Cluster } from '../cluster.ts'
import type { Connection } from '../connection.ts'
import { ResponseError, checkCode, isTransient } from '../errors.ts'
import { withLeaderWatch } from '../leader-watch.ts'
import { leaderCheckMs } from '../time-limit.ts'
import { groupByTopic } from '../topic-partition.ts'
import { splitOversized, splitRejected } from './batch-split.ts'
import { cannotCompress, isSequenceError, isTooLarge, mayHaveStored, notDelivered } from './delivery-errors.ts'
import type { SenderOptions } from './sender-options.ts'

/** Later versions of Produce have topic ids instead of names. */
const produceByName = 12

/**
 * A broker remembers the last five batches of a producer per partition; it would not recognize a retry of an older
 * batch.
 */
const maxInSequence = 5

interface Entry {
  readonly queue: BatchQueue
  readonly batch: Batch
}

/** The network side of a producer. */
export class BatchSender {
  readonly #cluster: Cluster
  readonly #options: SenderOptions
  readonly #queues: Iterable<BatchQueue>
  readonly #connections = new Map<NodeId, Connection>()
  readonly #requestsInFlight = new Map<NodeId, number>()
  /** Pending preparations: connections, topic metadata, the producer id, codecs. */
  readonly #preparing = new Set<string>()
  #identity: ProducerIdentity | undefined
  #codecsLoaded: boolean
  /** The error passed to `stop`. Once it is set, no more batches are sent. */
  #stopped: Error | undefined
  /** When the last batch was acknowledged, or the end of the current throttle time if that is later. */
  #progressAt: Millis = 0
  /** When the most recent quota throttle ends. */
  #throttledUntil: Millis = -Infinity
  #wakeUp: { readonly timer: Timer; readonly at: Millis } | undefined

  constructor(cluster: Cluster, options: SenderOptions, queues: Iterable<BatchQueue>) {
    this.#cluster = cluster
    this.#options = options
    this.#queues = queues
    this.#identity = options.idempotent ? options.transaction?.identity : noIdentity
    this.#codecsLoaded = options.codec !== 'zstd'
  }

  /** Sends the batches that can be sent now, and schedules another run for the remaining batches. */
  drain(): void {
    const sendable = this.#sendableByLeader()
    if (sendable.size === 0 || !this.#isReady()) return
    for (const [leader, queues] of sendable) {
      const connection = this.#connectionTo(leader, queues)
      if (connection === undefined) continue
      while ((this.#requestsInFlight.get(leader) ?? 0) < this.#options.maxInFlight) {
        const entries = this.#takeRequest(queues, connection)
        if (entries.length === 0) break
        void this.#send(leader, connection, entries)
      }
    }
  }

  /** Fails all current and future batches that are not in flight. */
  stop(error: Error): void {
    this.#stopped = error
    this.drain()
  }

  /**
   * Gives future queues a higher epoch than a dropped queue had. If its partition still exists, the leader would
   * otherwise mistake their first sequence numbers for duplicates.
   */
  forget({ identity }: BatchQueue): void {
    const fresh = this.#identity
    if (this.#options.idempotent && fresh !== undefined && identity?.id === fresh.id && identity.epoch >= fresh.epoch)
      this.#identity = nextIdentity(identity)
  }

  #isReady(): boolean {
    if (!this.#codecsLoaded) {
      this.#prepare('codecs', async () => {
        await loadCodecs().catch((error: unknown) => {
          throw cannotCompress(this.#options.codec, error)
        })
        this.#codecsLoaded = true
      })
    }
    if (this.#identity === undefined) {
      this.#prepare('identity', async () => {
        this.#identity = await this.#requestIdentity()
      })
    }
    return this.#codecsLoaded && this.#identity !== undefined
  }

  async #requestIdentity(): Promise<ProducerIdentity> {
    const connection = await this.#cluster.anyBroker()
    const response = await connection.request(initProducerId, {
      transactionalId: null,
      transactionTimeoutMs: 0x7fffffff,
    })
    checkCode(response.errorCode, connection.address, null, { operation: 'idempotentWrite' })
    return { id: response.producerId, epoch: response.producerEpoch }
  }

  #sendableByLeader(): Map<NodeId, BatchQueue[]> {
    const now = this.#now()
    const byLeader = new Map<NodeId, BatchQueue[]>()
    const joining: BatchQueue[] = []
    for (const queue of this.#queues) {
      this.#expire(queue, now)
      if (queue.open?.isDue === true && this.#hasRoom(queue)) this.#options.closeBatch(queue)
      if (queue.inFlight[0] !== undefined) this.#wakeAt(this.#deadlineOf(queue.inFlight[0]))
      if (queue.ready[0] === undefined) continue
      this.#wakeAt(this.#deadlineOf(queue.ready[0]))
      if (mustRenumber(queue)) this.#renumber(queue)
      if (now < queue.notBefore) {
        this.#wakeAt(queue.notBefore)
        continue
      }
      const leader = this.#leaderOf(queue)
      if (leader === undefined) continue
      if (this.#options.transaction?.includes(queue) === false) {
        joining.push(queue)
        continue
      }
      addTo(byLeader, leader, queue)
    }
    if (joining.length > 0) this.#prepare('transaction', async () => this.#options.transaction?.join(joining))
    return byLeader
  }

  /** Returns whether another batch could be sent immediately. If not, the open batch should keep growing. */
  #hasRoom({ topic, partition, ready, inFlight, lastSucceeded }: BatchQueue): boolean {
    const { acks, idempotent, maxInFlight } = this.#options
    const leader = this.#cluster.knownTopic(topic)?.partitions[partition]?.leader ?? -1
    if (ready.length > 0 || (this.#requestsInFlight.get(leader) ?? 0) >= maxInFlight) return false
    const mayOverlap = acks === 0 || (idempotent && lastSucceeded && inFlight.length < maxInSequence)
    return inFlight.length === 0 || mayOverlap
  }

  #renumber(queue: BatchQueue): void {
    const [first] = queue.ready
    // In a transaction, only the coordinator can bump the epoch, so the batches cannot be renumbered.
    if (this.#options.transaction !== undefined)
      return this.#failReady(queue, first?.lastError ?? new ResponseError('OUT_OF_ORDER_SEQUENCE_NUMBER', ''))
    renumber(queue)
    if (queue.identity === undefined) this.#identity = undefined
  }

  #leaderOf(queue: BatchQueue): NodeId | undefined {
    const leader = this.#cluster.freshTopic(queue.topic)?.partitions[queue.partition]?.leader
    if (leader !== undefined && leader >= 0) return leader
    this.#prepare(`topic ${queue.topic}`, async () => {
      try {
        await this.#cluster.leaderOf(queue.topic, queue.partition)
      } catch (error) {
        this.#postpone([queue], error)
      }
    })
    return undefined
  }

  #connectionTo(leader: NodeId, queues: readonly BatchQueue[]): Connection | undefined {
    const open = this.#connections.get(leader)
    if (open?.isOpen === true) return open
    this.#prepare(`broker ${leader}`, async () => {
      try {
        const opening = this.#cluster.broker(leader)
        this.#connections.set(
          leader,
          await withLeaderWatch(this.#cluster, leader, queues, leaderCheckMs, opening, () => this.drain()),
        )
      } catch (error) {
        for (const { topic } of queues) this.#cluster.markStale(topic)
        this.#postpone(queues, error)
        this.#resumeAtNewLeader(leader, queues)
      }
    })
    return undefined
  }

  /**
   * Runs a preparation unless it is already pending, then continues sending. A permanent error fails all ready batches.
   */
  #prepare(name: string, work: () => Promise<void>): void {
    if (this.#preparing.has(name)) return
    this.#preparing.add(name)
    void work()
      .catch((error: unknown) => this.#postpone([...this.#queues], error))
      .finally(() => {
        this.#preparing.delete(name)
        this.drain()
      })
  }

  /** Backs off after a transient error; any other error fails the ready batches. */
  #postpone(queues: readonly BatchQueue[], error: unknown): void {
    const failure = error instanceof Error ? error : new Error(String(error))
    for (const queue of queues) {
      queue.notBefore = this.#now() + this.#backoff(queue)
      for (const batch of queue.ready) {
        batch.attempts++
        batch.lastError = failure
      }
      if (isTransient(error)) this.#expire(queue, this.#now())
      else this.#failReady(queue, failure)
    }
  }

  /** Ends the backoff of the queues whose unreachable leader already has a successor, as in KIP-951. */
  #resumeAtNewLeader(lost: NodeId, queues: readonly BatchQueue[]): void {
    const resume = async (queue: BatchQueue): Promise<void> => {
      if (queue.ready.length === 0 || this.#stopped !== undefined) return
      // The regular retry repeats a lookup that has failed, and handles its error.
      const leader = await this.#cluster.leaderOf(queue.topic, queue.partition).catch(() => lost)
      if (leader === lost) this.#cluster.markStale(queue.topic)
      else queue.notBefore = 0
    }
    this.#prepare(`successor of ${lost}`, async () => void (await Promise.all(queues.map(resume))))
  }

  #failReady(queue: BatchQueue, failure: Error): void {
    for (const batch of queue.ready.splice(0)) this.#fail(queue, batch, failure)
  }

  #expire(queue: BatchQueue, now: Millis): void {
    if (this.#stopped !== undefined) this.#failReady(queue, this.#stopped)
    const isOver = (batch: Batch): boolean => this.#deadlineOf(batch) <= now
    // Expired in-flight batches may still be written by a hung broker.
    while (queue.inFlight[0] !== undefined && isOver(queue.inFlight[0])) {
      const batch = queue.inFlight.shift() as Batch
      batch.mayBeStored = true
      queue.lastSucceeded = false
      this.#fail(queue, batch, batch.lastError ?? notDelivered(queue, batch, this.#throttledUntil))
    }
    while (queue.ready[0] !== undefined && isOver(queue.ready[0])) {
      const batch = queue.ready.shift() as Batch
      this.#fail(queue, batch, batch.lastError ?? notDelivered(queue, batch, this.#throttledUntil))
    }
  }

  #takeRequest(queues: readonly BatchQueue[], connection: Connection): Entry[] {
    const entries: Entry[] = []
    let bytes = 0
    for (const queue of queues) {
      const next = this.#nextReady(queue)
      if (next === undefined || !this.#maySend(queue, next, connection)) continue
      const size = next.bytes?.length ?? next.builder.sizeBytes
      if (entries.length > 0 && bytes + size > this.#options.maxRequestBytes) continue
      bytes += size
      if (queue.connection !== connection) queue.lastSucceeded = false
      queue.connection = connection
      try {
        const batch = takeBatch(queue, this.#identity ?? noIdentity, this.#options)
        if (batch !== undefined) entries.push({ queue, batch })
      } catch (error) {
        this.#failReady(queue, cannotCompress(this.#options.codec, error))
      }
    }
    return entries
  }

  /** Returns the first ready batch, after splitting it if the topic has rejected batches of its size. */
  #nextReady(queue: BatchQueue): Batch | undefined {
    const [first] = queue.ready
    const pieces = first && splitOversized(queue, first)
    if (first !== undefined && pieces !== undefined) this.#replace(queue, first, pieces)
    return queue.ready[0]
  }

  #replace(queue: BatchQueue, batch: Batch, pieces: readonly Batch[]): void {
    requeue(queue, batch, pieces)
    this.#options.onSplit(batch, pieces)
  }

  #maySend(queue: BatchQueue, next: Batch, connection: Connection): boolean {
    const { acks, idempotent, maxInFlight } = this.#options
    if (next.order >= queue.renumberFrom) return false
    if (queue.inFlight.length === 0 || acks === 0) return true
    // A leader accepts any sequence number from a producer for which it has no state, so the first batch on a
    // connection must succeed before a second one is sent.
    return (
      idempotent &&
      queue.connection === connection &&
      queue.lastSucceeded &&
      queue.inFlight.length < Math.min(maxInFlight, maxInSequence)
    )
  }

  async #send(leader: NodeId, connection: Connection, sentEntries: readonly Entry[]): Promise<void> {
    // Batches that are no longer in flight have expired in the meantime.
    const pending = (): readonly Entry[] => sentEntries.filter(({ queue, batch }) => queue.inFlight.includes(batch))
    const queues = sentEntries.map(({ queue }) => queue)
    this.#requestsInFlight.set(leader, (this.#requestsInFlight.get(leader) ?? 0) + 1)
    try {
      const { acks, requestTimeoutMs, responseGraceMs, transaction } = this.#options
      const transactionalId = transaction?.transactionalId ?? null
      const input = { transactionalId, acks, timeoutMs: requestTimeoutMs, topicData: topicData(sentEntries) }
      // Wait a little longer than the broker's own timeout, because its error is more informative.
      const settings = {
        maxVersion: transaction?.maxVersion ?? produceByName,
        timeoutMs: requestTimeoutMs + responseGraceMs,
      }
      const sent =
        acks === 0 ? connection.sendOnly(produce, input, settings) : connection.request(produce, input, settings)
      const response = await withLeaderWatch(this.#cluster, leader, queues, leaderCheckMs, sent, () =>
        connection.abandon('and other brokers report a new leader'),
      )
      if (response === undefined) for (const { queue, batch } of pending()) this.#succeed(queue, batch, -1, -1)
      else this.#handleResponse(connection, pending(), response)
    } catch (error) {
      for (const { queue, batch } of pending())
        this.#handleFailure(queue, batch, error instanceof Error ? error : new Error(String(error)))
      this.#resumeAtNewLeader(leader, queues)
    } finally {
      this.#requestsInFlight.set(leader, (this.#requestsInFlight.get(leader) ?? 1) - 1)
      this.drain()
    }
  }

  /** Returns the time at which a batch expires. */
  #deadlineOf({ deadline }: Batch): Millis {
    const { waitsForProgress, deliveryTimeoutMs } = this.#options
    return waitsForProgress ? Math.max(deadline, this.#progressAt + deliveryTimeoutMs) : deadline
  }

  #handleResponse(connection: Connection, entries: readonly Entry[], response: ResponseOf<typeof produce>): void {
    if (response.throttleTimeMs > 0) {
      this.#progressAt = this.#throttledUntil = this.#now() + response.throttleTimeMs
      this.#options.onThrottle(response.throttleTimeMs)
    }
    const results = new Map<string, (typeof response.responses)[number]['partitionResponses'][number]>()
    for (const topic of response.responses)
      for (const result of topic.partitionResponses) results.set(`${topic.name} ${result.index}`, result)
    for (const { queue, batch } of entries) {
      const result = results.get(`${queue.topic} ${queue.partition}`)
      const error: ErrorName = result === undefined ? 'UNKNOWN_SERVER_ERROR' : errorName(result.errorCode)
      // DUPLICATE_SEQUENCE_NUMBER means that an earlier attempt succeeded, but the broker no longer knows its offset.
      if (result !== undefined && (error === 'NONE' || error === 'DUPLICATE_SEQUENCE_NUMBER')) {
        this.#succeed(queue, batch, result.baseOffset, result.logAppendTimeMs)
        continue
      }
      const detail = result?.errorMessage ?? result?.recordErrors[0]?.batchIndexErrorMessage ?? null
      const { topic, partition } = queue
      const about = { topic, partition, bytes: batch.builder.sizeBytes, operation: 'write' } as const
      this.#handleFailure(queue, batch, new ResponseError(error, connection.address, detail, about))
    }
  }

  #succeed(queue: BatchQueue, batch: Batch, baseOffset: number, logAppendTime: number): void {
    this.#progressAt = Math.max(this.#progressAt, this.#now())
    queue.inFlight = queue.inFlight.filter((other) => other !== batch)
    // If an earlier batch must be retried, send it with no other batch in flight.
    queue.lastSucceeded = queue.ready[0] === undefined || queue.ready[0].order > batch.order
    this.#finish(queue, batch, { error: undefined, mayBeStored: false, baseOffset, logAppendTime })
  }

  #handleFailure(queue: BatchQueue, batch: Batch, error: Error): void {
    queue.lastSucceeded = false
    batch.mayBeStored ||= mayHaveStored(error)
    const hasTime = this.#deadlineOf(batch) > this.#now()
    const pieces = hasTime && isTooLarge(error) ? splitRejected(queue, batch) : undefined
    if (pieces !== undefined) return this.#replace(queue, batch, pieces)
    const isOutOfSequence = batch.sequence >= 0 && isSequenceError(error)
    if (hasTime && (isOutOfSequence ? this.#mayRenumber(queue, batch) : isTransient(error))) {
      if (queue.inFlight[0] === batch) {
        this.#cluster.markStale(queue.topic)
        queue.notBefore = this.#now() + this.#backoff(queue)
      }
      batch.lastError = error
      requeue(queue, batch)
    } else {
      queue.inFlight = queue.inFlight.filter((other) => other !== batch)
      this.#fail(queue, batch, error)
    }
  }

  /**
   * Returns whether a batch with a sequence error can be retried, either after earlier batches or with a new sequence
   * number.
   */
  #mayRenumber(queue: BatchQueue, batch: Batch): boolean {
    if (batch.order >= queue.renumberFrom || (queue.ready[0] !== undefined && queue.ready[0].order < batch.order))
      return true
    if (batch.mayBeStored) return false
    abandonSequence(queue, batch)
    return true
  }

  #fail(queue: BatchQueue, batch: Batch, error: Error): void {
    const mayBeStored = mayBeInLog(queue, batch)
    abandonSequence(queue, batch)
    this.#finish(queue, batch, { error, mayBeStored, baseOffset: -1, logAppendTime: -1 })
  }

  #finish(
    queue: BatchQueue,
    batch: Batch,
    result: Pick<BatchOutcome, 'error' | 'mayBeStored' | 'baseOffset' | 'logAppendTime'>,
  ): void {
    const { topic, partition } = queue
    const { builder, isObserved } = batch
    const outcome = { topic, partition, records: builder.count, bytes: builder.sizeBytes, isObserved, ...result }
    if (produced.hasSubscribers) {
      const { clientId } = this.#cluster.options
      const durationMs = this.#now() - batch.openedAt
      const { records, bytes, error } = outcome
      const event: ProduceEvent = { clientId, topic, partition, records, bytes, durationMs, error }
      produced.publish(event)
    }
    this.#options.onOutcome(outcome)
    for (const waiter of batch.waiters) waiter.done(outcome, waiter)
  }

  #backoff(queue: BatchQueue): Millis {
    const { retryBackoffMs, retryBackoffMaxMs } = this.#cluster.options
    const attempts = queue.ready[0]?.attempts ?? queue.inFlight[0]?.attempts ?? 1
    return backoffMs(Math.max(1, attempts), retryBackoffMs, retryBackoffMaxMs)
  }

  #wakeAt(time: Millis): void {
    if (this.#wakeUp !== undefined && this.#wakeUp.at <= time) return
    this.#wakeUp?.timer.cancel()
    const timer = this.#cluster.deps.clock.after(Math.max(0, time - this.#now()), () => {
      this.#wakeUp = undefined
      this.drain()
    })
    this.#wakeUp = { timer, at: time }
  }

  #now(): Millis {
    return this.#cluster.deps.clock.monotonic()
  }
}

function topicData(entries: readonly Entry[]) {
  const parts = entries.flatMap(({ queue: { topic, partition }, batch: { bytes } }) =>
    bytes === undefined ? [] : [{ topic, index: partition, records: bytes }],
  )
  return Array.from(groupByTopic(parts), ([name, partitionData]) => ({ name, partitionData }))
}
