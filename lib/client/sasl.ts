/** SASL authentication (KIP-43, KIP-152) and session lifetimes (KIP-368). */
import type { Millis } from '../common/ids.ts'
import type { Random } from '../common/deps.ts'
import { errorName } from '../common/errors.ts'
import type { ApiSchema, RequestInput, ResponseOf } from '../protocol/schema.ts'
import { saslHandshake } from '../protocol/schemas/17-sasl-handshake.ts'
import { saslAuthenticate } from '../protocol/schemas/36-sasl-authenticate.ts'
import {
  clientFinalMessage,
  clientFirstMessage,
  isSameMessage,
  parseServerFirst,
  saltPassword,
  type ScramMechanism,
} from '../protocol/scram.ts'
import type { SaslOptions } from './api/client-options.ts'
import { ResponseError } from './errors.ts'

/** Sends one SASL message and resolves with the broker's reply. */
type Exchange = (message: string) => Promise<string>

/** A SASL mechanism and its credentials, shared by all connections of a client. */
export interface Login {
  readonly mechanism: string
  /** The user name, or undefined if it is known only from a token. */
  readonly user?: string
  /** Runs the SASL exchange. Throws ResponseError if the broker fails to prove that it knows the password. */
  authenticate(exchange: Exchange, broker: string): Promise<void>
}

/** Sends a request immediately, without waiting for authentication. */
type Send = <A extends ApiSchema>(api: A, input: RequestInput<A>) => Promise<ResponseOf<A>>

/**
 * Authenticates a connection and returns the session lifetime, or 0 if it is unlimited. Throws ResponseError if
 * authentication fails.
 */
export async function authenticate(login: Login, send: Send, broker: string): Promise<Millis> {
  const { mechanism } = login
  const { errorCode, mechanisms } = await send(saslHandshake, { mechanism })
  if (errorCode !== 0) {
    const reason =
      mechanisms.length === 0
        ? 'does not use SASL authentication on this listener'
        : `accepts ${mechanisms.join(', ')}, not ${mechanism}`
    throw new ResponseError(errorName(errorCode), broker, `Broker ${broker} ${reason}.`)
  }
  let lifetimeMs: Millis = 0
  await login.authenticate(async (message) => {
    const response = await send(saslAuthenticate, { authBytes: Buffer.from(message) })
    if (response.errorCode !== 0) {
      const reason = response.errorMessage ?? errorName(response.errorCode)
      throw new ResponseError(
        errorName(response.errorCode),
        broker,
        `Broker ${broker} rejected the credentials: ${reason}`,
      )
    }
    lifetimeMs = Number(response.sessionLifetimeMs)
    return response.authBytes.toString()
  }, broker)
  return lifetimeMs
}

/** Creates the authenticator for a client's SASL options. */
export function loginOf(sasl: SaslOptions, random: Random): Login {
  switch (sasl.mechanism) {
    case 'OAUTHBEARER':
      return bearerLogin(sasl.token)
    case 'PLAIN': {
      const message = `\0${sasl.username}\0${sasl.password}`
      return {
        mechanism: sasl.mechanism,
        user: sasl.username,
        authenticate: async (exchange) => void (await exchange(message)),
      }
    }
    case 'SCRAM-SHA-256':
    case 'SCRAM-SHA-512':
      return scramLogin(sasl.mechanism, sasl.username, sasl.password, random)
  }
}

/**
 * In OAUTHBEARER, a broker that rejects a token first sends the reason, and fails the exchange only after the client
 * has acknowledged it (RFC 7628).
 */
function bearerLogin(token: () => string | Promise<string>): Login {
  return {
    mechanism: 'OAUTHBEARER',
    async authenticate(exchange) {
      const refusal = await exchange(`n,,\x01auth=Bearer ${await token()}\x01\x01`)
      if (refusal !== '') await exchange('\x01')
    },
  }
}

/**
 * Accepted SCRAM iteration counts. Fewer than Kafka's minimum would weaken the hash, and too many would block the event
 * loop.
 */
const iterations = { min: 4096, max: 1_000_000 } as const

function scramLogin(mechanism: ScramMechanism, username: string, password: string, random: Random): Login {
  let cached: { readonly key: string; readonly salted: Buffer } | undefined
  return {
    mechanism,
    user: username,
    async authenticate(exchange, broker) {
      const untrusted = (reason: string): ResponseError =>
        new ResponseError('SASL_AUTHENTICATION_FAILED', broker, `Broker ${broker} ${reason}.`)
      const nonce = random.uuid()
      const first = clientFirstMessage(username, nonce)
      const response = await exchange(first)
      const challenge = parseServerFirst(response, nonce)
      if (challenge === undefined) throw untrusted('sent an invalid SCRAM challenge')
      if (challenge.iterations < iterations.min || challenge.iterations > iterations.max)
        throw untrusted(`requested an unacceptable number of SCRAM iterations (${challenge.iterations})`)
      // Cache the salted password: PBKDF2 is deliberately slow, and most connections use the same salt.
      const key = `${challenge.iterations} ${challenge.salt.toString('base64')}`
      if (cached?.key !== key)
        cached = { key, salted: saltPassword(mechanism, password, challenge.salt, challenge.iterations) }
      const { message, expected } = clientFinalMessage(mechanism, cached.salted, first, response)
      if (!isSameMessage(await exchange(message), expected))
        throw untrusted('failed to prove that it knows the password')
    },
  }
}
