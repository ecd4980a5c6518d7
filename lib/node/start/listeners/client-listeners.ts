/** The listeners for clients, created from the configs, and their shared connection limits. */
import { lookup } from 'node:dns/promises'
import { isIP, type Socket, SocketAddress } from 'node:net'
import type { Millis, NodeId } from '../../../common/ids.ts'
import type { Logger } from '../../../common/deps.ts'
import { type BrokerLayers, brokerLayers, effectiveBrokerConfig } from '../../../config/effective.ts'
import type { ListenerAddress } from '../../../config/listeners.ts'
import { protocolOf } from '../../../config/listener-configs.ts'
import { parseIpOverride, perIpLimitProblem } from '../../../config/network-configs.ts'
import { type BrokerConfig, listenersOf } from '../../../config/resolve.ts'
import type { Turns } from '../../../io/turns.ts'
import type { MetadataImage } from '../../metadata/image.ts'
import type { Endpoint } from '../../metadata/records.ts'
import type { NodeQuorum } from '../../quorum/quorum.ts'
import { ConnectionQuotas, plainAddress, type QuotaLimits } from '../../server/network/connection-quotas.ts'
import { ClientTable } from '../../server/monitoring/client-table.ts'
import type { Dispatcher } from '../../server/network/dispatch.ts'
import { Listener, type ListenerDeps, type ListenerOptions } from '../../server/network/listener.ts'
import { credentialVersion } from '../../metadata/credential-version.ts'
import { credentialsIn } from '../../server/security/sasl/credentials.ts'
import { UnauthenticatedConnections } from '../../server/network/unauthenticated-connections.ts'
import type { Throttling } from '../../server/throttling/throttling.ts'
import { bindHost, bindProblem, clientListeners, endpointFor } from './addresses.ts'
import { type ListenerSecurityDeps, loginOptions, tlsOptions } from '../../security/listener-security.ts'
import type { Delegation } from '../../../common/delegation.ts'
import { hasCredentials, emptySecurity, type SecurityImage } from '../../metadata/security-image.ts'
import type { NodeBudget } from '../budget.ts'

/** All client listeners of a node, bound to their ports. */
export interface ClientListeners {
  /** The endpoints that are advertised to clients, in the order of `listeners`. */
  readonly endpoints: readonly Endpoint[]
  readonly clients: ClientTable
  /** Serves early and new connections, within the limits that the config and the metadata currently set. */
  serve(dispatcher: Dispatcher, nodeId: NodeId, quorum: NodeQuorum, throttling: Throttling): void
  /** Takes over a connection on which a node acts for an HTTP client. */
  readonly serveDelegated: (socket: Socket, client: Delegation) => void
  /** See `Listener.disconnectOutside`. */
  readonly disconnectOutside: Listener['disconnectOutside']
  disconnectAll(): void
  stop(graceMs: Millis): Promise<void>
  /** Closes the ports and all connections immediately. */
  cut(): void
}

/** Binds all client listeners. If one cannot be bound, releases all ports and throws StartError. */
export async function bindListeners(
  config: BrokerConfig,
  { clock, random, logger, turns }: ListenerSecurityDeps & { readonly turns: Turns },
  { pools, sockets }: NodeBudget,
): Promise<ClientListeners> {
  const clients = new ClientTable(clock)
  const quotas = new ConnectionQuotas(sockets, { clock, logger, clients })
  const unauthenticated = new UnauthenticatedConnections(
    config['samsa.login.max.connections'],
    config['samsa.login.timeout.ms'],
    { clock, logger },
  )
  const memories = { memory: pools.requests, responseMemory: pools.responses }
  const deps = { ...memories, quotas, unauthenticated, clients, turns, clock, logger }
  const addresses = listenersOf(config)
  const listeners: { readonly listener: Listener; readonly name: string }[] = []
  const endpoints: Endpoint[] = []
  let unsubscribe = (): void => undefined
  let security = emptySecurity
  const cut = (): void => {
    unsubscribe()
    for (const { listener } of listeners) listener.cut()
  }
  for (const address of clientListeners(addresses)) {
    const listener = new Listener(listenerOptions(config, address, { clock, random, logger }), deps)
    try {
      endpoints.push(endpointFor(address, await listener.bind(), addresses.advertised))
      listeners.push({ listener, name: address.name })
    } catch (error) {
      cut()
      throw await bindProblem(address, error)
    }
  }
  return {
    endpoints,
    clients,
    serve: (dispatcher, nodeId, quorum, throttling) => {
      quotas.throttleBy((ip) => throttling.connectionPauseMs(ip))
      const findCredential = credentialsIn(() => quorum.image.security)
      for (const { listener, name } of listeners)
        listener.serve(dispatcher, loginOptions(config, name, findCredential, { clock, random, logger }))
      const applyLimits = limitUpdater(config, nodeId, { quotas, unauthenticated, logger })
      const apply = (image: MetadataImage): void => {
        const { credentials } = security
        security = image.security
        if (security.credentials !== credentials)
          for (const { listener } of listeners) listener.disconnectDeleted((user) => hasCredentials(security, user))
        applyLimits(image)
      }
      unsubscribe = quorum.subscribe((_, image) => apply(image))
      apply(quorum.image)
    },
    serveDelegated: (socket, client) => {
      const named = listeners.find(({ name }) => name === client.listener)
      if (named === undefined) socket.destroy()
      else named.listener.serveDelegated(socket, client, () => isCurrent(client, security))
    },
    disconnectOutside: (...args) => listeners.forEach(({ listener }) => listener.disconnectOutside(...args)),
    disconnectAll: () => listeners.forEach(({ listener }) => listener.disconnectAll()),
    stop: async (graceMs) => {
      unsubscribe()
      await Promise.all(listeners.map(({ listener }) => listener.stop(graceMs)))
    },
    cut,
  }
}

