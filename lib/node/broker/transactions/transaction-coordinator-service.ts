/**
 * The transaction coordinator of a broker. It runs the shards of `__transaction_state`, sends their markers, and
 * handles join requests from partitions on this and other nodes.
 */
import { unreachable } from '../../../common/assert.ts'
import { ApiError, type ErrorName } from '../../../common/errors.ts'
import { type LeaderEpoch, type Millis, type NodeId, partitionKey } from '../../../common/ids.ts'
import type { ProducerId, Timestamp, TopicPartition } from '../../../common/ids.ts'
import type { Clock, Logger } from '../../../common/deps.ts'
import { delay } from '../../../io/delay.ts'
import type {
  ListedTransaction,
  TransactionResponse,
  TransactionRequest,
} from '../../coordinator/transactions/requests.ts'
import { createTransactionShard } from '../../coordinator/transactions/shard.ts'
import type {
  TransactionEvent,
  TransactionSettings,
  TransactionShardTypes,
  WriteMarkersEvent,
} from '../../coordinator/transactions/shard-types.ts'
import type { MetadataDelta, MetadataImage } from '../../metadata/image.ts'
import { type Payload, PeerError } from '../../rpc/types.ts'
import type { LogStore } from '../../../../storage/types.ts'
import { CoordinatorService, type FindPartition } from '../shards/coordinator-service.ts'
import type { Partition } from '../partition.ts'
import { CommitGate } from './commit-gate.ts'
import { MarkerSender, type PendingMarkers } from './marker-sender.ts'
import { MessageOrder } from './message-order.ts'
import { Participants } from './participants.ts'
import { decodeErrors, decodePeerRequest, encodeErrors, encodePeerRequest } from './peer-messages.ts'
import { type LocalTransactionCoordinator, transactionsTopic } from './transaction-coordinator.ts'
import { transactionFormat } from './transaction-format.ts'
import type { Markers, Participation, WriteMarkers } from './types.ts'
import { isPrepared } from '../../coordinator/transactions/transaction.ts'
import type { Turns } from '../../../io/turns.ts'
import type { TimeSpan } from '../../../common/data-age.ts'

/** Options that are fixed at startup. */
export interface TransactionCoordinatorOptions {
  /** The periods in which stored state has not aged. */
  readonly savedPeriods?: readonly TimeSpan[] | undefined
  /**
   * Returns the broker's transaction configs and the level of `transaction.version`. It is called often, so it must be
   * cheap.
   */
  readonly settingsOf: (image: MetadataImage) => TransactionSettings
}

/** Sends a request to another node. Rejects with a PeerError. */
export type AskNode = (nodeId: NodeId, payload: Payload, timeoutMs: Millis) => Promise<Payload>

/** Dependencies of the service. */
export interface TransactionCoordinatorDeps {
  readonly nodeId: NodeId
  readonly logs: Pick<LogStore, 'state'>
  readonly clock: Clock
  readonly turns: Turns
  readonly logger: Logger
  readonly find: FindPartition
  readonly nextProducerId: () => Promise<ProducerId>
  /** Reads the newest metadata, because a partition learns of a loss before this service does. */
  readonly firstIdAfterLoss: () => ProducerId | undefined
  /** Writes markers to partitions that this node leads. */
  readonly writeMarkers: WriteMarkers
  /** Sends requests to other nodes, or undefined for a single broker. */
  readonly askNode?: AskNode | undefined
}

/** Longest string that a record can hold, in UTF-8 bytes. */
const maxIdBytes = 0x7fff
/** The timeout for replicating a record, after which the client must retry. */
const commitTimeoutMs: Millis = 5000
/**
 * The timeout of a marker request. It is long enough for any live node, so that markers are not resent unnecessarily.
 */
const markersTimeoutMs: Millis = 30_000
const pingTimeoutMs: Millis = 2000
const retryMs: Millis = 100

/** The transaction coordinator, which lives from the start of the broker until `close`. */
export class TransactionCoordinatorService implements LocalTransactionCoordinator {
  readonly commits: CommitGate
  readonly #deps: TransactionCoordinatorDeps
  readonly #service: CoordinatorService<TransactionShardTypes>
  readonly #markers: MarkerSender
  readonly #participants: Participants
  readonly #order = new MessageOrder()
  readonly #startedMs: Timestamp
  #sentMessages = 0
  #image: MetadataImage
  #closed = false

