/**
 * Sessions of authenticated users. Each user gets a separate API instance with its own cluster connections, so users
 * cannot see or use each other's resources.
 */
import { createHmac } from 'node:crypto'
import type { HttpBindings } from '@hono/node-server'
import type { Context } from 'hono'
import type { Millis } from '../../common/ids.ts'
import { Api } from './api.ts'
import { HttpFailure } from './failure.ts'
import type { HttpOptions, HttpDeps, LogIn } from './types.ts'

/** Credentials are verified again after this time, since the password may have changed. */
const trustMs: Millis = 60_000
/** An idle session is closed after this time, which exceeds the idle timeout of REST Proxy consumers. */
const idleMs: Millis = 600_000
const sweepMs: Millis = 60_000
const maxSessions = 200
/** The maximum number of concurrent password checks per client address. */
const maxChecks = 10

interface Session {
  readonly api: Api
  checkedAt: Millis
  usedAt: Millis
  /** The number of requests in flight, including open streams. */
  requests: number
}

/** The active sessions. The caller must close it. */
export class Sessions {
  readonly #options: HttpOptions
  readonly #deps: HttpDeps
  readonly #logIn: LogIn
  readonly #token: string
  /** The HMAC key for session ids. Looking up hashed credentials keeps the lookup time from leaking a password. */
  readonly #key: string
  readonly #sessions = new Map<string, Session>()
  readonly #checking = new Map<string, Promise<Session>>()
  readonly #checksOf = new Map<string, number>()
  #isSweeping = false

  constructor(options: HttpOptions, deps: HttpDeps, logIn: LogIn, token: string) {
    this.#options = options
    this.#deps = deps
    this.#logIn = logIn
    this.#token = token
    this.#key = deps.random.uuid() + deps.random.uuid()
  }

  /** Authenticates a request and returns its user's API. Throws HttpFailure. */
  async apiFor(context: Context): Promise<Api> {
    const { incoming, outgoing } = context.env as HttpBindings
    const header = context.req.header('authorization') ?? ''
    const id = createHmac('sha256', this.#key).update(header).digest('base64')
    const existing = this.#sessions.get(id)
    const { clock } = this.#deps
    const session =
      existing !== undefined && clock.monotonic() - existing.checkedAt < trustMs
        ? existing
        : await this.#checkOnce(id, header, incoming.socket.remoteAddress ?? '?')
    session.requests++
    outgoing.once('close', () => {
      session.requests--
      session.usedAt = clock.monotonic()
    })
    return session.api
  }

  close(): void {
    for (const { api } of this.#sessions.values()) api.close()
  }

  /** Shares one password check among concurrent requests, of which the web UI sends several. */
  #checkOnce(id: string, header: string, remote: string): Promise<Session> {
    const checking = this.#checking.get(id) ?? this.#check(id, header, remote)
    if (!this.#checking.has(id)) {
      this.#checking.set(id, checking)
      const done = (): void => void this.#checking.delete(id)
      checking.then(done, done)
    }
    return checking
  }

  async #check(id: string, header: string, remote: string): Promise<Session> {
    const login = parseBasic(header)
    if (login === undefined)
      throw unauthorized('Authentication is required. Log in with the name and password of a cluster user.')
    const checks = this.#checksOf.get(remote) ?? 0
    if (checks >= maxChecks)
      throw new HttpFailure(429, 'THROTTLING_QUOTA_EXCEEDED', 'Too many concurrent login attempts.')
    this.#checksOf.set(remote, checks + 1)
    try {
      const user = await this.#logIn(login.user, login.password, remote)
      const existing = this.#sessions.get(id)
      if (user === undefined) {
        this.#sessions.delete(id)
        existing?.api.close()
        throw unauthorized('Wrong user name or password.')
      }
      const now = this.#deps.clock.monotonic()
      if (existing !== undefined) {
        existing.checkedAt = now
        return existing
      }
      this.#makeRoom()
      const { client, node } = user
      const api = new Api({ ...this.#options, node }, { ...this.#deps, ...client }, this.#token)
      const session = { api, checkedAt: now, usedAt: now, requests: 0 }
      this.#sessions.set(id, session)
      this.#sweep()
      return session
    } finally {
      const left = (this.#checksOf.get(remote) ?? 1) - 1
      if (left === 0) this.#checksOf.delete(remote)
      else this.#checksOf.set(remote, left)
    }
  }

  #makeRoom(): void {
    if (this.#sessions.size < maxSessions) return
    const [oldest] = [...this.#sessions]
      .filter(([, { requests }]) => requests === 0)
      .sort(([, a], [, b]) => a.usedAt - b.usedAt)
    if (oldest === undefined) throw new HttpFailure(503, 'BROKER_NOT_AVAILABLE', 'Too many users are logged in.')
    this.#end(...oldest)
  }

  #sweep(): void {
    if (this.#isSweeping) return
    this.#isSweeping = true
    this.#deps.clock.after(sweepMs, () => {
      this.#isSweeping = false
      const latest = this.#deps.clock.monotonic() - idleMs
      for (const [id, session] of this.#sessions)
        if (session.requests === 0 && session.usedAt <= latest) this.#end(id, session)
      if (this.#sessions.size > 0) this.#sweep()
    })
  }

  #end(id: string, { api }: Session): void {
    this.#sessions.delete(id)
    api.close()
  }
}

function unauthorized(message: string): HttpFailure {
  return new HttpFailure(401, 'SASL_AUTHENTICATION_FAILED', message)
}

/** Parses the Authorization header of HTTP Basic authentication (RFC 7617). */
function parseBasic(header: string): { readonly user: string; readonly password: string } | undefined {
  const [, encoded = ''] = /^Basic +([\w+/-]+={0,2})$/i.exec(header) ?? []
  const text = Buffer.from(encoded, 'base64').toString('utf8')
  const colon = text.indexOf(':')
  return colon < 1 ? undefined : { user: text.slice(0, colon), password: text.slice(colon + 1) }
}
