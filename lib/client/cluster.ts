/**
 * A client's view of a cluster: brokers, partition leaders, and connections. Metadata is cached until it expires or an
 * error shows that it is stale.
 */
import { type Address, formatAddress } from '../common/address.ts'
import { backoffMs } from '../common/backoff.ts'
import { errorName, type ErrorName } from '../common/errors.ts'
import type { LeaderEpoch, Millis, NodeId, TopicId } from '../common/ids.ts'
import { zeroUuid } from '../common/ids.ts'
import { version } from '../common/version.ts'
import { delay } from '../io/delay.ts'
import type { ResponseOf } from '../protocol/schema.ts'
import { metadata as metadataApi } from '../protocol/schemas/03-metadata.ts'
import type { Connection, ConnectionOptions } from './connection.ts'
import { ResponseError, ClientError, connectReason, isTransient, shouldRetry } from './errors.ts'
import { firstResponse } from './hedged-request.ts'
import type { ClientDeps } from './deps.ts'
import { leaderCheckMs, withWatch } from './time-limit.ts'
import { ConnectionPool } from './connection-pool.ts'
import { DeletedTopics } from './deleted-topics.ts'
import { unreachable } from './unreachable.ts'

/** Connection, retry and metadata settings. See `defaultClusterOptions` for the defaults. */
export interface ClusterOptions extends ConnectionOptions {
  /** Bootstrap addresses, of which at least one must be reachable. */
  readonly bootstrap: readonly Address[]
  /** Backoff before the first retry. It doubles with each retry, up to `retryBackoffMaxMs`. */
  readonly retryBackoffMs: Millis
  readonly retryBackoffMaxMs: Millis
  /** Topic metadata is refreshed at this age. */
  readonly metadataMaxAgeMs: Millis
  /** Whether a metadata request may create an unknown topic, if the brokers allow it. */
  readonly allowAutoTopicCreation: boolean
}

/** The defaults of Kafka's clients, except that the idle limit is below the four minutes of Azure's load balancers. */
export const defaultClusterOptions = {
  clientId: 'samsa',
  clientVersion: version,
  connectTimeoutMs: 10_000,
  requestTimeoutMs: 30_000,
  connectionsMaxIdleMs: 180_000,
  retryBackoffMs: 100,
  retryBackoffMaxMs: 1000,
  metadataMaxAgeMs: 300_000,
  allowAutoTopicCreation: false,
} as const satisfies Omit<ClusterOptions, 'bootstrap'>

/** If a broker has not responded after this time, the request is also sent to another broker. */
const hungAfterMs: Millis = 500

/** How long to retry an unknown topic, in case it was just created and its metadata is still propagating. */
const newTopicMs: Millis = 2000

/** A broker with its advertised address. */
export interface BrokerInfo extends Address {
  readonly id: NodeId
  readonly rack: string | null
}

/** Metadata of a partition. */
export interface PartitionInfo {
  readonly partition: number
  readonly error: ErrorName
  /** The id of the leader, or -1 if there is none. */
  readonly leader: NodeId
  readonly leaderEpoch: LeaderEpoch
  readonly replicas: readonly NodeId[]
  readonly isr: readonly NodeId[]
  readonly offline: readonly NodeId[]
}

/** Metadata of a topic, with its partitions sorted by number. */
export interface TopicInfo {
  readonly name: string
  /** The topic id. Brokers older than Kafka 2.8 return the zero UUID. */
  readonly id: TopicId
  readonly error: ErrorName
  readonly internal: boolean
  readonly partitions: readonly PartitionInfo[]
}

/** A metadata response. */
export interface MetadataView {
  readonly clusterId: string | null
  readonly controllerId: NodeId
  readonly brokers: readonly BrokerInfo[]
  readonly topics: readonly TopicInfo[]
  /** Address of the broker that responded. */
  readonly answeredBy: string
}

/**
 * Only requests with the same purpose share a connection. Brokers respond in order, so a long poll or a JoinGroup
 * request that waits for other members would delay all later requests. `spare` is used for requests that any broker can
 * handle while `main` is blocked, for example by a Produce request that waits for a dead follower to leave the ISR.
 */
