/**
 * A share session on one broker. Fetches and acknowledgements share one sequence of epochs, so only one request is in
 * flight at a time. A request cannot be repeated: after a failure the connection is closed, which makes the broker
 * release the member's records, and a new session starts.
 */
import { errorName } from '../../common/errors.ts'
import type { Millis, NodeId } from '../../common/ids.ts'
import { addTo } from '../../common/lists.ts'
import { acquireModes, fetchConcurrency, shareSessionEpochs } from '../../common/share-groups.ts'
import type { ResponseOf } from '../../protocol/schema.ts'
import { shareFetch } from '../../protocol/schemas/78-share-fetch.ts'
import { shareAcknowledge } from '../../protocol/schemas/79-share-acknowledge.ts'
import type { Cluster } from '../cluster.ts'
import type { Connection } from '../connection.ts'
import { checkCode, type ResponseError, responseError } from '../errors.ts'
import { withLeaderWatch } from '../leader-watch.ts'
import { leaderCheckMs } from '../time-limit.ts'
import {
  type AcknowledgementBatch,
  AcknowledgementQueue,
  type Acknowledgements,
  batchesOf,
  sharedKey,
} from './acknowledgement-queue.ts'
import { deliveriesOf, type Delivery, type SharedPartition } from './delivery.ts'

/** The dependencies that all sessions of a member have in common. */
export interface SessionDeps {
  readonly cluster: Cluster
  readonly groupId: string
  readonly memberId: string
  readonly maxBytes: number
  /** Receives errors that do not end the session. */
  readonly report: (error: unknown) => void
  readonly onLockLost: (error: Error) => void
}

/** The limits of one fetch. */
export interface FetchLimits {
  readonly maxRecords: number
  readonly maxWaitMs: Millis
  /** True if the member processes no other record until it has finished the fetched one. */
  readonly isAlone?: boolean
}

/** The result of one fetch. */
export interface Fetched {
  readonly deliveries: readonly Delivery[]
  /** The errors of individual partitions. */
  readonly errors: readonly ResponseError[]
  /** True if the broker has a record that may have crashed its workers, and delivers it only alone. */
  readonly hasSuspect: boolean
}

/** The first version of ShareFetch and ShareAcknowledge that can renew locks. */
const renewalVersion = 2
const maxEpoch = 0x7fffffff

/** Sends the ShareFetch and ShareAcknowledge requests of one member to one broker. */
export class ShareSession {
  readonly queue: AcknowledgementQueue
  /** The assigned partitions that this broker leads, keyed by `sharedKey`. */
  wanted: ReadonlyMap<string, SharedPartition> = new Map()
  /** The duration of acquisition locks, as last reported by the broker. */
  lockDurationMs: Millis = 30_000
  readonly #deps: SessionDeps
  readonly #nodeId: NodeId
  /** The partitions that the broker's side of the session contains. */
  #known: ReadonlyMap<string, SharedPartition> = new Map()
  #connection: Connection | undefined
  #epoch: number = shareSessionEpochs.open

  constructor(deps: SessionDeps, nodeId: NodeId) {
    this.queue = new AcknowledgementQueue(deps.onLockLost)
    this.#deps = deps
    this.#nodeId = nodeId
  }

  get isConnected(): boolean {
    return this.#connection?.isOpen === true
  }

  /** Whether the broker has not been told about the current partitions yet. */
  get hasNewPartitions(): boolean {
    return this.#known !== this.wanted
  }

  get canRenew(): boolean {
    return this.#connection?.supports(shareAcknowledge, renewalVersion) === true
  }

  /** Starts a new session. Throws ClientError. */
  async connect(): Promise<void> {
    this.reset()
    this.#connection = await this.#deps.cluster.broker(this.#nodeId, 'fetch')
  }

  /** Ends the session without a request. */
  reset(explanation = 'The connection to its broker was lost.'): void {
    this.#connection?.close()
    this.#connection = undefined
    this.#epoch = shareSessionEpochs.open
    this.#known = new Map()
    this.queue.loseAll(explanation)
  }

  /** Sends pending acknowledgements, and fetches in the same request if it can. Throws KafkaError. */
  async exchange(limits: FetchLimits | undefined): Promise<Fetched | undefined> {
    const connection = this.#connection
    if (connection === undefined) return undefined
    const acks = this.queue.take()
    // A ShareFetch cannot both renew locks and fetch. It also adds every partition that it lists to the session, so
    // acknowledgements for unassigned partitions need a ShareAcknowledge.
    const canFetch = !acks.isRenewal && [...acks.partitions.keys()].every((key) => this.wanted.has(key))
    if (limits !== undefined && canFetch) return this.#fetch(connection, acks, limits)
    if (acks.partitions.size > 0) await this.#acknowledge(connection, acks, this.#nextEpoch())
    return undefined
  }

