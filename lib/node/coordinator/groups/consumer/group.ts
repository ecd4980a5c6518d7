/**
 * The state of a consumer group (KIP-848). Durable state changes only through `replay`. Timers and work in progress are
 * lost when the coordinator fails.
 *
 * The *group epoch* increases whenever partitions have to be reassigned. The *target epoch* is the group epoch for
 * which the target assignment was computed. Each *member epoch* follows the target epoch: a member first revokes
 * partitions (`unrevokedPartitions`), and then waits for partitions that other members still own
 * (`unreleasedPartitions`).
 */
import type { ErrorName } from '../../../../common/errors.ts'
import type { Millis, Timestamp, TopicId } from '../../../../common/ids.ts'
import type { Committer, ExpiryBase, GroupKind } from '../group.ts'
import type { ConsumerMember, ConsumerRegexRecord, CoordinatorRecord, CurrentAssignment } from '../records.ts'
import type { Timer } from '../../timers.ts'
import { PartitionOwners } from './partition-owners.ts'
import { type PartitionSet, partitionSet, noPartitions, union } from './partition-set.ts'
import type { ConsumerGroupRecord } from '../records.ts'
import { SharedLists } from './shared-lists.ts'

/** Member epoch of a heartbeat that leaves the group. */
export const leavingEpoch = -1
/** Member epoch of a static member that leaves temporarily: it keeps its partitions until its session expires. */
export const awayEpoch = -2

/** First version of OffsetCommit with STALE_MEMBER_EPOCH. */
const firstVersionOfEpochs = 9

/** The timers of one member. The member is removed when any of them expires. */
export interface MemberTimers {
  session?: Timer
  /** The timer that limits how long the member may take to revoke partitions. */
  revocation?: Timer
  /** `join` and `sync` limit how long a classic member may take to rejoin and to send SyncGroup. */
  join?: Timer
  sync?: Timer
}

/** The progress of matching a regular expression against all topics. */
export interface RegexProgress {
  /** The version of the topic list (`TopicsView.version`) that the regular expression is being matched against. */
  readonly version: number
  /** The topics that have matched so far. */
  readonly topics: readonly string[]
  /** Index of the next topic name to check; undefined when all are checked. */
  readonly next: number | undefined
}

/** The topics that a regular expression matches. */
export type ResolvedRegex = NonNullable<ConsumerRegexRecord['value']>

const beforeAnyEpoch: CurrentAssignment = {
  memberEpoch: 0,
  previousMemberEpoch: 0,
  state: 'stable',
  assigned: noPartitions,
  pendingRevocation: noPartitions,
}

/** A group that uses the consumer protocol, in which the coordinator assigns the partitions. */
export class ConsumerGroup implements GroupKind {
  readonly kind = 'consumer'
  readonly protocolTypeName = 'consumer'
  readonly groupId: string
  /** The group epoch, which is 0 before the first record. */
  epoch = 0
  /** Hash of the subscribed topics when the group epoch was last bumped. */
  metadataHash = 0n
  targetEpoch = 0
  targetTimestamp: Timestamp = 0
  /** Start of the rebalance that is in progress. */
  rebalanceStartedMs: Millis | undefined = undefined
  readonly timers = new Map<string, MemberTimers>()
  /**
   * The `TopicsView.version` at the last topic hash computation, and at the last refresh of all regular expressions.
   */
  hashedVersion: number | undefined = undefined
  resolvedVersion: number | undefined = undefined
  resolvedAtMs: Millis | undefined = undefined
  readonly resolving = new Map<string, RegexProgress>()
  /** Restricts regular expressions to the topics that the sender of the latest heartbeat may describe. */
  mayDescribe: ((topic: string) => boolean) | undefined = undefined
  /** The timer that continues the work in `resolving`. */
  resolveTimer: Timer | undefined = undefined
  readonly #members = new Map<string, ConsumerMember>()
  readonly #current = new Map<string, CurrentAssignment>()
  /** Members that have reached the target epoch. */
  #reconciledCount = 0
  readonly #targets = new Map<string, PartitionSet>()
  readonly #regexes = new Map<string, ResolvedRegex>()
  readonly #instances = new Map<string, string>()
  /** The owner of each partition. A member still owns a partition while it is revoking it. */
  readonly #owners = new PartitionOwners()
  readonly #lists = new SharedLists()
  #subscribed: ReadonlySet<string> | undefined = undefined

  constructor(groupId: string) {
    this.groupId = groupId
  }