export type Purpose = 'main' | 'spare' | 'fetch' | `member ${string}` | `registry ${string}`

/** Cached metadata of a topic. */
interface CachedTopic {
  readonly info: TopicInfo
  /** When the metadata was fetched, or -Infinity if it was marked as stale. */
  readonly readAt: Millis
  readonly answeredBy: string
}

/** A client's metadata cache and connection pool. The caller must close it. */
export class Cluster {
  readonly options: ClusterOptions
  readonly deps: ClientDeps
  readonly #pool: ConnectionPool
  readonly deletedTopics: DeletedTopics
  readonly #topics = new Map<string, CachedTopic>()
  readonly #refreshing = new Map<string, Promise<TopicInfo>>()
  readonly #source: Cluster | undefined
  readonly #sharedLookups = new Map<string, Promise<MetadataView>>()
  #brokers = new Map<NodeId, BrokerInfo>()
  /** Every address that a broker has advertised. Bootstrap addresses are not necessarily among them. */
  readonly #advertised = new Set<string>()

  /** With `source`, this client gets its metadata through that one, so that many readers share their lookups. */
  constructor(
    options: Partial<ClusterOptions> & Pick<ClusterOptions, 'bootstrap'>,
    deps: ClientDeps,
    source?: Cluster,
  ) {
    this.#source = source
    this.options = { ...defaultClusterOptions, ...options }
    this.deps = deps
    this.#pool = new ConnectionPool(this.options, deps)
    this.deletedTopics = new DeletedTopics(this.#topics, this.options.metadataMaxAgeMs, (names) => this.metadata(names))
  }

  /**
   * Requests metadata for the given topics, or for all topics if `names` is null. Topic-level errors are returned in
   * the topic's entry. Throws ClientError.
   */
  metadata(names: readonly string[] | null, allowAutoTopicCreation = false): Promise<MetadataView> {
    return this.#metadata(names, allowAutoTopicCreation, undefined)
  }

  #sharedMetadata(names: readonly string[] | null, lastChoice: string | undefined): Promise<MetadataView> {
    const key = JSON.stringify([names, lastChoice])
    const lookup =
      this.#sharedLookups.get(key) ??
      this.#metadata(names, false, lastChoice).finally(() => this.#sharedLookups.delete(key))
    this.#sharedLookups.set(key, lookup)
    return lookup
  }

