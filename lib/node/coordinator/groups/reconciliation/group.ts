/**
 * The state that consumer groups (KIP-848) and streams groups (KIP-1071) have in common. Durable state changes only
 * when a record is replayed. Timers and work in progress are lost when the coordinator fails.
 *
 * The *group epoch* increases whenever partitions have to be reassigned. The *target epoch* is the group epoch for
 * which the target assignment was computed. Each *member epoch* follows the target epoch: a member first revokes
 * partitions (`unrevokedPartitions`), and then waits for partitions that other members still own
 * (`unreleasedPartitions`).
 */
import type { ErrorName } from '../../../../common/errors.ts'
import type { Millis, Timestamp, TopicId } from '../../../../common/ids.ts'
import type { Timer } from '../../timers.ts'
import type { CommittedPartition, Committer, ExpiryBase } from '../group.ts'
import type { ConsumerMember, CoordinatorRecord, CurrentAssignment, TargetAssignmentRecord } from '../records.ts'
import { PartitionOwners } from './partition-owners.ts'
import { noPartitions, type PartitionSet, partitionSet, union } from './partition-set.ts'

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

const beforeAnyEpoch: CurrentAssignment = {
  memberEpoch: 0,
  previousMemberEpoch: 0,
  state: 'stable',
  assigned: noPartitions,
  pendingRevocation: noPartitions,
}

/** The fields that the members of both types of groups have. */
export type ReconciledMember = Pick<ConsumerMember, 'instanceId' | 'rebalanceTimeoutMs'>

/** A group in which the coordinator computes a target assignment, and moves each member towards it. */
export abstract class ReconciledGroup<Member extends ReconciledMember = ReconciledMember> {
  abstract readonly kind: 'consumer' | 'streams'
  /** The kinds of the records whose values are the same for both types of groups. */
  abstract readonly recordKinds: {
    readonly group: 'consumerGroup' | 'streamsGroup'
    readonly targetEpoch: 'targetAssignment' | 'streamsTargetEpoch'
    readonly target: 'targetAssignmentMember' | 'streamsTarget'
    readonly current: 'currentAssignment' | 'streamsAssignment'
  }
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
  readonly #members = new Map<string, Member>()
  readonly #current = new Map<string, CurrentAssignment>()
  /** Members that have reached the target epoch. */
  #reconciledCount = 0
  readonly #targets = new Map<string, PartitionSet>()
  readonly #instances = new Map<string, string>()
  /** The owner of each partition. A member still owns a partition while it is revoking it. */
  readonly #owners = new PartitionOwners()

  constructor(groupId: string) {
    this.groupId = groupId
  }

  abstract memberRecord(memberId: string, value: Member | null): CoordinatorRecord

  /** Whether a member uses the classic protocol. */
  protected isClassic(_member: Member): boolean {
    return false
  }

  /** Returns the element of an assignment that entitles a member to commit an offset. */
  protected unitOf(offset: CommittedPartition): CommittedPartition {
    return offset
  }

  protected setMember(memberId: string, member: Member | null): void {
    const instanceId = this.#members.get(memberId)?.instanceId ?? null
    if (instanceId !== null && this.#instances.get(instanceId) === memberId) this.#instances.delete(instanceId)
    if (!member) return void this.#members.delete(memberId)
    this.#members.set(memberId, member)
    if (member.instanceId !== null) this.#instances.set(member.instanceId, memberId)
  }

  protected setTargetEpoch(value: TargetAssignmentRecord['value']): void {
    this.targetEpoch = value?.assignmentEpoch ?? 0
    this.targetTimestamp = value?.assignmentTimestamp ?? 0
    this.#reconciledCount = 0
    for (const current of this.#current.values()) this.#countReconciled(current, 1)
  }

  protected setTarget(memberId: string, partitions: PartitionSet | undefined): void {
    if (partitions) this.#targets.set(memberId, partitionSet(partitions))
    else this.#targets.delete(memberId)
  }

  #countReconciled({ state, memberEpoch }: CurrentAssignment, change: 1 | -1): void {
    if (state === 'stable' && memberEpoch === this.targetEpoch) this.#reconciledCount += change
  }

  protected setCurrent(memberId: string, next: CurrentAssignment | null): void {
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

  get members(): ReadonlyMap<string, Member> {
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

  get isEmpty(): boolean {
    return this.#members.size === 0
  }

  /** `startOffsetRetention` updates the timestamp of the target assignment when the last member leaves. */
  get expiryBase(): ExpiryBase {
    return this.isEmpty ? { kind: 'emptySince', timestamp: this.targetTimestamp } : { kind: 'commit' }
  }

  get stateName(): 'Empty' | 'NotReady' | 'Assigning' | 'Reconciling' | 'Stable' {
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
    if (!this.isClassic(member) && !isTransactional && apiVersion < firstVersionOfEpochs) return 'UNSUPPORTED_VERSION'
    const isEarlier = epoch < this.currentOf(memberId).memberEpoch
    if (isEarlier && offsets.every((offset) => this.#owners.isOwnerSince(memberId, epoch, this.unitOf(offset))))
      return 'NONE'
    return this.#checkEpoch(memberId, member, epoch)
  }

  checkFetch(memberId: string | null, memberEpoch: number): ErrorName {
    if (memberId === null && memberEpoch < 0) return 'NONE'
    const member = memberId === null ? undefined : this.#members.get(memberId)
    return memberId !== null && member ? this.#checkEpoch(memberId, member, memberEpoch) : 'UNKNOWN_MEMBER_ID'
  }

  #checkEpoch(memberId: string, member: Member, epoch: number): ErrorName {
    if (epoch === this.currentOf(memberId).memberEpoch) return 'NONE'
    return this.isClassic(member) ? 'ILLEGAL_GENERATION' : 'STALE_MEMBER_EPOCH'
  }

  checkOffsetDelete(): ErrorName {
    return 'NONE'
  }

  checkDelete(): ErrorName {
    return this.isEmpty ? 'NONE' : 'NON_EMPTY_GROUP'
  }

  /** Returns a member's tombstones, ordered so that a partial write never leaves an invalid member. */
  memberTombstones(memberId: string): readonly CoordinatorRecord[] {
    const { groupId, recordKinds } = this
    return [
      { kind: recordKinds.current, groupId, memberId, value: null },
      { kind: recordKinds.target, groupId, memberId, value: null },
      this.memberRecord(memberId, null),
    ]
  }

  /** Returns the tombstones of the whole group, given those that are specific to its type. */
  protected tombstonesWith(specific: readonly CoordinatorRecord[]): readonly CoordinatorRecord[] {
    const { groupId, recordKinds } = this
    const memberIds = new Set([...this.#members.keys(), ...this.#targets.keys(), ...this.#current.keys()])
    return [
      ...[...memberIds].flatMap((memberId) => this.memberTombstones(memberId)),
      ...specific,
      { kind: recordKinds.targetEpoch, groupId, value: null },
      { kind: recordKinds.group, groupId, value: null },
    ]
  }
}

/** Partitions that a member owns, including those it still has to revoke. */
export function heldPartitions(current: CurrentAssignment): PartitionSet {
  return union(current.assigned, current.pendingRevocation)
}
