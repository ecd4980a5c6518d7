/**
 * Decides what a broker does without a lease. Doubt delays a request, and only proof or the end of the doubt fails it.
 * If the cluster has moved on, clients must go elsewhere, but if there is no quorum, they have nowhere better to go.
 */
import type { Millis, NodeId, Offset, Uuid } from '../../common/ids.ts'
import { type Deletion, mayBeDeleted, withDeletions } from './deletions.ts'
import type { Grant } from './grants.ts'
import type { Lease } from './lease.ts'
import type { LeaseTimes } from './times.ts'

/** A broker's right to respond from its own state. */
export type Authority =
  | 'leased' // The controller has recently confirmed this broker's leaderships.
  | 'doubtful' // The lease has just expired, and nothing shows that a leader was replaced. No request fails.
  | 'survivor' // No reachable node has a controller, so no node is known to have newer metadata.
  | 'unconfirmed' // A leader serves only while its followers confirm it.
  | 'cutOff' // As `unconfirmed`, but no peer can respond in this broker's place, so clients are disconnected.

/** A peer's response to a ping. */
export interface PeerReport {
  /** The end of the peer's metadata, if its own heartbeats succeed. */
  readonly leasedEndOffset?: Offset | undefined
  /**
   * The end of the last change that took a leadership from the asking broker. Releases that cannot relay requests do
   * not send it.
   */
  readonly replacedEndOffset?: Offset | undefined
  /** The latest deletions of topics that had a replica on the asking broker. */
  readonly deletions?: readonly Deletion[] | undefined
  /** The end of the last of them. Releases up to 0.8.0 report nothing else, so it may then concern any topic. */
  readonly deletedEndOffset?: Offset | undefined
}

/** The facts that a broker observes locally. */
export interface Surroundings {
  /** See `MetadataProgress.received`. */
  readonly received: Offset
  readonly applied: Offset
  /** The connected brokers. A dead process disconnects immediately, and a silent one after a timeout. */
  readonly peers: readonly NodeId[]
  /** The other connected brokers. Stale metadata may be wrong about them, so they are asked about deletions. */
  readonly fencedPeers?: readonly NodeId[]
  /** False if too few voters are connected to elect a controller. */
  readonly mayHaveQuorum: boolean
  /** A broker reports an unwritable disk to the controller, which then moves its leaderships. */
  readonly disk: 'good' | 'slow' | 'unwritable'
}

/** The latest response of a peer or the controller. */
interface LatestResponse {
  readonly validUntil: Millis
  readonly mayHaveLease: boolean
  readonly canRelay: boolean
  readonly replacedEnd: Offset
}

/** The evidence of one broker. The time for which the broker itself was paused counts for none of its waits. */
export class Evidence {
  readonly #times: LeaseTimes
  readonly #lease: Pick<Lease, 'endsAt' | 'overdueAt'>
  readonly #responses = new Map<NodeId | 'controller', LatestResponse>()
  #surroundings: Surroundings = { received: 0, applied: 0, peers: [], mayHaveQuorum: true, disk: 'good' }
  /** The last time at which a node responded, or at which there was no peer to ask. */
  #heardAt: Millis = Infinity
  /** The first observation of an overdue heartbeat, or Infinity. */
  #askingSince: Millis = Infinity
  /** The first observation of the expired lease, or Infinity. */
  #expiredSince: Millis = Infinity
  /** The oldest report of metadata that a peer with a lease has, and this broker has not received. */
  #missing: { readonly endOffset: Offset; since: Millis } | undefined
  /** The deletions that peers have reported, and this broker had not applied at that time. */
  #deletions: readonly Deletion[] = []
  /** The send time of the latest ping that has a response. */
  #reportedAt: Millis = -Infinity

  constructor(times: LeaseTimes, lease: Pick<Lease, 'endsAt' | 'overdueAt'>) {
    this.#times = times
    this.#lease = lease
  }

