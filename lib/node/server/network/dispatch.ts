/**
 * Decodes requests, calls their handlers and encodes the responses. As in Kafka, an invalid request results in an error
 * response or a closed connection. The same applies to a request that fails unexpectedly, whose error is logged.
 */
import { adminChanges } from '../security/admin-changes.ts'
import type { Authorizer } from '../../authorizer/authorizer.ts'
import { forfeit } from '../../../common/buffer-pool.ts'
import { ApiError, errorCode, type ErrorName } from '../../../common/errors.ts'
import type { Millis } from '../../../common/ids.ts'
import type { Logger } from '../../../common/deps.ts'
import { Later } from '../../../io/later.ts'
import type { Turns } from '../../../io/turns.ts'
import { decodeRequest, encodeResponse, encodeResponseInSteps } from '../../../protocol/frames.ts'
import { readRequestHeader, type RequestHeader } from '../../../protocol/request-header.ts'
import { DecodeError } from '../../../protocol/reader.ts'
import { inRange, type RequestOf, type ResponseInput, type ApiSchema } from '../../../protocol/schema.ts'
import { fetch } from '../../../protocol/schemas/01-fetch.ts'
import { produce } from '../../../protocol/schemas/00-produce.ts'
import { apiVersions } from '../../../protocol/schemas/18-api-versions.ts'
import { shareFetch } from '../../../protocol/schemas/78-share-fetch.ts'
import type { ApiResponse, ApiHandler, Eventually, RequestContext } from '../handler.ts'
import { messageOf } from '../apis/shared/error-messages.ts'
import type { ClientEntry, ClientTable } from '../monitoring/client-table.ts'
import { recordRejections } from '../monitoring/rejected-responses.ts'
import type { RequestUsage, Throttling } from '../throttling/throttling.ts'
import type { Steps } from '../../../common/steps.ts'
import { isRelayable, isRequestWithin, type ScopeLimit, scopeFor } from './request-scope.ts'
import type { RequestSource, StaleRequests } from './stale-requests.ts'

/** The buffers of a response frame, no response, or an instruction to close the connection. */
export type Reply = readonly Buffer[] | 'none' | 'close'

/** The context shared by all requests of a connection. */
export type ConnectionContext = Omit<RequestContext, 'apiVersion' | 'clientId' | 'authorizer' | 'usage' | 'client'> &
  RequestSource & {
    /** Throttles the connection: no request starts for this time. */
    pause(pauseMs: Millis): void
    /** Closes the connection once the requests in flight have their responses. */
    end(): void
    /** Closes the connection immediately, with a TCP reset. */
    reset(): void
  }

/** A decoded request that has not been handled yet. */
export interface PendingRequest {
  readonly schema: ApiSchema
  readonly clientId: string | null
  readonly request: unknown
  readonly bytes: number
  readonly connection: ConnectionContext
  handle(): Eventually<Reply>
  /** Builds an error response, without handling the request. */
  fail(error: ErrorName, message: string): Reply
}

/** Lets another broker respond to a request. */
export type RelayRequest = (frame: Buffer, connection: ConnectionContext) => Promise<Reply>

/** Holds requests while the broker does not know whether it still leads its partitions. */
export interface RequestGate {
  readonly holdsRequests: boolean
  /** See `LeaseWatch.leasedSince`. */
  readonly leasedSince: Millis
  hold(resume: () => void): void
}

/** The part of a dispatcher that a connection uses. */
export type RequestDispatcher = Pick<Dispatcher, 'traitsOf' | 'dispatch' | 'staleRequests'>

/** How a connection treats the requests of an API. */
export type RequestTraits = Pick<ApiHandler, 'overlaps' | 'waits' | 'releasesRequest'> & {
  readonly schema: Pick<ApiSchema, 'name'>
}

/** Dependencies of a dispatcher. */
export interface DispatcherDeps {
  readonly logger: Logger
  readonly turns: Turns
  /** Without an authorizer, everything is allowed. */
  readonly authorizer?: Authorizer | undefined
  readonly throttling?: Throttling | undefined
  readonly clients?: ClientTable | undefined
}

/** Limits memory usage if clients keep changing their client ids. */
const maxLoggedRejections = 1000
const largeRequestBytes = 16 * 1024
const firstExtensionKey = 10_000

