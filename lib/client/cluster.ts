/**
 * A client's view of a cluster: brokers, partition leaders, and connections. Metadata is cached until it expires or an
 * error shows that it is stale.
 */
import { setMaxListeners } from 'node:events'
import { type Address, formatAddress } from '../common/address.ts'
import { backoffMs } from '../common/backoff.ts'
import { messageOf, errorName, type ErrorName } from '../common/errors.ts'
import type { LeaderEpoch, Millis, NodeId, TopicId } from '../common/ids.ts'
import { zeroUuid } from '../common/ids.ts'
import type { ResponseOf } from '../protocol/schema.ts'
import { metadata as metadataApi } from '../protocol/schemas/03-metadata.ts'
import { Connection, type ConnectionOptions } from './connection.ts'
import { AnswerError, ClientError, connectReason, isTransient, shouldRetry } from './errors.ts'
import { firstAnswer } from './first-answer.ts'
import type { ClientPorts } from './ports.ts'
import { leaderCheckMs, withWatch } from './time-limit.ts'

/** See `defaultClusterOptions`. */
export interface ClusterOptions extends ConnectionOptions {
  /** One reachable broker is enough. */
  readonly bootstrap: readonly Address[]
  /** Delay before the first retry; doubles with each further one, up to `retryBackoffMaxMs`. */
  readonly retryBackoffMs: Millis
  readonly retryBackoffMaxMs: Millis
  /** Topic metadata is refreshed at this age. */
  readonly metadataMaxAgeMs: Millis
  /** Whether a metadata request may create an unknown topic, if the brokers allow it. */
  readonly allowAutoTopicCreation: boolean
}

/** The defaults of Kafka's clients. */
export const defaultClusterOptions = {
  clientId: 'samsa',
  clientVersion: '0.2.0',
  connectTimeoutMs: 10_000,
  requestTimeoutMs: 30_000,
  retryBackoffMs: 100,
  retryBackoffMaxMs: 1000,
  metadataMaxAgeMs: 300_000,
  allowAutoTopicCreation: false,
} as const satisfies Omit<ClusterOptions, 'bootstrap'>

/** If a broker takes longer to answer, another one is asked too. */
const hungAfterMs: Millis = 500

/** How long a topic that a broker does not know may be a new one. */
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
  /** -1: none. */
  readonly leader: NodeId
  readonly leaderEpoch: LeaderEpoch
  readonly replicas: readonly NodeId[]
  readonly isr: readonly NodeId[]
  readonly offline: readonly NodeId[]
}

/** Metadata of a topic, partitions in order. */
export interface TopicInfo {
  readonly name: string
  /** The zero uuid from brokers before 2.8. */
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
  /** Address of the broker that answered. */
  readonly answeredBy: string
}

/**
 * Connections are shared only by requests of the same purpose, since brokers answer in order: a long poll, or a
 * JoinGroup request that waits for other members, would delay everything behind it. `spare` is for requests that any
 * broker can answer, while `main` waits: Produce can take seconds, until a dead follower has left the ISR.
 */
export type Purpose = 'main' | 'spare' | 'fetch' | `member ${string}`

/** Cached metadata of a topic. */
interface KnownTopic {
  readonly info: TopicInfo
  /** -Infinity: marked as stale. */
  readonly readAt: Millis
  readonly answeredBy: string
}

/** Must be closed. */
export class Cluster {
  readonly options: ClusterOptions
  readonly ports: ClientPorts
  /** By purpose and address; also pending and closed ones. */
  readonly #connections = new Map<string, Promise<Connection>>()
  readonly #open = new Map<string, Connection>()
  readonly #ended = new AbortController()
  readonly #topics = new Map<string, KnownTopic>()
  readonly #refreshing = new Map<string, Promise<TopicInfo>>()
  #brokers = new Map<NodeId, BrokerInfo>()
  /** All addresses that brokers have had. The bootstrap list may have others. */
  readonly #advertised = new Set<string>()
  #firstResponder: string | undefined
  #closed = false

