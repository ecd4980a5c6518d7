/**
 * The replication core: role, ISR and high watermark of one replica. It does no I/O and has no clock: its caller
 * reports events, carries out the returned effects in order, and only then calls again.
 * lib/node/broker/replication/replica-driver.ts does so in a broker.
 */
import { assert } from '../../common/assert.ts'
import type { BrokerEpoch, Millis, NodeId, Offset } from '../../common/ids.ts'
import type { FetchResponse, FetchPosition, FetchResult } from './fetch-messages.ts'
import type { FlushMark } from './flushed-end.ts'
import { applyResponse, applyLeaderOffsets, becomeFollower, fetchPosition, logTruncated } from './follower.ts'
import { checkInvariants } from './invariants.ts'
import type { IsrProposal } from './isr.ts'
import {
  responseFor,
  becomeLeader,
  isEndKnown,
  isrProposal,
  isrRefused,
  isSettled,
  isUnderMinIsr,
  logGrew,
  logShrank,
  logStartRose,
  tickLeader,
  updateAssignment,
  updateFollower,
} from './leader.ts'
import type { ReplicaLog } from './replica-log.ts'
import {
  initialState,
  needsFlush,
  type Assignment,
  type ClusterView,
  type Effect,
  type ReplicationOptions,
  type Role,
  type State,
} from './state.ts'

/** Times are readings of one monotonic clock. */
export class PartitionReplica {
  readonly #state: State

  /**
   * `highWatermark` is the last saved one. Without it the high watermark starts at the log start and rises once the
   * in-sync replicas have fetched.
   */
  constructor(self: NodeId, log: ReplicaLog, options: ReplicationOptions, highWatermark?: Offset) {
    this.#state = initialState(self, log, options, highWatermark)
  }

  get role(): Role {
    return this.#state.role
  }

  /** Exclusive; all in-sync replicas hold everything below. */
  get highWatermark(): Offset {
    return this.#state.highWatermark
  }

