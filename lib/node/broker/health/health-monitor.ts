/**
 * Collects the evidence for this broker's verdicts: pings and unacknowledged records for its peers, and pauses and
 * pending writes for itself (docs/adr/0007-partial-failures.md).
 */
import type { Clock, Logger, Timer } from '../../../common/deps.ts'
import {
  type BrokerHealth,
  type HealthReport,
  type OwnPart,
  type Standing,
  worseOf,
} from '../../../common/health/reports.ts'
import type { BrokerEpoch, Millis, NodeId } from '../../../common/ids.ts'
import { untilSharedWakeup } from '../../../common/shared-wakeups.ts'
import type { MetadataImage } from '../../metadata/image.ts'
import { lateAfterMs, Lateness, type LatenessLimits } from '../../replication/lateness.ts'
import { lateFollowers } from '../../replication/slow-followers.ts'
import type { Leader } from '../../replication/state.ts'
import { costOf } from './peer-costs.ts'

/** Options that are fixed at startup. */
export interface HealthOptions {
  readonly nodeId: NodeId
  readonly limits: LatenessLimits
  readonly pingIntervalMs: Millis
}

/** A peer's standing in its own view, and whether that is slow only because of a probation. */
interface PingResponse {
  readonly standing?: Standing | undefined
  readonly isRecovered?: boolean | undefined
}

/** Dependencies of the monitor. */
export interface HealthDeps {
  /** The running clock, so that a pause of this process is not blamed on its peers or its disk. */
  readonly clock: Clock
  /** The real clock, on which the pauses of this process are measured. */
  readonly realClock: Clock
  readonly logger: Logger
  readonly image: () => MetadataImage
  readonly isConnected: (nodeId: NodeId) => boolean
  /** Whether clients are waiting both for the memory and for the CPU time of this broker. */
  readonly isOverloaded: () => boolean
  /** Resolves with undefined if the peer has not responded. */
  readonly ping: (
    nodeId: NodeId,
    timeoutMs: Millis,
    slowBroker: NodeId | undefined,
  ) => Promise<PingResponse | undefined>
}

interface Peer {
  readonly brokerEpoch: BrokerEpoch
  readonly lateness: Lateness
  /** The send times of the pings that are newer than the last one with a response, oldest first. */
  pings: Millis[]
  /** The peer's standing in its own view. */
  own: Standing
  /** Whether the peer considers itself slow only because of a probation. */
  isOwnRecovered: boolean
  /** The last time at which the peer reported on its own that it is slow. */
  reportedAt: Millis
  /** The last time at which the peer acknowledged records of any partition. */
  advancedAt: Millis
  roundTripMs: Millis
  pingedAt: Millis
  /** The last time at which a wait for the peer was unusually long, even if it was not late. */
  delayedAt: Millis
  /** The usual round trip, which does not count as waiting. It falls immediately, and rises slowly. */
  distanceMs: Millis
}

/** The interval between checks and pings while something is delayed. */
const checkIntervalMs: Millis = 100
/** A wait is unusual after this time, which is shorter than one retransmission by TCP. */
const unusualAfterMs: Millis = 150
/** One pause counts for at most this long, so that a machine that was suspended is not slow. */
const maxPauseMs: Millis = 500
const maxDistanceMs: Millis = 100
const distanceStepMs: Millis = 25
const maxPendingPings = 16

/** The verdicts of one broker. */
export class HealthMonitor {
  readonly #options: HealthOptions
  readonly #deps: HealthDeps
  readonly #peers = new Map<NodeId, Peer>()
  /** The start times of the pending disk operations, oldest first. */
  readonly #diskOperations = new Map<Promise<unknown>, Millis>()
  #own: Readonly<Record<OwnPart, Lateness>>
  /** The image from which `#peers` was derived. */
  #image: MetadataImage | undefined
  /** The brokers that were slow at the last check, which may include this one. */
  #slow: readonly NodeId[] = []
  /** The members of `#slow` that had not recovered. */
  #faulty: readonly NodeId[] = []
  #onSlow = (): void => undefined
  #pingTimer: Timer | undefined
  #checkTimer: Timer | undefined
  #isRunning = false
  #overloadedAt: Millis = -Infinity

  constructor(options: HealthOptions, deps: HealthDeps) {
    this.#options = options
    this.#deps = deps
    this.#own = this.#newOwn()
  }

  /** Starts to collect evidence, which a broker that is still opening its logs must not do. */
  start(onSlow: () => void): void {
    this.#onSlow = onSlow
    this.#isRunning = true
    this.#pingAll()
  }

