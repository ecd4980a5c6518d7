/** One HTTP request and its response, directly or through a proxy. */
import { Agent as HttpAgent, type IncomingMessage, request as requestHttp } from 'node:http'
import { Agent as HttpsAgent, request as requestHttps, type RequestOptions } from 'node:https'
import { promisify } from 'node:util'
import { brotliDecompress, unzip } from 'node:zlib'
import { HttpProxyAgent } from 'http-proxy-agent'
import { messageOf, socketErrorMessage } from '../../common/errors.ts'
import { systemEnvironment } from '../../common/system-deps.ts'
import { proxyFor } from './proxy.ts'
import { TunnelAgent } from './tunnel-agent.ts'
import { HttpError, type HttpRequest, type HttpResponse } from './types.ts'

const maxResponseBytes = 256 << 20
/** Idle connections close before the five seconds after which many servers close them. */
const pooling = { keepAlive: true, timeout: 4000 }

const plainAgent = new HttpAgent(pooling)
const defaultTls = {}
const tlsAgents = new WeakMap<object, HttpsAgent>()

/** Sends a request to a URL without credentials. */
export async function exchange(url: URL, request: HttpRequest, signal: AbortSignal): Promise<HttpResponse> {
  const proxy = proxyFor(url, systemEnvironment())
  const isSecure = url.protocol === 'https:'
  if (proxy === undefined) return read(await start(url, request, isSecure ? tlsAgent(request) : plainAgent, signal))
  const agent = isSecure ? new TunnelAgent(proxy, { signal }) : new HttpProxyAgent(proxy, { signal })
  const response = await start(url, request, agent, signal).catch((error: Error) => {
    throw new HttpError(`through the proxy ${proxy.host}: ${socketErrorMessage(error)}`, error)
  })
  if (response.statusCode !== 407) return read(response)
  response.destroy()
  throw new HttpError(`the proxy ${proxy.host} requires a valid user name and password (status 407)`)
}

function tlsAgent({ tls = defaultTls }: HttpRequest): HttpsAgent {
  const agent = tlsAgents.get(tls) ?? new HttpsAgent(pooling)
  tlsAgents.set(tls, agent)
  return agent
}

function start(url: URL, request: HttpRequest, agent: HttpAgent, signal: AbortSignal): Promise<IncomingMessage> {
  const { method, body, tls } = request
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
      if (mayRepeat) resolve(start(url, request, agent, signal))
      else reject(error)
    })
    // The agent would present the proxy's refusal as a response of the server.
    sent.once('proxyConnect', ({ statusCode }: { readonly statusCode: number }) => {
      if (statusCode !== 200) reject(new Error(`the tunnel was refused with status ${statusCode}`))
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
