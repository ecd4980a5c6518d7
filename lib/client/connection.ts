/**
 * A connection to a broker: requests are pipelined, responses arrive in order. The first request is ApiVersions at the
 * newest version; an older broker responds in version 0 with UNSUPPORTED_VERSION and the versions that it supports
 * (KIP-511).
 */
import { errorCode } from '../common/errors.ts'
import { FrameSplitter } from '../common/frame-splitter.ts'
import type { Millis } from '../common/ids.ts'
import type { Timer } from '../common/deps.ts'
import { correlationIdOf, decodeResponse, encodeRequest } from '../protocol/frames.ts'
import type { ApiSchema, RequestInput, ResponseOf, VersionRange } from '../protocol/schema.ts'
import { apiVersions } from '../protocol/schemas/18-api-versions.ts'
import type { RequestEvent } from './api/metrics.ts'
import { requests } from './channels.ts'
import { ClientError, connectReason, handshakeProblem, ResponseError } from './errors.ts'
import { authenticate, type Login } from './sasl.ts'
import type { Channel, ClientDeps } from './deps.ts'
import { type Address, formatAddress } from '../common/address.ts'
import type { AdminCall } from '../common/admin-call.ts'
import { longestTimeoutMs } from '../common/time-text.ts'
import { storeFeature } from '../common/store-feature.ts'

/** Client name and timeouts. */
export interface ConnectionOptions {
  readonly clientId: string
  readonly clientVersion: string
  readonly connectTimeoutMs: Millis
  /** How long to wait for a response, unless the request sets its own timeout. */
  readonly requestTimeoutMs: Millis
  /** A connection that has been idle for this long is not reused. By default, there is no limit. */
  readonly connectionsMaxIdleMs?: Millis
}

/** The software name in ApiVersions. Unlike a client id, it may contain only letters, digits, "-" and "." (KIP-511). */
export const softwareName = 'samsa'

/** Options of one request. */
export interface RequestSettings {
  readonly timeoutMs?: Millis
  /** Caps the API version, for callers that cannot use newer versions (for example, ones that require topic ids). */
  readonly maxVersion?: number
  /**
   * Skips version negotiation and uses the newest version. This is for Samsa's extension APIs, which ApiVersions does
   * not list. Other brokers respond by closing the connection.
   */
  readonly unadvertised?: true
  /** Identifies the attempt of a change. It is sent only to Samsa's brokers. */
  readonly call?: AdminCall
}

interface Pending {
  readonly api: ApiSchema
  readonly version: number
  readonly correlationId: number
  readonly resolve: (frame: Buffer) => void
  readonly reject: (error: Error) => void
  timer: Timer
  readonly sentAt: Millis
}

/** An upper bound on the size of any valid response to this client. */
const maxResponseBytes = 512 * 1024 * 1024

/** The longest throttle time that the client honors. */
const maxThrottleMs = 600_000

/** The first two bytes of a TLS alert record, which a TLS listener sends in reply to plaintext. */
const tlsAlert = 0x15
const tlsMajorVersion = 3

/** Caps the time for which a request asks the broker to wait. The caller's own deadline is not affected. */
function withValidTimeout<Input extends object>(input: Input): Input {
  const { timeoutMs = 0 } = input as { readonly timeoutMs?: Millis }
  return timeoutMs > longestTimeoutMs ? { ...input, timeoutMs: longestTimeoutMs } : input
}

