/**
 * Balances an assignment whose members have different subscriptions. It looks for a chain of members in which each can
 * pass one partition to the next, and in which the first has at least two more partitions than the last. When no such
 * chain exists, the assignment is as balanced as possible.
 */
import type { TopicId } from '../../../../../common/ids.ts'
import { addTo } from '../../../../../common/lists.ts'
import type { MemberShare } from './assignor.ts'

/**
 * Bounds the work, so that a large group with unusual subscriptions ends up less balanced instead of blocking the
 * broker.
 */
const maxVisits = 2_000_000

/** Moves partitions along chains of members until no such chain remains. */
export function balance(shares: readonly MemberShare[]): void {
  const subscribers = new Map<TopicId, MemberShare[]>()
  for (const share of shares) for (const topicId of share.member.topics) addTo(subscribers, topicId, share)
  // Start with the member that has the most partitions. If it has no chain, every member that it can reach has at most
  // one partition fewer, and these members can pass partitions only among themselves. No chain from a member with fewer
  // partitions can end at one of these members, so they are all settled.
  const settled = new Set<MemberShare>()
  for (let visits = 0; visits < maxVisits;) {
    const from = largest(shares, settled)
    if (!from) return
    const { chain, reached, visited } = findChain(from, subscribers, settled)
    visits += visited
    if (chain) for (const { giver, taker, topicId } of chain) pass(giver, taker, topicId)
    else for (const share of reached) settled.add(share)
  }
}

function largest(shares: readonly MemberShare[], settled: ReadonlySet<MemberShare>): MemberShare | undefined {
  let best: MemberShare | undefined
  for (const share of shares) if (!settled.has(share) && (!best || share.size > best.size)) best = share
  return best
}

interface Link {
  readonly giver: MemberShare
  readonly taker: MemberShare
  readonly topicId: TopicId
}

interface Search {
  /** The links of the chain, from its end to its start. */
  readonly chain: readonly Link[] | undefined
  /** All members that can be reached from the start. */
  readonly reached: Iterable<MemberShare>
  readonly visited: number
}

/** Finds the shortest chain to a member with at least two fewer partitions, skipping settled members. */
function findChain(
  from: MemberShare,
  subscribers: ReadonlyMap<TopicId, readonly MemberShare[]>,
  settled: ReadonlySet<MemberShare>,
): Search {
  const reachedBy = new Map<MemberShare, Link | undefined>([[from, undefined]])
  const seenTopics = new Set<TopicId>()
  let visited = 1
  for (const giver of reachedBy.keys()) {
    // The map grows during the iteration, which makes this a breadth-first search.
    for (const [topicId, partitions] of giver.byTopic) {
      if (partitions.length === 0 || seenTopics.has(topicId)) continue
      seenTopics.add(topicId)
      for (const taker of subscribers.get(topicId) ?? []) {
        visited++
        if (reachedBy.has(taker) || settled.has(taker)) continue
        reachedBy.set(taker, { giver, taker, topicId })
        if (taker.size <= from.size - 2) return { chain: trace(reachedBy, taker), reached: [], visited }
      }
    }
  }
  return { chain: undefined, reached: reachedBy.keys(), visited }
}

function trace(reachedBy: ReadonlyMap<MemberShare, Link | undefined>, end: MemberShare): readonly Link[] {
  const links: Link[] = []
  for (let link = reachedBy.get(end); link; link = reachedBy.get(link.giver)) links.push(link)
  return links
}

function pass(giver: MemberShare, taker: MemberShare, topicId: TopicId): void {
  const partition = giver.byTopic.get(topicId)?.pop()
  if (partition === undefined) return
  addTo(taker.byTopic, topicId, partition)
  giver.size--
  taker.size++
}