  /** Updates the facts. It must be called when the lease changes, and regularly while a heartbeat is overdue. */
  observe(surroundings: Surroundings, now: Millis): void {
    this.#surroundings = surroundings
    this.#askingSince = now < this.#lease.overdueAt ? Infinity : Math.min(this.#askingSince, now)
    this.#expiredSince = now < this.#lease.endsAt ? Infinity : Math.min(this.#expiredSince, now)
    this.#heardAt = surroundings.peers.length === 0 ? now : Math.min(this.#heardAt, now)
    if ((this.#missing?.endOffset ?? 0) <= surroundings.received) this.#missing = undefined
    for (const [id, { validUntil }] of this.#responses) if (validUntil <= now) this.#responses.delete(id)
  }

  /** Records that this process has not run for `pauseMs` since the last event. */
  paused(pauseMs: Millis): void {
    this.#heardAt += pauseMs
    this.#askingSince += pauseMs
    this.#expiredSince += pauseMs
    if (this.#missing !== undefined) this.#missing.since += pauseMs
  }

  /**
   * Records any response of another node. Even a rejection proves that the node is reachable. A link whose round trip
   * outlasts a lease can carry neither a lease nor a relayed request, so it counts as silent.
   */
  heard(sentAt: Millis, now: Millis): void {
    if (now - sentAt < this.#times.leaseMs) this.#heardAt = now
  }

  /** Records the response of another node's controller to a heartbeat. */
  controllerResponded({ handoverEndOffset: replacedEnd = 0 }: Grant, now: Millis): void {
    this.#responded('controller', { mayHaveLease: true, canRelay: false, replacedEnd }, now)
  }

  /** Records the response to a ping that was sent at `sentAt`. */
  peerResponded(id: NodeId, sentAt: Millis, report: PeerReport, now: Millis): void {
    const { leasedEndOffset, replacedEndOffset } = report
    this.deletionsReported(report)
    this.#reportedAt = Math.max(this.#reportedAt, sentAt)
    const isPrompt = now - sentAt <= this.#times.promptMs
    const hasLease = leasedEndOffset !== undefined
    if (hasLease && leasedEndOffset > this.#surroundings.received)
      this.#missing ??= { endOffset: leasedEndOffset, since: now }
    const response = {
      // While a late response was on its way, its sender may have got a lease from a new controller.
      mayHaveLease: hasLease || !isPrompt,
      canRelay: hasLease && isPrompt && replacedEndOffset !== undefined,
      replacedEnd: replacedEndOffset ?? leasedEndOffset ?? 0,
    }
    this.#responded(id, response, now)
  }

  /** Records only the deletions in a response, which hold whatever the state of its sender is. */
  deletionsReported({ deletions: named = [], deletedEndOffset = 0 }: PeerReport): void {
    const deletions = named.length > 0 ? named : [{ topicId: undefined, endOffset: deletedEndOffset }]
    const isMissing = ({ endOffset }: Deletion): boolean => endOffset > this.#surroundings.applied
    this.#deletions = withDeletions(this.#deletions.filter(isMissing), deletions.filter(isMissing))
  }

  /** Whether the heartbeat has been overdue for so long that all healthy peers have responded. */
  hasWaited(now: Millis): boolean {
    return now - this.#askingSince >= this.#times.promptMs
  }

  /** Returns a peer that can respond in this broker's place, if the lease has expired. */
  relay(now: Millis): NodeId | undefined {
    if (now < this.#lease.endsAt) return undefined
    return this.#surroundings.peers.find((id) => {
      const response = this.#responses.get(id)
      return response !== undefined && response.canRelay && now < response.validUntil
    })
  }

  /** Whether a peer has reported the deletion of a topic, which its followers may also lack. */
  lacksDeletion(topicId: Uuid): boolean {
    return mayBeDeleted(this.#deletions, topicId, this.#surroundings.applied)
  }

  /**
   * Returns the time until which a leader without followers may serve. No election can replace it, but its topic can be
   * deleted, so it needs the word of a peer. If no peer responds in time, availability takes precedence.
   */
  soleLeadersUntil(now: Millis): Millis {
    if (now < this.#lease.endsAt) return this.#lease.endsAt
    const isAsking = !this.hasWaited(now) || this.authority(now) === 'doubtful'
    return isAsking ? this.#reportedAt + this.#times.evidenceMs : Infinity
  }

  authority(now: Millis): Authority {
    if (now < this.#lease.endsAt) return 'leased'
    const { received, peers, mayHaveQuorum, disk } = this.#surroundings
    const { silenceMs, catchUpMs, doubtMs } = this.#times
    const responses = [...this.#responses.values()].filter(({ validUntil }) => now < validUntil)
    const mayHaveController = responses.some(({ mayHaveLease }) => mayHaveLease)
    const hasWaited = this.hasWaited(now)
    if (hasWaited && peers.length > 0 && now - this.#heardAt >= silenceMs) return 'cutOff'
    // A relay cannot help a connection on which an earlier request waits for the disk.
    if (mayHaveController && peers.length > 0 && disk !== 'good') return 'cutOff'
    const isReplaced = responses.some(({ replacedEnd }) => replacedEnd > received)
    // A short pause of the controller also withholds metadata, so only a lost leadership justifies the short limit.
    const isBehind = mayHaveController && now - (this.#missing?.since ?? now) >= (isReplaced ? catchUpMs : silenceMs)
    if (hasWaited && isBehind && this.relay(now) === undefined) return 'cutOff'
    if (isReplaced) return 'unconfirmed'
    const mayRenew = disk !== 'unwritable' && (mayHaveQuorum || !hasWaited)
    if (mayRenew && now - this.#expiredSince < doubtMs) return 'doubtful'
    const isUninformed = mayHaveQuorum && responses.length === 0 && peers.length > 0
    return mayHaveController || isUninformed ? 'unconfirmed' : 'survivor'
  }

  #responded(id: NodeId | 'controller', response: Omit<LatestResponse, 'validUntil'>, now: Millis): void {
    this.#heardAt = now
    this.#responses.set(id, { ...response, validUntil: now + this.#times.evidenceMs })
  }
}
