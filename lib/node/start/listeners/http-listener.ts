/** The HTTP listener of a node, from its config. */
import type { Clock, Logger } from '../../../common/deps.ts'
import { type BrokerConfig, httpListener, type HttpListenerSetting } from '../../../config/resolve.ts'
import { HttpListener, type Secure } from '../../../web/http/listener.ts'
import type { HttpServer } from '../../../web/http/server.ts'
import type { Endpoint } from '../../metadata/records.ts'
import { TlsAcceptor } from '../../tls/acceptor.ts'
import { bindHost, bindProblem, endpointFor } from './addresses.ts'
import { serverTls } from '../security/listener-security.ts'
import type { LocalNodeView } from '../local-node.ts'
import type { NodeContext } from '../context.ts'

/** A record stream connects to several brokers, and must leave sockets for other HTTP requests and Kafka clients. */
const socketsPerStream = 24

/** A bound listener and its address. */
export interface BoundHttp {
  readonly endpoint: Endpoint
  stop(): void
}

/**
 * Binds the HTTP listener, or returns undefined if none is configured. Throws StartError if the port cannot be bound or
 * the keys cannot be used.
 */
export async function bindHttp(
  config: BrokerConfig,
  view: LocalNodeView,
  { budget, ...deps }: Pick<NodeContext, 'clock' | 'random' | 'logger' | 'turns' | 'budget'>,
  setting: HttpListenerSetting = 'samsa.http.listener',
): Promise<BoundHttp | undefined> {
  const address = httpListener(config, setting)
  if (address === undefined || typeof address === 'string') return undefined
  const load = async (): Promise<HttpServer> => {
    const [{ HttpServer }, { httpAccess }] = await Promise.all([
      import('../../../web/http/server.ts'),
      import('../security/http-access.ts'),
    ])
    const { connect, ...access } = httpAccess(config, view, deps, budget.sockets)
    const allowedHosts = [...config['samsa.http.allowed.hosts'], address.host]
    const allowedOrigins = config['samsa.http.allowed.origins']
    const isRegistryOnly = setting === 'samsa.schema.registry.listener'
    const options = { ...access, isRegistryOnly, bootstrap: () => view.bootstrap(), allowedHosts, allowedOrigins }
    const connectUrl = config['samsa.http.connect.url'] || undefined
    const streamSlots = { free: Math.ceil(budget.sockets.limit / socketsPerStream) }
    return new HttpServer({ ...options, connectUrl }, { ...deps, connect, memory: budget.pools.http, streamSlots })
  }
  const listener = new HttpListener(load, deps.logger, address.name === 'HTTPS' ? secure(config, deps) : undefined, {
    sockets: budget.sockets,
    turns: deps.turns,
  })
  try {
    const port = await listener.bind({ host: bindHost(address.host), port: address.port })
    return { endpoint: endpointFor(address, port, []), stop: () => listener.stop() }
  } catch (error) {
    throw await bindProblem(address, error)
  }
}

/**
 * Creates the TLS layer with the keys of `listener.name.https.ssl.*`, or else with the default keys of all listeners.
 */
function secure(config: BrokerConfig, { clock, logger }: { readonly clock: Clock; readonly logger: Logger }): Secure {
  const acceptor = new TlsAcceptor(
    { ...serverTls(config, 'HTTPS', clock, logger), clientCertificate: 'none' },
    { clock, logger },
  )
  return (socket, ready) => acceptor.accept(socket, ready)
}
