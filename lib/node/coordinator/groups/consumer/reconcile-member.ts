/** Reconciles a member with its group on each heartbeat. */
import type { TopicId } from '../../../../common/ids.ts'
import type { Operation } from '../operation.ts'
import { advanceMember } from '../reconciliation/members.ts'
import type { PartitionSet } from '../reconciliation/partition-set.ts'
import { maybeBumpEpoch } from './group-epoch.ts'
import type { ConsumerGroup } from './group.ts'
import { refreshRegexes } from './regexes.ts'
import { removeMembers } from './remove-members.ts'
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
  const isFree = (topicId: TopicId, partition: number): boolean => group.isFreeFor(memberId, topicId, partition)
  const input = { target: subscribedTarget(op, group, memberId), hasNewSubscription, owned, isFree }
  advanceMember(op, group, memberId, input, (later) => removeMembers(later, group, [memberId]))
}

/** Returns the member's target without unsubscribed topics, because the target may be older than the subscription. */
function subscribedTarget({ topics }: Operation, group: ConsumerGroup, memberId: string): PartitionSet {
  const target = group.targetOf(memberId)
  const member = group.members.get(memberId)
  if (member === undefined || target.length === 0 || group.epoch === group.targetEpoch) return target
  const subscribed = group.topicsOf(member)
  return target.filter(({ topicId }) => subscribed.has(topics.topicName(topicId) ?? ''))
}