/** A connection to one broker. Create it with `open`. It does not reconnect after a failure. */
export class Connection {
  readonly address: string
  readonly #deps: ClientDeps
  readonly #options: ConnectionOptions
  readonly #channel: Channel
  readonly #splitter = new FrameSplitter(maxResponseBytes)
  readonly #pending: Pending[] = []
  /** Reject callbacks of the acks=0 requests that have not been written to the socket yet. */
  readonly #unsentRejects = new Set<(error: Error) => void>()
  #versions = new Map<number, VersionRange>()
  #features = new Map<string, number>()
  #isSamsa = false
  #nextCorrelationId = 1
  #lastDataAt: Millis = 0
  /** When the last request without a response was sent. */
  #lastSentOnlyAt: Millis = 0
  /** The broker reads no requests until this time, because the client has exceeded its quota (KIP-219). */
  #throttledUntil: Millis = 0
  #failure: ClientError | undefined
  #removeAbortListener: (() => void) | undefined
  #connected: ((error: ClientError | undefined) => void) | undefined
  /** Pending during SASL authentication. Other requests wait for it. */
  #authenticating: Promise<void> | undefined
  #reauthenticateAt: Millis = Infinity
  /** Whether the broker has responded to any request other than ApiVersions (which needs no authentication). */
  #isServed = false

