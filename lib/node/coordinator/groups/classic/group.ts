/**
 * The state of a classic group. The transitions are implemented in rebalance.ts:
 *
 *   Empty ──join──► PreparingRebalance ──all joined, or timeout──► CompletingRebalance ──leader syncs──► Stable
 *     ▲                   │  ▲                                              │                              │
 *     └──no member left───┘  └──────────a member joins, leaves, expires─────┴──────────────────────────────┘
 */
import { assert } from '../../../../common/assert.ts'
import type { ErrorName } from '../../../../common/errors.ts'
import type { Millis, Timestamp } from '../../../../common/ids.ts'
import type { Committer, ExpiryBase, GroupKind } from '../group.ts'
import type { CoordinatorRecord } from '../records.ts'
import type { Token } from '../../shard.ts'
import type { Timer } from '../../timers.ts'

/** Group states, as DescribeGroups reports them. Dead groups are not kept. */
export type ClassicState = 'Empty' | 'PreparingRebalance' | 'CompletingRebalance' | 'Stable'

/** A protocol (for consumers, an assignor) that a member supports. */
export interface MemberProtocol {
  readonly name: string
  readonly metadata: Buffer
}

/** A member of a classic group. */
export interface ClassicMember {
  readonly memberId: string
  readonly groupInstanceId: string | null
  readonly clientId: string
  readonly clientHost: string
  rebalanceTimeoutMs: Millis
  sessionTimeoutMs: Millis
  /**
   * The supported protocols in order of preference. After a load, only the selected one is known. Change it with
   * `ClassicGroup.update`.
   */
  protocols: readonly MemberProtocol[]
  assignment: Buffer
  /**
   * The pending JoinGroup of a member that has joined the next generation. Change it with `startAwaitingJoin` and
   * `stopAwaitingJoin`.
   */
  awaitingJoin: Token | undefined
  /** The member's pending SyncGroup, which waits for the leader's assignment. */
  awaitingSync: Token | undefined
  /** True until the member completes its first rebalance. A new member sends no heartbeats. */
  isNew: boolean
  session: Timer | undefined
}

/** The protocol type of consumers, whose metadata is a ConsumerProtocolSubscription. */
export const consumerProtocolType = 'consumer'

/** A classic group, or a simple group, which has only offsets. */
export class ClassicGroup implements GroupKind {
  readonly kind = 'classic'
  readonly groupId: string
  /** The members, in the order in which they joined. */
  readonly members = new Map<string, ClassicMember>()
  /** Member ids that were issued (KIP-394) but not used yet. */
  readonly pendingMembers = new Map<string, Timer>()
  /** Members that have joined the generation but have not sent SyncGroup. */
  readonly pendingSync = new Set<string>()
  generation = 0
  /** Start of the rebalance that is in progress. */
  rebalanceStartedMs: Millis | undefined = undefined
  protocolType: string | undefined = undefined
  /** The protocol selected for this generation. */
  protocolName: string | undefined = undefined
  leader: string | undefined = undefined
  /** Undefined if the subscriptions are unknown. */
  subscribedTopics: ReadonlySet<string> | undefined = undefined
  /** Whether a member has joined since the initial rebalance delay was last extended. */
  hasNewMember = false
  /** The timer that completes the join phase. */
  joinTimer: Timer | undefined = undefined
  /** Removes members that have not sent SyncGroup in time. */
  syncTimer: Timer | undefined = undefined
  readonly #instances = new Map<string, string>()
  /** How many members support each protocol. */
  readonly #supporters = new Map<string, number>()
  #awaitingJoinCount = 0
  #state: ClassicState = 'Empty'
  #previousState: ClassicState = 'Empty'
  #stateTimestamp: Timestamp | undefined = undefined

  constructor(groupId: string) {
    this.groupId = groupId
  }

  get state(): ClassicState {
    return this.#state
  }

  get previousState(): ClassicState {
    return this.#previousState
  }

  /** The wall-clock time of the last state change, or undefined if it is unknown. */
  get stateTimestamp(): Timestamp | undefined {
    return this.#stateTimestamp
  }

  get stateName(): string {
    return this.#state
  }

  get protocolTypeName(): string {
    return this.protocolType ?? ''
  }

  get isEmpty(): boolean {
    return this.members.size === 0 && this.pendingMembers.size === 0
  }

  transitionTo(state: ClassicState, wallMs: Timestamp | undefined): void {
    this.#previousState = this.#state
    this.#state = state
    this.#stateTimestamp = wallMs
  }

  /** The id of the member with an instance id. */
  staticMemberId(instanceId: string): string | undefined {
    return this.#instances.get(instanceId)
  }