  constructor(options: TransactionCoordinatorOptions, deps: TransactionCoordinatorDeps, image: MetadataImage) {
    const { nodeId, logs, clock, turns, logger, find } = deps
    this.#deps = deps
    this.commits = new CommitGate(clock)
    this.#startedMs = clock.now()
    this.#image = image
    this.#service = new CoordinatorService<TransactionShardTypes>(
      { topic: transactionsTopic, appendLingerMs: 0 },
      {
        logs,
        clock,
        turns,
        logger,
        find,
        format: transactionFormat,
        commitTimeoutMs,
        makeShard: createTransactionShard,
        context: () => ({
          now: { wallMs: clock.now(), monotonicMs: clock.monotonic(), savedPeriods: options.savedPeriods },
          settings: options.settingsOf(this.#image),
          firstIdAfterLoss: deps.firstIdAfterLoss(),
        }),
        onEvent: (event, leaderEpoch, partition) => this.#onEvent(event, leaderEpoch, partition),
      },
      image,
    )
    this.#markers = new MarkerSender({
      clock,
      logger,
      image: () => this.#image,
      write: (leader, markers) => this.#writeMarkers(leader, markers),
    })
    this.#participants = new Participants({
      nodeId,
      image: () => this.#image,
      coordinator: this,
      ask: async (coordinator, joins) => {
        const count = joins.reduce((sum, { partitions }) => sum + partitions.length, 0)
        return decodeErrors(await this.#ask(coordinator, encodePeerRequest({ kind: 'join', joins })), count)
      },
    })
  }

  /** Starts coordinating. The local replicas for the current metadata must already exist. */
  start(): void {
    this.#service.start()
  }

  /** Rejects all pending requests with NOT_COORDINATOR. */
  close(): void {
    this.#closed = true
    this.#markers.close()
    this.#service.close()
  }

  /** Applies a metadata change. Call this after the local replicas have applied it. */
  apply(delta: MetadataDelta, image: MetadataImage): void {
    this.#image = image
    this.#service.apply(delta, image)
    if (delta.topics.size > 0 || delta.deletedTopics.length > 0) this.#markers.metadataChanged()
  }

  /** Rechecks leadership after a change in controller connectivity or free disk space. */
  leadershipMayHaveChanged(): void {
    this.#service.leadershipMayHaveChanged()
  }

  // Requests

  handle(request: TransactionRequest): Promise<TransactionResponse> {
    const isCommit = request.kind === 'endTransaction' && request.outcome === 'commit'
    return isCommit ? this.commits.pass(() => this.#handle(request)) : this.#handle(request)
  }

  async #handle(request: TransactionRequest): Promise<TransactionResponse> {
    const { transactionalId } = request
    if (Buffer.byteLength(transactionalId) > maxIdBytes)
      throw new ApiError('INVALID_REQUEST', `a transactional id must not exceed ${maxIdBytes} bytes`)
    const response = await this.#service.handle(transactionalId, request, undefined)
    const mayNeedId = request.kind === 'initProducer' || request.kind === 'endTransaction'
    if (!mayNeedId || response.needsProducerId !== true) return response
    const newProducerId = await this.#deps.nextProducerId()
    return await this.#service.handle(transactionalId, { ...request, newProducerId }, undefined)
  }

  list(): { readonly error: ErrorName; readonly listed: readonly ListedTransaction[] } {
    return this.#service.list()
  }

  /** See `CoordinatorService.serves`. */
  serves(index: number): boolean {
    return this.#service.serves(index)
  }

  /** See `RepairQueryDeps.openProducers`. */
  openProducers(partition: number): readonly (ListedTransaction & { readonly isDecided: boolean })[] | undefined {
    const open = this.#service
      .listShard(partition)
      ?.filter((listed) => listed.state === 'Ongoing' || isPrepared(listed))
    return open?.map((listed) => ({ ...listed, isDecided: listed.state !== 'Ongoing' }))
  }

  coordinatorOf(transactionalId: string): { readonly error: ErrorName; readonly nodeId: NodeId } {
    return this.#service.coordinatorOf(transactionalId)
  }

  join(...args: Parameters<Participation['join']>): Promise<readonly ErrorName[]> {
    return this.#participants.join(...args)
  }

  async isKnownEverywhere(): Promise<boolean> {
    const others = [...this.#image.brokers.values()].filter(({ brokerId }) => brokerId !== this.#deps.nodeId)
    const ping = encodePeerRequest({ kind: 'ping' })
    const checks = others.map(({ brokerId, fenced }) =>
      this.#ask(brokerId, ping, pingTimeoutMs).then(
        () => true,
        // Ignore a fenced broker that is unreachable, because the controller unfences it only if it runs a release that
        // supports transactions.
        (error: unknown) => fenced && error instanceof PeerError && error.kind === 'unreachable',
      ),
    )
    return (await Promise.all(checks)).every(Boolean)
  }

  #ask(nodeId: NodeId, payload: Payload, timeoutMs: Millis = commitTimeoutMs): Promise<Payload> {
    return this.#deps.askNode?.(nodeId, payload, timeoutMs) ?? Promise.reject(new Error(`cannot reach node ${nodeId}`))
  }

  /** Handles a request from another node. Rejects if the request is invalid. */
  async handlePeerRequest(payload: Payload): Promise<Payload> {
    const request = decodePeerRequest(payload)
    if (this.#closed) throw new Error('this node is stopping')
    switch (request.kind) {
      case 'ping':
        return encodeErrors([])
      case 'join':
        return encodeErrors(await this.#participants.answer(request.joins))
      case 'markers':
        if (!this.#order.accepts(request))
          throw new Error('a newer request to write transaction markers has already been received')
        return encodeErrors(await this.#writeMarkers(this.#deps.nodeId, request.markers))
      default:
        return unreachable(request)
    }
  }

  // Markers

  #onEvent(event: TransactionEvent, coordinatorEpoch: LeaderEpoch, partition: Partition): void {
    switch (event.kind) {
      case 'writeMarkers':
        return this.#sendMarkers(event, coordinatorEpoch, partition)
      case 'timedOut': {
        const { kind: _, ...fields } = event
        return this.#deps.logger.info(fields, 'transaction timed out, aborting it')
      }
      default:
        return unreachable(event)
    }
  }

  #sendMarkers(event: WriteMarkersEvent, coordinatorEpoch: LeaderEpoch, partition: Partition): void {
    const { transactionalId, producerId, producerEpoch, decidedMs, outcome, version: transactionVersion } = event
    const isCurrent = (): boolean =>
      !this.#closed && partition.leaderEpoch === coordinatorEpoch && partition.role === 'leader'
    const pending: PendingMarkers = {
      transactionalId,
      producerId,
      producerEpoch,
      coordinatorEpoch,
      decidedMs,
      outcome,
      transactionVersion,
      partitions: this.#partitionsOf(event),
      isCurrent,
      written: () =>
        this.#complete({ kind: 'markersWritten', transactionalId, producerId, producerEpoch, decidedMs }, isCurrent),
    }
    this.#markers.send(pending)
  }

  /** Resolves the partitions of a transaction to topic ids, omitting topics that have been deleted. */
  #partitionsOf({ partitions }: WriteMarkersEvent): Map<string, TopicPartition> {
    const byKey = new Map<string, TopicPartition>()
    for (const { topic, partitions: indexes } of partitions) {
      const topicId = this.#image.topicsByName.get(topic)?.topicId
      if (topicId === undefined) continue
      for (const partition of indexes) byKey.set(partitionKey({ topicId, partition }), { topicId, partition })
    }
    return byKey
  }

  async #writeMarkers(leader: NodeId, markers: readonly Markers[]): Promise<readonly ErrorName[]> {
    if (leader !== this.#deps.nodeId) {
      const count = markers.reduce((sum, { partitions }) => sum + partitions.length, 0)
      const number = { sender: this.#deps.nodeId, startedMs: this.#startedMs, number: this.#sentMessages++ }
      const message = encodePeerRequest({ kind: 'markers', markers, ...number })
      return decodeErrors(await this.#ask(leader, message, markersTimeoutMs), count)
    }
    const results = await Promise.all(markers.map((transaction) => this.#deps.writeMarkers(transaction)))
    return results.flat().map(({ error }) => error)
  }

  /** Completes a transaction, retrying while the shard is being reloaded or its partition rejects appends. */
  async #complete(request: TransactionRequest, isCurrent: () => boolean): Promise<void> {
    while (isCurrent()) {
      try {
        await this.handle(request)
        return
      } catch (error) {
        if (!(error instanceof ApiError)) throw error
        await delay(this.#deps.clock, retryMs)
      }
    }
  }
}
