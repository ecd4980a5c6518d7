/**
 * Sessions of authenticated users. Each user gets a separate API instance with its own cluster connections, so users
 * cannot see or use each other's resources. A node also separates a user's addresses, because ACLs can tell them apart.
 */
import type { ServerResponse } from 'node:http'
import type { HttpBindings } from '@hono/node-server'
import type { Context, Hono } from 'hono'
import type { Timer } from '../../common/deps.ts'
import type { Millis } from '../../common/ids.ts'
import { Api } from './api.ts'
import { onClosed } from './budget.ts'
import { HttpFailure } from './failure.ts'
import { Logins, parseAuthorization, unauthorized } from './logins.ts'
import { nodeMetricsRoute } from './metrics/routes.ts'
import { createApp } from './guard.ts'
import type { AuthenticatedUser, Credentials, HttpOptions, HttpDeps, LogIn } from './types.ts'

/** An idle session is closed after this time, which exceeds the idle timeout of REST Proxy consumers. */
const idleMs: Millis = 600_000
const sweepMs: Millis = 60_000
/** Beyond this number, a new session replaces an unused one. */
const keptSessions = 200
const maxSessions = 1000
/** Grace period for in-flight responses after a session was revoked or has expired. Brokers reject new requests. */
const lastResponseMs: Millis = 1000
/** The longest delay that a timer supports. */
const maxDelayMs: Millis = 2 ** 31 - 1

interface Session {
  readonly id: string
  readonly api: Api
  readonly user: AuthenticatedUser
  readonly unwatch: (() => void) | undefined
  usedAt: Millis
  /** The number of requests in flight, including open streams. */
  requests: number
}

/** The active sessions. The caller must close it. */
export class Sessions {
  readonly #options: HttpOptions
  readonly #deps: HttpDeps
  readonly #logins: Logins
  readonly #token: string
  readonly #sessions = new Map<string, Session>()
  #isSweeping = false

  constructor(options: HttpOptions, deps: HttpDeps, logIn: LogIn, token: string) {
    this.#options = options
    this.#deps = deps
    this.#logins = new Logins(logIn, deps.random)
    this.#token = token
  }

  /** Authenticates a request and returns its user's routes. Throws HttpFailure. */
  async appFor(context: Context): Promise<Hono> {
    const { incoming, outgoing } = context.env as HttpBindings
    const { clock, logger } = this.#deps
    const credentials = {
      secret: parseAuthorization(context.req.header('authorization')),
      certificate: this.#options.certificateOf?.(incoming.socket),
      remote: incoming.socket.remoteAddress ?? '?',
    }
    const user = await this.#logins.userOf(credentials)
    if (user.missing !== undefined) {
      if (context.req.path !== '/metrics' || this.#options.isRegistryOnly === true) throw unauthorized(user.missing)
      return createApp(this.#options, logger).route('/', nodeMetricsRoute(user.node))
    }
    const session = this.#ownerOfConsumer(user, incoming.url ?? '') ?? this.#sessionOf(user)
    // Only GET opens a stream. Interrupting a change would leave its outcome unknown.
    if (incoming.method === 'GET') this.#endWithLogin(outgoing, credentials, user)
    session.requests++
    onClosed(outgoing, () => {
      session.requests--
      session.usedAt = clock.monotonic()
    })
    return session.api.app
  }

  close(): void {
    for (const session of this.#sessions.values()) this.#remove(session).close()
  }

  /** Ends a response when its token expires, or when its credentials fail at the reauthentication limit. */
  #endWithLogin(response: ServerResponse, credentials: Credentials, user: AuthenticatedUser): void {
    const { clock } = this.#deps
    const after = (ms: Millis, run: () => void): Timer | undefined =>
      ms < maxDelayMs ? clock.after(Math.max(ms, lastResponseMs), run) : undefined
    const expiry = after((user.expiresAt ?? Infinity) - clock.now(), () => response.destroy())
    let next: Timer | undefined
    let isOpen = true
    const schedule = ({ reauthenticateAt = Infinity }: AuthenticatedUser): void => {
      if (isOpen) next = after(reauthenticateAt - clock.monotonic(), reauthenticate)
    }
    const reauthenticate = (): void =>
      void this.#logins.userOf(credentials).then(schedule, (error: unknown) => {
        // Other failures, such as too many concurrent checks, say nothing about the credentials, so they are retried.
        if (error instanceof HttpFailure && error.status === 401) response.destroy()
        else schedule(user)
      })
    schedule(user)
    onClosed(response, () => {
      isOpen = false
      expiry?.cancel()
      next?.cancel()
    })
  }

  /** Finds a REST Proxy consumer that the user has created from another address, as happens behind load balancers. */
  #ownerOfConsumer(user: AuthenticatedUser, url: string): Session | undefined {
    if (!url.startsWith('/consumers/')) return undefined
    const owners = [...this.#sessions.values()].filter(
      (other) => other.user.identity === user.identity && other.api.consumers.serves(url),
    )
    return (
      owners.find((other) => other.user.host === user.host) ??
      owners.find((other) => user.hasSameAclsAt?.(other.user.host ?? '') === true)
    )
  }

  #sessionOf(user: AuthenticatedUser): Session {
    const id = `${user.host ?? ''} ${user.identity}`
    const existing = this.#sessions.get(id)
    if (existing !== undefined) return existing
    this.#makeRoom()
    const { clock } = this.#deps
    const api = new Api({ ...this.#options, node: user.node }, { ...this.#deps, ...user.client }, this.#token)
    const unwatch = user.watch?.({
      revoked: () => {
        this.#remove(session).endStreams()
        clock.after(lastResponseMs, () => api.close())
      },
      // No request can reach these consumers any more, but they would keep their partitions for minutes.
      replaced: () => api.consumers.removeAll(),
    })
    const session: Session = { id, api, user, unwatch, usedAt: clock.monotonic(), requests: 0 }
    this.#sessions.set(id, session)
    this.#sweep()
    return session
  }

  #makeRoom(): void {
    if (this.#sessions.size < keptSessions) return
    const isFull = this.#sessions.size >= maxSessions
    const [oldest] = [...this.#sessions.values()]
      .filter(({ requests, api }) => requests === 0 && (isFull || api.consumers.isEmpty))
      .sort((a, b) => a.usedAt - b.usedAt)
    if (oldest !== undefined) this.#remove(oldest).close()
    else if (isFull) throw new HttpFailure(503, 'BROKER_NOT_AVAILABLE', 'Too many users are logged in.')
  }

  #sweep(): void {
    if (this.#isSweeping) return
    this.#isSweeping = true
    this.#deps.clock.after(sweepMs, () => {
      this.#isSweeping = false
      const latest = this.#deps.clock.monotonic() - idleMs
      for (const session of this.#sessions.values())
        if (session.requests === 0 && session.usedAt <= latest) this.#remove(session).close()
      if (this.#sessions.size > 0) this.#sweep()
    })
  }

  #remove({ id, api, unwatch }: Session): Api {
    this.#sessions.delete(id)
    unwatch?.()
    return api
  }
}
