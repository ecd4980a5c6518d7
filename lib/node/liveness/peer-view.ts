/**
 * A node's view of its connections to the other nodes.
 *
 * Samsa has two notions of liveness, and this folder has both. docs/internals/failure-handling.md#liveness lists their
 * uses.
 *
 * - A *lease* (lease.ts) is a broker's right to act on its own metadata. It ends by the clock, so other nodes can wait
 *   until it must have ended (lease-ends.ts). Safety rests only on leases, epochs and confirmations.
 * - A *session* (broker-sessions.ts) is the time for which the controller waits before it fences a broker. Fencing too
 *   early costs only availability, so *evidence* may shorten a session.
 *
 * The evidence is in this view: a closed connection, or a failed attempt to connect. It proves nothing, because a
 * firewall or a proxy can cause both while the node keeps serving clients. It concerns only one incarnation of a node,
 * and it expires, because two nodes that have nothing to say to each other never reconnect.
 */
import type { Millis, NodeId, Uuid } from '../../common/ids.ts'

/** A process of a node. */
export interface Incarnation {
  readonly nodeId: NodeId
  readonly incarnationId: Uuid
}

/** The evidence that a process has failed. */
export interface Loss {
  /** The time at which the connection closed, or the first attempt failed. */
  readonly since: Millis
  /** False if only attempts to connect have failed, as they also do while a node is starting. */
  readonly wasConnected: boolean
  /** `likely` if the port refused an attempt just after the loss, and `possible` while such an attempt is pending. */
  readonly exit: 'likely' | 'possible' | 'unknown'
}

interface LostPeer<Peer = unknown> extends Loss {
  readonly lastSeen: Peer | undefined
  /** Undefined for a node that was not connected, and is not a registered broker. */
  readonly incarnationId: Uuid | undefined
  /** The time of the latest failure. */
  failedAt: Millis
  probesLeft: number
  exit: Loss['exit']
}

/** The end of a node's last connection, or of an attempt to connect. */
export interface Failure {
  readonly nodeId: NodeId
  readonly isRefused: boolean
  /** The incarnation in the node's registration, to which an attempt is addressed. */
  readonly registered: Uuid | undefined
}

/** An exiting process may close its listener last, which resets the first attempts instead of refusing them. */
const maxProbes = 3
/** Connections that close within this time probably have a common cause. */
const togetherMs: Millis = 100
/** The limit for nodes that have left permanently, of which the view forgets the oldest. */
const maxLostPeers = 10_000

/** The connected nodes, and the evidence against the others. A node is never in both. */
export class PeerView<Peer extends Incarnation = Incarnation> {
  readonly #expiryMs: Millis
  readonly #connected = new Map<NodeId, Peer>()
  readonly #lost = new Map<NodeId, LostPeer<Peer>>()

  /** Evidence expires `expiryMs` after the latest failure. */
  constructor(expiryMs: Millis) {
    this.#expiryMs = expiryMs
  }

  get peers(): ReadonlyMap<NodeId, Peer> {
    return this.#connected
  }

  /** Returns the process of a node that is connected, or else the last one that was. */
  lastSeen(nodeId: NodeId): Peer | undefined {
    return this.#connected.get(nodeId) ?? this.#lost.get(nodeId)?.lastSeen
  }

  connected(peer: Peer): void {
    this.#lost.delete(peer.nodeId)
    this.#connected.set(peer.nodeId, peer)
  }

  /** Records a failure. Returns `probe` if the caller should connect again, or `exited` once an exit is likely. */
  failed(failure: Failure, now: Millis): 'probe' | 'exited' | 'nothing' {
    const lost = this.#record(failure, now)
    // If most peers vanish together, the cause is probably near this node, such as a proxy that is restarting.
    const together = [...this.#lost.values()].filter(
      ({ wasConnected, since }) => wasConnected && now - since < togetherMs,
    )
    if (together.length > this.#connected.size) for (const peer of together) peer.exit = 'unknown'
    if (lost.exit === 'possible' && failure.isRefused) {
      lost.exit = 'likely'
      lost.probesLeft = 0
      return 'exited'
    }
    if (lost.probesLeft > 0) {
      lost.probesLeft--
      return 'probe'
    }
    if (lost.exit === 'possible') lost.exit = 'unknown'
    return 'nothing'
  }

  /** Returns the evidence against a process, unless it has expired. */
  lossOf({ nodeId, incarnationId }: Incarnation, now: Millis): Loss | undefined {
    const lost = this.#lost.get(nodeId)
    return lost?.incarnationId === incarnationId && this.#isCurrent(lost, now) ? lost : undefined
  }

  /** Whether the latest contact with any process of a node has failed, and whether that evidence has expired. */
  failureOf(nodeId: NodeId, now: Millis): 'none' | 'current' | 'expired' {
    const lost = this.#lost.get(nodeId)
    if (lost === undefined) return 'none'
    return this.#isCurrent(lost, now) ? 'current' : 'expired'
  }

  #isCurrent({ failedAt }: LostPeer, now: Millis): boolean {
    return now - failedAt < this.#expiryMs
  }

  #record({ nodeId, registered }: Failure, now: Millis): LostPeer {
    const known = this.#lost.get(nodeId)
    if (
      known !== undefined &&
      this.#isCurrent(known, now) &&
      (registered ?? known.incarnationId) === known.incarnationId
    ) {
      known.failedAt = now
      return known
    }
    const lastSeen = this.lastSeen(nodeId)
    const incarnationId = this.#connected.get(nodeId)?.incarnationId ?? registered
    const wasConnected = this.#connected.delete(nodeId)
    const lost: LostPeer<Peer> = {
      lastSeen,
      incarnationId,
      since: now,
      failedAt: now,
      wasConnected,
      probesLeft: wasConnected ? maxProbes : 0,
      exit: wasConnected ? 'possible' : 'unknown',
    }
    this.#lost.delete(nodeId)
    this.#lost.set(nodeId, lost)
    const [oldest = nodeId] = this.#lost.keys()
    if (this.#lost.size > maxLostPeers) this.#lost.delete(oldest)
    return lost
  }
}
