/** Computes the target assignment of a consumer group. */
import type { TopicId } from '../../../../common/ids.ts'
import type { ConsumerMember } from '../records.ts'
import type { GroupSettings } from '../shard-types.ts'
import type { Operation } from '../operation.ts'
import { isAssignmentDue, storeTargets } from '../reconciliation/epochs.ts'
import type { AssignorMember, Assignor } from './assignors/assignor.ts'
import { assignByRange } from './assignors/range.ts'
import { assignUniformly } from './assignors/uniform.ts'
import type { ConsumerGroup } from './group.ts'

const assignors: ReadonlyMap<string, Assignor> = new Map([
  ['uniform', assignUniformly],
  ['range', assignByRange],
])

/** Returns the supported assignors in group.consumer.assignors. The first one is the default. */
export function supportedAssignors(settings: GroupSettings): readonly string[] {
  return settings.consumerAssignors.filter((name) => assignors.has(name))
}

/** The assignor that most members prefer, or the default. */
export function assignorOf(group: ConsumerGroup, settings: GroupSettings): string {
  return group.preferredAssignor ?? supportedAssignors(settings)[0] ?? 'uniform'
}

/** Whether group.consumer.assignment.interval.ms has passed since the last target assignment. */
export function canAssignNow(op: Operation, group: ConsumerGroup): boolean {
  return isAssignmentDue(op, group, op.settingsOf(group.groupId).consumerAssignmentIntervalMs)
}

/** Computes a new target assignment if the group epoch is newer, and stores what has changed. */
export function maybeUpdateTarget(op: Operation, group: ConsumerGroup): void {
  if (group.epoch <= group.targetEpoch || group.isEmpty || !canAssignNow(op, group)) return
  const { groupId } = group
  const assign = assignors.get(assignorOf(group, op.settingsOf(groupId))) ?? assignUniformly
  const targets = assign({ members: membersForAssignor(op, group), partitionCount: partitionCounts(op) })
  storeTargets(op, group, targets)
}

function membersForAssignor(op: Operation, group: ConsumerGroup): readonly AssignorMember[] {
  // Members with the same subscription share one set of topic ids.
  const cache = new Map<string | null, Map<readonly string[], ReadonlySet<TopicId>>>()
  const topicIds = (member: ConsumerMember): ReadonlySet<TopicId> => {
    const { subscribedTopicRegex: regex, subscribedTopicNames: names } = member
    const ofRegex = cache.get(regex) ?? new Map<readonly string[], ReadonlySet<TopicId>>()
    cache.set(regex, ofRegex)
    const cached = ofRegex.get(names)
    if (cached) return cached
    const ids = new Set<TopicId>()
    for (const name of group.topicsOf(member)) {
      const topicId = op.topics.topicId(name)
      if (topicId !== undefined && op.topics.partitionCount(name) !== undefined) ids.add(topicId)
    }
    ofRegex.set(names, ids)
    return ids
  }
  return Array.from(group.members, ([memberId, member]) => ({
    memberId,
    instanceId: member.instanceId,
    topics: topicIds(member),
    target: group.targetOf(memberId),
  }))
}

/** Returns a function that looks up the partition count of a topic id, which is 0 for a deleted topic. */
export function partitionCounts(op: Operation): (topicId: TopicId) => number {
  return (topicId) => {
    const name = op.topics.topicName(topicId)
    return name === undefined ? 0 : (op.topics.partitionCount(name) ?? 0)
  }
}
