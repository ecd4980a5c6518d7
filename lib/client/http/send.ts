/** The sender of all outgoing HTTP requests, apart from the AWS SDK's. docs/reference/http.md describes its rules. */
import { unescape } from 'node:querystring'
import { messageOf, socketErrorMessage } from '../../common/errors.ts'
import { HttpError, type HttpRequest, type HttpResponse } from './types.ts'

const maxRedirects = 20
/** The longest delay that a timer supports. */
const maxTimeoutMs = 2 ** 31 - 1
/** The only headers that another server receives after a redirect, because any other header may hold a secret. */
const publicHeaders = ['accept', 'content-type', 'user-agent']

/** Sends a request, and resolves with a response of any status. Rejects with HttpError. */
export async function sendHttp(address: string, request: HttpRequest): Promise<HttpResponse> {
  // Most commands send no request, so Node's HTTP modules are loaded here.
  const { exchange } = await import('./exchange.ts')
  const { method = 'GET', timeoutMs, redirects = 'follow' } = request
  const signal = AbortSignal.timeout(Math.min(Math.ceil(timeoutMs), maxTimeoutMs))
  let url = httpUrl(address)
  let current = { ...request, method, headers: headersFor(url, request) }
  for (let count = 0; count <= maxRedirects; count++) {
    url.username = url.password = ''
    const response = await exchange(url, current, signal).catch((error: unknown) => {
      throw failureOf(error, signal.aborted ? `no response within ${Math.ceil(timeoutMs)} ms` : undefined)
    })
    const { location } = response.headers
    // Unlike in a browser, a redirect never turns a change into a read, whose response would look like a success.
    const isRedirect = [301, 302, 307, 308].includes(response.status) || (response.status === 303 && method === 'GET')
    if (!isRedirect || location === undefined || redirects === 'return') return response
    const next = httpUrl(location, url)
    if (!isSameServer(url, next)) current = { ...current, ...withoutSecrets(current) }
    url = next
  }
  throw new HttpError(`more than ${maxRedirects} redirects`)
}

function httpUrl(text: string, base?: URL): URL {
  const url = URL.canParse(text, base?.href) ? new URL(text, base) : undefined
  if (url !== undefined && /^https?:$/.test(url.protocol)) return url
  // The message omits the URL, because it may contain a password.
  throw new HttpError(`the ${base === undefined ? 'address' : 'target of a redirect'} is not an HTTP or HTTPS URL`)
}

function headersFor({ username, password }: URL, { headers = {} }: HttpRequest): Record<string, string> {
  return {
    accept: '*/*',
    'user-agent': 'node',
    ...(username + password !== '' && { authorization: basicAuthorization(unescape(username), unescape(password)) }),
    ...Object.fromEntries(Object.entries(headers).map(([name, value]) => [name.toLowerCase(), value.trim()])),
  }
}

function isSameServer(from: URL, to: URL): boolean {
  const isUpgrade = from.protocol === 'http:' && to.protocol === 'https:' && to.port === ''
  return from.origin === to.origin || (isUpgrade && from.hostname === to.hostname)
}

function withoutSecrets({ headers = {}, tls }: HttpRequest) {
  return {
    headers: Object.fromEntries(Object.entries(headers).filter(([name]) => publicHeaders.includes(name))),
    tls: tls?.ca === undefined ? undefined : { ca: tls.ca },
  }
}

function failureOf(error: unknown, timeout: string | undefined): HttpError {
  const reason = timeout ?? (error instanceof Error ? socketErrorMessage(error) : messageOf(error))
  return new HttpError(reason || 'the connection failed', error, error instanceof HttpError ? error.status : undefined)
}

/** Returns the Authorization header for Basic authentication, from a user and a password or from `USER:PASSWORD`. */
export function basicAuthorization(...parts: readonly string[]): string {
  return `Basic ${Buffer.from(parts.join(':')).toString('base64')}`
}

/** Removes the user name and the password from a URL. */
export function withoutCredentials(url: string): string {
  return url.replace(/^(\w+:\/\/)[^/?#]*@/, '$1')
}

/** Parses the body of a response. Returns undefined if it is not JSON. */
export function jsonOf(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}
