/**
 * SASL authentication of one connection. Until it succeeds, only ApiVersions, SaslHandshake and SaslAuthenticate are
 * served. After that, requests are passed to the listener's dispatcher with the user's principal. A client can
 * re-authenticate on the same connection, and must do so before its session expires (KIP-368).
 */
import { errorCode } from '../../../../common/errors.ts'
import type { Millis, Timestamp } from '../../../../common/ids.ts'
import type { Clock } from '../../../../common/deps.ts'
import { decodeRequest, encodeResponse } from '../../../../protocol/frames.ts'
import { readRequestHeader, type RequestHeader } from '../../../../protocol/request-header.ts'
import { DecodeError } from '../../../../protocol/reader.ts'
import { inRange } from '../../../../protocol/schema.ts'
import { saslHandshake } from '../../../../protocol/schemas/17-sasl-handshake.ts'
import { apiVersions } from '../../../../protocol/schemas/18-api-versions.ts'
import { saslAuthenticate } from '../../../../protocol/schemas/36-sasl-authenticate.ts'
import type { Eventually } from '../../handler.ts'
import type { ConnectionContext, Reply, RequestDispatcher, RequestTraits } from '../../network/dispatch.ts'
import type { SaslExchange, SaslStep } from './exchange.ts'
import type { ProvisionalSession } from '../../network/stale-requests.ts'

/** The SASL settings of a listener. */
export interface SaslOptions {
  readonly mechanisms: ReadonlyMap<string, () => SaslExchange>
  /** The mechanisms that check the passwords that the cluster stores. */
  readonly storedMechanisms: readonly string[]
  /** The lifetime of a session; 0 means no limit. */
  readonly maxSessionMs: Millis
  /** The delay before the response to a failed authentication. */
  readonly failureDelayMs: Millis
  /** Maximum frame size before authentication, excluding the length prefix. */
  readonly maxFrameBytes: number
  readonly clock: Clock
  /** Reports a failed authentication to the audit log. */
  refused(connection: ConnectionContext, mechanism: string, user: string | undefined, why: string): void
}

/** Callbacks through which the connection learns the result of its authentication. */
export interface SaslOutcome {
  /** Returns the login if the cluster stores the user's password. */
  succeeded(principal: string, mechanism: string): ConnectionContext['login']
  /** Must close the connection once the response is sent. */
  failed(): void
}

/** The SASL exchange in progress. */
interface Exchange {
  readonly mechanism: string
  readonly next: SaslExchange
  /** True after SaslHandshake v0, where SASL tokens are sent without Kafka headers. */
  readonly isRaw: boolean
}

interface Session {
  readonly mechanism: string
  readonly principal: string
  readonly provisional: ProvisionalSession | undefined
  readonly login: ConnectionContext['login']
  readonly expiresAt: Millis
  /** The connection's context with this principal. It is created for the first request. */
  context?: ConnectionContext
}

/** Authenticates one connection, and then passes its requests to the dispatcher. */
export class SaslAuthenticator implements RequestDispatcher {
  readonly #options: SaslOptions
  readonly #dispatcher: RequestDispatcher
  readonly #outcome: SaslOutcome
  #exchange: Exchange | undefined
  #session: Session | undefined

  constructor(options: SaslOptions, dispatcher: RequestDispatcher, outcome: SaslOutcome) {
    this.#options = options
    this.#dispatcher = dispatcher
    this.#outcome = outcome
  }

  traitsOf(frame: Buffer): RequestTraits | undefined {
    return this.#session !== undefined && this.#exchange === undefined ? this.#dispatcher.traitsOf(frame) : undefined
  }

  dispatch(frame: Buffer, connection: ConnectionContext): Eventually<Reply> {
    const session = this.#session
    const exchange = this.#exchange
    if (exchange?.isRaw === true) return this.#proceed(exchange, frame, connection, undefined)
    const key = frame.length < 2 ? undefined : frame.readInt16BE(0)
    if (exchange === undefined) {
      if (key === saslHandshake.key) return this.#handleSaslRequest(frame, connection)
      if (key === apiVersions.key) return this.#dispatcher.dispatch(frame, connection)
      if (session !== undefined && this.#options.clock.monotonic() < session.expiresAt)
        return this.#dispatcher.dispatch(
          frame,
          (session.context ??= {
            ...connection,
            principal: session.principal,
            provisional: session.provisional,
            login: session.login,
            isStoredUser: this.#options.storedMechanisms.includes(session.mechanism),
          }),
        )
    } else if (key === saslAuthenticate.key) {
      return this.#handleSaslRequest(frame, connection)
    }
    const why = session === undefined ? `request ${key ?? ''} before authentication` : 'the session has expired'
    this.#options.refused(connection, exchange?.mechanism ?? '', undefined, why)
    return 'close'
  }