  /** Applies a record of this group. */
  replay(record: ConsumerGroupRecord): void {
    switch (record.kind) {
      case 'consumerGroup':
        this.epoch = record.value?.epoch ?? 0
        this.metadataHash = record.value?.metadataHash ?? 0n
        return
      case 'consumerMember':
        return this.#replayMember(record.memberId, record.value)
      case 'targetAssignment':
        this.targetEpoch = record.value?.assignmentEpoch ?? 0
        this.targetTimestamp = record.value?.assignmentTimestamp ?? 0
        this.#reconciledCount = 0
        for (const current of this.#current.values()) this.#countReconciled(current, 1)
        return
      case 'targetAssignmentMember':
        if (record.value) this.#targets.set(record.memberId, partitionSet(record.value.partitions))
        else this.#targets.delete(record.memberId)
        return
      case 'currentAssignment':
        return this.#replayCurrent(record.memberId, record.value)
      case 'consumerRegex':
        if (record.value) this.#regexes.set(record.regex, record.value)
        else this.#regexes.delete(record.regex)
        this.#subscribed = undefined
    }
  }

  #replayMember(memberId: string, member: ConsumerMember | null): void {
    const previous = this.#members.get(memberId)
    if (previous && previous.instanceId !== null && this.#instances.get(previous.instanceId) === memberId)
      this.#instances.delete(previous.instanceId)
    this.#subscribed = undefined
    if (previous) this.#lists.release(previous.subscribedTopicNames)
    if (!member) {
      this.#members.delete(memberId)
      return
    }
    this.#members.set(memberId, { ...member, subscribedTopicNames: this.#lists.take(member.subscribedTopicNames) })
    if (member.instanceId !== null) this.#instances.set(member.instanceId, memberId)
  }

  #countReconciled({ state, memberEpoch }: CurrentAssignment, change: 1 | -1): void {
    if (state === 'stable' && memberEpoch === this.targetEpoch) this.#reconciledCount += change
  }

