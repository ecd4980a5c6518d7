/** The listener for other nodes, and the connections to them. */
import type { Socket } from 'node:net'
import type { Address } from '../../../common/address.ts'
import type { Delegation } from '../../../common/delegation.ts'
import type { Millis, Uuid } from '../../../common/ids.ts'
import { type BrokerConfig, listenersOf } from '../../../config/resolve.ts'
import type { Introduction } from '../../rpc/introduction.ts'
import { createPeers } from '../../rpc/peers.ts'
import { defaultPeerLimits, type LocalPeer, type PeerDeps, type PeerLimits } from '../../rpc/deps.ts'
import { PeerError, type PeerHandlers, type Peers } from '../../rpc/types.ts'
import { bindHost, bindProblem, peerEndpoint } from './addresses.ts'

/** This node's connections to the other nodes. */
export interface NodePeers extends Peers {
  /** The address that is advertised to other nodes, or undefined without a peer listener. */
  readonly address: { readonly host: string; readonly port: number } | undefined
  /** Sets the introduction for nodes that do not know their cluster yet. */
  introduce(own: () => Introduction): void
  /** Requests the introduction of another node. Resolves with undefined if there is no response. */
  askIntroduction(address: string, timeoutMs?: Millis): Promise<Introduction | undefined>
  /** See `openDelegated`. Returns undefined without a peer listener. */
  delegate(address: Address, client: Delegation): Socket | undefined
  /** See `PeerNode.callingClusters`. */
  callingClusters(): readonly Uuid[]
  /** See `ClusterMismatch.reason`. */
  clusterMismatch(): string | undefined
  /** Starts accepting and opening connections. */
  serve(local: LocalPeer, handlers: PeerHandlers): void
  stop(): Promise<void>
  /** Closes the port and all connections immediately. */
  cut(): void
}

/** The time allowed for sending pending frames when the node stops. */
const stopGraceMs: Millis = 500

/** Binds the peer listener, if there is one. Throws StartError if the port cannot be bound. */
export async function bindPeers(
  config: BrokerConfig,
  deps: PeerDeps,
  overrides: Partial<PeerLimits> = {},
): Promise<NodePeers> {
  const [listener] = listenersOf(config).peer
  if (listener === undefined) return noPeers
  const connectTimeoutMs = config['socket.connection.setup.timeout.ms']
  const limits = {
    connectTimeoutMs,
    maxConnectTimeoutMs: config['socket.connection.setup.timeout.max.ms'],
    handshakeTimeoutMs: Math.max(defaultPeerLimits.handshakeTimeoutMs, connectTimeoutMs),
    ...overrides,
  }
  const peers = createPeers(limits, deps)
  try {
    const { host, port } = peerEndpoint(config, listener, await peers.listen(bindHost(listener.host), listener.port))
    return {
      address: { host, port },
      send: (to, service, payload) => peers.send(to, service, payload),
      request: (to, service, payload, timeoutMs) => peers.request(to, service, payload, timeoutMs),
      connect: (to) => peers.connect(to),
      introduce: (own) => peers.introduce(own),
      askIntroduction: (address, timeoutMs) => peers.askIntroduction(address, timeoutMs),
      delegate: (address, client) => peers.delegate(address, client),
      callingClusters: () => peers.callingClusters(),
      clusterMismatch: () => peers.clusterMismatch.reason,
      serve: (local, handlers) => peers.serve(local, handlers),
      stop: () => peers.stop(stopGraceMs),
      cut: () => peers.cut(),
    }
  } catch (error) {
    peers.cut()
    throw await bindProblem(listener, error)
  }
}

const noPeers: NodePeers = {
  address: undefined,
  send: () => undefined,
  request: () => Promise.reject(new PeerError('unreachable', 'this node has no peer listener')),
  connect: () => undefined,
  introduce: () => undefined,
  askIntroduction: () => Promise.resolve(undefined),
  delegate: () => undefined,
  callingClusters: () => [],
  clusterMismatch: () => undefined,
  serve: () => undefined,
  stop: () => Promise.resolve(),
  cut: () => undefined,
}
