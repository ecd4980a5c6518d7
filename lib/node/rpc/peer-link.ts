/**
 * The connections to one node. There is one connection, or two once both sides send requests, because each side prefers
 * to send requests on a connection that it dialled. One-way messages use the newest connection. If there is no
 * connection, the next message or request is queued and triggers a dial, with backoff after failures.
 */
import { backoffMs } from '../../common/backoff.ts'
import type { Millis, NodeId } from '../../common/ids.ts'
import type { Timer } from '../../common/deps.ts'
import { frameSize } from './peer-frames.ts'
import type { Ending, PeerConnection } from './peer-connection.ts'
import type { PeerLimits, PeerDeps } from './deps.ts'
import { PeerError, type Payload, type PeerService } from './types.ts'

/** The owner of all links. */
export interface LinkOwner {
  readonly limits: PeerLimits
  readonly deps: PeerDeps
  /** Starts connecting. The result is reported through the link's `dialled` or `established` method. */
  dial(link: PeerLink, address: string): Dial
  /** Called when the last connection has closed, or connecting has failed. */
  lost(link: PeerLink, ending: Ending): void
}

/** A pending connection. */
export interface Dial {
  abandon(reason: string): void
}

interface QueuedMessage {
  readonly service: PeerService
  readonly payload: Payload
  readonly bytes: number
}

interface QueuedRequest {
  ready(connection: PeerConnection): void
  failed(error: PeerError): void
}

/** The connections with one node or, for negative ids, with the unknown node at an address. */
export class PeerLink {
  readonly nodeId: NodeId
  readonly #owner: LinkOwner
  readonly #connections: PeerConnection[] = []
  #dial: Dial | undefined
  #dialTimer: Timer | undefined
  #backoffTimer: Timer | undefined
  #notBefore: Millis = 0
  #failures = 0
  #address: string | undefined
  readonly #messages: QueuedMessage[] = []
  #messageBytes = 0
  readonly #requests = new Set<QueuedRequest>()
  #stopped = false

  constructor(nodeId: NodeId, owner: LinkOwner) {
    this.nodeId = nodeId
    this.#owner = owner
  }

  /** The open connections, oldest first. */
  get connections(): readonly PeerConnection[] {
    return this.#connections
  }

  /** Whether the node's address is known. */
  get isReachable(): boolean {
    return this.#address !== undefined
  }