  #replayCurrent(memberId: string, next: CurrentAssignment | null): void {
    const previous = this.#current.get(memberId)
    if (previous) this.#countReconciled(previous, -1)
    if (next) this.#countReconciled(next, 1)
    const held = previous ? heldPartitions(previous) : noPartitions
    if (!next) {
      this.#current.delete(memberId)
      this.#owners.update(memberId, held, noPartitions, 0)
      return
    }
    const current = {
      ...next,
      assigned: partitionSet(next.assigned),
      pendingRevocation: partitionSet(next.pendingRevocation),
    }
    this.#current.set(memberId, current)
    this.#owners.update(memberId, held, heldPartitions(current), current.memberEpoch)
  }

  /** Members with equal subscriptions share one list of topic names. */
  get members(): ReadonlyMap<string, ConsumerMember> {
    return this.#members
  }

  /** Returns a member's current assignment. A member without a record has epoch 0 and no partitions. */
  currentOf(memberId: string): CurrentAssignment {
    return this.#current.get(memberId) ?? beforeAnyEpoch
  }

  targetOf(memberId: string): PartitionSet {
    return this.#targets.get(memberId) ?? noPartitions
  }

  /** Whether a member has a target assignment, even an empty one. */
  hasTarget(memberId: string): boolean {
    return this.#targets.has(memberId)
  }

  /** The id of the member with an instance id. */
  staticMemberId(instanceId: string): string | undefined {
    return this.#instances.get(instanceId)
  }

  /** Whether no other member owns a partition. */
  isFreeFor(memberId: string, topicId: TopicId, partition: number): boolean {
    return this.#owners.isFreeFor(memberId, topicId, partition)
  }

  /** Resolved regular expressions. */
  get regexes(): ReadonlyMap<string, ResolvedRegex> {
    return this.#regexes
  }

  /** Topic names that a member subscribes to, directly or by regular expression; they need not exist. */
  topicsOf(member: ConsumerMember): ReadonlySet<string> {
    const byRegex = member.subscribedTopicRegex === null ? undefined : this.#regexes.get(member.subscribedTopicRegex)
    return new Set(byRegex ? [...member.subscribedTopicNames, ...byRegex.topics] : member.subscribedTopicNames)
  }

  /** Topic names that any member subscribes to. */
  get subscribedTopics(): ReadonlySet<string> {
    if (this.#subscribed) return this.#subscribed
    const topics = new Set<string>()
    for (const list of this.#lists.values()) for (const name of list) topics.add(name)
    const regexes = new Set<string>()
    for (const { subscribedTopicRegex } of this.#members.values())
      if (subscribedTopicRegex !== null) regexes.add(subscribedTopicRegex)
    for (const regex of regexes) for (const name of this.#regexes.get(regex)?.topics ?? []) topics.add(name)
    this.#subscribed = topics
    return topics
  }

  /** The assignor that most members prefer, with ties broken by name. Undefined if no member has a preference. */
  get preferredAssignor(): string | undefined {
    const votes = new Map<string, number>()
    for (const { serverAssignor } of this.#members.values())
      if (serverAssignor !== null) votes.set(serverAssignor, (votes.get(serverAssignor) ?? 0) + 1)
    const [most] = [...votes].sort(([nameA, a], [nameB, b]) => b - a || (nameA < nameB ? -1 : 1))
    return most?.[0]
  }

  get isEmpty(): boolean {
    return this.#members.size === 0
  }

  /** `removeMembers` updates the timestamp of the target assignment when the last member leaves. */
  get expiryBase(): ExpiryBase {
    return this.isEmpty ? { kind: 'emptySince', timestamp: this.targetTimestamp } : { kind: 'commit' }
  }

  get stateName(): 'Empty' | 'Assigning' | 'Reconciling' | 'Stable' {
    if (this.isEmpty) return 'Empty'
    if (this.epoch > this.targetEpoch) return 'Assigning'
    return this.#reconciledCount < this.#members.size ? 'Reconciling' : 'Stable'
  }

  checkCommit(committer: Committer): ErrorName {
    const { memberId, generationIdOrMemberEpoch: epoch, apiVersion, isTransactional, offsets } = committer
    // Commits without a member are accepted from administrators while the group is empty, and from transactional
    // producers at any time.
    if (epoch < 0 && (this.isEmpty || (isTransactional && memberId === ''))) return 'NONE'
    const member = this.#members.get(memberId)
    if (!member) return 'UNKNOWN_MEMBER_ID'
    if (!member.classic && !isTransactional && apiVersion < firstVersionOfEpochs) return 'UNSUPPORTED_VERSION'
    const isEarlier = epoch < this.currentOf(memberId).memberEpoch
    if (isEarlier && offsets.every((offset) => this.#owners.isOwnerSince(memberId, epoch, offset))) return 'NONE'
    return this.#checkEpoch(memberId, member, epoch)
  }

  checkFetch(memberId: string | null, memberEpoch: number): ErrorName {
    if (memberId === null && memberEpoch < 0) return 'NONE'
    const member = memberId === null ? undefined : this.#members.get(memberId)
    return memberId !== null && member ? this.#checkEpoch(memberId, member, memberEpoch) : 'UNKNOWN_MEMBER_ID'
  }

  #checkEpoch(memberId: string, member: ConsumerMember, epoch: number): ErrorName {
    if (epoch === this.currentOf(memberId).memberEpoch) return 'NONE'
    return member.classic ? 'ILLEGAL_GENERATION' : 'STALE_MEMBER_EPOCH'
  }

  checkOffsetDelete(): ErrorName {
    return 'NONE'
  }

  checkDelete(): ErrorName {
    return this.isEmpty ? 'NONE' : 'NON_EMPTY_GROUP'
  }

  isSubscribedTo(topic: string): boolean {
    return this.subscribedTopics.has(topic)
  }

  tombstones(): readonly CoordinatorRecord[] {
    const { groupId } = this
    const memberIds = new Set([...this.#members.keys(), ...this.#targets.keys(), ...this.#current.keys()])
    return [
      ...Array.from(memberIds, (memberId) => memberTombstones(groupId, memberId)).flat(),
      ...Array.from(this.#regexes.keys(), (regex): CoordinatorRecord => ({
        kind: 'consumerRegex',
        groupId,
        regex,
        value: null,
      })),
      { kind: 'targetAssignment', groupId, value: null },
      { kind: 'consumerGroup', groupId, value: null },
    ]
  }
}

/** Partitions that a member owns, including those it still has to revoke. */
export function heldPartitions(current: CurrentAssignment): PartitionSet {
  return union(current.assigned, current.pendingRevocation)
}

/** Returns a member's tombstones, ordered so that a partial write never leaves an invalid member. */
export function memberTombstones(groupId: string, memberId: string): readonly ConsumerGroupRecord[] {
  return [
    { kind: 'currentAssignment', groupId, memberId, value: null },
    { kind: 'targetAssignmentMember', groupId, memberId, value: null },
    { kind: 'consumerMember', groupId, memberId, value: null },
  ]
}