  close(): void {
    this.#isRunning = false
    this.#pingTimer?.cancel()
    this.#checkTimer?.cancel()
  }

  /** Returns the standing of this broker or of a peer. A peer that considers itself slow is slow. */
  readonly standingOf = (nodeId: NodeId): Standing => {
    const { clock, realClock } = this.#deps
    if (nodeId === this.#options.nodeId)
      return worseOf(this.#own.disk.standing(clock.monotonic()), this.#own.eventLoop.standing(realClock.monotonic()))
    const peer = this.#peerOf(nodeId)
    return peer === undefined ? 'undecided' : worseOf(peer.lateness.standing(clock.monotonic()), peer.own)
  }

  /** Whether this broker or a peer is good again, and counts as slow only because of a probation. */
  readonly isRecovered = (nodeId: NodeId): boolean => {
    if (this.standingOf(nodeId) !== 'slow') return false
    const now = this.#deps.clock.monotonic()
    const peer = this.#peerOf(nodeId)
    if (peer !== undefined) return peer.lateness.isOnTime(now) && (peer.own === 'good' || peer.isOwnRecovered)
    return this.#own.disk.isOnTime(now) && this.#own.eventLoop.isOnTime(this.#deps.realClock.monotonic())
  }

  /** Whether this broker and all its live peers are good, so that the controller has no reason to replace it. */
  get isUntroubled(): boolean {
    const { brokers } = this.#deps.image()
    const isGood = (id: NodeId): boolean => brokers.get(id)?.fenced !== false || this.standingOf(id) === 'good'
    return this.ownStanding === 'good' && [...this.#peers.keys()].every(isGood)
  }

  /** Whether this broker has live peers, and all of them are late. They may then have elected another controller. */
  get hasOnlyBadLinks(): boolean {
    const { brokers } = this.#deps.image()
    const live = [...this.#peers].filter(([id]) => brokers.get(id)?.fenced === false)
    return live.length > 0 && !live.some(([, { lateness }]) => lateness.isOnTime(this.#deps.clock.monotonic()))
  }

  get isOwnRecovered(): boolean {
    return this.isRecovered(this.#options.nodeId)
  }

  get ownStanding(): Standing {
    return this.standingOf(this.#options.nodeId)
  }

  /** Records that a peer considers itself slow, until its response to a later ping reports otherwise. */
  reportedSlow(nodeId: NodeId): void {
    const peer = this.#peerOf(nodeId)
    if (peer !== undefined)
      Object.assign(peer, { own: 'slow', isOwnRecovered: false, reportedAt: this.#deps.clock.monotonic() })
  }

  get report(): HealthReport {
    const now = this.#deps.clock.monotonic()
    const { disk, eventLoop } = this.#own
    return {
      nodeId: this.#options.nodeId,
      own: { disk: disk.verdict(now), eventLoop: eventLoop.verdict(this.#deps.realClock.monotonic()) },
      peers: [...this.#peers.keys()].flatMap((nodeId) => {
        const peer = this.#peerOf(nodeId)
        return peer === undefined ? [] : [{ nodeId, ...peer.lateness.verdict(now), roundTripMs: peer.roundTripMs }]
      }),
    }
  }

  /** Returns the report with the effects of slow peers, which requires a scan of the partitions. */
  describe(): BrokerHealth {
    const costs = this.#peersThatAre('slow').map((id) => costOf(id, this.#options.nodeId, this.#deps.image()))
    return { ...this.report, costs }
  }

  /** Returns the verdicts for a heartbeat. It first notifies peers that do not know that this broker is slow. */
  announceVerdicts(): { own: Standing } & Record<'slowPeers' | 'goodPeers' | 'recovered', readonly NodeId[]> {
    if (this.ownStanding === 'slow' && !this.#slow.includes(this.#options.nodeId)) this.#reportChanges()
    const slowPeers = this.#peersThatAre('slow')
    const recovered = [this.#options.nodeId, ...slowPeers].filter(this.isRecovered)
    return {
      own: this.ownStanding,
      slowPeers,
      goodPeers: this.#peersThatAre('good'),
      recovered,
    }
  }

  #peersThatAre(standing: Standing): readonly NodeId[] {
    return [...this.#peers.keys()].filter((id) => this.standingOf(id) === standing)
  }

  /**
   * Counts the unacknowledged records of a partition against its followers. If all of them are late, that may be load,
   * so a follower is blamed only after it has acknowledged nothing in any partition for the time of a complete stall.
   * The same applies while this broker is overloaded, because its followers then fall behind in turn.
   */
  watchFollowers(role: Leader): void {
    for (const { id, advancedAt } of role.followers.values()) {
      const peer = this.#peers.get(id)
      if (peer !== undefined) peer.advancedAt = Math.max(peer.advancedAt, advancedAt)
    }
    const now = this.#deps.clock.monotonic()
    const { late, isAnyOnTime } = lateFollowers(role, now)
    if (late.length > 0 && this.#deps.isOverloaded()) this.#overloadedAt = now
    for (const { id, mark: { at } = { at: now } } of late) {
      const stuckSince = Math.max(at, this.#peers.get(id)?.advancedAt ?? now)
      if (isAnyOnTime && now - this.#overloadedAt > this.#options.limits.windowMs) this.awaits(id, at)
      else if (now - stuckSince >= lateAfterMs + this.#options.limits.slowMs) this.awaits(id, stuckSince)
    }
  }

  /** Records that an in-sync follower has not acknowledged a record that was stored at `since`. */
  awaits(nodeId: NodeId, since: Millis): void {
    const peer = this.#peerOf(nodeId)
    if (peer !== undefined) this.#waitedFor(peer, since)
    this.#checkSoon()
  }

  /** Records that this process has not run for `pauseMs`. */
  paused(pauseMs: Millis): void {
    if (pauseMs <= lateAfterMs || !this.#isRunning) return
    const now = this.#deps.realClock.monotonic()
    this.#own.eventLoop.late(now - Math.min(pauseMs, maxPauseMs), now, pauseMs)
    this.#checkSoon()
  }

  /** Measures a write or a flush for which acknowledgements are waiting. */
  awaitsDisk(operation: Promise<unknown>, ageMs: Millis = 0): void {
    if (!this.#isRunning || this.#diskOperations.has(operation)) return
    const { clock } = this.#deps
    this.#diskOperations.set(operation, clock.monotonic() - ageMs)
    const ended = (): void => {
      const [since, now] = [this.#diskOperations.get(operation) ?? Infinity, clock.monotonic()]
      this.#diskOperations.delete(operation)
      if (now - since <= lateAfterMs) return
      this.#own.disk.waited(since, now)
      this.#checkSoon()
    }
    operation.then(ended, ended)
  }

  /** Discards all evidence and probations, because the injected faults that caused them were removed. */
  forget(): void {
    this.#own = this.#newOwn()
    this.#diskOperations.clear()
    for (const [nodeId, { brokerEpoch }] of this.#peers) this.#peers.set(nodeId, this.#newPeer(brokerEpoch))
  }

  #newOwn(): Readonly<Record<OwnPart, Lateness>> {
    return { disk: new Lateness(this.#options.limits), eventLoop: new Lateness(this.#options.limits) }
  }

  #newPeer(brokerEpoch: BrokerEpoch): Peer {
    return {
      brokerEpoch,
      lateness: new Lateness(this.#options.limits),
      pings: [],
      own: 'good',
      isOwnRecovered: false,
      reportedAt: -Infinity,
      advancedAt: -Infinity,
      roundTripMs: -1,
      pingedAt: -Infinity,
      delayedAt: -Infinity,
      distanceMs: 0,
    }
  }

  /** A verdict is about one process, so a broker that has restarted has no probation. */
  #peerOf(nodeId: NodeId): Peer | undefined {
    const peer = this.#peers.get(nodeId)
    return peer?.brokerEpoch === this.#deps.image().brokers.get(nodeId)?.brokerEpoch ? peer : undefined
  }

  #pingAll(): void {
    const { clock } = this.#deps
    this.#pingTimer = clock.after(untilSharedWakeup(clock.now(), this.#options.pingIntervalMs), () => this.#pingAll())
    this.#updatePeers()
    for (const [nodeId, peer] of this.#peers) this.#ping(nodeId, peer)
    this.#check()
  }

  #ping(nodeId: NodeId, peer: Peer): void {
    const { clock, image, isConnected, ping } = this.#deps
    // A fenced broker without a connection is down, which the controller has reported.
    if (image().brokers.get(nodeId)?.fenced !== false && !isConnected(nodeId))
      return void Object.assign(peer, { pings: [], own: 'good' })
    const sentAt = (peer.pingedAt = clock.monotonic())
    // The oldest ping measures the wait. A response to any later one ends it.
    if (peer.pings.push(sentAt) > maxPendingPings) peer.pings.splice(1, 1)
    const { nodeId: self, limits } = this.#options
    void ping(nodeId, limits.windowMs, this.#faulty.includes(self) ? self : undefined).then((response) => {
      const [oldest = Infinity] = peer.pings
      if (response === undefined || oldest > sentAt) return
      const { standing: own = 'good', isRecovered = false } = response
      this.#waitedFor(peer, oldest)
      peer.pings = peer.pings.filter((at) => at > sentAt)
      // The peer's report uses another connection, and can overtake an older response.
      const isCurrent = sentAt > peer.reportedAt
      const isNews = isCurrent && peer.own !== own
      if (isCurrent) Object.assign(peer, { own, isOwnRecovered: isRecovered })
      peer.roundTripMs = Math.round(clock.monotonic() - sentAt)
      if (peer.roundTripMs <= lateAfterMs)
        peer.distanceMs = Math.min(peer.roundTripMs, peer.distanceMs + distanceStepMs, maxDistanceMs)
      if (isNews || peer.delayedAt >= sentAt) this.#checkSoon()
    })
  }

  #waitedFor(peer: Peer, since: Millis): void {
    const now = this.#deps.clock.monotonic()
    const dueAt = since + peer.distanceMs
    if (now > dueAt + unusualAfterMs) peer.delayedAt = now
    peer.lateness.late(dueAt + lateAfterMs, now, now - since)
  }

  #updatePeers(): void {
    const image = this.#deps.image()
    if (image === this.#image) return
    this.#image = image
    for (const nodeId of this.#peers.keys()) if (!image.brokers.has(nodeId)) this.#peers.delete(nodeId)
    // Brokers without a common partition are peers too, because leaders and coordinators call each other.
    for (const [nodeId, broker] of image.brokers) {
      if (nodeId === this.#options.nodeId || broker.brokerEpoch === this.#peers.get(nodeId)?.brokerEpoch) continue
      // A broker that has just registered responds only after it has opened its logs.
      if (!broker.fenced) this.#peers.set(nodeId, this.#newPeer(broker.brokerEpoch))
      else this.#peers.delete(nodeId)
    }
  }

  #checkSoon(): void {
    if (!this.#isRunning) return
    this.#checkTimer ??= this.#deps.clock.after(checkIntervalMs, () => {
      this.#checkTimer = undefined
      this.#check()
    })
  }

  /** Counts the waits that still last, and reports new verdicts. */
  #check(): void {
    const now = this.#deps.clock.monotonic()
    let [oldest = Infinity] = this.#diskOperations.values()
    this.#own.disk.waited(oldest, now)
    for (const [nodeId, peer] of this.#peers) {
      const [sentAt = Infinity] = peer.pings
      this.#waitedFor(peer, sentAt)
      oldest = Math.min(oldest, sentAt)
      // Rare pings would miss most of the delays on a link that loses packets.
      if (peer.lateness.standing(now) !== 'slow' && now - peer.delayedAt >= this.#options.limits.windowMs) continue
      if (now - peer.pingedAt >= checkIntervalMs) this.#ping(nodeId, peer)
      this.#checkSoon()
    }
    if (now - oldest > checkIntervalMs) this.#checkSoon()
    this.#reportChanges()
  }

  #reportChanges(): void {
    const before = this.#slow
    this.#slow = [this.#options.nodeId, ...this.#peers.keys()].filter((id) => this.standingOf(id) === 'slow')
    const { logger } = this.#deps
    for (const brokerId of before.filter((id) => !this.#slow.includes(id)))
      logger.info({ brokerId }, 'broker is no longer considered slow')
    const added = this.#slow.filter((id) => !before.includes(id))
    for (const brokerId of added) {
      const { own, peers } = this.report
      const waitMs = peers.find(({ nodeId }) => nodeId === brokerId)?.waitMs
      if (waitMs === undefined) logger.warn({ brokerId, ...own }, 'this broker is slow')
      else logger.warn({ brokerId, waitMs }, 'a broker or the link to it is slow')
    }
    const wasFaulty = this.#faulty
    this.#faulty = this.#slow.filter((id) => !this.isRecovered(id))
    // Tell the peers before the controller, so that a successor does not let this broker rejoin the ISR.
    if (added.includes(this.#options.nodeId)) for (const [nodeId, peer] of this.#peers) this.#ping(nodeId, peer)
    if (added.length > 0 || this.#faulty.join() !== wasFaulty.join()) this.#onSlow()
  }
}