  async #metadata(
    names: readonly string[] | null,
    allowAutoTopicCreation: boolean,
    lastChoice: string | undefined,
  ): Promise<MetadataView> {
    const topics = names === null ? null : names.map((name) => ({ name, topicId: zeroUuid }))
    const send = async (connection: Connection): Promise<MetadataView> => {
      const response = await connection.request(metadataApi, { topics, allowAutoTopicCreation })
      if (response.errorCode !== 0) throw new ResponseError(errorName(response.errorCode), connection.address)
      return viewOf(response, connection.address)
    }
    const view = await (this.#source === undefined
      ? this.#tryInOrder(send, lastChoice)
      : this.#source.#sharedMetadata(names, lastChoice))
    this.#brokers = new Map(view.brokers.map((broker) => [broker.id, broker]))
    for (const broker of view.brokers) this.#advertised.add(formatAddress(broker))
    const readAt = this.deps.clock.monotonic()
    const { size } = this.#topics
    for (const info of view.topics) {
      if (info.error !== 'NONE') continue
      this.#topics.set(info.name, {
        info: newerOf(this.#topics.get(info.name)?.info, info),
        readAt,
        answeredBy: view.answeredBy,
      })
    }
    if (this.#topics.size > size) void this.deletedTopics.evict(readAt)
    return view
  }

  /**
   * Returns a topic's metadata, and refreshes it first if it is stale. Throws ResponseError, for example if the topic
   * does not exist, and ClientError.
   */
  async topic(name: string): Promise<TopicInfo> {
    const cached = this.freshTopic(name)
    if (cached !== undefined) return cached
    let refreshing = this.#refreshing.get(name)
    if (refreshing === undefined) {
      refreshing = this.#refresh(name).finally(() => this.#refreshing.delete(name))
      this.#refreshing.set(name, refreshing)
    }
    return refreshing
  }

  /** Returns cached metadata even if it is stale. It is good enough for the partition count, but not for leaders. */
  knownTopic(name: string): TopicInfo | undefined {
    return this.#topics.get(name)?.info
  }

  /** Returns cached metadata, or undefined if it is missing or stale. */
  freshTopic(name: string): TopicInfo | undefined {
    const cached = this.#topics.get(name)
    return cached !== undefined && this.deps.clock.monotonic() - cached.readAt < this.options.metadataMaxAgeMs
      ? cached.info
      : undefined
  }

  /** Forces a metadata refresh the next time the topic is used. */
  markStale(name: string): void {
    const cached = this.#topics.get(name)
    if (cached !== undefined) this.#topics.set(name, { ...cached, readAt: -Infinity })
  }

  async #refresh(name: string): Promise<TopicInfo> {
    const cached = this.#topics.get(name)
    // Prefer another broker, because a broker that is partitioned from the cluster keeps returning stale metadata.
    const view = await this.#metadata(
      [name],
      this.options.allowAutoTopicCreation,
      cached?.readAt === -Infinity ? cached.answeredBy : undefined,
    )
    const info = view.topics.find((topic) => topic.name === name)
    if (info === undefined)
      throw new ResponseError('UNKNOWN_TOPIC_OR_PARTITION', view.answeredBy, null, { topic: name })
    if (info.error !== 'NONE') throw new ResponseError(info.error, view.answeredBy, null, { topic: name })
    return this.#topics.get(name)?.info ?? info
  }

  /** Returns the id of a partition's leader. Throws ResponseError if the partition does not exist or has no leader. */
  async leaderOf(topic: string, partition: number): Promise<NodeId> {
    return this.ledPartition(await this.topic(topic), partition).leader
  }

  /** Returns a partition's metadata. Throws ResponseError if the partition does not exist or has no leader. */
  ledPartition(info: TopicInfo, partition: number): PartitionInfo {
    const metadata = info.partitions[partition]
    const broker = this.#pool.firstResponder ?? ''
    const about = { topic: info.name, partition }
    if (metadata === undefined) throw new ResponseError('UNKNOWN_TOPIC_OR_PARTITION', broker, null, about)
    if (metadata.leader >= 0 && (metadata.error === 'NONE' || metadata.error === 'REPLICA_NOT_AVAILABLE'))
      return metadata
    this.markStale(info.name)
    throw new ResponseError('LEADER_NOT_AVAILABLE', broker, null, about)
  }

  /**
   * Returns a connection to a broker. Throws ClientError, with kind `unreachable` if this broker cannot be reached at
   * its advertised address although another broker can.
   */
  async broker(id: NodeId, purpose: Purpose = 'main'): Promise<Connection> {
    if (!this.#brokers.has(id)) await this.metadata([])
    const info = this.#brokers.get(id)
    if (info === undefined) {
      this.#markLedStale(id)
      throw this.#notListed(id)
    }
    const open = this.#pool.opened(formatAddress(info), purpose)
    return open?.isOpen === true ? open : this.#whileListed(info, this.#connectTo(info, purpose))
  }

  /** Marks the topics in which this broker leads a partition as stale, so that retries look up the new leaders. */
  #markLedStale(id: NodeId): void {
    for (const [name, { info }] of this.#topics)
      if (info.partitions.some(({ leader }) => leader === id)) this.markStale(name)
  }

  async #connectTo(info: BrokerInfo, purpose: Purpose): Promise<Connection> {
    try {
      return await this.#pool.connect(info, purpose)
    } catch (error) {
      if (!(error instanceof ClientError) || error.kind !== 'connect' || this.#pool.firstResponder === undefined)
        throw error
      this.#brokers.delete(info.id)
      if (this.#isBootstrap(info)) throw error
      throw new ClientError('unreachable', this.#explainUnreachable(info, error), error)
    }
  }

  /**
   * Waits for a connection to open. A hung broker accepts connections but never responds, so this gives up as soon as
   * the broker disappears from the cluster metadata, which means that other brokers have taken over its work.
   */
  async #whileListed(info: BrokerInfo, opening: Promise<Connection>): Promise<Connection> {
    let giveUp = (): void => undefined
    const gone = new Promise<never>((_, reject) => (giveUp = () => reject(this.#notListed(info.id))))
    const isGone = (): Promise<boolean> => this.#isGone(formatAddress(info))
    return withWatch(this.deps.clock, leaderCheckMs, Promise.race([opening, gone]), isGone, giveUp)
  }

  /** Waits for a response, and closes the connection if the broker hangs and disappears from the cluster metadata. */
  awaitWhileListed<T>(connection: Connection, response: Promise<T>): Promise<T> {
    const { address } = connection
    const isGone = async (): Promise<boolean> => (await this.#isGone(address)) && this.#advertised.has(address)
    const abandon = (): void => connection.abandon('and is no longer in the cluster metadata')
    return withWatch(this.deps.clock, leaderCheckMs, response, isGone, abandon)
  }

  /** Returns whether the cluster metadata no longer lists this address. Returns false if no broker responds. */
  async #isGone(address: string): Promise<boolean> {
    const view = await this.metadata([]).catch(() => undefined)
    return view?.brokers.every((broker) => formatAddress(broker) !== address) === true
  }

  #notListed(id: NodeId): ClientError {
    const others = [...this.#brokers.keys()].join(', ')
    return new ClientError('connect', `Broker ${id} is not in the cluster. Its brokers are ${others}.`)
  }

  /**
   * Returns a connection to any broker. Prefers open connections, then known brokers, then the bootstrap list. Throws
   * ClientError.
   */
  anyBroker(): Promise<Connection> {
    return this.#tryInOrder(async (connection) => connection)
  }

  /**
   * Sends a request to any broker, and to the next one if that fails or hangs. Throws the errors of `send` and
   * ClientError.
   */
  tryBrokers<T>(send: (connection: Connection) => Promise<T>): Promise<T> {
    return this.#tryInOrder(send)
  }

  async #tryInOrder<T>(send: (connection: Connection) => Promise<T>, lastChoice?: string): Promise<T> {
    const addresses = new Map(
      [...this.#shuffled([...this.#brokers.values()]), ...this.options.bootstrap].map((candidate) => [
        formatAddress(candidate),
        candidate,
      ]),
    )
    const responsive = [...addresses].filter(([name]) => this.#isResponsive(name))
    // An outdated broker accepts connections and then closes them, so the most recently closed one comes last.
    const closed = this.#pool.closedAddresses
    const rankOf = (name: string): number => (this.#isResponsive(name) ? -1 : closed.lastIndexOf(name))
    const order = [...new Map([...responsive, ...addresses]).entries()].sort(
      ([a], [b]) => Number(a === lastChoice) - Number(b === lastChoice) || rankOf(a) - rankOf(b),
    )
    const attempts = Array.from(
      order,
      ([name, address]) =>
        async () =>
          send(await this.#pool.connect(address, this.#isWaiting(name) ? 'spare' : 'main')),
    )
    try {
      return await firstResponse(attempts, this.deps.clock, hungAfterMs)
    } catch (error) {
      if (!(error instanceof AggregateError)) throw error
      throw unreachable(error.errors)
    }
  }

  /**
   * Runs `attempt` until it succeeds, with exponential backoff, while its errors may be temporary and `timeoutMs`
   * has not passed.
   */
  async retry<T>(
    timeoutMs: Millis,
    attempt: () => Promise<T>,
    isRetriable: (error: unknown) => boolean = shouldRetry,
  ): Promise<T> {
    const { retryBackoffMs, retryBackoffMaxMs } = this.options
    const deadline = this.deps.clock.monotonic() + timeoutMs
    for (let failures = 1; ; failures++) {
      try {
        return await attempt()
      } catch (error) {
        const delayMs = backoffMs(failures, retryBackoffMs, retryBackoffMaxMs)
        const mayRetry = !this.#pool.isClosed && isRetriable(error)
        if (!mayRetry || this.deps.clock.monotonic() + delayMs >= deadline) throw error
        await this.delay(delayMs)
      }
    }
  }

  /**
   * Like `retry`, but also retries an unknown topic, which may have just been created. Unless topics are created
   * automatically, those retries stop after a short time, because the name may be a typo.
   */
  retryTopic<T>(timeoutMs: Millis, attempt: () => Promise<T>): Promise<T> {
    const { clock } = this.deps
    const giveUpAt = this.options.allowAutoTopicCreation ? Infinity : clock.monotonic() + newTopicMs
    return this.retry(
      timeoutMs,
      attempt,
      (error) => shouldRetry(error) || (isTransient(error) && clock.monotonic() < giveUpAt),
    )
  }

  /** Sleeps with up to 20% jitter, so that many clients do not retry at the same moment. */
  delay(delayMs: Millis): Promise<void> {
    const jittered = delayMs * (0.8 + this.deps.random.below(400) / 1000)
    return delay(this.deps.clock, jittered)
  }

  /** Closes all connections; pending requests fail. */
  close(): void {
    this.#pool.close()
  }

  #isResponsive(address: string): boolean {
    return this.#pool.opened(address, 'main')?.isOpen === true && !this.#isWaiting(address)
  }

  #isWaiting(address: string): boolean {
    return this.#pool.opened(address, 'main')?.isSilentFor(hungAfterMs) === true
  }

  #shuffled<T>(values: T[]): T[] {
    for (let i = values.length - 1; i > 0; i--) {
      const j = this.deps.random.below(i + 1)
      ;[values[i], values[j]] = [values[j] as T, values[i] as T]
    }
    return values
  }

  #isBootstrap(address: Address): boolean {
    return this.options.bootstrap.some((server) => server.host === address.host && server.port === address.port)
  }

  #explainUnreachable(info: BrokerInfo, error: ClientError): string {
    const reason = error.cause === undefined ? 'no response' : connectReason(error.cause)
    return (
      `Broker ${info.id} is advertised as ${formatAddress(info)}, which this machine cannot reach: ${reason}.\n` +
      `  ${this.#pool.firstResponder ?? ''} is reachable, so either broker ${info.id} is down, or its advertised.listeners address is reachable only from other machines.`
    )
  }
}

