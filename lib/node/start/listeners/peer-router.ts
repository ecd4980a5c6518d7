/** The node's handlers for requests from other nodes. */
import { unreachable } from '../../../common/assert.ts'
import type { NodeId } from '../../../common/ids.ts'
import type { DisconnectCause, Payload, PeerHandlers, PeerIdentity, PeerService, StreamLink } from '../../rpc/types.ts'
import type { RelayedRequests } from '../../relay/relayed-requests.ts'

/** A listener for connections to other nodes. `disconnected` is also called after each failed attempt to connect. */
export interface ConnectionListener {
  connected(nodeId: NodeId): void
  disconnected(nodeId: NodeId): void
}

/** Serves the replicas of other brokers. */
export interface ReplicaHandlers extends ConnectionListener {
  request(from: PeerIdentity, payload: Payload, link: StreamLink | undefined): Promise<Payload>
  streamFrame(from: PeerIdentity, frame: Buffer, link: StreamLink): void
}

/** Handles requests about transactions, share groups, leadership, repairs and applied changes from other brokers. */
export type CoordinatorHandlers = Readonly<
  Record<
    'transaction' | 'share' | 'leadership' | 'repair' | 'batches' | 'applied',
    (payload: Payload, from: NodeId) => Promise<Payload>
  >
>

/** Passes requests from other nodes to the quorum, or to the broker once it has started. */
export class PeerRouter implements PeerHandlers {
  streamFrame: PeerHandlers['streamFrame']
  readonly relayed: RelayedRequests
  readonly #quorum: PeerHandlers
  readonly #ownReport: () => Promise<Uint8Array>
  readonly #listeners: ConnectionListener[] = []
  #replicas: ReplicaHandlers | undefined
  #coordinators: CoordinatorHandlers | undefined

  /** `ownReport` returns this node's part of a debug bundle. */
  constructor(quorum: PeerHandlers, ownReport: () => Promise<Uint8Array>, relayed: RelayedRequests) {
    this.relayed = relayed
    this.#quorum = quorum
    this.#ownReport = ownReport
  }

  /** Sets the handlers for follower fetches. While they are undefined, fetches are rejected. */
  serveReplicas(replicas: ReplicaHandlers | undefined): void {
    this.#replicas = replicas
    this.streamFrame = replicas?.streamFrame.bind(replicas)
  }

  /** Sets the handlers for other brokers' requests. While they are undefined, such requests are rejected. */
  serveCoordinators(coordinators: CoordinatorHandlers | undefined): void {
    this.#coordinators = coordinators
  }

  /** Adds a listener, which is called after the quorum has updated its view of the peers. */
  watchConnections(listener: ConnectionListener): void {
    this.#listeners.push(listener)
  }

  message(from: PeerIdentity, service: PeerService, payload: Payload): void {
    // Brokers send only requests, so one-way messages are always for the quorum.
    if (service === 'raft' || service === 'controller') this.#quorum.message(from, service, payload)
  }

  request(from: PeerIdentity, service: PeerService, payload: Payload, link?: StreamLink): Promise<Payload> {
    switch (service) {
      case 'raft':
      case 'controller':
        return this.#quorum.request(from, service, payload)
      case 'replica':
        return (
          this.#replicas?.request(from, payload, link) ?? Promise.reject(new Error('no broker is running on this node'))
        )
      case 'transaction':
      case 'share':
      case 'leadership':
      case 'repair':
      case 'batches':
      case 'applied':
        return (
          this.#coordinators?.[service](payload, from.nodeId) ??
          Promise.reject(new Error('no broker is running on this node'))
        )
      case 'relay':
        return this.relayed.handle(payload)
      case 'diagnostics':
        return this.#ownReport().then((report) => ({ header: new Uint8Array(), attachments: [report] }))
      default:
        return unreachable(service)
    }
  }

  connected(peer: PeerIdentity): void {
    this.#quorum.connected(peer)
    this.#replicas?.connected(peer.nodeId)
    for (const listener of this.#listeners) listener.connected(peer.nodeId)
  }

  disconnected(nodeId: NodeId, reason: string, cause: DisconnectCause): void {
    this.#quorum.disconnected(nodeId, reason, cause)
    this.#replicas?.disconnected(nodeId)
    for (const listener of this.#listeners) listener.disconnected(nodeId)
  }
}