/** Dispatches the requests of a listener to their handlers. */
export class Dispatcher {
  readonly #handlers = new Map<number, ApiHandler>()
  readonly #logger: Logger
  readonly #turns: Turns
  readonly #authorizer: Authorizer | undefined
  readonly #throttling: Throttling | undefined
  readonly #clients: ClientTable | undefined
  /** Unsupported requests that have already been logged. */
  readonly #loggedRejections = new Set<string>()
  /** Decides how every request is handled. It is set only while client faults are active. */
  filter: ((request: PendingRequest) => Eventually<Reply>) | undefined
  /** Set while this broker is cut off. A request beyond the limit closes its connection. */
  limit: ScopeLimit | undefined
  /** Set while a peer responds in this broker's place to the requests that rely on the cluster's metadata. */
  relay: RelayRequest | undefined
  gate: RequestGate | undefined
  staleRequests?: StaleRequests

  constructor(handlers: readonly ApiHandler[], { logger, turns, authorizer, throttling, clients }: DispatcherDeps) {
    this.install(handlers)
    this.#logger = logger
    this.#turns = turns
    this.#authorizer = authorizer
    this.#throttling = throttling
    this.#clients = clients
  }

  /** Sets the handlers for the requests that start from now on. */
  install(handlers: readonly ApiHandler[]): void {
    for (const handler of handlers) this.#handlers.set(handler.schema.key, handler)
  }

  /** Returns the traits of the API that the request in `frame` belongs to, if it is supported. */
  traitsOf(frame: Buffer): RequestTraits | undefined {
    if (frame.length < 2) return undefined
    const handler = this.#handlers.get(((frame[0] as number) << 8) | (frame[1] as number))
    // The memory of a delayed request is not released soon, so other clients must not wait for it.
    return this.filter === undefined || handler === undefined ? handler : { ...handler, waits: true }
  }

  /**
   * Handles one request. All order-dependent work happens before this method returns. It throws only if even the error
   * response cannot be built, in which case the connection must be closed.
   */
  dispatch(frame: Buffer, connection: ConnectionContext): Eventually<Reply> {
    let header: RequestHeader
    let request: unknown
    let handler: ApiHandler | undefined
    try {
      header = readRequestHeader(frame)
      handler = this.#handlers.get(header.apiKey)
      if (handler === undefined) return this.#reject(header, connection, String(header.apiKey), 'none')
      if (!inRange(handler.schema.versions, header.apiVersion))
        return this.#unsupported(handler.schema, header, connection)
      request = decodeRequest(handler.schema, header.apiVersion, header.body)
    } catch (error) {
      if (error instanceof DecodeError) return this.#closeConnection(connection, error.message)
      throw error
    }
    let client: ClientEntry | undefined
    if (handler.schema === apiVersions) {
      const { clientSoftwareName, clientSoftwareVersion } = request as RequestOf<typeof apiVersions>
      this.#clients?.introduce(connection.signal, header.clientId, clientSoftwareName, clientSoftwareVersion)
    } else if (connection.isRelayed !== true) client = this.#clients?.seen(connection, header.clientId)
    const received = { handler, header, request, frame, connection, client }
    const stale = this.staleRequests
    return stale?.mayBeStale(handler.schema, connection) === true ? this.#admit(stale, received) : this.#route(received)
  }

