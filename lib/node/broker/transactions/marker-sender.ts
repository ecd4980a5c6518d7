/**
 * Asks the leaders of a decided transaction's partitions to write its marker, and retries until every leader has done
 * so. Markers are batched into one message per node and event loop turn.
 */
import { addTo } from '../../../common/lists.ts'
import type { ErrorName } from '../../../common/errors.ts'
import { backoffMs } from '../../../common/backoff.ts'
import { type Millis, type NodeId, partitionKey, type Timestamp, type TopicPartition } from '../../../common/ids.ts'
import type { Clock, Logger, Timer } from '../../../common/deps.ts'
import { markReached } from '../../../common/mark.ts'
import type { MetadataImage, PartitionImage } from '../../metadata/image.ts'
import { Debounced } from '../../../io/debounced.ts'
import type { MarkerPartition, Markers } from './types.ts'

/** Dependencies of the marker sender. */
export interface MarkerDeps {
  readonly clock: Clock
  readonly logger: Logger
  readonly image: () => MetadataImage
  /** Writes markers on a node, and returns one error code per partition. Rejects if the node cannot be reached. */
  readonly write: (nodeId: NodeId, markers: readonly Markers[]) => Promise<readonly ErrorName[]>
}

/** A decided transaction whose markers have not all been written. */
export interface PendingMarkers extends Omit<Markers, 'partitions'> {
  readonly transactionalId: string
  /**
   * The partitions without a marker, keyed by `partitionKey`. `leaderEpoch` is set while a request to the leader is in
   * flight.
   */
  readonly partitions: Map<string, MarkerPartition>
  readonly decidedMs: Timestamp
  /** Whether this coordinator is still responsible for writing the markers. */
  readonly isCurrent: () => boolean
  /** Completes the transaction. Resolves when this coordinator has done so, or another coordinator has taken over. */
  readonly written: () => Promise<void>
}

const firstRetryMs: Millis = 20
const maxRetryMs: Millis = 1000
/** The number of failed attempts after which a warning is logged. */
const attemptsBeforeLog = 10

/** Sends the transaction markers of a broker's coordinator. */
export class MarkerSender {
  readonly #deps: MarkerDeps
  /** Transactions that are not complete yet, by transactional id. */
  readonly #pending = new Map<string, PendingMarkers>()
  /** The markers to send at the end of this event loop turn. */
  #due = new Map<PendingMarkers, TopicPartition[]>()
  readonly #send = new Debounced(() => this.#sendDue())
  /** The markers to retry after the backoff, or as soon as leaders change. */
  #failed = new Map<PendingMarkers, TopicPartition[]>()
  #failures = 0
  #retry: Timer | undefined
  #closed = false

  constructor(deps: MarkerDeps) {
    this.#deps = deps
  }

  close(): void {
    this.#closed = true
    this.#retry?.cancel()
  }

  /**
   * Starts sending the markers of a transaction, unless they are already being sent, as happens after a shard is
   * reloaded. A duplicate could arrive after the first marker has let the producer start its next transaction, and
   * would end that transaction.
   */
  send(pending: PendingMarkers): void {
    const existing = this.#pending.get(pending.transactionalId)
    if (existing?.isCurrent() === true && existing.decidedMs === pending.decidedMs) return
    this.#pending.set(pending.transactionalId, pending)
    if (pending.partitions.size === 0) return void this.#complete(pending)
    this.#due.set(pending, [...pending.partitions.values()])
    this.#send.schedule()
  }

