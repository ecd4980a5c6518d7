/** The `simple` assignor of share groups. */
import type { TopicId } from '../../../../common/ids.ts'
import { addTo } from '../../../../common/lists.ts'
import type { AssignorInput, AssignorMember } from '../consumer/assignors/assignor.ts'
import { type PartitionSet, partitionSetOf } from '../reconciliation/partition-set.ts'

/** A member, and the partitions that it has been given. */
interface Holder {
  readonly member: AssignorMember
  readonly byTopic: Map<TopicId, number[]>
  /** The number of partitions that the member holds in the pool that is being assigned. */
  load: number
}

/** The members that hold each partition of a pool, by topic and partition. */
type Holders = ReadonlyMap<TopicId, readonly Holder[][]>

/**
 * Gives every partition to `ceil(members / partitions)` of its subscribers, and about the same number of partitions to
 * every subscriber. Members keep their previous partitions where possible. Topics with the same subscribers form a
 * pool, and each pool is balanced separately.
 */
export function assignShares({ members, partitionCount }: AssignorInput): ReadonlyMap<string, PartitionSet> {
  const holders = members.map((member): Holder => ({ member, byTopic: new Map(), load: 0 }))
  const subscribers = new Map<TopicId, number[]>()
  for (const [index, { topics }] of members.entries()) for (const topicId of topics) addTo(subscribers, topicId, index)
  const pools = new Map<string, TopicId[]>()
  for (const [topicId, indexes] of subscribers) addTo(pools, indexes.join(), topicId)
  for (const topics of pools.values()) {
    const pool = new Map(
      topics.map((topicId) => [topicId, Array.from({ length: partitionCount(topicId) }, (): Holder[] => [])]),
    )
    assignPool(
      pool,
      holders.filter(({ member }) => topics.some((topicId) => member.topics.has(topicId))),
    )
  }
  return new Map(holders.map(({ member, byTopic }) => [member.memberId, partitionSetOf(byTopic)]))
}

function assignPool(pool: Holders, holders: readonly Holder[]): void {
  const partitionCount = [...pool.values()].reduce((sum, partitions) => sum + partitions.length, 0)
  const sharing = Math.ceil(holders.length / partitionCount)
  keepPrevious(pool, holders, sharing, partitionCount * sharing)
  for (const [topicId, partitions] of pool) {
    for (const [partition, current] of partitions.entries()) {
      while (current.length < sharing) {
        const candidates = holders.filter((holder) => !current.includes(holder))
        give(
          candidates.reduce((least, holder) => (holder.load < least.load ? holder : least)),
          topicId,
          partition,
          current,
        )
      }
    }
  }
}

/** Lets each member keep its previous partitions, up to its even share of the `slots` assignments of the pool. */
function keepPrevious(pool: Holders, holders: readonly Holder[], sharing: number, slots: number): void {
  const quota = Math.floor(slots / holders.length)
  let extraSlots = slots % holders.length
  for (const holder of holders) {
    holder.load = 0
    for (const { topicId, partitions } of holder.member.target) {
      for (const partition of partitions) {
        const current = pool.get(topicId)?.[partition]
        if (current === undefined || current.length >= sharing) continue
        if (holder.load > quota || (holder.load === quota && extraSlots-- <= 0)) continue
        give(holder, topicId, partition, current)
      }
    }
  }
}

function give(holder: Holder, topicId: TopicId, partition: number, current: Holder[]): void {
  current.push(holder)
  addTo(holder.byTopic, topicId, partition)
  holder.load++
}