/** Whether a node has checked a client against the credentials that this broker has. */
function isCurrent({ principal, credentialVersion: version }: Delegation, security: SecurityImage): boolean {
  if (version === undefined) return true
  return hasCredentials(security, principal) && version === credentialVersion(security, principal)
}

/** Returns a function that applies the connection limits of an image, if they have changed. */
function limitUpdater(
  config: BrokerConfig,
  nodeId: NodeId,
  { quotas, unauthenticated, logger }: Pick<ListenerDeps, 'quotas' | 'unauthenticated' | 'logger'>,
): (image: MetadataImage) => void {
  let applied: BrokerLayers | undefined
  return ({ configs }) => {
    const layers = brokerLayers(configs, nodeId, config)
    if (applied?.perBroker === layers.perBroker && applied?.clusterDefault === layers.clusterDefault) return
    applied = layers
    const limits = quotaLimits(effectiveBrokerConfig(layers), logger)
    quotas.apply(limits)
    // Always leave half of the connection slots to authenticated clients.
    unauthenticated.limit = Math.min(config['samsa.login.max.connections'], Math.ceil(limits.maxConnections / 2))
  }
}

function listenerOptions(
  config: BrokerConfig,
  { name, host, port }: ListenerAddress,
  { clock, logger }: ListenerSecurityDeps,
): ListenerOptions {
  return {
    name,
    host: bindHost(host),
    port,
    limits: {
      maxFrameBytes: config['socket.request.max.bytes'],
      maxRequests: config['samsa.connection.max.requests'],
      maxUnsentBytes: config['samsa.connection.max.response.bytes'],
      usesZeroCopy: config['samsa.zero.copy.enable'],
    },
    maxIdleMs: config['connections.max.idle.ms'],
    backlog: config['socket.listen.backlog.size'],
    tls: tlsOptions(config, name, clock, logger),
    requiresSasl: protocolOf(config, name).sasl,
  }
}

/**
 * Builds the connection limits. Host names are resolved in the background. Until a name is resolved, or if that fails,
 * the general limit applies.
 */
function quotaLimits(config: BrokerConfig, logger: Logger): QuotaLimits {
  const overrides = new Map<string, number>()
  for (const text of config['max.connections.per.ip.overrides']) {
    const { host = '', limit = 0 } = parseIpOverride(text) ?? {}
    const family = isIP(host)
    if (family !== 0) {
      const { address } = new SocketAddress({ address: host, family: family === 4 ? 'ipv4' : 'ipv6' })
      overrides.set(plainAddress(address), limit)
      continue
    }
    lookup(host, { all: true }).then(
      (addresses) => {
        for (const { address } of addresses) overrides.set(address, limit)
      },
      (error: unknown) => logger.warn({ host, err: error }, 'max.connections.per.ip.overrides: unknown host'),
    )
  }
  const perIp = config['max.connections.per.ip']
  return {
    maxConnections: config['max.connections'],
    // An earlier release accepted an invalid limit without applying it. Applying it now would lock out administrators.
    maxPerIp:
      perIpLimitProblem(perIp, config['max.connections.per.ip.overrides'].length) === undefined ? perIp : Infinity,
    maxPerIpOverrides: overrides,
    maxCreationRate: config['max.connection.creation.rate'],
  }
}