  /**
   * Whether a leader may report the end of the log: until its high watermark reaches the start of its epoch, an earlier
   * leader may have reported a higher one (KIP-207).
   */
  get isEndKnown(): boolean {
    const { role } = this.#state
    return role.kind === 'leader' && isEndKnown(this.#state, role)
  }

  /** Whether a leader's ISR is smaller than `min.insync.replicas`: writes with acks=all are refused. */
  get isUnderMinIsr(): boolean {
    const { role } = this.#state
    return role.kind === 'leader' && isUnderMinIsr(this.#state, role)
  }

  /** Whether `tick` has no effect until something else happens. */
  get isSettled(): boolean {
    const { role } = this.#state
    return role.kind !== 'leader' || isSettled(this.#state, role)
  }

  /**
   * Applies metadata. A process that is not in the metadata yet stays idle: it must not resume the leadership of its
   * predecessor, which may have lost records of that epoch, as it would reuse their offsets (KAFKA-10527).
   */
  applyAssignment(assignment: Assignment, cluster: ClusterView, now: Millis): readonly Effect[] {
    const state = this.#enter()
    state.cluster = cluster
    if (assignment.partitionEpoch < state.partitionEpoch) return []
    state.partitionEpoch = assignment.partitionEpoch
    state.replicas = assignment.replicas
    state.establishedReplicas = assignment.replicas.length - (assignment.addingReplicas?.length ?? 0)
    const effects: Effect[] = []
    const { role } = state
    const kind = roleIn(state, assignment)
    if (kind !== role.kind || assignment.leaderEpoch !== role.leaderEpoch) become(state, kind, assignment, now, effects)
    else if (role.kind === 'leader') updateAssignment(state, role, assignment, now, effects)
    else if (role.kind === 'follower') {
      role.refused = false
      effects.push({ kind: 'fetch' })
    }
    return this.#leave(effects)
  }

  configure(options: ReplicationOptions, now: Millis): readonly Effect[] {
    this.#enter().options = options
    return this.tick(now)
  }

  /** Call this a few times per `replica.lag.time.max.ms`, unless `isSettled`. */
  tick(now: Millis): readonly Effect[] {
    const state = this.#enter()
    const effects: Effect[] = []
    if (state.role.kind === 'leader') tickLeader(state, state.role, now, effects)
    return this.#leave(effects)
  }

  /** The log's stored end rose. */
  stored(now: Millis): readonly Effect[] {
    return this.#heldEndRose(this.#enter(), now)
  }

  /** A write failed, and the log was truncated to its stored end. Must be called before anything else is appended. */
  appendFailed(now: Millis): readonly Effect[] {
    const state = this.#enter()
    const effects: Effect[] = []
    if (state.role.kind === 'leader') logShrank(state, state.role, now, effects)
    if (state.role.kind === 'follower') effects.push({ kind: 'fetch' })
    return this.#leave(effects)
  }

  /** Whether stored records have to be flushed before they count. */
  get needsFlush(): boolean {
    return needsFlush(this.#state)
  }

  /** Whether the log start has risen since the last flush. The caller has to flush before the new start counts. */
  get hasUnflushedStart(): boolean {
    return this.#state.flushed.startOffset < this.#state.log.logStartOffset
  }

  /** Call this before a flush that covers all earlier changes of the log, and pass the result to `flushed`. */
  flushMark(): FlushMark {
    const { flushed, log, pendingResets } = this.#state
    return flushed.mark(pendingResets > 0 ? 0 : log.storedEndOffset, log.logStartOffset)
  }

  /** The flush that began at `mark` has finished. */
  flushed(mark: FlushMark, now: Millis): readonly Effect[] {
    const state = this.#enter()
    state.flushed.flushed(mark)
    return this.#heldEndRose(state, now)
  }

  /** A `reset` effect is stored. */
  resetStored(now: Millis): readonly Effect[] {
    const state = this.#enter()
    assert(state.pendingResets > 0, 'no reset is pending')
    state.pendingResets--
    return this.#heldEndRose(state, now)
  }

  #heldEndRose(state: State, now: Millis): readonly Effect[] {
    const effects: Effect[] = []
    const { role } = state
    if (role.kind === 'leader') logGrew(state, role, now, effects)
    if (role.kind === 'follower') {
      applyLeaderOffsets(state, role, effects)
      effects.push({ kind: 'fetch' })
    }
    return this.#leave(effects)
  }

  /** The log start rose, by retention or DeleteRecords; never above the high watermark. */
  logStartRaised(): readonly Effect[] {
    const state = this.#enter()
    const effects: Effect[] = []
    if (state.role.kind === 'leader') logStartRose(state, state.role, effects)
    return this.#leave(effects)
  }

  /** Leader: a follower fetches at `position`. `pendingResponse` returns the response. */
  updateFollower(from: NodeId, brokerEpoch: BrokerEpoch, position: FetchPosition, now: Millis): readonly Effect[] {
    const state = this.#enter()
    const effects: Effect[] = []
    if (state.role.kind === 'leader') updateFollower(state, state.role, from, brokerEpoch, position, now, effects)
    return this.#leave(effects)
  }

  /**
   * Leader: the response to a follower at `position`; undefined while there is nothing new, or while this node lacks
   * the metadata that the follower has.
   */
  pendingResponse(from: NodeId, brokerEpoch: BrokerEpoch, position: FetchPosition): FetchResult | undefined {
    const { role } = this.#state
    if (role.kind === 'leader') return responseFor(this.#state, role, from, brokerEpoch, position)
    return position.leaderEpoch < role.leaderEpoch ? { kind: 'refused', error: 'FENCED_LEADER_EPOCH' } : undefined
  }

  /** Follower: the position for the next fetch; undefined in other roles, and while it must not fetch. */
  fetchPosition(): FetchPosition | undefined {
    const { role } = this.#state
    return role.kind === 'follower' ? fetchPosition(this.#state, role) : undefined
  }

  /** Follower: applies the leader's response to a fetch. */
  applyResponse(response: FetchResponse): readonly Effect[] {
    const state = this.#enter()
    const effects: Effect[] = []
    if (state.role.kind === 'follower') applyResponse(state, state.role, response, effects)
    return this.#leave(effects)
  }

  /** A `truncate` or `reset` effect was carried out on the log. */
  truncated(): readonly Effect[] {
    const state = this.#state
    assert(state.truncating !== undefined, 'no truncation is pending')
    const effects: Effect[] = []
    logTruncated(state, effects)
    return this.#leave(effects)
  }

  /** Leader: the ISR change to request, if any. It stays the same until metadata or a refusal answers it. */
  isrProposal(): IsrProposal | undefined {
    const { role } = this.#state
    return role.kind === 'leader' ? isrProposal(role) : undefined
  }

  /** Leader: the controller refused a proposal. An accepted one arrives as metadata. */
  isrRefused(proposal: IsrProposal, now: Millis): readonly Effect[] {
    const state = this.#enter()
    const effects: Effect[] = []
    if (state.role.kind === 'leader') isrRefused(state, state.role, proposal, now, effects)
    return this.#leave(effects)
  }

  /** Raises AssertionError for a broken invariant. */
  invariants(): void {
    checkInvariants(this.#state)
  }

  #enter(): State {
    assert(this.#state.truncating === undefined, 'the log has to be truncated first')
    return this.#state
  }

  #leave(effects: readonly Effect[]): readonly Effect[] {
    checkInvariants(this.#state)
    return effects
  }
}

function roleIn({ self, cluster }: State, { leader, replicas }: Assignment): Role['kind'] {
  const { ownBrokerEpoch, brokers } = cluster
  if (ownBrokerEpoch < 0 || brokers.get(self)?.brokerEpoch !== ownBrokerEpoch) return 'idle'
  if (leader === self) return 'leader'
  return leader < 0 || !replicas.includes(self) ? 'idle' : 'follower'
}

function become(state: State, kind: Role['kind'], assignment: Assignment, now: Millis, effects: Effect[]): void {
  const { leaderEpoch } = assignment
  assert(leaderEpoch >= state.role.leaderEpoch, `leader epoch ${leaderEpoch} after ${state.role.leaderEpoch}`)
  if (kind === 'leader') becomeLeader(state, assignment, now, effects)
  else if (kind === 'follower') becomeFollower(state, assignment, effects)
  else {
    state.role = { kind: 'idle', leaderEpoch }
    effects.push({ kind: 'role', role: 'idle', leaderEpoch })
  }
}
