/** Dependencies and limits of peer connections. */
import type { Socket } from 'node:net'
import type { Delegation } from '../../common/delegation.ts'
import type { Millis, NodeId, Uuid } from '../../common/ids.ts'
import type { Clock, Logger, Random } from '../../common/deps.ts'
import type { HistoryCheck } from './peer-history.ts'
import type { PeerTransport } from './transport.ts'
import type { PeerIdentity } from './types.ts'

/** Whether a frame is delivered, dropped or delayed. Later frames of the connection never overtake a delayed one. */
export type FaultDecision = 'pass' | 'drop' | { readonly delayMs: Millis }

/**
 * Injected faults, for tests of whole clusters. Called for every frame, including pings and handshakes. The node is
 * undefined while only its address is known.
 */
export interface PeerFaults {
  /** False while every frame passes. */
  readonly hasLinkFaults: boolean
  outgoing(to: NodeId | undefined): FaultDecision
  incoming(from: NodeId | undefined): FaultDecision
  /** Whether the connections that this node opens to a peer (`out`), or accepts from it (`in`), are rejected. */
  rejects?(peer: NodeId, direction: 'in' | 'out'): boolean
  /** Called when `rejects` may have become true for an open connection. The peers set this function. */
  onRejection?: (() => void) | undefined
}

/** Dependencies of peer connections, other than sockets. */
export interface PeerDeps {
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly faults?: PeerFaults
  /**
   * Returns the response to a frame from a client that is not a node, or undefined to close the connection. May throw.
   */
  readonly respondToNonPeer?: (frame: Buffer) => readonly Buffer[] | undefined
  /** Takes over a delegated connection. Undefined on a node without a broker. */
  readonly serveDelegated?: ((socket: Socket, client: Delegation) => void) | undefined
  /** The transport. The default is plain TCP. */
  readonly transport?: PeerTransport | undefined
}

/** The timeouts and memory limits of peer connections. */
export interface PeerLimits {
  /** The maximum size of a frame. */
  readonly maxFrameBytes: number
  /** With this many unsent bytes, a connection drops messages and rejects requests. */
  readonly maxUnsentBytes: number
  /** The maximum number of requests in flight on one connection, in each direction. */
  readonly maxRequests: number
  /**
   * The maximum size of the received requests in flight on one connection. A single larger request is still accepted.
   */
  readonly maxRequestBytes: number
  /** The maximum number and size of the one-way messages that wait for a connection. The oldest are dropped first. */
  readonly maxQueuedMessages: number
  readonly maxQueuedBytes: number
  /** The maximum number of requests that wait for a connection to one node. */
  readonly maxQueuedRequests: number
  /** Timeout for connecting and the handshake. It doubles after each timeout, up to `maxConnectTimeoutMs`. */
  readonly connectTimeoutMs: Millis
  readonly maxConnectTimeoutMs: Millis
  /** Timeout for the hello on an accepted connection. */
  readonly handshakeTimeoutMs: Millis
  /** Backoff after the first failure to connect. Doubles with each failure, up to `maxBackoffMs`. */
  readonly minBackoffMs: Millis
  readonly maxBackoffMs: Millis
  /** A peer is pinged after this long without any received data, or without any sent data. */
  readonly pingAfterMs: Millis
  /** A connection is closed after this long without any received data. */
  readonly closeAfterMs: Millis
  /** The maximum number of accepted connections that have not completed their handshake. */
  readonly maxPendingHandshakes: number
  /** The number of connections beyond which further nodes are rejected. */
  readonly maxConnections: number
}

/** The default limits, which assume a low-latency network. */
export const defaultPeerLimits: PeerLimits = {
  maxFrameBytes: 128 * 1024 * 1024,
  maxUnsentBytes: 64 * 1024 * 1024,
  maxRequests: 1024,
  maxRequestBytes: 64 * 1024 * 1024,
  maxQueuedMessages: 64,
  maxQueuedBytes: 1024 * 1024,
  maxQueuedRequests: 1024,
  connectTimeoutMs: 1000,
  maxConnectTimeoutMs: 4000,
  handshakeTimeoutMs: 2000,
  minBackoffMs: 20,
  maxBackoffMs: 1000,
  pingAfterMs: 1000,
  closeAfterMs: 5000,
  maxPendingHandshakes: 64,
  maxConnections: 1024,
}

/** The identity of this node. */
export interface LocalPeer extends PeerIdentity {
  readonly clusterId: Uuid
  /** Version of Samsa, for log messages. */
  readonly release: string
  readonly historyCheck?: HistoryCheck
  /** Called when a peer reports that another running process has the id of this node. */
  readonly onDuplicate?: (reason: string) => void
}
