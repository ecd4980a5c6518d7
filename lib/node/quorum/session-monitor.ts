/**
 * Expires broker sessions while the controller is active. It tracks lost connections at all times, because any
 * controller may become active.
 */
import type { BrokerEpoch, NodeId, Uuid } from '../../common/ids.ts'
import type { Clock, Timer } from '../../common/deps.ts'
import {
  type ExpiredSession,
  type SessionLimits,
  BrokerSessions,
  type SessionState,
} from '../controller/broker-sessions.ts'
import type { BrokerImage } from '../metadata/image.ts'

/** Dependencies of the session monitor. */
export interface SessionDeps {
  /** The running clock, so that a pause of the controller expires no session. */
  readonly clock: Clock
  /** Returns the brokers, with all decisions applied. */
  readonly brokers: () => Iterable<BrokerImage>
  /** Called when a session has expired. */
  readonly fence: (session: ExpiredSession) => void
}

/** The session monitor of one node. */
export class SessionMonitor {
  readonly #limits: SessionLimits
  readonly #deps: SessionDeps
  /** Nodes whose last connection has closed. */
  readonly #gone = new Set<NodeId>()
  /** The nodes among them that are known to have exited. */
  readonly #exited = new Set<NodeId>()
  #sessions: BrokerSessions | undefined
  #timer: Timer | undefined

  constructor(limits: SessionLimits, deps: SessionDeps) {
    this.#limits = limits
    this.#deps = deps
  }

  /** Starts a new session for each broker. The sessions of disconnected brokers expire after the grace period. */
  begin(): void {
    const now = this.#deps.clock.monotonic()
    this.#sessions = new BrokerSessions(this.#limits, this.#deps.brokers(), now)
    for (const nodeId of this.#gone) this.#sessions.disconnected(nodeId, now)
    for (const nodeId of this.#exited) this.#sessions.exited(nodeId)
    this.#schedule()
  }

  /** Discards all sessions when the controller becomes inactive. */
  end(): void {
    this.#sessions = undefined
    this.#timer?.cancel()
  }

  /** Renews a session after a registration or a heartbeat. */
  touch(brokerId: NodeId, brokerEpoch: BrokerEpoch): void {
    this.#sessions?.touch(brokerId, brokerEpoch, this.#deps.clock.monotonic())
  }

  /** See `BrokerSessions.suspect`. */
  suspect(brokerId: NodeId): void {
    this.#sessions?.suspect(brokerId)
    this.#schedule()
  }

  /** Removes the session of an unregistered broker. */
  forget(brokerId: NodeId): void {
    this.#sessions?.remove(brokerId)
  }

  /** The state of the broker's session. */
  state(broker: BrokerImage): SessionState {
    return this.#sessions?.state(broker) ?? 'expired'
  }

  /** Called when a node has connected. */
  connected(nodeId: NodeId, incarnationId: Uuid): void {
    this.#gone.delete(nodeId)
    this.#exited.delete(nodeId)
    this.#sessions?.connected(nodeId, incarnationId)
  }

  /** Called when the last connection to a node has closed, or connecting to it failed. */
  disconnected(nodeId: NodeId): void {
    // Negative ids stand for bootstrap addresses whose node id is not known yet.
    if (nodeId < 0) return
    this.#gone.add(nodeId)
    this.#sessions?.disconnected(nodeId, this.#deps.clock.monotonic())
    this.#schedule()
  }

  /** Ends the grace period of a disconnected node. */
  exited(nodeId: NodeId): void {
    this.#exited.add(nodeId)
    this.#sessions?.exited(nodeId)
    this.#schedule()
  }

  /** Schedules the next check for the earliest time at which a session can expire. */
  #schedule(): void {
    this.#timer?.cancel()
    if (this.#sessions === undefined) return
    const { clock } = this.#deps
    const now = clock.monotonic()
    const deadline = Math.max(now, Math.min(this.#sessions.deadline() ?? Infinity, now + this.#limits.timeoutMs))
    this.#timer = clock.after(deadline - now, () => this.#check())
  }

  #check(): void {
    for (const session of this.#sessions?.expired(this.#deps.clock.monotonic()) ?? []) this.#deps.fence(session)
    this.#schedule()
  }
}
