/** The shell of the lease (lib/node/liveness). It reads the clock, pings the peers, and reports the authority. */
import { assert } from '../../common/assert.ts'
import type { Clock, Logger, Timer } from '../../common/deps.ts'
import type { Millis, NodeId, Uuid } from '../../common/ids.ts'
import { markReached } from '../../common/mark.ts'
import type { BrokerLease, LeadershipChecks } from '../broker/leadership/leadership-checks.ts'
import { type Authority, Evidence, type Surroundings, type PeerReport } from '../liveness/authority.ts'
import type { Grant } from '../liveness/grants.ts'
import { Lease, type MetadataProgress } from '../liveness/lease.ts'
import type { LeaseTimes } from '../liveness/times.ts'

/** Dependencies of `LeaseWatch`. */
export interface LeaseDeps {
  readonly nodeId: NodeId
  readonly clock: Clock
  /** Returns the total time for which this process has been paused. */
  readonly pausedMs: () => Millis
  readonly logger: Logger
  readonly observe: () => Surroundings & MetadataProgress
  /** Resolves with undefined if the peer has not responded. */
  readonly ping: (nodeId: NodeId, timeoutMs: Millis) => Promise<PeerReport | undefined>
  /** Returns the time within which a majority of the voters has fetched from this node, or 0 if it does not lead. */
  readonly majoritySilentMs: () => Millis
  readonly heartbeatSoon: () => void
}

/** The number of peers that are asked at a time. They take turns, because a fault may affect a whole rack. */
const maxAskedPeers = 3
/** The interval between checks while a renewal waits for metadata, or requests wait for the lease. */
const recheckMs: Millis = 50

/** A running broker's lease. Getters read the clock, because a resumed process gets requests before timers fire. */
export class LeaseWatch implements BrokerLease {
  /** The broker's leaders, once its partitions are open. */
  leaders: Pick<LeadershipChecks, 'contactChanged' | 'heartbeatOverdue' | 'followedUntil'> | undefined
  readonly #listeners: ((authority: Authority) => void)[] = []
  readonly #times: LeaseTimes
  readonly #deps: LeaseDeps
  readonly #lease: Lease
  readonly #evidence: Evidence
  #controller: NodeId | undefined
  #pausedMs: Millis = 0
  #pingAt: Millis = -Infinity
  /** The index of the peer with which the next round of pings begins. */
  #nextPeer = 0
  /** See `LeadershipChecks.followedUntil`. It is computed only while the broker is doubtful. */
  #followedUntil: Millis = -Infinity
  /** The held requests: at most one for each client connection, and those that peers may have in flight. */
  #held: (() => void)[] = []
  #isUnwritable = false
  #isContactLost = false
  #wasDoubtful = false
  #timer: Timer | undefined
  #isClosed = false

  constructor(times: LeaseTimes, deps: LeaseDeps) {
    this.#times = times
    this.#deps = deps
    this.#lease = new Lease(times)
    this.#evidence = new Evidence(times, this.#lease)
  }

  get confirmedAt(): Millis {
    return this.#lease.confirmedAt
  }

  get isSelfConfirmed(): boolean {
    return this.#lease.isSelfConfirmed
  }

  get isExpired(): boolean {
    return this.#deps.clock.monotonic() >= this.#lease.endsAt
  }

  /** The time since which the lease has lasted without a gap, or Infinity if it has expired. */
  get leasedSince(): Millis {
    return this.isExpired ? Infinity : this.#lease.regainedAt
  }

  get soleLeadersUntil(): Millis {
    return this.#evidence.soleLeadersUntil(this.#now())
  }

  lacksDeletion(topicId: Uuid): boolean {
    return this.isExpired && this.#evidence.lacksDeletion(topicId)
  }

  get isHeartbeatOverdue(): boolean {
    return !this.#isClosed && this.#deps.clock.monotonic() >= this.#lease.overdueAt
  }

  get authority(): Authority {
    if (!this.isExpired) return 'leased'
    return this.#isClosed ? 'unconfirmed' : this.#evidence.authority(this.#now())
  }

  /** See `Evidence.relay`. */
  get relay(): NodeId | undefined {
    return this.#isClosed ? undefined : this.#evidence.relay(this.#now())
  }

  /** See `Evidence.hasWaited`. */
  get hasWaited(): boolean {
    return this.#evidence.hasWaited(this.#now())
  }

  /** Whether new requests must wait, because a leader on this broker has neither a lease nor a confirmation. */
  get holdsRequests(): boolean {
    const now = this.#deps.clock.monotonic()
    return now >= this.#lease.endsAt && this.authority === 'doubtful' && now >= this.#followedUntil
  }

