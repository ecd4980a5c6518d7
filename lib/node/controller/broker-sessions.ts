/**
 * The broker sessions of the active controller. They are kept only in memory, so a heartbeat needs no write. A session
 * expires when the broker has not sent a heartbeat for too long, or has not reconnected within the grace period. All
 * times come from the monotonic clock.
 */
import type { BrokerEpoch, Millis, NodeId, Uuid } from '../../common/ids.ts'
import type { BrokerImage } from '../metadata/image.ts'

/**
 * The state of a session. 'disconnected' means that the session has not expired, but the broker is not connected or has
 * not sent a heartbeat in this controller's epoch.
 */
export type SessionState = 'connected' | 'disconnected' | 'expired'

/** How long a session survives without a heartbeat (`timeoutMs`) and without a connection (`graceMs`). */
export interface SessionLimits {
  readonly timeoutMs: Millis
  readonly graceMs: Millis
}

/** A session that has expired. */
export interface ExpiredSession {
  readonly brokerId: NodeId
  readonly brokerEpoch: BrokerEpoch
  readonly reason: 'silent' | 'disconnected'
}

interface Session {
  readonly brokerEpoch: BrokerEpoch
  /** Time of the last heartbeat, or the start time of this epoch. */
  contactMs: Millis
  /** Whether there was a heartbeat in this epoch. */
  heard: boolean
  isSuspected: boolean
  disconnectedMs: Millis | undefined
  /**
   * The incarnation that has connected since the last heartbeat. If it is not the registered one, the broker has
   * restarted.
   */
  peer: Uuid | undefined
  expired: boolean
}

/** The sessions of one epoch of the active controller. */
export class BrokerSessions {
  readonly #limits: SessionLimits
  readonly #sessions = new Map<NodeId, Session>()

  /**
   * Starts a session for each registered broker, because the previous controller's sessions are unknown. Without a
   * heartbeat, such a session lasts only half the timeout. Live brokers find the new controller within one or two
   * heartbeats, and a hung broker (often the previous controller) has already been unresponsive for some time.
   */
  constructor(limits: SessionLimits, brokers: Iterable<BrokerImage>, nowMs: Millis) {
    this.#limits = limits
    for (const { brokerId, brokerEpoch } of brokers) this.#sessions.set(brokerId, fresh(brokerEpoch, nowMs, false))
  }

  /** Renews a session after a registration or a heartbeat. */
  touch(brokerId: NodeId, brokerEpoch: BrokerEpoch, nowMs: Millis): void {
    const session = this.#sessions.get(brokerId)
    if (session === undefined || brokerEpoch >= session.brokerEpoch)
      this.#sessions.set(brokerId, fresh(brokerEpoch, nowMs, true))
  }

  /** Records that a node has connected, possibly as a new incarnation. */
  connected(brokerId: NodeId, incarnationId: Uuid): void {
    const session = this.#sessions.get(brokerId)
    if (session === undefined) return
    session.disconnectedMs = undefined
    session.peer = incarnationId
  }

  /** Records that the last connection to a node has closed, or that connecting to it failed. */
  disconnected(brokerId: NodeId, nowMs: Millis): void {
    const session = this.#sessions.get(brokerId)
    if (session !== undefined) session.disconnectedMs ??= nowMs
  }

  /** Ends the grace period of a broker whose process has exited. */
  exited(brokerId: NodeId): void {
    const session = this.#sessions.get(brokerId)
    if (session !== undefined) session.disconnectedMs = -Infinity
  }

  /** Records that most brokers cannot reach a broker, which halves the time for its first heartbeat again. */
  suspect(brokerId: NodeId): void {
    const session = this.#sessions.get(brokerId)
    if (session !== undefined) session.isSuspected = true
  }

  /** Removes the session of an unregistered broker. */
  remove(brokerId: NodeId): void {
    this.#sessions.delete(brokerId)
  }

  /** The state of the registered incarnation's session. */
  state({ brokerId, brokerEpoch, incarnationId }: BrokerImage): SessionState {
    const session = this.#sessions.get(brokerId)
    if (session === undefined || session.brokerEpoch !== brokerEpoch || session.expired) return 'expired'
    const replaced = session.peer !== undefined && session.peer !== incarnationId
    return session.heard && session.disconnectedMs === undefined && !replaced ? 'connected' : 'disconnected'
  }

  /** Returns the sessions that have expired since the last call. */
  expired(nowMs: Millis): ExpiredSession[] {
    const expired: ExpiredSession[] = []
    for (const [brokerId, session] of this.#sessions) {
      if (session.expired || nowMs < this.#deadline(session)) continue
      session.expired = true
      expired.push({
        brokerId,
        brokerEpoch: session.brokerEpoch,
        reason: nowMs < this.#silentAt(session) ? 'disconnected' : 'silent',
      })
    }
    return expired
  }

  /** Returns the time at which the next session expires unless it is renewed, or undefined if no session is live. */
  deadline(): Millis | undefined {
    const deadlines = [...this.#sessions.values()]
      .filter(({ expired }) => !expired)
      .map((session) => this.#deadline(session))
    return deadlines.length === 0 ? undefined : Math.min(...deadlines)
  }

  #deadline(session: Session): Millis {
    const silent = this.#silentAt(session)
    return session.disconnectedMs === undefined
      ? silent
      : Math.min(silent, session.disconnectedMs + this.#limits.graceMs)
  }

  #silentAt({ contactMs, heard, isSuspected }: Session): Millis {
    const { timeoutMs, graceMs } = this.#limits
    // A grace period of a whole session asks for Kafka's behaviour, in which no evidence shortens a session.
    return contactMs + (heard || graceMs >= timeoutMs ? timeoutMs : timeoutMs / (isSuspected ? 4 : 2))
  }
}

function fresh(brokerEpoch: BrokerEpoch, nowMs: Millis, heard: boolean): Session {
  return {
    brokerEpoch,
    contactMs: nowMs,
    heard,
    isSuspected: false,
    disconnectedMs: undefined,
    peer: undefined,
    expired: false,
  }
}
