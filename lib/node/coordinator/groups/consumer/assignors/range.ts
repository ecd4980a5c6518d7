/**
 * The `range` assignor. Each member gets consecutive partitions of each topic, and the first members get one extra if
 * the partitions do not divide evenly. Topics with the same partition count and subscribers are co-partitioned, as
 * joins require. This assignor is not sticky.
 */
import type { TopicId } from '../../../../../common/ids.ts'
import { partitionSetOf } from '../../reconciliation/partition-set.ts'
import { type AssignorInput, type Assignor, sortMembers, isHomogeneous, topicsOf } from './assignor.ts'

/** Assigns each subscriber a contiguous range of every topic's partitions. */
export const assignByRange: Assignor = (input: AssignorInput) => {
  const members = sortMembers(input.members)
  const isSame = isHomogeneous(members)
  const shares = new Map(members.map((member) => [member.memberId, new Map<TopicId, number[]>()]))
  for (const topicId of topicsOf(members)) {
    const subscribers = isSame ? members : members.filter((member) => member.topics.has(topicId))
    const count = input.partitionCount(topicId)
    const [perMember, extra] = [Math.floor(count / subscribers.length), count % subscribers.length]
    let next = 0
    for (const [index, { memberId }] of subscribers.entries()) {
      const size = perMember + (index < extra ? 1 : 0)
      if (size === 0) break // the remaining members get nothing either
      const first = next
      shares.get(memberId)?.set(
        topicId,
        Array.from({ length: size }, (_, offset) => first + offset),
      )
      next += size
    }
  }
  return new Map([...shares].map(([memberId, share]) => [memberId, partitionSetOf(share)]))
}
