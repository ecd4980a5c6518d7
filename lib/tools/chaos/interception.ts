/** Observes and holds the requests of other clients on all brokers, through InterceptRequests. */
import type { Connection } from '../../client/connection.ts'
import type { Cluster } from '../../client/cluster.ts'
import type { ClientDeps } from '../../client/deps.ts'
import { checkCode } from '../../client/errors.ts'
import type { Address } from '../../common/address.ts'
import { errorCode } from '../../common/errors.ts'
import type { Millis, NodeId } from '../../common/ids.ts'
import type { Breakpoint, Release, RequestFacts } from '../../common/request-steps.ts'
import type { RequestOf } from '../../protocol/schema.ts'
import { interceptRequests } from '../../protocol/schemas/10030-intercept-requests.ts'
import { chaosClient } from './clients.ts'
import { delay } from '../../io/delay.ts'

/** A request that has reached a breakpoint. */
export interface InterceptedRequest extends RequestFacts {
  readonly node: NodeId
  /** Releases the request. Undefined if the request is not held. */
  readonly release: ((release: Release) => void) | undefined
}

/** The receiver of intercepted requests. It must release every held request. */
export interface RequestListener {
  /** Whether the listener also receives the requests that are not held. */
  readonly isTracing: boolean
  onRequest(request: InterceptedRequest): void
  /** Called while requests to a broker go unreported, because the broker is unreachable or there are too many. */
  onGap?(error: unknown): void
}

/** A broker and its client address. */
export type Broker = Address & { readonly id: NodeId }

interface Link {
  readonly node: NodeId
  readonly client: Cluster
  /** The connection of the current session, if there is one. */
  connection: Connection | undefined
}

const pollMs: Millis = 500
const reconnectMs: Millis = 100

/**
 * Keeps a session with each broker, and starts a new one after a broker restarts. A broker releases the held requests
 * when a session ends, so no fault outlives this process.
 */
export class Interception {
  readonly #links: readonly Link[]
  readonly #listener: RequestListener
  #breakpoints: readonly Breakpoint[] = []
  #polling: readonly Promise<void>[] = []
  #isClosed = false

  constructor(brokers: readonly Broker[], deps: ClientDeps, listener: RequestListener) {
    this.#links = brokers.map((broker) => ({
      node: broker.id,
      client: chaosClient([broker], deps),
      connection: undefined,
    }))
    this.#listener = listener
  }

  /** Starts the sessions. Resolves with the error of each broker that has no session yet. */
  async open(breakpoints: readonly Breakpoint[]): Promise<ReadonlyMap<NodeId, unknown>> {
    this.#breakpoints = breakpoints
    const errors = new Map<NodeId, unknown>()
    await Promise.all(
      this.#links.map((link) => this.#connect(link).catch((error: unknown) => errors.set(link.node, error))),
    )
    this.#polling = this.#links.map((link) => this.#poll(link))
    return errors
  }

  /** Replaces the breakpoints. Resolves when all reachable brokers have them, and have applied earlier releases. */
  async setBreakpoints(breakpoints: readonly Breakpoint[]): Promise<void> {
    this.#breakpoints = breakpoints
    await Promise.all(
      this.#links.flatMap(({ node, connection }) => (connection ? [this.#update(node, connection, [])] : [])),
    )
  }

  /** Ends the sessions. Requests that are still held continue. */
  async close(): Promise<void> {
    this.#isClosed = true
    await this.setBreakpoints([])
    for (const { client } of this.#links) client.close()
    await Promise.all(this.#polling)
  }

  async #connect(link: Link): Promise<void> {
    const connection = await link.client.anyBroker()
    link.connection = connection
    await this.#exchange(link.node, connection, [], 0)
  }

  async #poll(link: Link): Promise<void> {
    while (!this.#isClosed) {
      try {
        if (link.connection === undefined) await this.#connect(link)
        else await this.#exchange(link.node, link.connection, [], pollMs)
      } catch (error) {
        link.connection = undefined
        if (this.#isClosed) return
        this.#listener.onGap?.(error)
        await delay(link.client.deps.clock, reconnectMs)
      }
    }
  }

  async #update(node: NodeId, connection: Connection, releases: Releases): Promise<void> {
    // After an error, the state of the session is unknown. Closing it makes the polling loop start a new one.
    await this.#exchange(node, connection, releases, 0).catch(() => connection.close())
  }

  async #exchange(node: NodeId, connection: Connection, releases: Releases, maxWaitMs: Millis): Promise<void> {
    const input = { breakpoints: this.#breakpoints, isTracing: this.#listener.isTracing, releases, maxWaitMs }
    const response = await connection.request(interceptRequests, input, { unadvertised: true })
    checkCode(response.errorCode, connection.address, response.errorMessage)
    if (response.isIncomplete) this.#listener.onGap?.(new Error(`node ${node} has omitted requests`))
    for (const { holdId, breakpoint, ...facts } of response.requests) {
      const release = (how: Release): void => {
        const code = how === 'continue' || how === 'drop' ? 0 : errorCode(how)
        void this.#update(node, connection, [{ holdId, isDropped: how === 'drop', errorCode: code }])
      }
      const request = { ...facts, breakpoint: breakpoint as Breakpoint, node }
      this.#listener.onRequest({ ...request, release: holdId === 0 ? undefined : release })
    }
  }
}

type Releases = RequestOf<typeof interceptRequests>['releases']
