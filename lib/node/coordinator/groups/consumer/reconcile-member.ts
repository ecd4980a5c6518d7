/** Reconciles a member with its group on each heartbeat. */
import { assert } from '../../../../common/assert.ts'
import { markReached } from '../../../../common/mark.ts'
import type { CurrentAssignment } from '../records.ts'
import type { Operation } from '../operation.ts'
import { maybeBumpEpoch, reportFinishedRebalance } from './group-epoch.ts'
import type { ConsumerGroup } from './group.ts'
import { cancelTimer } from './member-timers.ts'
import { difference, isSameSet, type PartitionSet } from './partition-set.ts'
import { reconcile } from './reconcile.ts'
import { refreshRegexes } from './regexes.ts'
import { startRevocationTimeout } from './remove-members.ts'
import { maybeUpdateTarget } from './target.ts'

/**
 * Bumps the group epoch and updates the target assignment if needed, and then moves the member towards its target.
 * `hasNewSubscription` is also true for new members. `owned` is the set of partitions that the member reports owning.
 */
export function reconcileMember(
  op: Operation,
  group: ConsumerGroup,
  memberId: string,
  hasNewSubscription: boolean,
  owned: PartitionSet | undefined,
): void {
  const hasNewTopics = refreshRegexes(op, group)
  maybeBumpEpoch(op, group, hasNewSubscription || hasNewTopics)
  maybeUpdateTarget(op, group)
  const current = group.currentOf(memberId)
  const next = reconcile({
    current,
    target: subscribedTarget(op, group, memberId),
    targetEpoch: group.targetEpoch,
    hasNewSubscription,
    owned,
    isFree: (topicId, partition) => group.isFreeFor(memberId, topicId, partition),
  })
  if (isSameAssignment(current, next)) return
  for (const { topicId, partitions } of difference(next.assigned, current.assigned))
    assert(
      partitions.every((partition) => group.isFreeFor(memberId, topicId, partition)),
      'a partition must be revoked from its owner before it is assigned to another member',
    )
  op.apply({ kind: 'currentAssignment', groupId: group.groupId, memberId, value: next })
  if (next.state === 'unrevokedPartitions') markReached('a member must revoke partitions')
  if (next.state === 'unrevokedPartitions') startRevocationTimeout(op, group, memberId)
  else cancelTimer(op, group, memberId, 'revocation')
  reportFinishedRebalance(op, group)
}

/** Returns the member's target without unsubscribed topics, because the target may be older than the subscription. */
function subscribedTarget({ topics }: Operation, group: ConsumerGroup, memberId: string): PartitionSet {
  const target = group.targetOf(memberId)
  const member = group.members.get(memberId)
  if (member === undefined || target.length === 0 || group.epoch === group.targetEpoch) return target
  const subscribed = group.topicsOf(member)
  return target.filter(({ topicId }) => subscribed.has(topics.topicName(topicId) ?? ''))
}

function isSameAssignment(a: CurrentAssignment, b: CurrentAssignment): boolean {
  return (
    a === b ||
    (a.memberEpoch === b.memberEpoch &&
      a.previousMemberEpoch === b.previousMemberEpoch &&
      a.state === b.state &&
      isSameSet(a.assigned, b.assigned) &&
      isSameSet(a.pendingRevocation, b.pendingRevocation))
  )
}
