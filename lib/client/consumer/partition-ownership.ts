/**
 * Decides whether a group member may commit an offset in a transaction.
 *
 * The coordinator checks only the member's id and epoch, not which partitions the member owns (KIP-447). That is enough
 * for clients that rejoin only inside `poll`. This client rejoins in the background, so the application may still be
 * working on records from an earlier assignment when the member has a valid epoch again.
 */
import type { Offset } from '../../common/ids.ts'
import type { Membership, NewOffset } from '../admin/group-offsets.ts'
import { ResponseError } from '../errors.ts'
import { type NamedPartition, partitionKey } from '../topic-partition.ts'

let logicalClock = 0

/** Returns the next value of a logical clock that orders rebalances and transactions within this process. */
export function logicalTime(): number {
  return ++logicalClock
}

/** One uninterrupted period during which the member owns a partition. */
export interface OwnershipPeriod extends NamedPartition {
  /** The records that were delivered in this period are in the range from `from` to `to` (exclusive). */
  from: Offset
  to: Offset
  /** The highest offset that a transaction has committed in this period, or -1. */
  committed: Offset
  /** The membership with which the revocation began. The period lasts until `onRevoked` has returned. */
  revokedAs: Membership | undefined
  /** The logical time at which the period ended, or undefined while it lasts. */
  endedAt: number | undefined
  /** The logical time at which an earlier period last ended with uncommitted records, or undefined if none did. */
  readonly interruptedAt: number | undefined
}

/** An offset that a transaction is about to commit. */
export interface OffsetClaim extends NewOffset {
  /** The period in which the records were delivered, if it is known. */
  readonly period: OwnershipPeriod | undefined
}

/** The latest ownership period of each partition that was ever assigned to a member. */
export class PartitionOwnership {
  readonly #groupId: string
  readonly #periods = new Map<string, OwnershipPeriod>()
  /**
   * The most recently used period. It saves a lookup per record, because consecutive records usually come from the same
   * partition.
   */
  #lastUsed: OwnershipPeriod | undefined

  constructor(groupId: string) {
    this.#groupId = groupId
  }

  /** Begins a new period for each partition. */
  assigned(partitions: readonly NamedPartition[]): void {
    this.#lastUsed = undefined
    for (const { topic, partition } of partitions) {
      const previous = this.#periodOf({ topic, partition })
      const interruptedAt =
        previous !== undefined && previous.to > previous.committed ? previous.endedAt : previous?.interruptedAt
      const empty = { from: Infinity, to: -1, committed: -1, revokedAs: undefined, endedAt: undefined }
      this.#periods.set(partitionKey({ topic, partition }), { topic, partition, ...empty, interruptedAt })
    }
  }

  /**
   * Runs the application's `onRevoked` callback, which may still commit a transaction, and then gives up the
   * partitions.
   */
  async revoke(
    partitions: readonly NamedPartition[],
    membership: Membership | undefined,
    onRevoked: () => void | Promise<void>,
  ): Promise<void> {
    const periods = partitions.flatMap((partition) => this.#periodOf(partition) ?? [])
    for (const period of periods) period.revokedAs = membership
    try {
      await onRevoked()
    } finally {
      for (const period of periods) period.endedAt ??= logicalTime()
    }
  }

  /** Ends the periods immediately, because other members may already own the partitions. */
  lost(partitions: readonly NamedPartition[]): void {
    for (const partition of partitions) {
      const period = this.#periodOf(partition)
      if (period !== undefined) period.endedAt ??= logicalTime()
    }
  }

  /** Records that the application has received the records from `from` up to `to`, and returns their period. */
  delivered(partition: NamedPartition, from: Offset, to: Offset): OwnershipPeriod | undefined {
    const last = this.#lastUsed
    const isSame = last?.partition === partition.partition && last.topic === partition.topic
    const period = (this.#lastUsed = isSame ? last : this.#periodOf(partition))
    if (period === undefined) return undefined
    period.from = Math.min(period.from, from)
    period.to = Math.max(period.to, to)
    return period
  }

  /**
   * Throws ResponseError unless a transaction that began at the logical time `begunAt` may commit these offsets.
   * Returns a function to call once the transaction has been committed.
   */
  authorize(claims: readonly OffsetClaim[], begunAt: number, membership: Membership): () => void {
    const owned = claims.flatMap((claim) => {
      const period = this.#periodOf(claim)
      // As in Kafka, a member may commit offsets of partitions that it has never consumed.
      if (period === undefined) return []
      if (!mayCommit(period, claim, begunAt, membership)) throw this.#notOwned(claim)
      return [{ period, offset: claim.offset }]
    })
    return () => {
      for (const { period, offset } of owned) period.committed = Math.max(period.committed, offset)
    }
  }

  #periodOf(partition: NamedPartition): OwnershipPeriod | undefined {
    return this.#periods.get(partitionKey(partition))
  }

  #notOwned({ topic, partition, offset }: NewOffset): ResponseError {
    return new ResponseError(
      'UNKNOWN_MEMBER_ID',
      '',
      `Offset ${offset} of partition ${partition} of "${topic}" cannot be committed: group "${this.#groupId}" has revoked the partition from this consumer since the records were read. Abort the transaction; the partition's current owner will read the records again.`,
    )
  }
}

function mayCommit(period: OwnershipPeriod, claim: OffsetClaim, begunAt: number, membership: Membership): boolean {
  const { from, to, revokedAs, endedAt, interruptedAt } = period
  if (endedAt !== undefined || (claim.period !== undefined && claim.period !== period)) return false
  // A member that has rejoined during `onRevoked` no longer owns the partition.
  if (revokedAs !== undefined && (revokedAs.memberId !== membership.memberId || revokedAs.epoch !== membership.epoch))
    return false
  if (interruptedAt === undefined) return true
  // Uncommitted records are delivered again after a rebalance, so an older transaction could contain them twice.
  return interruptedAt < begunAt && from < claim.offset && claim.offset <= to
}
