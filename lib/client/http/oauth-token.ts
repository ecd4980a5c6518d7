/** Obtains tokens with OAuth's client credentials grant (RFC 6749, section 4.4). */
import { messageOf } from '../../common/errors.ts'
import { systemClock } from '../../common/system-deps.ts'
import { basicAuthorization, jsonOf } from './send.ts'
import { HttpError, type HttpSend } from './types.ts'

interface Grant {
  readonly url: string
  readonly id: string
  readonly secret: string
  readonly scope: string | undefined
  readonly audience?: string | undefined
}

const timeoutMs = 10_000
/** The part of its lifetime for which a token is reused, as in Kafka's `sasl.login.refresh.window.factor`. */
const reusedPart = 0.8

/** Returns a provider that shares one token among all connections until it is about to expire. */
export function tokenProvider(grant: Grant, send: HttpSend): () => Promise<string> {
  let token: Promise<string> | undefined
  let renewAt = 0
  const renew = async (): Promise<string> => {
    let seconds = 0
    renewAt = Infinity
    try {
      const response = await requestToken(grant, send)
      seconds = response.seconds
      return response.token
    } finally {
      renewAt = systemClock.now() + seconds * 1000 * reusedPart
    }
  }
  return () => (token = token !== undefined && systemClock.now() < renewAt ? token : renew())
}

/** Requests a new token. `seconds` is its lifetime, or 0 if that is unknown. */
export async function requestToken(
  { url, id, secret, scope, audience }: Grant,
  send: HttpSend,
): Promise<{ token: string; seconds: number }> {
  const { origin } = new URL(url)
  const response = await send(url, {
    method: 'POST',
    headers: {
      Accept: 'application/json',
      Authorization: basicAuthorization(id, secret),
      'Content-Type': 'application/x-www-form-urlencoded',
    },
    body: new URLSearchParams({
      grant_type: 'client_credentials',
      ...(scope && { scope }),
      ...(audience && { audience }),
    }).toString(),
    timeoutMs,
  }).catch((error: unknown) => {
    if (!(error instanceof HttpError)) throw error
    throw new Error(`cannot reach the token endpoint at ${origin}: ${messageOf(error)}`)
  })
  const { access_token: token, expires_in: seconds, error } = (jsonOf(response.text) ?? {}) as Record<string, unknown>
  if (response.status < 300 && typeof token === 'string') return { token, seconds: Number(seconds) || 0 }
  // Only the error code is quoted, because a description may repeat the secret.
  const code = typeof error === 'string' && /^[a-z_]+$/.test(error) ? ` (${error})` : ''
  throw new Error(
    `the token endpoint at ${origin} responded with status ${response.status}${code}, and without a token`,
  )
}
