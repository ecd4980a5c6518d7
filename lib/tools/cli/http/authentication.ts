/** Authentication for `samsa http --login`. The cluster checks the credentials, and enforces the user's ACLs. */
import { createHash } from 'node:crypto'
import { Cluster } from '../../../client/cluster.ts'
import { ResponseError } from '../../../client/errors.ts'
import { loginOf } from '../../../client/sasl.ts'
import type { ClientDeps } from '../../../client/deps.ts'
import type { Address } from '../../../common/address.ts'
import type { AuthenticatedUser, LogIn } from '../../../web/http/types.ts'

/** Tried in this order unless the client config sets a mechanism. PLAIN is last because it sends the password. */
const mechanisms = ['SCRAM-SHA-512', 'SCRAM-SHA-256', 'PLAIN'] as const
const requestTimeoutMs = 5000
/** The cluster does not announce a changed password, so a request after this time checks it again. */
const trustMs = 2000

/**
 * Creates the authentication function. It uses the connection settings and SASL mechanism of `client`, but not its
 * credentials.
 */
export function clusterLogin(bootstrap: readonly Address[], client: ClientDeps): LogIn {
  const configured = mechanisms.filter((mechanism) => mechanism === client.login?.mechanism)
  let candidates = configured.length > 0 ? configured : mechanisms
  /** The functions that end the open sessions. Apache Kafka would keep the connections of a deleted user. */
  const sessions = new Map<string, () => void>()
  return async ({ secret }) => {
    if (secret?.user === undefined) return undefined
    const { user: username, password } = secret
    const identity = createHash('sha256').update(`${username}:${password}`).digest('base64')
    const checkedAt = client.clock.monotonic()
    const user: Omit<AuthenticatedUser, 'client'> = {
      identity,
      node: undefined,
      isCurrent: () => client.clock.monotonic() - checkedAt < trustMs,
      watch: ({ revoked }) => {
        sessions.set(identity, revoked)
        return () => void sessions.delete(identity)
      },
    }
    for (const mechanism of candidates) {
      const login = loginOf({ mechanism, username, password }, client.random)
      const cluster = new Cluster({ bootstrap, clientId: 'samsa-http', requestTimeoutMs }, { ...client, login })
      try {
        await cluster.metadata([])
        candidates = [mechanism]
        return { ...user, client: { connect: client.connect, login } }
      } catch (error) {
        if (!(error instanceof ResponseError)) throw error
        if (error.error === 'SASL_AUTHENTICATION_FAILED') break
        if (error.error !== 'UNSUPPORTED_SASL_MECHANISM' || mechanism === candidates.at(-1)) throw error
      } finally {
        cluster.close()
      }
    }
    sessions.get(identity)?.()
    return undefined
  }
}