  async #complete(pending: PendingMarkers): Promise<void> {
    await pending.written()
    this.#forget(pending)
  }

  #forget(pending: PendingMarkers): void {
    const { transactionalId } = pending
    if (this.#pending.get(transactionalId) === pending) this.#pending.delete(transactionalId)
  }

  /**
   * Resends markers after leaders have changed or topics were deleted. A former leader may hang, so its response is
   * ignored.
   */
  metadataChanged(): void {
    for (const pending of this.#pending.values())
      for (const marker of pending.partitions.values())
        if (marker.leaderEpoch !== undefined && marker.leaderEpoch !== this.#imageOf(marker)?.leaderEpoch)
          this.#queueRetry(pending, marker)
    if (this.#failed.size > 0) this.#sendFailed()
  }

  #imageOf({ topicId, partition }: TopicPartition): PartitionImage | undefined {
    return this.#deps.image().topicsById.get(topicId)?.partitions[partition]
  }

  #sendFailed(): void {
    this.#retry?.cancel()
    this.#retry = undefined
    for (const [pending, partitions] of this.#failed)
      this.#due.set(pending, [...(this.#due.get(pending) ?? []), ...partitions])
    this.#failed = new Map()
    this.#send.schedule()
  }

  #sendDue(): void {
    if (this.#closed) return
    const due = this.#due
    this.#due = new Map()
    const byNode = new Map<NodeId, Map<PendingMarkers, MarkerPartition[]>>()
    for (const [pending, partitions] of due) {
      if (pending.isCurrent()) for (const topicPartition of partitions) this.#assign(pending, topicPartition, byNode)
      else this.#forget(pending)
    }
    for (const [nodeId, markers] of byNode) void this.#write(nodeId, markers)
  }

  #assign(
    pending: PendingMarkers,
    topicPartition: TopicPartition,
    byNode: Map<NodeId, Map<PendingMarkers, MarkerPartition[]>>,
  ): void {
    const image = this.#imageOf(topicPartition)
    // The topic was deleted, and perhaps created again with fewer partitions.
    if (image === undefined) return this.#written(pending, topicPartition)
    const { leader, leaderEpoch } = image
    if (leader < 0) return this.#repeat(pending, topicPartition)
    const ofNode = byNode.get(leader) ?? new Map<PendingMarkers, MarkerPartition[]>()
    byNode.set(leader, ofNode)
    const { topicId, partition } = topicPartition
    const marker = { topicId, partition, leaderEpoch }
    pending.partitions.set(partitionKey(marker), marker)
    addTo(ofNode, pending, marker)
  }

  async #write(nodeId: NodeId, byTransaction: ReadonlyMap<PendingMarkers, readonly MarkerPartition[]>): Promise<void> {
    const markers = Array.from(byTransaction, ([pending, partitions]): Markers => {
      const { producerId, producerEpoch, coordinatorEpoch, outcome, transactionVersion } = pending
      return { producerId, producerEpoch, coordinatorEpoch, outcome, transactionVersion, partitions }
    })
    let errors: readonly ErrorName[] = []
    try {
      errors = await this.#deps.write(nodeId, markers)
    } catch (error) {
      this.#deps.logger.debug({ nodeId, err: error }, 'could not write transaction markers on another node, retrying')
    }
    let index = 0
    for (const [pending, partitions] of byTransaction)
      for (const marker of partitions) this.#answered(pending, marker, errors[index++])
  }

  #answered(pending: PendingMarkers, marker: MarkerPartition, error: ErrorName | undefined): void {
    if (pending.partitions.get(partitionKey(marker)) !== marker) return
    switch (error) {
      case 'NONE':
        this.#failures = 0
        return this.#written(pending, marker)
      // The partition already has a later transaction from this producer, so this marker must have been written
      // earlier.
      case 'INVALID_PRODUCER_EPOCH':
        return this.#written(pending, marker)
      // A newer coordinator has taken over and will write the markers.
      case 'TRANSACTION_COORDINATOR_FENCED':
        return this.#forget(pending)
      default:
        return this.#repeat(pending, marker)
    }
  }

  #written(pending: PendingMarkers, topicPartition: TopicPartition): void {
    pending.partitions.delete(partitionKey(topicPartition))
    if (pending.partitions.size === 0) void this.#complete(pending)
  }

  /** Queues a marker for the next retry, which also happens when leaders change. */
  #queueRetry(pending: PendingMarkers, { topicId, partition }: TopicPartition): void {
    markReached('a marker is resent')
    const marker = { topicId, partition }
    pending.partitions.set(partitionKey(marker), marker)
    addTo(this.#failed, pending, marker)
  }

  #repeat(pending: PendingMarkers, topicPartition: TopicPartition): void {
    if (this.#closed || !pending.isCurrent()) return this.#forget(pending)
    this.#queueRetry(pending, topicPartition)
    if (this.#retry !== undefined) return
    this.#failures++
    if (this.#failures === attemptsBeforeLog) {
      const { transactionalId } = pending
      this.#deps.logger.warn({ transactionalId, ...topicPartition }, 'cannot complete a transaction yet, retrying')
    }
    this.#retry = this.#deps.clock.after(backoffMs(this.#failures, firstRetryMs, maxRetryMs), () => this.#sendFailed())
  }
}
