/** The HTTP listener of a node, from its config. */
import type { Socket } from 'node:net'
import type { SecureContextOptions } from 'node:tls'
import { httpSecurity } from '../../../config/http-security.ts'
import type { Clock, Logger } from '../../../common/deps.ts'
import { type BrokerConfig, httpListener, type HttpListenerSetting } from '../../../config/resolve.ts'
import { HttpListener, type Secure } from '../../../web/http/listener.ts'
import type { HttpServer } from '../../../web/http/server.ts'
import type { Endpoint } from '../../metadata/records.ts'
import { TlsAcceptor, type TlsOptions } from '../../tls/acceptor.ts'
import { bindHost, bindProblem, endpointFor } from './addresses.ts'
import { serverTls } from '../../security/listener-security.ts'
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
  {
    budget,
    peers,
    listeners,
    ...deps
  }: Pick<NodeContext, 'peers' | 'listeners' | 'clock' | 'random' | 'logger' | 'turns' | 'budget'>,
  setting: HttpListenerSetting = 'samsa.http.listener',
): Promise<BoundHttp | undefined> {
  const address = httpListener(config, setting)
  if (address === undefined || typeof address === 'string') return undefined
  const principals = new WeakMap<Socket, string>()
  const load = async (): Promise<HttpServer> => {
    const [{ HttpServer }, { HttpAccess }] = await Promise.all([
      import('../../../web/http/server.ts'),
      import('./http-access.ts'),
    ])
    const accessDeps = { ...deps, config, view, peers, listeners, sockets: budget.sockets }
    const { connect, logIn } = new HttpAccess(setting, accessDeps)
    const access = { node: view, logIn, certificateOf: (socket: Socket) => principals.get(socket) }
    const allowedHosts = [...config['samsa.http.allowed.hosts'], address.host]
    const allowedOrigins = config['samsa.http.allowed.origins']
    const isRegistryOnly = setting === 'samsa.schema.registry.listener'
    const options = { ...access, isRegistryOnly, bootstrap: () => view.bootstrap(), allowedHosts, allowedOrigins }
    const connectUrl = config['samsa.http.connect.url'] || undefined
    const streamSlots = { free: Math.ceil(budget.sockets.limit / socketsPerStream) }
    return new HttpServer({ ...options, connectUrl }, { ...deps, connect, memory: budget.pools.http, streamSlots })
  }
  const acceptor = address.name === 'HTTPS' ? new TlsAcceptor(httpsOptions(config, setting, deps), deps) : undefined
  const secure: Secure = (socket, ready) =>
    acceptor?.accept(socket, (secured, principal) => {
      principals.set(secured, principal)
      ready(secured)
    })
  const listener = new HttpListener(load, deps.logger, acceptor && secure, {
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
 * Returns the keys of `listener.name.https.ssl.*`, or else the default keys of all listeners. The handshake never
 * requires a client certificate, because health checks have none.
 */
function httpsOptions(
  config: BrokerConfig,
  setting: HttpListenerSetting,
  { clock, logger }: { readonly clock: Clock; readonly logger: Logger },
): TlsOptions {
  const own = serverTls(config, 'HTTPS', clock, logger, 'none')
  const { certificatesOf } = httpSecurity(config, setting)
  if (certificatesOf === undefined) return own
  const clients = serverTls(config, certificatesOf, clock, logger, 'requested')
  let source: SecureContextOptions | undefined
  let merged: SecureContextOptions = {}
  const keys = (): SecureContextOptions => {
    const [current, { ca }] = [own.keys(), clients.keys()]
    if (current !== source || ca !== merged.ca) merged = { ...current, ca }
    source = current
    return merged
  }
  return { ...clients, keys }
}