  /** Calls `resume` once `holdsRequests` is false. */
  hold(resume: () => void): void {
    assert(this.isExpired && !this.#isClosed, 'only a running broker without a lease holds requests')
    markReached('a request waits for the lease')
    this.#held.push(resume)
  }

  /** Calls `listener` after each check, even if the authority is the same. */
  onCheck(listener: (authority: Authority) => void): void {
    this.#listeners.push(listener)
  }

  heartbeatSoon(): void {
    this.#deps.heartbeatSoon()
  }

  /** Reports a change of the active controller. */
  controllerChanged(controller: NodeId | undefined): void {
    this.#controller = controller
    this.#lease.controllerChanged(controller === this.#deps.nodeId ? 'own' : 'other', this.#now())
    // The caller is in the middle of a state change of the quorum.
    this.#checkAfter(0)
  }

  /** Reports the response to a heartbeat. */
  responded(sentAt: Millis, response: Grant & { readonly isFenced: boolean }): void {
    if (this.#isClosed) return
    const now = this.#now()
    // This node's own controller is no evidence that a quorum exists.
    if (this.#controller !== this.#deps.nodeId) this.#evidence.controllerResponded(response, now)
    if (!response.isFenced)
      this.#lease.granted(sentAt, response, this.#deps.observe(), now, now - this.#deps.majoritySilentMs())
    this.#check()
  }

  /** See `Evidence.heard`. */
  heard(sentAt: Millis): void {
    this.#evidence.heard(sentAt, this.#now())
  }

  /** Reports whether the controller may consider the disk unwritable, and may therefore move all leaderships. */
  diskReported(state: 'writable' | 'unwritable'): void {
    if (this.#isUnwritable === (state === 'unwritable')) return
    this.#isUnwritable = state === 'unwritable'
    this.#check()
  }

  close(): void {
    this.#isClosed = true
    this.#timer?.cancel()
    this.#release()
  }

  /** Returns the time, after reporting any pause that precedes it. */
  #now(): Millis {
    const now = this.#deps.clock.monotonic()
    const pausedMs = this.#deps.pausedMs()
    if (pausedMs === this.#pausedMs) return now
    this.#evidence.paused(pausedMs - this.#pausedMs)
    this.#pausedMs = pausedMs
    return this.#deps.clock.monotonic()
  }

  #check(): void {
    if (this.#isClosed) return
    const [now, observed, lease] = [this.#now(), this.#deps.observe(), this.#lease]
    lease.advance(observed, now)
    this.#evidence.observe(this.#isUnwritable ? { ...observed, disk: 'unwritable' } : observed, now)
    const authority = this.#evidence.authority(now)
    assert(
      lease.confirmedAt === -Infinity || lease.endsAt <= lease.confirmedAt + this.#times.leaseMs,
      'a lease ends at most one session timeout after its heartbeat was sent',
    )
    const isOverdue = now >= lease.overdueAt
    if (isOverdue && now >= this.#pingAt) this.#askPeers(observed, now)
    this.#followedUntil = authority === 'doubtful' ? (this.leaders?.followedUntil ?? Infinity) : -Infinity
    const nextAt = Math.min(
      isOverdue ? this.#pingAt : lease.overdueAt,
      authority === 'leased' ? lease.endsAt : Infinity,
      lease.isWaiting || authority === 'doubtful' ? now + recheckMs : Infinity,
    )
    assert(nextAt < Infinity || lease.endsAt === Infinity, 'a lease that can end is checked again')
    // Timers may fire slightly early.
    if (nextAt < Infinity) this.#checkAfter(Math.ceil(nextAt - now) + 1)
    this.#report(authority)
    if (!this.holdsRequests) this.#release()
  }

  #checkAfter(delayMs: Millis): void {
    this.#timer?.cancel()
    if (!this.#isClosed) this.#timer = this.#deps.clock.after(delayMs, () => this.#check())
  }

  #askPeers({ peers: unfenced, fencedPeers = [] }: Surroundings, now: Millis): void {
    const peers = [...unfenced, ...fencedPeers]
    this.#pingAt = now + this.#times.pingIntervalMs
    this.leaders?.heartbeatOverdue()
    const first = this.#nextPeer < peers.length ? this.#nextPeer : 0
    this.#nextPeer = first + maxAskedPeers
    for (const id of peers.slice(first, this.#nextPeer))
      void this.#deps.ping(id, this.#times.leaseMs).then((report) => {
        if (report === undefined) return
        if (unfenced.includes(id)) this.#evidence.peerResponded(id, now, report, this.#now())
        else this.#evidence.deletionsReported(report)
      })
  }

  #report(authority: Authority): void {
    const { nodeId: brokerId, logger } = this.#deps
    const isLost = authority !== 'leased' || this.#isUnwritable
    const [wasLost, wasDoubtful] = [this.#isContactLost, this.#wasDoubtful]
    this.#isContactLost = isLost
    this.#wasDoubtful = authority === 'doubtful'
    if (isLost && !wasLost) {
      markReached('a broker loses contact with the controller')
      logger.warn(
        { brokerId },
        'lost contact with the controller: serving only the partitions that cannot have another leader',
      )
    } else if (wasLost && !isLost) logger.info({ brokerId }, 'regained contact with the controller')
    for (const listener of this.#listeners) listener(authority)
    if (isLost !== wasLost || wasDoubtful !== this.#wasDoubtful) this.leaders?.contactChanged(isLost)
  }

  #release(): void {
    for (const resume of this.#held.splice(0)) resume()
  }
}