/**
 * Merges two metadata responses, which may have arrived out of order. For each partition, the entry with the higher
 * leader epoch wins.
 */
function newerOf(cached: TopicInfo | undefined, info: TopicInfo): TopicInfo {
  if (cached === undefined || cached.id !== info.id) return info
  const partitions = info.partitions.map((partition, index) => {
    const before = cached.partitions[index]
    return before !== undefined && before.leaderEpoch > partition.leaderEpoch && partition.leaderEpoch >= 0
      ? before
      : partition
  })
  return { ...info, partitions }
}

function viewOf(response: ResponseOf<typeof metadataApi>, answeredBy: string): MetadataView {
  return {
    clusterId: response.clusterId,
    controllerId: response.controllerId,
    brokers: response.brokers
      .map(({ nodeId, host, port, rack }) => ({ id: nodeId, host, port, rack }))
      .sort((a, b) => a.id - b.id),
    topics: response.topics.map((topic) => ({
      name: topic.name ?? '',
      id: topic.topicId,
      error: errorName(topic.errorCode),
      internal: topic.isInternal,
      partitions: topic.partitions
        .map((partition) => ({
          partition: partition.partitionIndex,
          error: errorName(partition.errorCode),
          leader: partition.leaderId,
          leaderEpoch: partition.leaderEpoch,
          replicas: partition.replicaNodes,
          isr: partition.isrNodes,
          offline: partition.offlineReplicas,
        }))
        .sort((a, b) => a.partition - b.partition),
    })),
    answeredBy,
  }
}