  /** Adds a member. The first one sets the group's protocol type and becomes its leader. */
  add(member: ClassicMember, protocolType: string): void {
    if (member.groupInstanceId !== null) {
      assert(!this.#instances.has(member.groupInstanceId), `instance ${member.groupInstanceId} is already a member`)
      this.#instances.set(member.groupInstanceId, member.memberId)
    }
    if (this.members.size === 0) this.protocolType = protocolType
    this.leader ??= member.memberId
    this.members.set(member.memberId, member)
    this.#count(member, 1)
  }

  #count(member: ClassicMember, change: 1 | -1): void {
    if (member.awaitingJoin !== undefined) this.#awaitingJoinCount += change
    for (const name of new Set(member.protocols.map((protocol) => protocol.name))) {
      const count = (this.#supporters.get(name) ?? 0) + change
      if (count === 0) this.#supporters.delete(name)
      else this.#supporters.set(name, count)
    }
  }

  /** Replaces a member's protocols. */
  update(member: ClassicMember, protocols: readonly MemberProtocol[]): void {
    this.#count(member, -1)
    member.protocols = protocols
    this.#count(member, 1)
  }

  /** Records that a member has joined the next generation and is waiting for the other members. */
  startAwaitingJoin(member: ClassicMember, token: Token): void {
    if (member.awaitingJoin === undefined) this.#awaitingJoinCount++
    member.awaitingJoin = token
  }

  /** Clears and returns the member's pending JoinGroup, if there is one. */
  stopAwaitingJoin(member: ClassicMember): Token | undefined {
    const token = member.awaitingJoin
    if (token !== undefined) this.#awaitingJoinCount--
    member.awaitingJoin = undefined
    return token
  }

  /** The number of members that have joined the next generation. */
  get awaitingJoinCount(): number {
    return this.#awaitingJoinCount
  }

  isSupportedByAll(protocolName: string): boolean {
    return (this.#supporters.get(protocolName) ?? 0) === this.members.size
  }

  /** Removes a member. The caller cancels its session and pending requests. */
  remove(memberId: string): ClassicMember | undefined {
    const member = this.members.get(memberId)
    this.members.delete(memberId)
    if (member) this.#count(member, -1)
    this.pendingSync.delete(memberId)
    if (member && member.groupInstanceId !== null) this.#instances.delete(member.groupInstanceId)
    if (this.leader === memberId) this.leader = this.members.keys().next().value
    return member
  }

  /** Replaces a static member that has restarted. It keeps its role and assignment. */
  replaceStaticMember(old: ClassicMember, memberId: string): ClassicMember {
    const wasLeader = this.leader === old.memberId
    this.remove(old.memberId)
    const member: ClassicMember = {
      ...old,
      memberId,
      awaitingJoin: undefined,
      awaitingSync: undefined,
      session: undefined,
    }
    this.add(member, this.protocolTypeName)
    if (wasLeader) this.leader = memberId
    return member
  }

  /** The longest rebalance timeout of all members. */
  get rebalanceTimeoutMs(): Millis {
    let longest = 0
    for (const member of this.members.values()) longest = Math.max(longest, member.rebalanceTimeoutMs)
    return longest
  }

  /** Whether all members have joined the next generation, and no pending member is left. */
  get hasAllJoined(): boolean {
    return this.pendingMembers.size === 0 && this.#awaitingJoinCount === this.members.size
  }

  /** Validates a member's identity. Returns NONE, UNKNOWN_MEMBER_ID or FENCED_INSTANCE_ID. */
  checkMember(memberId: string, groupInstanceId: string | null): ErrorName {
    if (groupInstanceId !== null) {
      const current = this.#instances.get(groupInstanceId)
      if (current === undefined) return 'UNKNOWN_MEMBER_ID'
      if (current !== memberId) return 'FENCED_INSTANCE_ID'
    }
    return this.members.has(memberId) ? 'NONE' : 'UNKNOWN_MEMBER_ID'
  }

  checkCommit(committer: Committer): ErrorName {
    const { memberId, groupInstanceId, generationIdOrMemberEpoch: generation, isTransactional } = committer
    if (generation < 0 && this.#state === 'Empty') return 'NONE' // an administrator, or a consumer outside the group
    if (generation >= 0 || memberId !== '' || groupInstanceId !== null) {
      const error = this.checkMember(memberId, groupInstanceId)
      if (error !== 'NONE') return error
      if (generation !== this.generation) return 'ILLEGAL_GENERATION'
    } else if (!isTransactional) {
      return 'UNKNOWN_MEMBER_ID' // commits without a member need an empty group
    }
    // The member is in the generation but has no assignment yet. It must rejoin, and keeps its member id.
    return !isTransactional && this.#state === 'CompletingRebalance' ? 'REBALANCE_IN_PROGRESS' : 'NONE'
  }

  checkFetch(): ErrorName {
    return 'NONE'
  }

  checkOffsetDelete(): ErrorName {
    return this.#state === 'Empty' || this.protocolType === consumerProtocolType ? 'NONE' : 'NON_EMPTY_GROUP'
  }

  checkDelete(): ErrorName {
    return this.#state === 'Empty' ? 'NONE' : 'NON_EMPTY_GROUP'
  }

  isSubscribedTo(topic: string): boolean {
    return this.subscribedTopics?.has(topic) ?? this.protocolType === consumerProtocolType
  }

  get expiryBase(): ExpiryBase {
    if (this.protocolType === undefined) return { kind: 'commit' }
    if (this.#state === 'Empty')
      return this.#stateTimestamp === undefined
        ? { kind: 'commit' }
        : { kind: 'emptySince', timestamp: this.#stateTimestamp }
    const isKnown =
      this.#state === 'Stable' && this.subscribedTopics !== undefined && this.protocolType === consumerProtocolType
    return isKnown ? { kind: 'commit' } : { kind: 'never' }
  }

  tombstones(): readonly CoordinatorRecord[] {
    return [{ kind: 'groupMetadata', groupId: this.groupId, value: null }]
  }
}
