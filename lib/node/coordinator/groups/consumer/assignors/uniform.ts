/**
 * The `uniform` assignor. If all subscriptions are equal, the members' partition counts differ by at most one.
 * Otherwise, they differ by as little as the subscriptions allow. The assignor is sticky: a member keeps its partitions
 * unless another member has too few.
 */
import type { TopicId } from '../../../../../common/ids.ts'
import { addTo } from '../../../../../common/lists.ts'
import { type PartitionSet, partitionSetOf } from '../../reconciliation/partition-set.ts'
import {
  type AssignorMember,
  type AssignorInput,
  type Assignor,
  sortMembers,
  isHomogeneous,
  topicsOf,
  type MemberShare,
} from './assignor.ts'
import { balance } from './balance.ts'

/** Spreads partitions evenly over the members, moving as few as possible. */
export const assignUniformly: Assignor = (input: AssignorInput) => {
  const members = sortMembers(input.members)
  const topics = topicsOf(members)
  const shares = members.map((member): MemberShare => ({ member, size: 0, byTopic: new Map() }))
  const taken = keepTargets(input, shares)
  if (isHomogeneous(members)) assignQuotas(input, topics, shares, taken)
  else {
    assignToSubscribers(input, topics, shares, taken)
    balance(shares)
  }
  return new Map(
    shares.map(({ member, byTopic }): [string, PartitionSet] => [member.memberId, partitionSetOf(byTopic)]),
  )
}

/** For each topic, an array with a 1 at the index of each assigned partition. */
type Taken = Map<TopicId, Uint8Array>

/** Keeps all previous partitions that are still valid. If two members claim one, the first keeps it. */
function keepTargets(input: AssignorInput, shares: readonly MemberShare[]): Taken {
  const taken: Taken = new Map()
  for (const share of shares) {
    for (const { topicId, partitions } of share.member.target) {
      if (!share.member.topics.has(topicId)) continue
      const count = input.partitionCount(topicId)
      let ofTopic = taken.get(topicId)
      if (!ofTopic) taken.set(topicId, (ofTopic = new Uint8Array(count)))
      const kept: number[] = []
      for (const partition of partitions) {
        if (partition >= count || ofTopic[partition] === 1) continue
        ofTopic[partition] = 1
        kept.push(partition)
      }
      if (kept.length > 0) share.byTopic.set(topicId, kept)
      share.size += kept.length
    }
  }
  return taken
}

/**
 * Assigns partitions when all subscriptions are equal. The remainder goes to the members that already have the most.
 */
function assignQuotas(
  input: AssignorInput,
  topics: readonly TopicId[],
  shares: readonly MemberShare[],
  taken: Taken,
): void {
  if (shares.length === 0) return
  const total = topics.reduce((sum, topicId) => sum + input.partitionCount(topicId), 0)
  const quota = Math.floor(total / shares.length)
  let extra = total % shares.length
  const quotas = new Map<AssignorMember, number>()
  const byNeed = [...shares].sort((a, b) => b.size - a.size) // stable: earlier members win ties for the remainder
  for (const share of byNeed) {
    const memberQuota = quota + (extra > 0 ? 1 : 0)
    if (extra > 0) extra--
    quotas.set(share.member, memberQuota)
    releasePartitions(share, share.size - memberQuota, taken)
  }
  const belowQuota = shares.filter((share) => share.size < (quotas.get(share.member) ?? 0))
  let next = 0
  for (const topicId of topics) {
    for (const partition of unassignedPartitions(input, topicId, taken)) {
      const index = next % belowQuota.length
      const share = belowQuota[index]
      if (!share) return
      add(share, topicId, partition)
      if (share.size < (quotas.get(share.member) ?? 0)) next = index + 1
      else {
        belowQuota.splice(index, 1)
        next = index
      }
    }
  }
}

/** Takes `count` partitions from a member, starting with its largest topics, so that it keeps part of each topic. */
function releasePartitions(share: MemberShare, count: number, taken: Taken): void {
  let left = Math.max(0, count)
  let longest = 0
  for (const partitions of share.byTopic.values()) longest = Math.max(longest, partitions.length)
  for (let length = longest; left > 0 && length > 0; length--) {
    for (const [topicId, partitions] of share.byTopic) {
      if (left === 0) return
      if (partitions.length < length) continue
      const partition = partitions.pop()
      if (partition === undefined) continue
      const ofTopic = taken.get(topicId)
      if (ofTopic) ofTopic[partition] = 0
      share.size--
      left--
    }
  }
}

/**
 * Assigns each free partition to the subscriber with the fewest partitions, for groups with differing subscriptions.
 * Topics with few subscribers come first, because they have the fewest options.
 */
function assignToSubscribers(
  input: AssignorInput,
  topics: readonly TopicId[],
  shares: readonly MemberShare[],
  taken: Taken,
): void {
  const subscribers = new Map(
    topics.map((topicId) => [topicId, shares.filter((share) => share.member.topics.has(topicId))]),
  )
  const ordered = [...topics].sort((a, b) => (subscribers.get(a)?.length ?? 0) - (subscribers.get(b)?.length ?? 0))
  for (const topicId of ordered) {
    const takers = subscribers.get(topicId) ?? []
    for (const partition of unassignedPartitions(input, topicId, taken)) {
      let least = takers[0]
      for (const share of takers) if (least && share.size < least.size) least = share
      if (least) add(least, topicId, partition)
    }
  }
}

function unassignedPartitions(input: AssignorInput, topicId: TopicId, taken: Taken): readonly number[] {
  const ofTopic = taken.get(topicId)
  const count = input.partitionCount(topicId)
  const unassigned: number[] = []
  for (let partition = 0; partition < count; partition++) if (ofTopic?.[partition] !== 1) unassigned.push(partition)
  return unassigned
}

function add(share: MemberShare, topicId: TopicId, partition: number): void {
  addTo(share.byTopic, topicId, partition)
  share.size++
}
