/** SASL authentication (KIP-43, KIP-152) and session lifetimes (KIP-368). */
import type { Millis } from '../common/ids.ts'
import type { Clock, Random } from '../common/deps.ts'
import { errorName, messageOf } from '../common/errors.ts'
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
import { KafkaError, ResponseError } from './errors.ts'
import { withTimeLimit } from './time-limit.ts'

/** Sends one SASL message and resolves with the broker's reply. */
type Exchange = (message: string) => Promise<string>

/** The context of one authentication attempt. */
interface Attempt {
  /** The address of the broker. */
  readonly broker: string
  readonly clock: Clock
  /** The timeout for obtaining credentials. */
  readonly timeoutMs: Millis
}

/** A SASL mechanism and its credentials, shared by all connections of a client. */
export interface Login {
  readonly mechanism: string
  /** The user name, or undefined if it is known only from a token. */
  readonly user?: string
  /** Runs the SASL exchange. Throws ResponseError if the broker fails to prove that it knows the password. */
  authenticate(exchange: Exchange, attempt: Attempt): Promise<void>
}

/** Sends a request immediately, without waiting for authentication. */
type Send = <A extends ApiSchema>(api: A, input: RequestInput<A>) => Promise<ResponseOf<A>>

/**
 * Authenticates a connection and returns the session lifetime, or 0 if it is unlimited. Throws ResponseError if
 * authentication fails.
 */
export async function authenticate(login: Login, send: Send, attempt: Attempt): Promise<Millis> {
  const { broker } = attempt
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
  }, attempt)
  return lifetimeMs
}

/** Creates the authenticator for a client's SASL options. */
export function loginOf(sasl: SaslOptions, random: Random): Login {
  switch (sasl.mechanism) {
    case 'OAUTHBEARER':
      return bearerLogin(sasl)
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
 * Creates an OAUTHBEARER client (RFC 7628). While the token provider is failing, connections use the last token that it
 * returned. Once the brokers reject that token, the provider's failure is reported as a retriable error.
 */
function bearerLogin({ token: provider, extensions = {} }: Extract<SaslOptions, { mechanism: 'OAUTHBEARER' }>): Login {
  const suffix = Object.entries(extensions)
    .map(([key, value]) => `${key}=${value}\x01`)
    .join('')
  const present = async (exchange: Exchange, token: string): Promise<void> => {
    const refusal = await exchange(`n,,\x01auth=Bearer ${token}\x01${suffix}\x01`)
    // A broker that rejects a token first sends the reason, and fails the exchange once the client has acknowledged it.
    if (refusal !== '') await exchange('\x01')
  }
  let lastToken: string | undefined
  return {
    mechanism: 'OAUTHBEARER',
    async authenticate(exchange, { clock, timeoutMs }) {
      let token: unknown
      try {
        token = await withTimeLimit(clock, timeoutMs, `no result within ${timeoutMs} ms`, Promise.resolve(provider()))
      } catch (error) {
        const failure = new KafkaError(
          'SASL_AUTHENTICATION_FAILED',
          true,
          `"sasl.token" failed: ${messageOf(error)}`,
          error,
        )
        if (lastToken === undefined) throw failure
        return present(exchange, lastToken).catch((rejection: unknown) => {
          if (rejection instanceof ResponseError) lastToken = undefined
          throw failure
        })
      }
      if (typeof token !== 'string' || token.trim() === '')
        throw new KafkaError(
          'SASL_AUTHENTICATION_FAILED',
          false,
          '"sasl.token" must return the token as a non-empty string.',
        )
      // A token that was read from a file usually ends with a line break.
      await present(exchange, (lastToken = token.trim()))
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
    async authenticate(exchange, { broker }) {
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
