/**
 * Moves one member towards its target assignment (KIP-848). `assigned` is the member's current assignment:
 *
 *   kept    = assigned ∩ target
 *   revoked = assigned − target          given up first; nothing is added until the member no longer owns any of it
 *   added   = (target − kept) ∩ free     free: owned by no other member
 *
 * The member then has kept ∪ added. A partition is never in `assigned` or `pendingRevocation` of two members at once:
 * it is added only while it is free, and becomes free only after its owner has confirmed the revocation.
 */
import type { TopicId } from '../../../../common/ids.ts'
import { unreachable } from '../../../../common/assert.ts'
import type { CurrentAssignment } from '../records.ts'
import {
  difference,
  filterPartitions,
  intersection,
  intersects,
  noPartitions,
  type PartitionSet,
  union,
} from './partition-set.ts'

/** The input for reconciling one member. */
export interface ReconcileInput {
  readonly current: CurrentAssignment
  /** The target assignment, without topics from which the member has since unsubscribed. */
  readonly target: PartitionSet
  readonly targetEpoch: number
  /** If true, unsubscribed topics are revoked immediately, without waiting for the next target assignment. */
  readonly hasNewSubscription: boolean
  /** The partitions that the member reports owning. If undefined, it must be assumed to still own all of them. */
  readonly owned: PartitionSet | undefined
  /** Whether no other member owns a partition. */
  readonly isFree: (topicId: TopicId, partition: number) => boolean
}

/** Computes the member's next assignment. Returns `current` itself if nothing changes. */
export function reconcile(input: ReconcileInput): CurrentAssignment {
  const { current, targetEpoch, hasNewSubscription } = input
  switch (current.state) {
    case 'stable':
      return current.memberEpoch === targetEpoch && !hasNewSubscription
        ? current
        : nextAssignment(input, current.memberEpoch)
    case 'unrevokedPartitions':
      if (stillOwns(input.owned, current.pendingRevocation)) return hasNewSubscription ? revokeMore(input) : current
      // The revocation bumps the member epoch, which fences late offset commits for the revoked partitions.
      // Unsubscribed topics may be revoked before there is a new target epoch.
      return nextAssignment(input, Math.min(current.memberEpoch + 1, targetEpoch))
    case 'unreleasedPartitions':
      return nextAssignment(input, current.memberEpoch)
    default:
      return unreachable(current.state)
  }
}

function revokeMore({ current, target }: ReconcileInput): CurrentAssignment {
  const { assigned, pendingRevocation } = current
  return {
    ...current,
    assigned: intersection(assigned, target),
    pendingRevocation: union(pendingRevocation, difference(assigned, target)),
  }
}

function nextAssignment(
  { current, target, targetEpoch, owned, isFree }: ReconcileInput,
  memberEpoch: number,
): CurrentAssignment {
  const kept = intersection(current.assigned, target)
  const revoked = difference(current.assigned, target)
  if (revoked.length > 0 && stillOwns(owned, revoked)) {
    return withPreviousEpoch(current, {
      memberEpoch,
      state: 'unrevokedPartitions',
      assigned: kept,
      pendingRevocation: revoked,
    })
  }
  const missing = difference(target, kept)
  const added = filterPartitions(missing, isFree)
  const isComplete = difference(missing, added).length === 0
  return withPreviousEpoch(current, {
    memberEpoch: targetEpoch,
    state: isComplete ? 'stable' : 'unreleasedPartitions',
    assigned: union(kept, added),
    pendingRevocation: noPartitions,
  })
}

function stillOwns(owned: PartitionSet | undefined, partitions: PartitionSet): boolean {
  return owned === undefined || intersects(owned, partitions)
}

function withPreviousEpoch(
  current: CurrentAssignment,
  next: Omit<CurrentAssignment, 'previousMemberEpoch'>,
): CurrentAssignment {
  const previousMemberEpoch =
    next.memberEpoch === current.memberEpoch ? current.previousMemberEpoch : current.memberEpoch
  return { ...next, previousMemberEpoch }
}
