/**
 * The broker sessions of the active controller. They are kept only in memory, so a heartbeat needs no write. A session
 * expires when the broker has not sent a heartbeat for too long, or has not reconnected within the grace period. All
 * times come from the monotonic clock.
 */
import type { BrokerEpoch, Millis, NodeId, Uuid } from '../../common/ids.ts'
import type { BrokerImage } from '../metadata/image.ts'
import type { PeerView } from './peer-view.ts'

/**
 * The state of a session. 'disconnected' means that the session has not expired, but the broker is not connected or has
 * not sent a heartbeat in this controller's epoch.
 */
export type SessionState = 'connected' | 'disconnected' | 'expired'

/** How long a session survives without a heartbeat (`timeoutMs`) and without a connection (`graceMs`). */
export interface SessionLimits {
  readonly timeoutMs: Millis
  readonly graceMs: Millis
  /** Whether a likely exit ends the grace period. */
  readonly trustsRefusals: boolean
}

/** A session that has expired. */
export interface ExpiredSession {
  readonly brokerId: NodeId
  readonly brokerEpoch: BrokerEpoch
  readonly reason: 'silent' | 'disconnected'
}

/** The part of the view that sessions read. */
export type SessionPeers = Pick<PeerView, 'peers' | 'lossOf'>

interface Session {
  readonly nodeId: NodeId
  readonly incarnationId: Uuid
  readonly brokerEpoch: BrokerEpoch
  /** Time of the last heartbeat, or the start time of this epoch. */
  readonly contactMs: Millis
  /** Whether there was a heartbeat in this epoch. */
  readonly heard: boolean
  isSuspected: boolean
  expired: boolean
}

/** The sessions of one epoch of the active controller. */
export class BrokerSessions {
  readonly #limits: SessionLimits
  readonly #view: SessionPeers
  readonly #sessions = new Map<NodeId, Session>()

  /**
   * Starts a session for each registered broker, because the previous controller's sessions are unknown. Without a
   * heartbeat, such a session lasts only half the timeout. Live brokers find the new controller within one or two
   * heartbeats, and a hung broker (often the previous controller) has already been unresponsive for some time.
   */
  constructor(limits: SessionLimits, view: SessionPeers, brokers: Iterable<BrokerImage>, nowMs: Millis) {
    this.#limits = limits
    this.#view = view
    for (const broker of brokers) this.#sessions.set(broker.brokerId, fresh(broker, nowMs, false))
  }

  /** Renews a session after a registration or a heartbeat. */
  touch(broker: BrokerImage, nowMs: Millis): void {
    this.#sessions.set(broker.brokerId, fresh(broker, nowMs, true))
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
  state({ brokerId, brokerEpoch, incarnationId }: BrokerImage, nowMs: Millis): SessionState {
    const session = this.#sessions.get(brokerId)
    if (session === undefined || session.brokerEpoch !== brokerEpoch || session.expired) return 'expired'
    const hasRestarted = (this.#view.peers.get(brokerId)?.incarnationId ?? incarnationId) !== incarnationId
    const isLost = this.#view.lossOf(session, nowMs) !== undefined
    return session.heard && !isLost && !hasRestarted ? 'connected' : 'disconnected'
  }

  /** Returns the sessions that have expired since the last call. */
  expired(nowMs: Millis): ExpiredSession[] {
    const expired: ExpiredSession[] = []
    for (const [brokerId, session] of this.#sessions) {
      if (session.expired || nowMs < this.#deadline(session, nowMs)) continue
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
  deadline(nowMs: Millis): Millis | undefined {
    const deadlines = [...this.#sessions.values()]
      .filter(({ expired }) => !expired)
      .map((session) => this.#deadline(session, nowMs))
    return deadlines.length === 0 ? undefined : Math.min(...deadlines)
  }

  #deadline(session: Session, nowMs: Millis): Millis {
    const { graceMs, trustsRefusals } = this.#limits
    const loss = this.#view.lossOf(session, nowMs)
    if (loss === undefined) return this.#silentAt(session)
    if (loss.exit === 'likely' && trustsRefusals) return -Infinity
    // A broker has no reason to reconnect to a controller before that controller is active.
    return Math.min(this.#silentAt(session), Math.max(loss.since, session.contactMs) + graceMs)
  }

  #silentAt({ contactMs, heard, isSuspected }: Session): Millis {
    const { timeoutMs, graceMs } = this.#limits
    // A grace period of a whole session asks for Kafka's behaviour, in which no evidence shortens a session.
    return contactMs + (heard || graceMs >= timeoutMs ? timeoutMs : timeoutMs / (isSuspected ? 4 : 2))
  }
}

function fresh({ brokerId, incarnationId, brokerEpoch }: BrokerImage, nowMs: Millis, heard: boolean): Session {
  return { nodeId: brokerId, incarnationId, brokerEpoch, contactMs: nowMs, heard, isSuspected: false, expired: false }
}
