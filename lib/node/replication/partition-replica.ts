/**
 * The replication core: the role, ISR and high watermark of one replica. It does no I/O and reads no clock. Its caller
 * reports an event, performs the returned effects in order, and only then makes the next call. In a broker, that caller
 * is lib/node/broker/replication/replica-driver.ts.
 */
import { assert } from '../../common/assert.ts'
import type { BrokerEpoch, Millis, NodeId, Offset } from '../../common/ids.ts'
import type { FetchResponse, FetchPosition, FetchResult } from './fetch-messages.ts'
import type { FlushMark } from './flushed-end.ts'
import { applyResponse, applyLeaderOffsets, becomeFollower, fetchPosition, logTruncated } from './follower.ts'
import { checked } from './invariants.ts'
import type { IsrProposal } from './isr.ts'
import {
  responseFor,
  becomeLeader,
  followerHolds,
  isEndKnown,
  isrProposal,
  isrRefused,
  isSettled,
  isUnderMinIsr,
  logGrew,
  logShrank,
  logStartRose,
  mayStream,
  streamProgress,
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

/** The state machine of one partition replica. All times passed to it must come from the same monotonic clock. */
export class PartitionReplica {
  /** The current state, for reading only. */
  readonly state: Readonly<State>
  readonly #state: State

  /**
   * `highWatermark` is the last saved high watermark. If there is none, the high watermark begins at the log start and
   * advances once the in-sync replicas have fetched.
   */
  constructor(self: NodeId, log: ReplicaLog, options: ReplicationOptions, highWatermark?: Offset) {
    this.state = this.#state = initialState(self, log, options, highWatermark)
  }

  get role(): Role {
    return this.#state.role
  }

  /** The offset below which all in-sync replicas have every record. */
  get highWatermark(): Offset {
    return this.#state.highWatermark
  }

  /**
   * Whether a leader may report the end of the log: until its high watermark reaches the start of its epoch, an earlier
   * leader may have reported a higher end offset (KIP-207).
   */
  get isEndKnown(): boolean {
    const { role } = this.#state
    return role.kind === 'leader' && isEndKnown(this.#state, role)
  }

  /** Whether a leader's ISR is smaller than `min.insync.replicas`, in which case writes with acks=all are rejected. */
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
   * Applies the partition's metadata. A process that is not registered in the metadata yet stays idle. It must not
   * resume the leadership of its previous process, because it may have lost records of that epoch and would reuse their
   * offsets (KAFKA-10527).
   */
  applyAssignment(assignment: Assignment, cluster: ClusterView, now: Millis): readonly Effect[] {
    const state = this.#enter()
    state.cluster = cluster
    if (assignment.partitionEpoch < state.partitionEpoch) return []
    state.partitionEpoch = assignment.partitionEpoch
    state.replicas = assignment.replicas
    state.establishedReplicas = assignment.replicas.length - (assignment.addingReplicas?.length ?? 0)
    // Only metadata that includes the registration of this process is certain to be as recent as the log.
    state.isAhead ||= isRegistered(state) && (state.log.epochs.latest ?? -1) > assignment.leaderEpoch
    const effects: Effect[] = []
    const { role } = state
    const kind = roleIn(state, assignment)
    if (kind !== role.kind || assignment.leaderEpoch !== role.leaderEpoch) become(state, kind, assignment, now, effects)
    else if (role.kind === 'leader') updateAssignment(state, role, assignment, now, effects)
    else if (role.kind === 'follower') {
      role.refused = false
      effects.push({ kind: 'fetch' })
    }
    return checked(state, effects)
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
    return checked(state, effects)
  }

  /** Reports that the log's stored end offset has advanced. */
  stored(now: Millis): readonly Effect[] {
    const state = this.#enter()
    const effects: Effect[] = []
    const { role } = state
    if (role.kind === 'leader') logGrew(state, role, now, effects)
    if (role.kind === 'follower') {
      applyLeaderOffsets(state, role, effects)
      effects.push({ kind: 'fetch' })
    }
    return checked(state, effects)
  }

  /**
   * Reports that a write failed and the log was truncated to its stored end. Call this before appending anything else.
   */
  appendFailed(now: Millis): readonly Effect[] {
    const state = this.#enter()
    const effects: Effect[] = []
    if (state.role.kind === 'leader') logShrank(state, state.role, now, effects)
    if (state.role.kind === 'follower') effects.push({ kind: 'fetch' })
    return checked(state, effects)
  }

  /** Whether stored records must be flushed before they are acknowledged. */
  get needsFlush(): boolean {
    return needsFlush(this.#state)
  }

  /**
   * Whether the log start has advanced since the last flush. The new start is acknowledged only after the caller
   * flushes.
   */
  get hasUnflushedStart(): boolean {
    return this.#state.flushed.startOffset < this.#state.log.logStartOffset
  }

  /** Call this before a flush that covers all earlier changes of the log, and pass the result to `flushed`. */
  flushMark(): FlushMark {
    const { flushed, log, pendingResets } = this.#state
    return flushed.mark(pendingResets > 0 ? 0 : log.storedEndOffset, log.logStartOffset)
  }

  /** Reports that the flush that started at `mark` has finished. */
  flushed(mark: FlushMark, now: Millis): readonly Effect[] {
    this.#enter().flushed.flushed(mark)
    return this.stored(now)
  }

  /** Reports that a `reset` effect has been stored. */
  resetStored(now: Millis): readonly Effect[] {
    const state = this.#enter()
    assert(state.pendingResets > 0, 'no reset is pending')
    state.pendingResets--
    return this.stored(now)
  }

  /** Reports that retention or DeleteRecords has raised the log start, which must not exceed the high watermark. */
  logStartRaised(): readonly Effect[] {
    const state = this.#enter()
    const effects: Effect[] = []
    if (state.role.kind === 'leader') logStartRose(state, state.role, effects)
    return checked(state, effects)
  }

  /** On a leader, records a follower's fetch at `position`. Call `pendingResponse` for the response. */
  updateFollower(from: NodeId, brokerEpoch: BrokerEpoch, position: FetchPosition, now: Millis): readonly Effect[] {
    const state = this.#enter()
    const effects: Effect[] = []
    if (state.role.kind === 'leader') updateFollower(state, state.role, from, brokerEpoch, position, now, effects)
    return checked(state, effects)
  }

  /** On a leader, whether a stream may be opened at a follower's position, which was passed to `updateFollower`. */
  mayStream(from: NodeId, brokerEpoch: BrokerEpoch, position: FetchPosition): boolean {
    const { role } = this.#state
    return role.kind === 'leader' && mayStream(this.#state, role, from, brokerEpoch, position)
  }

  /** On a leader, records that a follower holds the records below `heldEnd` of the stream that began at `opened`. */
  followerHolds(
    from: NodeId,
    brokerEpoch: BrokerEpoch,
    opened: FetchPosition,
    heldEnd: Offset,
    now: Millis,
  ): readonly Effect[] {
    const state = this.#enter()
    const { role } = state
    const effects: Effect[] = []
    if (role.kind !== 'leader') return effects
    const progress = streamProgress(state, role, from, brokerEpoch, opened)
    if (progress !== undefined) followerHolds(state, role, progress, heldEnd, now, effects)
    return checked(state, effects)
  }

  /**
   * On a leader, returns the response for a follower at `position`. Returns undefined while there is nothing new, or
   * while the follower has newer metadata than this node.
   */
  pendingResponse(from: NodeId, brokerEpoch: BrokerEpoch, position: FetchPosition): FetchResult | undefined {
    const { role } = this.#state
    if (role.kind === 'leader') return responseFor(this.#state, role, from, brokerEpoch, position)
    return position.leaderEpoch < role.leaderEpoch ? { kind: 'refused', error: 'FENCED_LEADER_EPOCH' } : undefined
  }

  /**
   * On a follower, returns the position for the next fetch. Returns undefined in other roles and while fetching is
   * paused.
   */
  fetchPosition(): FetchPosition | undefined {
    const { role } = this.#state
    return role.kind === 'follower' ? fetchPosition(this.#state, role) : undefined
  }

  /** On a follower, applies the leader's response to a fetch. */
  applyResponse(response: FetchResponse): readonly Effect[] {
    const state = this.#enter()
    const effects: Effect[] = []
    if (state.role.kind === 'follower') applyResponse(state, state.role, response, effects)
    return checked(state, effects)
  }

  /** Reports that a `truncate` or `reset` effect has been applied to the log. */
  truncated(): readonly Effect[] {
    const state = this.#state
    assert(state.truncating !== undefined, 'no truncation is pending')
    const effects: Effect[] = []
    logTruncated(state, effects)
    return checked(state, effects)
  }

  /**
   * On a leader, returns the ISR change to request, if any. It stays the same until new metadata or a rejection
   * arrives.
   */
  isrProposal(): IsrProposal | undefined {
    const { role } = this.#state
    return role.kind === 'leader' ? isrProposal(role) : undefined
  }

  /**
   * On a leader, reports that the controller has rejected a proposal. An accepted proposal arrives as metadata instead.
   */
  isrRefused(proposal: IsrProposal, now: Millis): readonly Effect[] {
    const state = this.#enter()
    const effects: Effect[] = []
    if (state.role.kind === 'leader') isrRefused(state, state.role, proposal, now, effects)
    return checked(state, effects)
  }

  /** Throws AssertionError if an invariant is violated. */
  invariants(): void {
    checked(this.#state, [])
  }

  #enter(): State {
    assert(this.#state.truncating === undefined, 'the log has to be truncated first')
    return this.#state
  }
}

function isRegistered({ self, cluster: { ownBrokerEpoch, brokers } }: State): boolean {
  return ownBrokerEpoch >= 0 && brokers.get(self)?.brokerEpoch === ownBrokerEpoch
}

function roleIn(state: State, { leader, replicas }: Assignment): Role['kind'] {
  const { self } = state
  if (state.isAhead || !isRegistered(state)) return 'idle'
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
