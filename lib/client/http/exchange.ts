/**
 * One HTTP request and its response. The proxy of the environment is used only for a server that accepts no direct
 * connection, because earlier releases ignored that proxy, and internal servers are often missing from NO_PROXY.
 */
import { Agent as HttpAgent, type IncomingMessage, request as requestHttp } from 'node:http'
import { Agent as HttpsAgent, request as requestHttps, type RequestOptions } from 'node:https'
import { promisify } from 'node:util'
import { brotliDecompress, unzip } from 'node:zlib'
import { getProxyForUrl } from 'proxy-from-env'
import { messageOf } from '../../common/errors.ts'
import type { Millis } from '../../common/ids.ts'
import { systemClock } from '../../common/system-deps.ts'
import { HttpError, type HttpRequest, type HttpResponse } from './types.ts'

const maxResponseBytes = 256 << 20
/** A firewall may drop packets silently, so a direct connection gets this much time before the proxy is tried. */
const directTimeoutMs: Millis = 3000
const maxProxied = 100
/** Idle connections close before the five seconds after which many servers close them. */
const pooling = { keepAlive: true, timeout: 4000 }

const plainAgent = new HttpAgent(pooling)
const defaultTls = {}
const tlsAgents = new WeakMap<object, HttpsAgent>()
/** The origins whose latest request has succeeded through the proxy. */
const proxied = new Set<string>()

interface Route {
  readonly agent: HttpAgent
  readonly connectTimeoutMs?: Millis
  /** Set once the server may have received the request. */
  isConnected?: boolean
}

/** Sends a request to a URL without credentials. */
export async function exchange(url: URL, request: HttpRequest, signal: AbortSignal): Promise<HttpResponse> {
  const proxy = proxyFor(url)
  const agent = url.protocol === 'https:' ? tlsAgent(request) : plainAgent
  if (proxy === undefined) return read(await start(url, request, { agent }, signal))
  if (!proxied.has(url.origin)) {
    const direct: Route = { agent, connectTimeoutMs: Math.min(directTimeoutMs, request.timeoutMs / 2) }
    try {
      return await read(await start(url, request, direct, signal))
    } catch (error) {
      if (direct.isConnected === true || signal.aborted) throw error
    }
  }
  const through =
    url.protocol === 'https:'
      ? new (await import('https-proxy-agent')).HttpsProxyAgent(proxy, { signal })
      : new (await import('http-proxy-agent')).HttpProxyAgent(proxy, { signal })
  try {
    const response = await read(await start(url, request, { agent: through }, signal))
    if (proxied.size >= maxProxied) proxied.clear()
    if (response.status < 300) proxied.add(url.origin)
    else if (response.status === 403 || response.status === 407 || response.status >= 500) proxied.delete(url.origin)
    return response
  } catch (error) {
    proxied.delete(url.origin)
    throw new HttpError(
      `no direct connection, and through the proxy ${new URL(proxy).host}: ${messageOf(error)}`,
      error,
    )
  }
}

function proxyFor({ hostname, href }: URL): string | undefined {
  const proxy = /^(127\.[\d.]+|0\.0\.0\.0|\[::1?\]|(.+\.)?localhost)$/.test(hostname) ? '' : getProxyForUrl(href)
  return /^https?:\/\//i.test(proxy) && URL.canParse(proxy) ? proxy : undefined
}

function tlsAgent({ tls = defaultTls }: HttpRequest): HttpsAgent {
  const agent = tlsAgents.get(tls) ?? new HttpsAgent(pooling)
  tlsAgents.set(tls, agent)
  return agent
}

function start(url: URL, request: HttpRequest, route: Route, signal: AbortSignal): Promise<IncomingMessage> {
  const { method, body, tls } = request
  const { agent, connectTimeoutMs } = route
  const headers = { ...request.headers, ...(body !== undefined && { 'content-length': Buffer.byteLength(body) }) }
  const options = { ...(tls as RequestOptions), method, headers, agent, signal }
  return new Promise((resolve, reject) => {
    let hasResponse = false
    const sent = (url.protocol === 'https:' ? requestHttps : requestHttp)(url, options, (response) => {
      hasResponse = true
      resolve(response)
    })
    sent.on('error', (error: NodeJS.ErrnoException) => {
      // The server may have closed an idle connection just as it was reused.
      const mayRepeat = !hasResponse && sent.reusedSocket && method === 'GET' && error.code === 'ECONNRESET'
      if (mayRepeat) resolve(start(url, request, route, signal))
      else reject(error)
    })
    sent.once('socket', (socket) => {
      route.isConnected = sent.reusedSocket
      if (sent.reusedSocket || connectTimeoutMs === undefined) return
      const timer = systemClock.after(connectTimeoutMs, () => sent.destroy(new Error('no direct connection')))
      sent.once('close', () => timer.cancel())
      socket.once('connect', () => {
        timer.cancel()
        route.isConnected = true
      })
    })
    sent.end(body)
  })
}

async function read(response: IncomingMessage): Promise<HttpResponse> {
  const { statusCode: status = 0, statusMessage: statusText = '', headers } = response
  const chunks: Buffer[] = []
  let size = 0
  try {
    for await (const chunk of response as AsyncIterable<Buffer>) {
      size += chunk.length
      if (size > maxResponseBytes) throw new Error(`it is larger than ${maxResponseBytes} bytes`)
      chunks.push(chunk)
    }
    const bytes = await decompressed(Buffer.concat(chunks), size === 0 ? undefined : headers['content-encoding'])
    return { status, statusText, headers, text: new TextDecoder().decode(bytes) }
  } catch (error) {
    throw new HttpError(`the response is incomplete: ${messageOf(error)}`, error, status)
  }
}

/** Object stores return a compressed file as it is, even to a client that has not asked for compression. */
function decompressed(bytes: Buffer, encoding: string | undefined): Buffer | Promise<Buffer> {
  const limit = { maxOutputLength: maxResponseBytes }
  if (encoding === 'br') return promisify(brotliDecompress)(bytes, limit)
  return encoding === 'gzip' || encoding === 'deflate' ? promisify(unzip)(bytes, limit) : bytes
}
