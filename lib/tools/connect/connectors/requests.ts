/** HTTP requests for the HTTP sink and the search sink. */
import { sendHttp } from '../../../client/http/send.ts'
import type { HttpError, HttpRequest, HttpResponse } from '../../../client/http/types.ts'
import type { Clock } from '../../../common/deps.ts'
import { RetryError } from '../types.ts'

/**
 * Sends a request. Throws RetryError if the server is unreachable or returns 429 or 5xx, and returns any other
 * response.
 */
export async function send(url: string, request: HttpRequest, clock: Clock): Promise<HttpResponse> {
  const { origin } = new URL(url)
  const response = await sendHttp(url, request).catch((cause: HttpError) => {
    throw new RetryError(`${origin} is not responding: ${cause.message}`, { cause })
  })
  const { status, headers, text } = response
  if (status !== 429 && status < 500) return response
  const afterMs = retryAfterMs(headers['retry-after'], clock.now())
  throw new RetryError(`${origin} is not accepting records: ${status} ${text.slice(0, 500)}`, { afterMs })
}

/** Parses a Retry-After header, which contains either seconds or a date. */
function retryAfterMs(header: string | undefined, now: number): number | undefined {
  if (header === undefined) return undefined
  const ms = /^\d+$/.test(header) ? Number(header) * 1000 : Date.parse(header) - now
  return Number.isNaN(ms) ? undefined : Math.max(0, ms)
}
