/** Authenticates requests, and remembers the result for as long as the credentials stay valid. */
import { createHmac } from 'node:crypto'
import type { Random } from '../../common/deps.ts'
import { HttpFailure } from './failure.ts'
import type { AuthenticatedUser, Credentials, LogIn, Secret } from './types.ts'

/** The maximum number of concurrent password checks per client address. */
const maxChecks = 10
const maxRemembered = 1000

/** The credentials that one server has verified. */
export class Logins {
  readonly #logIn: LogIn
  /** The HMAC key for ids. Looking up hashed credentials keeps the lookup time from leaking a password. */
  readonly #key: string
  readonly #users = new Map<string, AuthenticatedUser>()
  /** Concurrent requests, of which the web UI sends several, share one check. */
  readonly #checking = new Map<string, Promise<AuthenticatedUser>>()
  readonly #checksOf = new Map<string, number>()

  constructor(logIn: LogIn, random: Random) {
    this.#logIn = logIn
    this.#key = random.uuid() + random.uuid()
  }

  /** Returns the user that the credentials identify. Throws HttpFailure. */
  async userOf(credentials: Credentials): Promise<AuthenticatedUser> {
    const id = createHmac('sha256', this.#key).update(JSON.stringify(credentials)).digest('base64')
    const known = this.#users.get(id)
    if (known?.isCurrent() === true) return known
    const checking = this.#checking.get(id) ?? this.#check(id, credentials).finally(() => this.#checking.delete(id))
    this.#checking.set(id, checking)
    return checking
  }

  async #check(id: string, credentials: Credentials): Promise<AuthenticatedUser> {
    const { remote } = credentials
    const checks = this.#checksOf.get(remote) ?? 0
    if (checks >= maxChecks && !this.#users.has(id))
      throw new HttpFailure(429, 'THROTTLING_QUOTA_EXCEEDED', 'Too many concurrent login attempts.')
    this.#users.delete(id)
    this.#checksOf.set(remote, checks + 1)
    try {
      const user = await this.#logIn(credentials)
      if (user === undefined) throw unauthorized(rejectionOf(credentials))
      if (this.#users.size >= maxRemembered) this.#users.clear()
      this.#users.set(id, user)
      return user
    } finally {
      const left = (this.#checksOf.get(remote) ?? 1) - 1
      if (left === 0) this.#checksOf.delete(remote)
      else this.#checksOf.set(remote, left)
    }
  }
}

function rejectionOf({ secret }: Credentials): string {
  if (secret === undefined) return 'Authentication is required. Log in with the name and password of a cluster user.'
  return secret.user === undefined ? 'The token was rejected.' : 'Wrong user name or password.'
}

/** Creates the error for missing or invalid credentials. */
export function unauthorized(message: string): HttpFailure {
  return new HttpFailure(401, 'SASL_AUTHENTICATION_FAILED', message)
}

/** Parses an Authorization header with the scheme Basic (RFC 7617) or Bearer (RFC 6750). */
export function parseAuthorization(header = ''): Secret | undefined {
  const [, token] = /^Bearer +(\S+)$/i.exec(header) ?? []
  if (token !== undefined) return { user: undefined, password: token }
  const [, encoded = ''] = /^Basic +([\w+/-]+={0,2})$/i.exec(header) ?? []
  const text = Buffer.from(encoded, 'base64').toString('utf8')
  const colon = text.indexOf(':')
  return colon < 1 ? undefined : { user: text.slice(0, colon), password: text.slice(colon + 1) }
}
