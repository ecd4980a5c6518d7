/** HTTP requests for the HTTP sink and the search sink. */
import { unescape } from 'node:querystring'
import type { Clock } from '../../../common/deps.ts'
import { RetryError } from '../types.ts'

/** The status and body of an HTTP response. */
export interface HttpResponse {
  readonly status: number
  readonly text: string
}

/**
 * Sends a request. Throws RetryError if the server is unreachable or returns 429 or 5xx, and returns any other
 * response.
 */
export async function send(url: string, request: RequestInit, timeoutMs: number, clock: Clock): Promise<HttpResponse> {
  const { origin, username, password } = new URL(url)
  // `fetch` rejects a URL that contains credentials. Credentials from the connector's settings take precedence.
  const sent = new Headers(request.headers)
  if (username + password !== '' && !sent.has('authorization'))
    sent.set('authorization', basicAuthorization(unescape(username), unescape(password)))
  let response: Response
  let text: string
  try {
    response = await fetch(withoutCredentials(url), {
      ...request,
      headers: sent,
      signal: AbortSignal.timeout(timeoutMs),
    })
    text = await response.text()
  } catch (cause) {
    const reason = cause instanceof Error && cause.cause instanceof Error ? cause.cause.message : String(cause)
    throw new RetryError(`${origin} is not responding: ${reason}`, { cause })
  }
  const { status, headers } = response
  if (status !== 429 && status < 500) return { status, text }
  const afterMs = retryAfterMs(headers.get('retry-after'), clock.now())
  throw new RetryError(`${origin} is not accepting records: ${status} ${text.slice(0, 500)}`, { afterMs })
}

/** Removes the user name and the password from a URL. */
export function withoutCredentials(url: string): string {
  return url.replace(/^(\w+:\/\/)[^/?#]*@/, '$1')
}

/** Parses a Retry-After header, which contains either seconds or a date. */
function retryAfterMs(header: string | null, now: number): number | undefined {
  if (header === null) return undefined
  const ms = /^\d+$/.test(header) ? Number(header) * 1000 : Date.parse(header) - now
  return Number.isNaN(ms) ? undefined : Math.max(0, ms)
}

/** Returns the Authorization header for basic authentication. */
export function basicAuthorization(user: string, password: string): string {
  return `Basic ${Buffer.from(`${user}:${password}`).toString('base64')}`
}