  #handleSaslRequest(frame: Buffer, connection: ConnectionContext): Reply | Promise<Reply> {
    try {
      const header = readRequestHeader(frame)
      const { apiVersion, body } = header
      if (this.#exchange !== undefined) {
        if (!inRange(saslAuthenticate.versions, apiVersion)) return 'close'
        const { authBytes } = decodeRequest(saslAuthenticate, apiVersion, body)
        return this.#proceed(this.#exchange, authBytes, connection, header)
      }
      if (!inRange(saslHandshake.versions, apiVersion)) return 'close'
      return this.#chooseMechanism(header, decodeRequest(saslHandshake, apiVersion, body).mechanism, connection)
    } catch (error) {
      if (error instanceof DecodeError) return 'close'
      throw error
    }
  }

  #chooseMechanism(
    { apiVersion, correlationId }: RequestHeader,
    mechanism: string,
    connection: ConnectionContext,
  ): Reply {
    const { mechanisms } = this.#options
    const start = mechanisms.get(mechanism)
    const changed = this.#session !== undefined && this.#session.mechanism !== mechanism
    if (start === undefined || changed) {
      this.#options.refused(connection, mechanism, undefined, changed ? 'mechanism changed' : 'mechanism not enabled')
      this.#outcome.failed()
    } else {
      this.#exchange = { mechanism, next: start(), isRaw: apiVersion === 0 }
    }
    return encodeResponse(saslHandshake, apiVersion, correlationId, {
      errorCode: start === undefined || changed ? errorCode('UNSUPPORTED_SASL_MECHANISM') : 0,
      mechanisms: [...mechanisms.keys()],
    })
  }

  #proceed(
    exchange: Exchange,
    message: Buffer,
    connection: ConnectionContext,
    header: RequestHeader | undefined,
  ): Reply | Promise<Reply> {
    const step = exchange.next(message, connection.signal)
    return step instanceof Promise
      ? step.then((settled) => this.#respond(exchange, settled, connection, header))
      : this.#respond(exchange, step, connection, header)
  }

  #respond(
    exchange: Exchange,
    step: SaslStep,
    connection: ConnectionContext,
    header: RequestHeader | undefined,
  ): Reply | Promise<Reply> {
    if (step.kind === 'continue') return reply(header, step.message, 0)
    const { mechanism } = exchange
    const principal = step.kind === 'done' ? `User:${step.user}` : undefined
    // Clients give up after an error response, but reconnect if the connection is closed without one.
    if (step.kind === 'refused')
      return this.#reject(
        exchange,
        connection,
        step.isRetriable ? undefined : header,
        step.user,
        step.why,
        step.message,
      )
    if (this.#session !== undefined && this.#session.principal !== principal)
      return this.#reject(exchange, connection, header, step.user, `was ${this.#session.principal}`, undefined)
    const lifetimeMs = this.#lifetimeMs(step.expiresAt)
    this.#exchange = undefined
    this.#session = {
      mechanism,
      principal: `User:${step.user}`,
      provisional: this.#dispatcher.staleRequests?.authenticated(`User:${step.user}`),
      expiresAt: lifetimeMs === 0 ? Infinity : this.#options.clock.monotonic() + lifetimeMs,
      login: this.#outcome.succeeded(`User:${step.user}`, mechanism),
    }
    return reply(header, step.message, lifetimeMs)
  }

  /** Returns the session lifetime, or 0 if there is no limit. */
  #lifetimeMs(expiresAt: Timestamp | undefined): Millis {
    const { maxSessionMs, clock } = this.#options
    // A token may expire at a fraction of a millisecond, but the response can only hold an integer.
    const left = expiresAt === undefined ? Infinity : Math.max(Math.floor(expiresAt - clock.now()), 1)
    const lifetimeMs = Math.min(left, maxSessionMs > 0 ? maxSessionMs : Infinity)
    return lifetimeMs === Infinity ? 0 : lifetimeMs
  }

  /** Fails the authentication. The response is delayed to slow down password guessing. */
  #reject(
    { mechanism }: Exchange,
    connection: ConnectionContext,
    header: RequestHeader | undefined,
    user: string | undefined,
    why: string,
    message = `Authentication failed during ${this.#session === undefined ? 'authentication' : 're-authentication'} due to invalid credentials with SASL mechanism ${mechanism}`,
  ): Promise<Reply> {
    this.#options.refused(connection, mechanism, user, why)
    this.#outcome.failed()
    return new Promise((resolve) => {
      this.#options.clock.after(this.#options.failureDelayMs, () =>
        resolve(
          header === undefined
            ? 'close'
            : encodeResponse(saslAuthenticate, header.apiVersion, header.correlationId, {
                errorCode: errorCode('SASL_AUTHENTICATION_FAILED'),
                errorMessage: message,
                authBytes: Buffer.alloc(0),
                sessionLifetimeMs: 0,
              }),
        ),
      )
    })
  }
}

/** Encodes a SASL message for the client. Without a request header, it is sent with only a length prefix. */
function reply(header: RequestHeader | undefined, message: Buffer, sessionLifetimeMs: Millis): Reply {
  if (header !== undefined)
    return encodeResponse(saslAuthenticate, header.apiVersion, header.correlationId, {
      errorCode: 0,
      errorMessage: null,
      authBytes: message,
      sessionLifetimeMs,
    })
  const length = Buffer.alloc(4)
  length.writeInt32BE(message.length)
  return [length, message]
}