  constructor(options: Partial<ClusterOptions> & Pick<ClusterOptions, 'bootstrap'>, ports: ClientPorts) {
    this.options = { ...defaultClusterOptions, ...options }
    this.ports = ports
    // Each connection listens.
    setMaxListeners(0, this.#ended.signal)
  }

  /**
   * Requests metadata of the named topics, or of all if `names` is null. Errors of a topic are in its entry. Throws
   * ClientError.
   */
  metadata(names: readonly string[] | null, allowAutoTopicCreation = false): Promise<MetadataView> {
    return this.#metadata(names, allowAutoTopicCreation, undefined)
  }

  async #metadata(
    names: readonly string[] | null,
    allowAutoTopicCreation: boolean,
    lastChoice: string | undefined,
  ): Promise<MetadataView> {
    const topics = names === null ? null : names.map((name) => ({ name, topicId: zeroUuid }))
    const view = await this.#tryInOrder(async (connection) => {
      const answer = await connection.request(metadataApi, { topics, allowAutoTopicCreation })
      if (answer.errorCode !== 0) throw new AnswerError(errorName(answer.errorCode), connection.address)
      return viewOf(answer, connection.address)
    }, lastChoice)
    this.#brokers = new Map(view.brokers.map((broker) => [broker.id, broker]))
    for (const broker of view.brokers) this.#advertised.add(formatAddress(broker))
    const readAt = this.ports.clock.monotonic()
    for (const info of view.topics) {
      if (info.error !== 'NONE') continue
      this.#topics.set(info.name, {
        info: newerOf(this.#topics.get(info.name)?.info, info),
        readAt,
        answeredBy: view.answeredBy,
      })
    }
    return view
  }

  /** Cached, or requested if stale. Throws AnswerError, for example if the topic does not exist, and ClientError. */
  async topic(name: string): Promise<TopicInfo> {
    const known = this.freshTopic(name)
    if (known !== undefined) return known
    let refreshing = this.#refreshing.get(name)
    if (refreshing === undefined) {
      refreshing = this.#refresh(name).finally(() => this.#refreshing.delete(name))
      this.#refreshing.set(name, refreshing)
    }
    return refreshing
  }

  /** Cached metadata of any age: good enough for the number of partitions, but not for their leaders. */
  knownTopic(name: string): TopicInfo | undefined {
    return this.#topics.get(name)?.info
  }

  /** Cached metadata, unless it is stale. */
  freshTopic(name: string): TopicInfo | undefined {
    const known = this.#topics.get(name)
    return known !== undefined && this.ports.clock.monotonic() - known.readAt < this.options.metadataMaxAgeMs
      ? known.info
      : undefined
  }

  /** The next use of the topic requests its metadata again. */
  markStale(name: string): void {
    const known = this.#topics.get(name)
    if (known !== undefined) this.#topics.set(name, { ...known, readAt: -Infinity })
  }

  async #refresh(name: string): Promise<TopicInfo> {
    const known = this.#topics.get(name)
    // Prefer another broker: one that is partitioned from the cluster keeps returning stale metadata.
    const view = await this.#metadata(
      [name],
      this.options.allowAutoTopicCreation,
      known?.readAt === -Infinity ? known.answeredBy : undefined,
    )
    const info = view.topics.find((topic) => topic.name === name)
    if (info === undefined) throw new AnswerError('UNKNOWN_TOPIC_OR_PARTITION', view.answeredBy, null, { topic: name })
    if (info.error !== 'NONE') throw new AnswerError(info.error, view.answeredBy, null, { topic: name })
    return this.#topics.get(name)?.info ?? info
  }

  /** Throws AnswerError if the partition does not exist or has no leader. */
  async leaderOf(topic: string, partition: number): Promise<NodeId> {
    return this.ledPartition(await this.topic(topic), partition).leader
  }

  /** The partition with its leader. Throws AnswerError if it does not exist or has none. */
  ledPartition(info: TopicInfo, partition: number): PartitionInfo {
    const found = info.partitions[partition]
    const broker = this.#firstResponder ?? ''
    const about = { topic: info.name, partition }
    if (found === undefined) throw new AnswerError('UNKNOWN_TOPIC_OR_PARTITION', broker, null, about)
    if (found.leader >= 0 && (found.error === 'NONE' || found.error === 'REPLICA_NOT_AVAILABLE')) return found
    this.markStale(info.name)
    throw new AnswerError('LEADER_NOT_AVAILABLE', broker, null, about)
  }

  /**
   * Throws ClientError; `unreachable` if the broker does not answer at its advertised address, though another one does.
   */
  async broker(id: NodeId, purpose: Purpose = 'main'): Promise<Connection> {
    if (!this.#brokers.has(id)) await this.metadata([])
    const info = this.#brokers.get(id)
    if (info === undefined) throw this.#notListed(id)
    const open = this.#open.get(`${purpose} ${formatAddress(info)}`)
    return open?.isOpen === true ? open : this.#whileListed(info, this.#connectTo(info, purpose))
  }

  async #connectTo(info: BrokerInfo, purpose: Purpose): Promise<Connection> {
    try {
      return await this.#connect(info, purpose)
    } catch (error) {
      if (!(error instanceof ClientError) || error.kind !== 'connect' || this.#firstResponder === undefined) throw error
      this.#brokers.delete(info.id)
      if (this.#isBootstrap(info)) throw error
      throw new ClientError('unreachable', this.#explainUnreachable(info, error), error)
    }
  }

  /**
   * A broker that hangs accepts connections, but never answers. Gives up as soon as the others no longer list it, since
   * what it did is then done by one of them.
   */
  async #whileListed(info: BrokerInfo, opening: Promise<Connection>): Promise<Connection> {
    let giveUp = (): void => undefined
    const gone = new Promise<never>((_, reject) => (giveUp = () => reject(this.#notListed(info.id))))
    const isGone = (): Promise<boolean> => this.#isGone(formatAddress(info))
    return withWatch(this.ports.clock, leaderCheckMs, Promise.race([opening, gone]), isGone, giveUp)
  }

  /** Settles like `answer`, but also closes the connection to a broker that hangs once the others no longer list it. */
  answerWhileListed<T>(connection: Connection, answer: Promise<T>): Promise<T> {
    const { address } = connection
    const isGone = async (): Promise<boolean> => (await this.#isGone(address)) && this.#advertised.has(address)
    const abandon = (): void => connection.abandon('and others no longer list it')
    return withWatch(this.ports.clock, leaderCheckMs, answer, isGone, abandon)
  }

  /** False if no broker answers. */
  async #isGone(address: string): Promise<boolean> {
    const view = await this.metadata([]).catch(() => undefined)
    return view?.brokers.every((each) => formatAddress(each) !== address) === true
  }

  #notListed(id: NodeId): ClientError {
    const others = [...this.#brokers.keys()].join(', ')
    return new ClientError('connect', `Broker ${id} is not in the cluster. Its brokers are ${others}.`)
  }

  /** Prefers open connections, then known brokers, then the bootstrap list. Throws ClientError. */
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
      [...this.#shuffled([...this.#brokers.values()]), ...this.options.bootstrap].map((each) => [
        formatAddress(each),
        each,
      ]),
    )
    const inUse = [...addresses].filter(([name]) => this.#isAnswering(name))
    const order = [...new Map([...inUse, ...addresses]).entries()].sort(
      ([a], [b]) => Number(a === lastChoice) - Number(b === lastChoice),
    )
    const attempts = Array.from(
      order,
      ([name, address]) =>
        async () =>
          send(await this.#connect(address, this.#isWaiting(name) ? 'spare' : 'main')),
    )
    try {
      return await firstAnswer(attempts, this.ports.clock, hungAfterMs)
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
    const deadline = this.ports.clock.monotonic() + timeoutMs
    for (let failures = 1; ; failures++) {
      try {
        return await attempt()
      } catch (error) {
        const delayMs = backoffMs(failures, retryBackoffMs, retryBackoffMaxMs)
        const mayRetry = !this.#closed && isRetriable(error)
        if (!mayRetry || this.ports.clock.monotonic() + delayMs >= deadline) throw error
        await this.delay(delayMs)
      }
    }
  }

  /**
   * As `retry`, but an unknown topic is looked for again: it may be new. Not for long, because it may also be a typo,
   * unless the request creates topics.
   */
  retryTopic<T>(timeoutMs: Millis, attempt: () => Promise<T>): Promise<T> {
    const { clock } = this.ports
    const giveUpAt = this.options.allowAutoTopicCreation ? Infinity : clock.monotonic() + newTopicMs
    return this.retry(
      timeoutMs,
      attempt,
      (error) => shouldRetry(error) || (isTransient(error) && clock.monotonic() < giveUpAt),
    )
  }

  /** Varies the delay by up to 20 %, so that many clients do not retry at the same moment. */
  delay(delayMs: Millis): Promise<void> {
    const jittered = delayMs * (0.8 + this.ports.random.below(400) / 1000)
    return new Promise((resolve) => void this.ports.clock.after(jittered, resolve))
  }

  /** Closes all connections; pending requests fail. */
  close(): void {
    this.#closed = true
    this.#ended.abort()
    this.#connections.clear()
    this.#open.clear()
  }

  #isAnswering(address: string): boolean {
    return this.#open.get(`main ${address}`)?.isOpen === true && !this.#isWaiting(address)
  }

  #isWaiting(address: string): boolean {
    return this.#open.get(`main ${address}`)?.isSilentFor(hungAfterMs) === true
  }

  #shuffled<T>(values: T[]): T[] {
    for (let i = values.length - 1; i > 0; i--) {
      const j = this.ports.random.below(i + 1)
      ;[values[i], values[j]] = [values[j] as T, values[i] as T]
    }
    return values
  }

  #isBootstrap(address: Address): boolean {
    return this.options.bootstrap.some((each) => each.host === address.host && each.port === address.port)
  }

  async #connect(address: Address, purpose: Purpose): Promise<Connection> {
    const key = `${purpose} ${formatAddress(address)}`
    const known = this.#connections.get(key)
    if (known !== undefined) {
      const connection = await known
      if (connection.isOpen) return connection
      if (this.#connections.get(key) === known) this.#removeConnection(key)
      return this.#connect(address, purpose)
    }
    if (this.#closed) throw new ClientError('stopped', 'The client is closed.')
    const opening = Connection.open(address, this.ports, this.options, this.#ended.signal)
    this.#connections.set(key, opening)
    try {
      const connection = await opening
      if (this.#closed) connection.close()
      this.#open.set(key, connection)
      this.#firstResponder ??= connection.address
      return connection
    } catch (error) {
      if (this.#connections.get(key) === opening) this.#removeConnection(key)
      throw error
    }
  }

  #removeConnection(key: string): void {
    this.#connections.delete(key)
    this.#open.delete(key)
  }

  #explainUnreachable(info: BrokerInfo, error: ClientError): string {
    const reason = error.cause === undefined ? 'no answer' : connectReason(error.cause)
    return (
      `Broker ${info.id} is advertised as ${formatAddress(info)}, which this machine cannot reach: ${reason}.\n` +
      `  ${this.#firstResponder ?? ''} does answer, so either broker ${info.id} is down, or its advertised.listeners has an address that works only on other machines.`
    )
  }
}

/**
 * Responses may arrive out of order. A partition's leader epoch only increases, so the entry with the higher one is
 * newer.
 */
function newerOf(known: TopicInfo | undefined, info: TopicInfo): TopicInfo {
  if (known === undefined || known.id !== info.id) return info
  const partitions = info.partitions.map((partition, at) => {
    const before = known.partitions[at]
    return before !== undefined && before.leaderEpoch > partition.leaderEpoch && partition.leaderEpoch >= 0
      ? before
      : partition
  })
  return { ...info, partitions }
}

/** Combines connection failures into one error; any other error is returned as it is. */
function unreachable(failures: readonly unknown[]): unknown {
  const [first] = failures
  const plain = failures.find(
    (each) => !(each instanceof ClientError) || each.kind === 'stopped' || each.kind === 'handshake',
  )
  if (plain !== undefined || failures.length === 1) return plain ?? first
  const reasons = failures.map((each) => `  ${messageOf(each)}`)
  return new ClientError('connect', `None of ${failures.length} brokers can be reached:\n${reasons.join('\n')}`, first)
}

function viewOf(answer: ResponseOf<typeof metadataApi>, answeredBy: string): MetadataView {
  return {
    clusterId: answer.clusterId,
    controllerId: answer.controllerId,
    brokers: answer.brokers
      .map(({ nodeId, host, port, rack }) => ({ id: nodeId, host, port, rack }))
      .sort((a, b) => a.id - b.id),
    topics: answer.topics.map((topic) => ({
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