  private constructor(
    address: Address,
    deps: ClientDeps,
    options: ConnectionOptions,
    connected: (error: ClientError | undefined) => void,
  ) {
    this.address = formatAddress(address)
    this.#deps = deps
    this.#options = options
    this.#connected = connected
    this.#channel = deps.connect(address, {
      onConnect: () => this.#settleConnect(undefined),
      onData: (chunk) => this.#receive(chunk),
      onClose: (error) => this.#closed(error),
    })
  }

  /**
   * Connects, negotiates API versions and authenticates. Aborting `ended` closes the connection at any time. Throws
   * ClientError.
   */
  static async open(
    address: Address,
    deps: ClientDeps,
    options: ConnectionOptions,
    ended?: AbortSignal,
  ): Promise<Connection> {
    const connection = await new Promise<Connection>((resolve, reject) => {
      const opened: Connection = new Connection(address, deps, options, (error) => {
        timer.cancel()
        if (error === undefined) resolve(opened)
        else reject(error)
      })
      opened.#closeOn(ended)
      const timer = deps.clock.after(options.connectTimeoutMs, () => {
        opened.#fail(
          new ClientError(
            'connect',
            `Cannot reach ${opened.address}: no response within ${options.connectTimeoutMs} ms.`,
          ),
        )
      })
    })
    try {
      await connection.#negotiate()
      if (deps.login !== undefined && connection.#channel.isAuthenticated !== true)
        await connection.#startAuthentication(deps.login)
      return connection
    } catch (error) {
      connection.close()
      throw error
    }
  }

  /** False after an error or `close`, and after `connectionsMaxIdleMs` without traffic. */
  get isOpen(): boolean {
    if (this.#failure !== undefined) return false
    const { connectionsMaxIdleMs = Infinity } = this.#options
    if (this.#pending.length > 0 || this.#unsentRejects.size > 0 || this.#authenticating !== undefined) return true
    return this.#deps.clock.monotonic() - Math.max(this.#lastDataAt, this.#lastSentOnlyAt) < connectionsMaxIdleMs
  }

  get isSamsa(): boolean {
    return this.#isSamsa
  }

  /** Number of requests that are waiting for a response. */
  get inFlight(): number {
    return this.#pending.length
  }

  /** Whether a response is pending and no data has arrived for `ms`. */
  isSilentFor(ms: Millis): boolean {
    const oldest = this.#pending[0]
    return oldest !== undefined && this.#deps.clock.monotonic() - Math.max(oldest.sentAt, this.#lastDataAt) >= ms
  }

  /** Whether the client and the broker support a common version of the API. */
  supports(api: ApiSchema, minVersion: number = api.versions.min): boolean {
    const range = this.#versions.get(api.key)
    return (
      range !== undefined && Math.min(range.max, api.versions.max) >= Math.max(range.min, api.versions.min, minVersion)
    )
  }

  /** Returns the finalized level of a cluster feature, or 0 if it is disabled or unknown. */
  finalizedLevel(feature: string): number {
    return this.#features.get(feature) ?? 0
  }

  /** Returns the newest version that both sides support. Throws ClientError `unsupported` if there is none. */
  versionOf(api: ApiSchema, maxVersion: number = api.versions.max): number {
    const range = this.#versions.get(api.key)
    const version = Math.min(range?.max ?? -1, api.versions.max, maxVersion)
    if (range !== undefined && version >= Math.max(range.min, api.versions.min)) return version
    const offered = range === undefined ? 'does not support it' : `supports versions ${range.min}-${range.max}`
    throw new ClientError(
      'unsupported',
      `Broker ${this.address} cannot serve ${api.name}: it ${offered}; this client needs ${api.versions.min}-${maxVersion}.`,
    )
  }

  /** Sends a request and returns the response. Throws ClientError, or ResponseError if re-authentication fails. */
  async request<A extends ApiSchema>(
    api: A,
    input: RequestInput<A>,
    settings: RequestSettings = {},
  ): Promise<ResponseOf<A>> {
    const login = this.#pendingAuthentication()
    if (login !== undefined) await login
    return this.#request(api, input, settings)
  }

  async #request<A extends ApiSchema>(
    api: A,
    input: RequestInput<A>,
    settings: RequestSettings = {},
  ): Promise<ResponseOf<A>> {
    const version = settings.unadvertised === true ? api.versions.max : this.versionOf(api, settings.maxVersion)
    const { timeoutMs = this.#options.requestTimeoutMs, call } = settings
    const frame = await this.#exchange(api, version, input, timeoutMs, this.#isSamsa ? call : undefined)
    const response = this.#decode(api, version, frame)
    const { throttleTimeMs = 0 } = response as { readonly throttleTimeMs?: Millis }
    if (throttleTimeMs > 0)
      this.#throttledUntil = this.#deps.clock.monotonic() + Math.min(throttleTimeMs, maxThrottleMs)
    return response
  }

  /**
   * Sends a request that has no response (Produce with acks=0), and resolves once the operating system has accepted the
   * bytes. Throws the same errors as `request`.
   */
  async sendOnly<A extends ApiSchema>(
    api: A,
    input: RequestInput<A>,
    settings: RequestSettings = {},
  ): Promise<undefined> {
    const login = this.#pendingAuthentication()
    if (login !== undefined) await login
    if (this.#failure !== undefined) throw this.#failure
    const version = this.versionOf(api, settings.maxVersion)
    const pieces = encodeRequest(
      api,
      version,
      this.#takeCorrelationId(),
      this.#options.clientId,
      withValidTimeout(input),
    )
    const timeoutMs = settings.timeoutMs ?? this.#options.requestTimeoutMs
    const timer = this.#deps.clock.after(timeoutMs, () => {
      this.#fail(
        new ClientError('timeout', `Broker ${this.address} did not accept ${api.name} within ${timeoutMs} ms.`),
      )
    })
    try {
      return await new Promise<undefined>((resolve, reject) => {
        this.#unsentRejects.add(reject)
        this.#channel.write(pieces, () => {
          this.#unsentRejects.delete(reject)
          this.#lastSentOnlyAt = this.#deps.clock.monotonic()
          resolve(undefined)
        })
      })
    } finally {
      timer.cancel()
    }
  }

  /** Closes the connection. Pending requests fail with kind `stopped`. */
  close(): void {
    this.#fail(new ClientError('stopped', `The connection to ${this.address} was closed by this client.`))
  }

  /** Closes the connection to a hung broker; pending requests fail with `closed` and the given reason. */
  abandon(reason: string): void {
    this.#fail(new ClientError('closed', `Broker ${this.address} is not responding, ${reason}.`))
  }

  #closeOn(ended: AbortSignal | undefined): void {
    const close = (): void => this.close()
    ended?.addEventListener('abort', close)
    this.#removeAbortListener = () => ended?.removeEventListener('abort', close)
  }

  #takeCorrelationId(): number {
    const id = this.#nextCorrelationId
    this.#nextCorrelationId = id === 0x7fffffff ? 1 : id + 1
    return id
  }

  #exchange<A extends ApiSchema>(
    api: A,
    version: number,
    input: RequestInput<A>,
    timeoutMs: Millis,
    call?: AdminCall,
  ): Promise<Buffer> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure)
    const correlationId = this.#takeCorrelationId()
    const pieces = encodeRequest(api, version, correlationId, this.#options.clientId, withValidTimeout(input), call)
    return new Promise((resolve, reject) => {
      const { clock } = this.#deps
      const expire = (): void => {
        const leftMs = this.#throttledUntil + timeoutMs - clock.monotonic()
        if (leftMs > 0) pending.timer = clock.after(leftMs, expire)
        else
          this.#fail(
            new ClientError('timeout', `Broker ${this.address} did not respond to ${api.name} within ${timeoutMs} ms.`),
          )
      }
      const timer = clock.after(timeoutMs, expire)
      const pending: Pending = { api, version, correlationId, resolve, reject, timer, sentAt: clock.monotonic() }
      this.#pending.push(pending)
      this.#channel.write(pieces)
    })
  }

  #decode<A extends ApiSchema>(api: A, version: number, frame: Buffer): ResponseOf<A> {
    try {
      return decodeResponse(api, version, frame)
    } catch (error) {
      const failure = new ClientError(
        'corrupt',
        `Broker ${this.address} sent an invalid response to ${api.name} v${version}.`,
        error,
      )
      this.#fail(failure)
      throw failure
    }
  }

  async #negotiate(): Promise<void> {
    let version = apiVersions.versions.max
    const input = { clientSoftwareName: softwareName, clientSoftwareVersion: this.#options.clientVersion }
    for (;;) {
      const frame = await this.#exchange(apiVersions, version, input, this.#options.requestTimeoutMs)
      const isUnsupported = frame.length >= 6 && frame.readInt16BE(4) === errorCode('UNSUPPORTED_VERSION')
      const response = this.#decode(apiVersions, isUnsupported ? 0 : version, frame)
      if (!isUnsupported && response.errorCode === 0) {
        this.#versions = new Map(
          response.apiKeys.map((key) => [key.apiKey, { min: key.minVersion, max: key.maxVersion }]),
        )
        this.#features = new Map(response.finalizedFeatures.map((feature) => [feature.name, feature.maxVersionLevel]))
        this.#isSamsa = response.supportedFeatures.some(({ name }) => name === storeFeature.name)
        return
      }
      if (version === 0)
        throw new ClientError(
          'unsupported',
          `Broker ${this.address} rejected ApiVersions with error ${response.errorCode}.`,
        )
      const offered = response.apiKeys.find((key) => key.apiKey === apiVersions.key)?.maxVersion ?? 0
      version = Math.max(0, Math.min(offered, version - 1))
    }
  }

  /**
   * Starts re-authentication if the session is about to expire, and returns the authentication in progress, if any. The
   * broker would reject other requests until it completes.
   */
  #pendingAuthentication(): Promise<void> | undefined {
    const { login } = this.#deps
    if (
      login !== undefined &&
      this.#authenticating === undefined &&
      this.#deps.clock.monotonic() >= this.#reauthenticateAt
    )
      void this.#startAuthentication(login)
    return this.#authenticating
  }

  #startAuthentication(login: Login): Promise<void> {
    const loggingIn = this.#authenticate(login)
    this.#authenticating = loggingIn
    // Register this callback first, so that a later request cannot overtake the requests that are waiting.
    const end = (): void => {
      this.#authenticating = undefined
    }
    loggingIn.then(end, end)
    return loggingIn
  }

  async #authenticate(login: Login): Promise<void> {
    const startedAt = this.#deps.clock.monotonic()
    try {
      const attempt = { broker: this.address, clock: this.#deps.clock, timeoutMs: this.#options.connectTimeoutMs }
      const lifetimeMs = await authenticate(login, (api, input) => this.#request(api, input), attempt)
      // Like Kafka's clients, re-authenticate after 85-95% of the session lifetime. The jitter spreads the load.
      const share = 0.85 + this.#deps.random.below(100) / 1000
      this.#reauthenticateAt = lifetimeMs > 0 ? startedAt + lifetimeMs * share : Infinity
    } catch (error) {
      const closed = new ClientError('closed', `Authentication with ${this.address} failed.`, error)
      this.#fail(closed)
      // Kafka rejects a re-authentication within a second of the previous one, as happens just before a token expires.
      const isTooSoon =
        this.#reauthenticateAt < Infinity && error instanceof ResponseError && error.error === 'ILLEGAL_SASL_STATE'
      throw isTooSoon ? closed : error
    }
  }

  #receive(chunk: Buffer): void {
    this.#lastDataAt = this.#deps.clock.monotonic()
    if (this.#versions.size === 0 && chunk[0] === tlsAlert && chunk[1] === tlsMajorVersion) {
      this.#fail(new ClientError('handshake', `${this.address} expects TLS, but TLS is not enabled in this client.`))
      return
    }
    try {
      for (const frame of this.#splitter.push(chunk)) this.#handleResponse(frame)
    } catch (error) {
      this.#fail(new ClientError('corrupt', `The server at ${this.address} does not use Kafka's protocol.`, error))
    }
  }

  #handleResponse(frame: Buffer): void {
    const pending = this.#pending.shift()
    const correlationId = correlationIdOf(frame)
    if (pending?.correlationId !== correlationId) {
      if (pending !== undefined) this.#pending.unshift(pending)
      this.#fail(new ClientError('corrupt', `Broker ${this.address} responded out of order.`))
      return
    }
    pending.timer.cancel()
    if (pending.api !== apiVersions) this.#isServed = true
    if (requests.hasSubscribers) this.#publish(pending, undefined)
    pending.resolve(frame)
  }

  #publish({ api, sentAt }: Pending, error: Error | undefined): void {
    const durationMs = this.#deps.clock.monotonic() - sentAt
    const event: RequestEvent = {
      clientId: this.#options.clientId,
      broker: this.address,
      api: api.name,
      durationMs,
      error,
    }
    requests.publish(event)
  }

  #closed(error: Error | undefined): void {
    // With TLS 1.3, a client learns only after its handshake that its certificate was rejected. The first response
    // proves that the handshake has succeeded on both sides, so a TLS error after it is an ordinary network failure.
    const problem = this.#versions.size === 0 ? handshakeProblem(error) : undefined
    if (problem !== undefined) {
      this.#fail(new ClientError('handshake', `Cannot connect to ${this.address}: ${problem}.`, error))
      return
    }
    if (this.#connected !== undefined) {
      this.#fail(new ClientError('connect', `Cannot reach ${this.address}: ${connectReason(error)}.`, error))
      return
    }
    const pending = this.#pending[0]
    const during = pending === undefined ? '' : ` before it responded to ${pending.api.name} v${pending.version}`
    const cause =
      pending?.api === apiVersions
        ? (this.#channel.rejectionHint?.() ?? 'it may expect TLS')
        : 'it may expect SASL authentication, or be cut off from its cluster'
    const hint = this.#isServed || pending === undefined ? '' : `; ${cause}`
    this.#fail(new ClientError('closed', `Broker ${this.address} closed the connection${during}${hint}.`, error))
  }

  #settleConnect(error: ClientError | undefined): void {
    const connected = this.#connected
    this.#connected = undefined
    connected?.(error)
  }

  #fail(error: ClientError): void {
    if (this.#failure !== undefined) return
    this.#failure = error
    for (const pending of this.#pending.splice(0)) {
      pending.timer.cancel()
      if (requests.hasSubscribers) this.#publish(pending, error)
      pending.reject(error)
    }
    for (const reject of this.#unsentRejects) reject(error)
    this.#unsentRejects.clear()
    this.#removeAbortListener?.()
    this.#settleConnect(error)
    this.#channel.close()
  }
}