  /** Closes the session, which releases the records that have no verdict. Throws KafkaError. */
  async close(): Promise<void> {
    const connection = this.#connection
    try {
      if (connection?.isOpen === true && this.#epoch !== shareSessionEpochs.open)
        await this.#acknowledge(connection, { isRenewal: false, partitions: new Map() }, shareSessionEpochs.close)
    } finally {
      this.reset('The consumer was closed.')
    }
  }

  async #fetch(connection: Connection, acks: Acknowledgements, limits: FetchLimits): Promise<Fetched> {
    const { groupId, memberId, maxBytes, report } = this.#deps
    const { wanted } = this
    const added = [...wanted].filter(([key]) => !this.#known.has(key) && !acks.partitions.has(key))
    const forgotten = [...this.#known].filter(([key]) => !wanted.has(key))
    this.#known = wanted
    const request = connection.request(
      shareFetch,
      {
        groupId,
        memberId,
        shareSessionEpoch: this.#nextEpoch(),
        maxRecords: limits.maxRecords,
        maxWaitMs: limits.maxWaitMs,
        concurrency: fetchConcurrency[limits.isAlone === true ? 'alone' : 'shared'],
        minBytes: 1,
        maxBytes,
        batchSize: limits.maxRecords,
        ...(connection.supports(shareFetch, renewalVersion) && { shareAcquireMode: acquireModes.recordLimit }),
        topics: topicsOf(
          acks,
          added.map(([, partition]) => partition),
        ),
        forgottenTopicsData: forgotten.map(([, { topicId, partition }]) => ({ topicId, partitions: [partition] })),
      },
      { timeoutMs: limits.maxWaitMs + this.#deps.cluster.options.requestTimeoutMs },
    )
    const response = await this.#await(connection, request, limits.maxWaitMs)
    const results = resultsOf(response.responses)
    this.#applyResults(connection, acks, (key) => {
      const result = results.get(key)
      return result && { errorCode: result.acknowledgeErrorCode, errorMessage: result.acknowledgeErrorMessage }
    })
    const errors: ResponseError[] = []
    const deliveries: Delivery[] = []
    const expiresAt = this.#expiryOfNewLocks
    for (const [key, { errorCode, errorMessage, records, acquiredRecords }] of results) {
      const partition = wanted.get(key)
      if (partition === undefined) continue
      if (errorCode !== 0)
        errors.push(responseError(errorCode, connection.address, errorMessage, { ...partition, operation: 'read' }))
      if (acquiredRecords.length === 0) continue
      for (const delivery of await deliveriesOf(partition, records, acquiredRecords, report)) {
        this.queue.hold(delivery, expiresAt)
        if (delivery.record !== undefined) deliveries.push(delivery)
      }
    }
    return { deliveries, errors, hasSuspect: response.hasSuspect }
  }

  async #acknowledge(connection: Connection, acks: Acknowledgements, shareSessionEpoch: number): Promise<void> {
    const { groupId, memberId } = this.#deps
    const request = connection.request(shareAcknowledge, {
      groupId,
      memberId,
      shareSessionEpoch,
      isRenewAck: acks.isRenewal,
      topics: topicsOf(acks, []),
    })
    const results = resultsOf((await this.#await(connection, request, 0)).responses)
    this.#applyResults(connection, acks, (key) => results.get(key))
  }

  async #await<R extends ResponseOf<typeof shareFetch | typeof shareAcknowledge>>(
    connection: Connection,
    request: Promise<R>,
    maxWaitMs: Millis,
  ): Promise<R> {
    const { cluster, groupId } = this.#deps
    const giveUp = (): void => connection.abandon('and other brokers report a new leader')
    const partitions = [...this.#known.values()]
    const response = await withLeaderWatch(
      cluster,
      this.#nodeId,
      partitions,
      maxWaitMs + leaderCheckMs,
      request,
      giveUp,
    )
    checkCode(response.errorCode, connection.address, response.errorMessage, { group: groupId })
    if (response.acquisitionLockTimeoutMs > 0) this.lockDurationMs = response.acquisitionLockTimeoutMs
    return response
  }

  #applyResults(
    { address }: Connection,
    { isRenewal, partitions }: Acknowledgements,
    resultOf: (key: string) => { readonly errorCode: number; readonly errorMessage: string | null } | undefined,
  ): void {
    const expiresAt = this.#expiryOfNewLocks
    for (const [key, deliveries] of partitions) {
      const { errorCode = -1, errorMessage = null } = resultOf(key) ?? {}
      const error = errorName(errorCode)
      if (error === 'INVALID_RECORD_STATE' && deliveries.length > 1) {
        this.queue.bisect(deliveries, isRenewal)
        continue
      }
      if (error === 'NONE' && !isRenewal) this.queue.confirm(deliveries)
      else if (error === 'NONE') for (const delivery of deliveries) delivery.expiresAt = expiresAt
      // The lock may still be valid, because this error can also mean that renewals are disabled.
      else if (isRenewal && error === 'INVALID_RECORD_STATE')
        for (const delivery of deliveries) delivery.isRenewable = false
      else this.queue.lose(deliveries, `Broker ${address} responded: ${errorMessage ?? error}`)
    }
  }

  get #expiryOfNewLocks(): Millis {
    return this.#deps.cluster.deps.clock.monotonic() + this.lockDurationMs
  }

  #nextEpoch(): number {
    const epoch = this.#epoch
    this.#epoch = epoch === maxEpoch ? 1 : epoch + 1
    return epoch
  }
}

interface RequestPartition {
  readonly partitionIndex: number
  readonly acknowledgementBatches: AcknowledgementBatch[]
}

function topicsOf({ isRenewal, partitions }: Acknowledgements, added: readonly SharedPartition[]) {
  const topics = new Map<string, RequestPartition[]>()
  for (const { topicId, partition } of added)
    addTo(topics, topicId, { partitionIndex: partition, acknowledgementBatches: [] })
  for (const deliveries of partitions.values()) {
    const { topicId, partition } = (deliveries[0] as Delivery).partition
    addTo(topics, topicId, { partitionIndex: partition, acknowledgementBatches: batchesOf(deliveries, isRenewal) })
  }
  return Array.from(topics, ([topicId, ofTopic]) => ({ topicId, partitions: ofTopic }))
}

function resultsOf<P extends { readonly partitionIndex: number }>(
  topics: readonly { readonly topicId: string; readonly partitions: readonly P[] }[],
): ReadonlyMap<string, P> {
  return new Map(
    topics.flatMap(({ topicId, partitions }) =>
      partitions.map((result) => [sharedKey({ topicId, partition: result.partitionIndex }), result] as const),
    ),
  )
}
