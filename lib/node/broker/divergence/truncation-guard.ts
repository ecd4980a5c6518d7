/** Blocks a truncation that would remove records that the replica's leader should have. */
import type { LeaderEpoch, NodeId, Offset, TopicPartition } from '../../../common/ids.ts'
import { type Conflict, conflictOf, nextEpochStart } from '../../replication/conflict.ts'
import { comparableEpoch } from '../../replication/divergence.ts'
import type { FetchPosition, FetchResult } from '../../replication/fetch-messages.ts'
import type { Assignment, Role } from '../../replication/state.ts'
import type { PartitionLog } from '../../../../storage/types.ts'
import { generationOf } from '../../../common/generations.ts'

/** The replica that is guarded. */
export interface GuardedReplica {
  readonly topicPartition: TopicPartition
  readonly topicName: string
  readonly log: PartitionLog
  readonly role: Role
  readonly highWatermark: Offset
}

/** A log conflict with the leader of a given epoch. */
export interface LeaderConflict extends Conflict {
  readonly leader: NodeId
  readonly leaderEpoch: LeaderEpoch
  /** See `FollowerLog.isOtherHistory`. */
  readonly isOtherHistory: boolean
}

/** `truncate`: the records may be removed. `refetch`: the follower keeps them, and fetches from the leader again. */
export type Resolution = 'truncate' | 'refetch'

/** Resolves conflicts. The promise never rejects. */
export type ResolveConflict = (replica: GuardedReplica, conflict: LeaderConflict) => Promise<Resolution>

/** The truncation guard of one replica. */
export class TruncationGuard {
  /** Whether `cleanup.policy` includes compact. */
  isCompacted: boolean
  /** See `FollowerLog.isOtherHistory`. It is reset when the log agrees with the leader's, or when the replica leads. */
  #isOtherHistory = false
  readonly #replica: GuardedReplica
  /**
   * True once this replica has shared an ISR with another replica since the process started, which proves that its log
   * was complete.
   */
  #isVerified = false
  #assignment: Assignment | undefined
  #isResolving = false
  #allowed: Pick<LeaderConflict, 'leaderEpoch' | 'from'> | undefined

  constructor(replica: GuardedReplica, isCompacted: boolean) {
    this.isCompacted = isCompacted
    this.#replica = replica
  }

  /** Whether a conflict is being resolved, during which the replica must not fetch. */
  get isResolving(): boolean {
    return this.#isResolving
  }

  /** Records a new assignment. Call this after the replica has applied it. */
  assigned(self: NodeId, assignment: Assignment): void {
    const { isr } = assignment
    this.#assignment = assignment
    if (this.#replica.role.kind === 'leader') this.#isOtherHistory = false
    this.#isVerified ||= this.#replica.role.kind !== 'idle' && isr.length > 1 && isr.includes(self)
  }

  /** Leader: adds the state of this log to a response that asks a follower to remove records. */
  describe(result: FetchResult | undefined, position: FetchPosition): FetchResult | undefined {
    if (result?.kind !== 'diverging' && result?.kind !== 'outOfRange') return result
    const { log, role, highWatermark } = this.#replica
    // Until a lost range is repaired, its epochs are unknown, and the follower's records there may be the only copy.
    const isInHole = (offset: Offset): boolean =>
      log.isDamaged &&
      offset < log.logEndOffset &&
      log.corruptRanges.some(({ from, to }) => from <= offset && offset < to)
    if (result.kind === 'diverging' && isInHole(result.endOffset)) return undefined
    const comparable = comparableEpoch(log, position)
    const leader = {
      partitionEpoch: this.#assignment?.partitionEpoch ?? -1,
      logStartOffset: log.logStartOffset,
      highWatermark,
      nextEpochStart: nextEpochStart(log, comparable),
      isOtherHistory: comparable !== position.lastFetchedEpoch,
      unverifiedEnd: role.kind === 'leader' && !this.#isVerified ? role.epochStartOffset : -1,
    }
    return { ...result, leader }
  }

  /** Follower: returns the conflict that the leader's current response causes, unless it has been resolved. */
  conflictIn(result: FetchResult): LeaderConflict | undefined {
    if (result.kind === 'records') this.#isOtherHistory = false
    if (result.kind !== 'diverging' && result.kind !== 'outOfRange') return undefined
    const { log, role, highWatermark } = this.#replica
    if (role.kind !== 'follower') return undefined
    const isOtherHistory = (this.#isOtherHistory ||= result.leader?.isOtherHistory === true)
    const isEarlierGeneration = generationOf(log.epochs.latest ?? -1) < generationOf(role.leaderEpoch)
    const conflict = conflictOf(
      { log, highWatermark, isCompacted: this.isCompacted, isOtherHistory, isEarlierGeneration },
      result,
    )
    const { leader, leaderEpoch } = role
    if (conflict === undefined) return undefined
    const isAllowed = this.#allowed?.leaderEpoch === leaderEpoch && this.#allowed.from <= conflict.from
    return isAllowed ? undefined : { ...conflict, leader, leaderEpoch, isOtherHistory }
  }

  /** Resolves a conflict. The promise resolves when the replica may fetch again. */
  async resolve(conflict: LeaderConflict, resolve: ResolveConflict): Promise<Resolution> {
    this.#isResolving = true
    const resolution = await resolve(this.#replica, conflict)
    if (resolution === 'truncate') this.#allowed = conflict
    this.#isResolving = false
    return resolution
  }
}