  async #admit(stale: StaleRequests, received: Received): Promise<Reply> {
    const { handler, header, request, connection } = received
    const { name } = handler.schema
    const isRedirected = (): boolean =>
      this.limit !== undefined || (this.relay !== undefined && isRelayable(name, request))
    try {
      if (!(await stale.admit(name, request, { ...connection, call: header.call }, isRedirected))) return 'close'
    } catch (error) {
      return this.#failed(this.#begin(received), error)
    }
    await this.#turns.next(name)
    const reply = this.#route(received)
    return reply instanceof Later ? new Promise((resolve, reject) => reply.listen(resolve, reject)) : reply
  }

  #begin({ handler, header, request, frame, connection, client }: Received): Exchange {
    const { apiVersion, clientId, call } = header
    const usage =
      this.#throttling?.isActive === true ? this.#throttling.begin(connection.principal, clientId ?? '') : undefined
    const { principal, host, listener, remote, signal, memory, releaseWhenSent, sendsFiles, isAbandoned } = connection
    const authorizer = this.#authorizer
    // The fields are listed explicitly, because a spread followed by other fields takes V8 several microseconds.
    const context = {
      principal,
      host,
      listener,
      remote,
      signal,
      memory,
      releaseWhenSent,
      sendsFiles,
      isAbandoned,
      call,
      apiVersion,
      clientId,
      authorizer,
      permissions: authorizer !== undefined && adminChanges.has(handler.schema.key) ? [] : undefined,
      isStoredUser: connection.isStoredUser,
      provisional: connection.provisional,
      usage,
      client,
    }
    return { handler, header, request, context, connection, frame, client, startedAt: handler.timing?.now() }
  }

  #route(received: Received): Eventually<Reply> {
    const { handler, header, request, frame, connection } = received
    const { principal, provisional } = connection
    if (provisional !== undefined && this.staleRequests?.isRevoked(principal, provisional) === true) return 'close'
    if (this.limit !== undefined || this.relay !== undefined || connection.isRelayed === true) {
      const redirected = this.#redirect(handler.schema.name, header.apiVersion, request, frame, connection)
      if (redirected !== undefined) return redirected
    }
    const exchange = this.#begin(received)
    const { usage } = exchange.context
    if (this.filter !== undefined) return this.filter(this.#pending(exchange))
    // Decoding a large request may have used up the slice. The order of overlapping requests must not change.
    if (frame.length < largeRequestBytes || handler.overlaps || this.#turns.mayRun(handler.schema.name))
      return this.#handle(exchange)
    usage?.wait()
    return this.#turns.next(handler.schema.name).then(() => {
      usage?.resume()
      return this.#handle(exchange)
    })
  }

  /** Returns the reply to a request that this broker must not handle, or else undefined. */
  #redirect(
    api: string,
    version: number,
    request: unknown,
    frame: Buffer,
    connection: ConnectionContext,
  ): Eventually<Reply> | undefined {
    const { limit, relay } = this
    if (connection.isRelayed === true) return limit === undefined && isRelayable(api, request) ? undefined : 'close'
    if (relay !== undefined && isRelayable(api, request)) return relay(frame, connection)
    if (limit === undefined || isRequestWithin(scopeFor(connection.openedAt, limit), api, version, request))
      return undefined
    if (api !== 'Metadata') return 'close'
    // kafkajs tries no other address once it has connected, so it needs the list of brokers. Other clients would keep
    // asking this broker for as long as they are connected.
    connection.end()
    return undefined
  }

  #pending(exchange: Exchange): PendingRequest {
    const { handler, request, context, connection, frame } = exchange
    return {
      schema: handler.schema,
      clientId: context.clientId,
      request,
      bytes: frame.length,
      connection,
      handle: () => this.#handle(exchange),
      fail: (error, message) => this.#failed(exchange, new ApiError(error, message)),
    }
  }

  #handle(exchange: Exchange): Eventually<Reply> {
    const { handler, request, context } = exchange
    let response
    try {
      response = handler.handle(request, context)
    } catch (error) {
      return this.#failed(exchange, error)
    }
    if (response instanceof Later) {
      context.usage?.wait()
      return response.map(this.#reply.bind(this, exchange), this.#failed.bind(this, exchange))
    }
    const replyInTurns = (value: unknown): Eventually<Reply> =>
      this.#turns.complete(handler.schema.name, this.#replyInSteps(exchange, value))
    if (!(response instanceof Promise)) return replyInTurns(response)
    context.usage?.wait()
    this.#turns.includeCallbacks()
    return response.then(replyInTurns, this.#failed.bind(this, exchange))
  }

  /** Replies in the current pass, as Produce and Fetch need. */
  #reply(exchange: Exchange, response: ApiResponse<unknown>): Reply {
    try {
      return this.#encode(exchange, response)
    } catch (error) {
      return this.#failed(exchange, error)
    }
  }

  /**
   * Replies within the budget. A response may describe the whole cluster, and one event may complete thousands of
   * requests, such as a rebalance or the replication of their offset commits.
   */
  *#replyInSteps(exchange: Exchange, response: ApiResponse<unknown>): Steps<Reply> {
    if (response === 'none' || response === 'close') return this.#reply(exchange, response)
    const { handler, header, context } = exchange
    try {
      const value = response as ResponseInput<ApiSchema>
      // The time between the steps belongs to other clients, so it must not count against this client's quota.
      context.usage?.wait()
      const encoded = yield* encodeResponseInSteps(handler.schema, header.apiVersion, header.correlationId, value)
      return this.#encode(exchange, response, encoded)
    } catch (error) {
      return this.#failed(exchange, error)
    }
  }

  #encode(exchange: Exchange, response: ApiResponse<unknown>, encoded?: Reply): Reply {
    const { handler, header, client } = exchange
    if (client !== undefined && this.#clients !== undefined && handler.schema !== produce)
      recordRejections(this.#clients, client, handler.schema.name, exchange.request, response)
    if (exchange.startedAt !== undefined) handler.timing?.finished(exchange.startedAt)
    exchange.startedAt = undefined
    const { usage } = exchange.context
    usage?.resume()
    const reply =
      response === 'none' || response === 'close'
        ? response
        : (encoded ??
          encodeResponse(handler.schema, header.apiVersion, header.correlationId, response as ResponseInput<ApiSchema>))
    return usage === undefined ? reply : this.#throttled(exchange, usage, response, reply)
  }

  /** Counts a reply. If the client has exceeded a quota, throttles the connection and sets the throttle time. */
  #throttled(exchange: Exchange, usage: RequestUsage, response: ApiResponse<unknown>, reply: Reply): Reply {
    const { schema } = exchange.handler
    if (schema === produce) usage.produced(exchange.frame.length)
    if ((schema === fetch || schema === shareFetch) && typeof reply !== 'string')
      usage.fetched(reply.reduce((sum, { length }) => sum + length, 0))
    const pauseMs = usage.finish()
    if (pauseMs === 0) return reply
    exchange.connection.pause(pauseMs)
    const { apiVersion, correlationId } = exchange.header
    return typeof response === 'object' && response !== null
      ? encodeResponse(schema, apiVersion, correlationId, { ...response, throttleTimeMs: pauseMs })
      : reply
  }

  #failed(exchange: Exchange, error: unknown): Reply {
    const { handler, request, context } = exchange
    // Keep the frame out of the buffer pool, because work that the failed handler has started may still read it.
    forfeit(exchange.frame)
    if (error instanceof ApiError)
      return this.#encode(exchange, handler.errorResponse(request, error.error, error.message, context))
    this.#logger.error(
      { err: error, api: handler.schema.name, version: context.apiVersion, remote: context.remote },
      'request failed unexpectedly',
    )
    const message = messageOf('UNKNOWN_SERVER_ERROR')
    return this.#encode(exchange, handler.errorResponse(request, 'UNKNOWN_SERVER_ERROR', message, context))
  }

  #unsupported(schema: ApiSchema, header: RequestHeader, connection: ConnectionContext): Reply {
    if (header.apiKey !== apiVersions.key) {
      const { min, max } = schema.versions
      return this.#reject(header, connection, schema.name, `${min}-${max}`)
    }
    const { min, max } = apiVersions.versions
    const response = {
      errorCode: errorCode('UNSUPPORTED_VERSION'),
      apiKeys: [{ apiKey: apiVersions.key, minVersion: min, maxVersion: max }],
    }
    return encodeResponse(apiVersions, 0, header.correlationId, response)
  }

  /**
   * Closes the connection, as Kafka does. The client sees no error, so the reason is logged, but only once, because the
   * client may retry forever.
   */
  #reject(
    { apiKey, apiVersion, clientId }: RequestHeader,
    connection: ConnectionContext,
    api: string,
    servedVersions: string,
  ): Reply {
    const { remote } = connection
    // Samsa's own tools find out in this way which extensions a broker has.
    if (apiKey < firstExtensionKey)
      this.#clients?.reject(this.#clients.seen(connection, clientId), {
        reason: 'unsupportedVersion',
        api,
        detail: `version ${apiVersion}; the broker serves ${servedVersions}`,
      })
    const request = `${api} ${apiVersion} ${clientId ?? ''}`
    if (!this.#loggedRejections.has(request)) {
      if (this.#loggedRejections.size >= maxLoggedRejections) this.#loggedRejections.clear()
      this.#loggedRejections.add(request)
      this.#logger.warn(
        { clientId, remote, api, apiVersion, servedVersions },
        'closing connection: unsupported request',
      )
    }
    return 'close'
  }

  #closeConnection(connection: ConnectionContext, reason: string): Reply {
    this.#clients?.rejectConnection(connection, { reason: 'invalidRequest' })
    this.#logger.debug(
      { remote: connection.remote, listener: connection.listener, reason },
      'closing connection: invalid request',
    )
    return 'close'
  }
}

interface Received {
  readonly handler: ApiHandler
  readonly header: RequestHeader
  readonly request: unknown
  readonly connection: ConnectionContext
  readonly frame: Buffer
  readonly client: ClientEntry | undefined
}

interface Exchange extends Received {
  readonly context: RequestContext
  /** Undefined if the API is not timed, or the time has been recorded. */
  startedAt: Millis | undefined
}