  send(address: string | undefined, service: PeerService, payload: Payload): void {
    const connection = this.#connections.at(-1)
    if (connection !== undefined) {
      connection.send(service, payload)
      return
    }
    if (this.#stopped || !this.#dialSoon(address)) return
    const bytes = frameSize(payload)
    const { maxQueuedMessages, maxQueuedBytes } = this.#owner.limits
    if (bytes > maxQueuedBytes) return
    this.#messages.push({ service, payload, bytes })
    this.#messageBytes += bytes
    while (this.#messages.length > maxQueuedMessages || this.#messageBytes > maxQueuedBytes)
      this.#messageBytes -= this.#messages.shift()?.bytes ?? 0
  }

  /** Sends a request and resolves with the response. Rejects with a PeerError. */
  async request(
    address: string | undefined,
    service: PeerService,
    payload: Payload,
    timeoutMs: Millis,
  ): Promise<Payload> {
    const { clock } = this.#owner.deps
    const startedAt = clock.monotonic()
    const connection = this.#forRequest(address) ?? (await this.#connection(address, timeoutMs))
    return connection.request(service, payload, timeoutMs - (clock.monotonic() - startedAt))
  }

  /**
   * Chooses the connection for a request. It prefers a connection that this node dialled, which reads large responses,
   * such as fetched records, more cheaply than an accepted connection does.
   */
  #forRequest(address: string | undefined): PeerConnection | undefined {
    const own = this.#ownConnection()
    if (own !== undefined || this.#connections.length === 0) return own
    this.#dialSoon(address)
    return this.#connections.at(-1)
  }

  #ownConnection(): PeerConnection | undefined {
    return this.#connections.findLast(({ side }) => side.kind === 'dialled')
  }

  /** Adds a connection, and sends the queued messages and requests over it. */
  attach(connection: PeerConnection): void {
    this.#connections.push(connection)
    this.#backoffTimer?.cancel()
    this.#backoffTimer = undefined
    this.established(connection)
  }

  /** Sends the queued messages and requests over `connection`. */
  established(connection: PeerConnection): void {
    this.#messageBytes = 0
    for (const { service, payload } of this.#messages.splice(0)) connection.send(service, payload)
    for (const request of this.#takeRequests()) request.ready(connection)
  }

  /** Called when the pending connection is ready, or has failed with `ending`. */
  dialled(ending: Ending | undefined): void {
    this.#dial = undefined
    this.#dialTimer?.cancel()
    if (ending !== undefined) this.#failed(ending)
  }

  /**
   * Records that a connection has closed. A short-lived connection is treated as a failed attempt, so backoff applies.
   */
  noteClosed(ageMs: Millis): void {
    this.#backOff(ageMs < this.#owner.limits.maxBackoffMs ? this.#failures + 1 : 0)
  }

  /** Removes a closed connection. */
  detach(connection: PeerConnection, ending: Ending): void {
    const index = this.#connections.indexOf(connection)
    if (index < 0) return
    this.#connections.splice(index, 1)
    this.noteClosed(connection.ageMs)
    if (this.#connections.length === 0) this.#owner.lost(this, ending)
  }

  /** Stops connecting, and fails queued requests. */
  stop(): void {
    this.#stopped = true
    this.#backoffTimer?.cancel()
    this.#dialTimer?.cancel()
    this.#dial?.abandon('this node is stopping')
    this.#dial = undefined
    this.#messages.length = 0
    for (const request of this.#takeRequests()) request.failed(new PeerError('unreachable', 'this node is stopping'))
  }

  #takeRequests(): QueuedRequest[] {
    const all = [...this.#requests]
    this.#requests.clear()
    return all
  }

  #connection(address: string | undefined, timeoutMs: Millis): Promise<PeerConnection> {
    const who = address === undefined ? `node ${this.nodeId}` : `node ${this.nodeId} at ${address}`
    if (this.#stopped) return Promise.reject(new PeerError('unreachable', 'this node is stopping'))
    if (this.#requests.size >= this.#owner.limits.maxQueuedRequests)
      return Promise.reject(new PeerError('busy', `too many requests are queued for ${who}`))
    if (!this.#dialSoon(address))
      return Promise.reject(new PeerError('unreachable', `no connection with ${who}, and no address to connect to`))
    return new Promise((resolve, reject) => {
      const timer = this.#owner.deps.clock.after(timeoutMs, () => {
        this.#requests.delete(request)
        reject(new PeerError('unreachable', `no connection with ${who} within ${Math.round(timeoutMs)} ms`))
      })
      const request: QueuedRequest = {
        ready: (connection) => {
          timer.cancel()
          resolve(connection)
        },
        failed: (error) => {
          timer.cancel()
          reject(error)
        },
      }
      this.#requests.add(request)
    })
  }

  /** Connects now or after the backoff. Returns false if the address is unknown. */
  #dialSoon(address: string | undefined): boolean {
    if (address !== undefined) this.#address = address
    if (this.#address === undefined) return this.#dial !== undefined
    if (this.#dial !== undefined || this.#backoffTimer !== undefined) return true
    const { clock } = this.#owner.deps
    const backoff = this.#notBefore - clock.monotonic()
    if (backoff <= 0) {
      this.#dialNow(this.#address)
    } else {
      this.#backoffTimer = clock.after(backoff, () => {
        this.#backoffTimer = undefined
        if (this.#ownConnection() === undefined && this.#address !== undefined) this.#dialNow(this.#address)
      })
    }
    return true
  }

  #dialNow(address: string): void {
    const { limits, deps } = this.#owner
    this.#dial = this.#owner.dial(this, address)
    this.#dialTimer = deps.clock.after(limits.connectTimeoutMs, () =>
      this.#dial?.abandon(`no response within ${limits.connectTimeoutMs} ms`),
    )
  }

  #failed(ending: Ending): void {
    this.#backOff(this.#failures + 1)
    if (this.#connections.length > 0) return
    this.#messages.length = 0
    this.#messageBytes = 0
    const who = `node ${this.nodeId} at ${this.#address ?? '?'}`
    for (const request of this.#takeRequests())
      request.failed(
        new PeerError(ending.rejected === undefined ? 'unreachable' : 'refused', `${who}: ${ending.reason}`),
      )
    this.#owner.lost(this, ending)
  }

  #backOff(failures: number): void {
    const { limits, deps } = this.#owner
    this.#failures = failures
    if (failures === 0) {
      this.#notBefore = 0
      return
    }
    const full = backoffMs(failures, limits.minBackoffMs, limits.maxBackoffMs)
    this.#notBefore = deps.clock.monotonic() + full / 2 + deps.random.below(Math.ceil(full / 2) + 1)
  }
}
