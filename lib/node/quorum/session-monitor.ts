/** Expires broker sessions while the controller is active. */
import type { NodeId } from '../../common/ids.ts'
import type { Clock, Timer } from '../../common/deps.ts'
import {
  BrokerSessions,
  type ExpiredSession,
  type SessionLimits,
  type SessionPeers,
  type SessionState,
} from '../liveness/broker-sessions.ts'
import type { BrokerImage } from '../metadata/image.ts'

/** Dependencies of the session monitor. */
export interface SessionDeps {
  /** The running clock, so that a pause of the controller expires no session. */
  readonly clock: Clock
  readonly peerView: SessionPeers
  /** Called when a session has expired. */
  readonly fence: (session: ExpiredSession) => void
}

/** The session monitor of one node. */
export class SessionMonitor {
  readonly #limits: SessionLimits
  readonly #deps: SessionDeps
  #sessions: BrokerSessions | undefined
  #timer: Timer | undefined

  constructor(limits: SessionLimits, deps: SessionDeps) {
    this.#limits = limits
    this.#deps = deps
  }

  /** Starts a new session for each broker. */
  begin(brokers: Iterable<BrokerImage>): void {
    const { clock, peerView } = this.#deps
    this.#sessions = new BrokerSessions(this.#limits, peerView, brokers, clock.monotonic())
    this.schedule()
  }

  /** Discards all sessions when the controller becomes inactive. */
  end(): void {
    this.#sessions = undefined
    this.#timer?.cancel()
  }

  /** Renews a session after a registration or a heartbeat. */
  touch(broker: BrokerImage): void {
    this.#sessions?.touch(broker, this.#deps.clock.monotonic())
  }

  /** See `BrokerSessions.suspect`. */
  suspect(brokerId: NodeId): void {
    this.#sessions?.suspect(brokerId)
    this.schedule()
  }

  /** Removes the session of an unregistered broker. */
  forget(brokerId: NodeId): void {
    this.#sessions?.remove(brokerId)
  }

  /** The state of the broker's session. */
  state(broker: BrokerImage): SessionState {
    return this.#sessions?.state(broker, this.#deps.clock.monotonic()) ?? 'expired'
  }

  /** Schedules the next check for the earliest time at which a session can expire. New evidence needs a call. */
  schedule(): void {
    this.#timer?.cancel()
    if (this.#sessions === undefined) return
    const { clock } = this.#deps
    const now = clock.monotonic()
    const deadline = Math.max(now, Math.min(this.#sessions.deadline(now) ?? Infinity, now + this.#limits.timeoutMs))
    this.#timer = clock.after(deadline - now, () => this.#check())
  }

  #check(): void {
    for (const session of this.#sessions?.expired(this.#deps.clock.monotonic()) ?? []) this.#deps.fence(session)
    this.schedule()
  }
}
