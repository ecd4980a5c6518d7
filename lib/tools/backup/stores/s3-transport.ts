/** The connections of the AWS SDK, which itself supports neither proxies nor private CAs. */
import { Agent as HttpAgent } from 'node:http'
import { Agent as HttpsAgent } from 'node:https'
import { NodeHttpHandler } from '@smithy/node-http-handler'
import { HttpProxyAgent } from 'http-proxy-agent'
import { getProxyForUrl } from 'proxy-from-env'
import { TunnelAgent } from '../../../client/http/tunnel-agent.ts'
import type { Millis } from '../../../common/ids.ts'
import { usageFailure } from '../../common/failure.ts'

/** Sends each request directly or through its proxy. The SDK also uses it to request credentials from STS. */
export class S3Transport {
  readonly #trust: { readonly ca?: Buffer }
  readonly #idleMs: Millis
  /** The handlers by proxy URL. The empty string stands for direct connections. */
  readonly #handlers = new Map<string, NodeHttpHandler>()

  /** `ca` replaces the trusted certificates. A request fails if its connection is idle for `idleMs`. */
  constructor(ca: Buffer | undefined, idleMs: Millis) {
    this.#trust = ca === undefined ? {} : { ca }
    this.#idleMs = idleMs
  }

  handle(...[request, options]: Parameters<NodeHttpHandler['handle']>): ReturnType<NodeHttpHandler['handle']> {
    const { protocol, hostname, port } = request
    const proxy = getProxyForUrl(`${protocol}//${hostname}${port === undefined ? '' : `:${port}`}`)
    const handler = this.#handlers.get(proxy) ?? this.#handlerFor(proxy)
    this.#handlers.set(proxy, handler)
    return handler.handle(request, options)
  }

  /** Closes all connections. */
  destroy(): void {
    for (const handler of this.#handlers.values()) handler.destroy()
  }

  #handlerFor(proxy: string): NodeHttpHandler {
    const options = { keepAlive: true, ...this.#trust }
    const timeouts = { connectionTimeout: this.#idleMs, socketTimeout: this.#idleMs }
    if (proxy === '')
      return new NodeHttpHandler({
        ...timeouts,
        httpAgent: new HttpAgent(options),
        httpsAgent: new HttpsAgent(options),
      })
    // The message omits the URL, because it may include a password.
    if (!/^https?:\/\//i.test(proxy) || !URL.canParse(proxy))
      throw usageFailure('HTTPS_PROXY, HTTP_PROXY or ALL_PROXY must be a URL that starts with http:// or https://.')
    const httpsAgent = new TunnelAgent(proxy, options)
    // The agent applies its own options only to the connection to the proxy, and not to the tunnel.
    const connect = httpsAgent.connect.bind(httpsAgent)
    httpsAgent.connect = (request, target) => connect(request, { ...target, ...this.#trust })
    return new NodeHttpHandler({ ...timeouts, httpAgent: new HttpProxyAgent(proxy, options), httpsAgent })
  }
}
