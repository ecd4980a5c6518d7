/**
 * A client that finds brokers and retries as Kafka's Java client does. Samsa's own client would hide faults, because it
 * hedges its requests, and avoids a broker that has returned stale metadata.
 *
 * - It asks a connected broker for metadata and coordinators, and connects to another one only if it has none.
 * - It looks up a broker again only after a disconnect, or after an error that indicates a wrong broker.
 * - A share session keeps its leader after a disconnect, unless that broker has left the metadata. Its backoff
 *   does not grow.
 * - It waits for a response until its request timeout, even if the broker has been replaced.
 */
import { Connection } from '../../../lib/client/connection.ts'
import { ClientError } from '../../../lib/client/errors.ts'
import { connectTcp } from '../../../lib/client/tcp.ts'
import { backoffMs } from '../../../lib/common/backoff.ts'
import { ApiError, type ErrorName, errorName, isRetriable } from '../../../lib/common/errors.ts'
import { type Millis, type NodeId, zeroUuid } from '../../../lib/common/ids.ts'
import { systemClock as clock } from '../../../lib/common/system-deps.ts'
import { delay } from '../../../lib/io/delay.ts'
import { metadata } from '../../../lib/protocol/schemas/03-metadata.ts'
import { findCoordinator } from '../../../lib/protocol/schemas/10-find-coordinator.ts'
import { clientPort, random } from '../cluster.ts'
import { javaTimeoutMs } from './cases.ts'

/** The broker that a request needs. */
export type Target =
  | 'any'
  | 'controller'
  | { readonly topic: string; readonly partition: number; readonly isShareSession?: true }
  | { readonly key: string; readonly keyType: 0 | 1 }

const isShareSession = (target: Target) => typeof target !== 'string' && 'isShareSession' in target

const lookupErrors: readonly ErrorName[] = [
  'NOT_LEADER_OR_FOLLOWER',
  'LEADER_NOT_AVAILABLE',
  'UNKNOWN_TOPIC_OR_PARTITION',
  'KAFKA_STORAGE_ERROR',
  'NOT_COORDINATOR',
  'COORDINATOR_NOT_AVAILABLE',
  'NOT_CONTROLLER',
]

/** Throws the first error among the codes of a response. */
export function check(...codes: readonly (number | undefined)[]): void {
  const code = codes.find(Boolean)
  if (code !== undefined) throw new ApiError(errorName(code))
}

export class ModelClient {
  /** The latest failed attempts, for the report of a pause. */
  failures: readonly string[] = []
  readonly #timeoutMs: Millis
  readonly #connections = new Map<NodeId, Connection>()
  readonly #routes = new Map<string, NodeId>()
  readonly #dialledAt = new Map<NodeId, Millis>()
  readonly #closed = new AbortController()
  #brokers: readonly NodeId[]
  /** The leader that a share session will use once it gives up its current one. */
  #leaderInMetadata: NodeId | undefined

  constructor(bootstrap: readonly NodeId[], timeoutMs: Millis) {
    this.#brokers = bootstrap
    this.#timeoutMs = timeoutMs
  }

  close(): void {
    this.#closed.abort()
  }

  /** Repeats an attempt until it succeeds. Throws an error that real clients would pass to the application. */
  async send<T>(target: Target, attempt: (connection: Connection) => Promise<T>): Promise<T> {
    const route = JSON.stringify(target)
    for (let failures = 1; ; failures++) {
      let id = this.#routes.get(route)
      const wasInUse = id !== undefined
      try {
        if (id === undefined) [id, this.#leaderInMetadata] = [this.#leaderInMetadata, undefined]
        id ??= await this.#lookUp(target)
        if (target !== 'any') this.#routes.set(route, id)
        return await attempt(await this.#connect(id, wasInUse))
      } catch (error) {
        const name = error instanceof ApiError ? error.error : undefined
        const mayRetry = name === undefined ? error instanceof ClientError : isRetriable(name)
        if (!mayRetry || this.#closed.signal.aborted) throw error
        const failure = `${Math.round(clock.monotonic())} ${name ?? 'disconnect'} from ${id ?? 'a lookup'}`
        this.failures = [...this.failures.slice(-7), failure]
        if (name === undefined ? !(await this.#keepsLeader(target, id)) : lookupErrors.includes(name))
          this.#routes.clear()
        await delay(
          clock,
          backoffMs(failures, name === 'CONCURRENT_TRANSACTIONS' ? 20 : 100, isShareSession(target) ? 100 : 250),
        )
      }
    }
  }

  async #keepsLeader(target: Target, id: NodeId | undefined): Promise<boolean> {
    if (!isShareSession(target) || id === undefined) return false
    // A hung broker has left the metadata long before Java's timeout, for which the shorter one stands.
    if (this.#timeoutMs < javaTimeoutMs) return false
    this.#leaderInMetadata = await this.#lookUp(target).catch(() => undefined)
    return this.#brokers.includes(id)
  }

  async #lookUp(target: Target): Promise<NodeId> {
    if (target === 'any') return this.#anyBroker()
    const connection = await this.#connect(this.#anyBroker())
    if (target !== 'controller' && 'key' in target) {
      const { errorCode, nodeId } = await connection.request(findCoordinator, target, { maxVersion: 3 })
      check(errorCode)
      return nodeId
    }
    const topics = target === 'controller' ? [] : [{ name: target.topic, topicId: zeroUuid }]
    const response = await connection.request(metadata, { topics, allowAutoTopicCreation: false })
    this.#brokers = response.brokers.map(({ nodeId }) => nodeId)
    if (target === 'controller') return response.controllerId
    const leader = response.topics[0]?.partitions[target.partition]?.leaderId ?? -1
    if (leader < 0) throw new ApiError('LEADER_NOT_AVAILABLE')
    return leader
  }

  #anyBroker(): NodeId {
    const connected = this.#brokers.filter((id) => this.#connections.get(id)?.isOpen === true)
    if (connected.length > 0) return connected[random.below(connected.length)] as NodeId
    return this.#brokers.toSorted((a, b) => (this.#dialledAt.get(a) ?? 0) - (this.#dialledAt.get(b) ?? 0))[0] as NodeId
  }

  async #connect(id: NodeId, wasInUse = false): Promise<Connection> {
    const existing = this.#connections.get(id)
    if (existing?.isOpen === true) return existing
    // Java notices a disconnect when it happens, so only a broker that the client was still using costs a backoff.
    if (this.#connections.delete(id) && wasInUse) throw new ClientError('connect', `node ${id} has disconnected`)
    this.#dialledAt.set(id, clock.monotonic())
    const connection = await Connection.open(
      { host: '127.0.0.1', port: clientPort(id) },
      { connect: connectTcp, clock, random },
      { clientId: 'model', clientVersion: '1', connectTimeoutMs: this.#timeoutMs, requestTimeoutMs: this.#timeoutMs },
      this.#closed.signal,
    )
    this.#connections.set(id, connection)
    return connection
  }
}
