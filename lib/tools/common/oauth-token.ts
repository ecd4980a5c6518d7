/** Obtains tokens with OAuth's client credentials grant (RFC 6749, section 4.4). */
import type { HttpSend } from '../../client/schemas/transport.ts'
import { messageOf } from '../../common/errors.ts'

interface Grant {
  readonly url: string
  readonly id: string
  readonly secret: string
  readonly scope: string | undefined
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
      renewAt = Date.now() + seconds * 1000 * reusedPart
    }
  }
  return () => (token = token !== undefined && Date.now() < renewAt ? token : renew())
}

async function requestToken(
  { url, id, secret, scope }: Grant,
  send: HttpSend,
): Promise<{ token: string; seconds: number }> {
  const { origin, pathname, search } = new URL(url)
  const response = await send(origin + pathname + search, {
    method: 'POST',
    headers: {
      Accept: 'application/json',
      Authorization: `Basic ${Buffer.from(`${id}:${secret}`).toString('base64')}`,
      'Content-Type': 'application/x-www-form-urlencoded',
    },
    body: new URLSearchParams({ grant_type: 'client_credentials', ...(scope && { scope }) }).toString(),
    signal: AbortSignal.timeout(timeoutMs),
  }).catch((error: Error) => {
    throw new Error(`cannot reach the token endpoint at ${origin}: ${messageOf(error.cause ?? error)}`)
  })
  const { access_token: token, expires_in: seconds, error } = fieldsOf(await response.text())
  if (response.status < 300 && typeof token === 'string') return { token, seconds: Number(seconds) || 0 }
  // Only the error code is quoted, because a description may repeat the secret.
  const code = typeof error === 'string' && /^[a-z_]+$/.test(error) ? ` (${error})` : ''
  throw new Error(
    `the token endpoint at ${origin} responded with status ${response.status}${code}, and without a token`,
  )
}

function fieldsOf(json: string): Readonly<Record<string, unknown>> {
  try {
    return { ...(JSON.parse(json) as object) }
  } catch {
    return {}
  }
}
