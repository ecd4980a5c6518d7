/** Types and functions shared by the server-side assignors (KIP-848). */
import { byCodeUnits } from '../../../../../common/lists.ts'
import type { TopicId } from '../../../../../common/ids.ts'
import type { PartitionSet } from '../../reconciliation/partition-set.ts'

/** The assignor's view of a member. */
export interface AssignorMember {
  readonly memberId: string
  readonly instanceId: string | null
  /** Subscribed topics that exist. */
  readonly topics: ReadonlySet<TopicId>
  /** The member's previous target assignment, which may include deleted topics and partitions. */
  readonly target: PartitionSet
}

/** The input of an assignor. */
export interface AssignorInput {
  readonly members: readonly AssignorMember[]
  /** Returns the partition count of an existing topic. */
  partitionCount(topicId: TopicId): number
}

/**
 * Assigns each partition of a subscribed topic to exactly one of its subscribers. The result includes every member and
 * depends only on the input, not on the order of members.
 */
export type Assignor = (input: AssignorInput) => ReadonlyMap<string, PartitionSet>

/**
 * Sorts static members by instance id, so that a restarted member keeps its position, followed by dynamic members by
 * member id.
 */
export function sortMembers(members: readonly AssignorMember[]): readonly AssignorMember[] {
  return [...members].sort((a, b) => {
    if (a.instanceId !== null && b.instanceId !== null) return byCodeUnits(a.instanceId, b.instanceId)
    if (a.instanceId !== null || b.instanceId !== null) return a.instanceId === null ? 1 : -1
    return byCodeUnits(a.memberId, b.memberId)
  })
}

/** Returns all subscribed topics in ascending order. */
export function topicsOf(members: readonly AssignorMember[]): readonly TopicId[] {
  const topics = new Set<TopicId>()
  // Most members share the same set object.
  for (const set of new Set(members.map((member) => member.topics))) for (const topicId of set) topics.add(topicId)
  return [...topics].sort(byCodeUnits)
}

/** Whether all members subscribe to the same topics. */
export function isHomogeneous(members: readonly AssignorMember[]): boolean {
  const [first, ...others] = members
  if (!first) return true
  return others.every(
    (member) =>
      member.topics === first.topics ||
      (member.topics.size === first.topics.size && [...member.topics].every((topicId) => first.topics.has(topicId))),
  )
}

/** The partitions that a member has been given so far, while an assignment is being computed. */
export interface MemberShare {
  readonly member: AssignorMember
  /** The total number of partitions across all topics. */
  size: number
  readonly byTopic: Map<TopicId, number[]>
}
