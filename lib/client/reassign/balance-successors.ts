/**
 * Spreads the successors of each preferred leader over the brokers. The successor of a partition is its second replica,
 * which takes over when the leader fails. Only the order of the followers changes, which copies no data.
 */
import type { Draft, Placement } from './placement.ts'

/** The partitions of one preferred leader, by successor. Every follower of these partitions has an entry. */
type Successions = ReadonlyMap<number, Set<Draft>>

/** One change of a successor, and the change before it in a chain. */
interface Change {
  readonly draft: Draft
  readonly from: number
  readonly to: number
  readonly previous: Change | undefined
}

/** Reorders followers until the successors of no leader can be spread more evenly. */
export function balanceSuccessors(placement: Placement): void {
  for (const { id: leader, led } of placement.loads) {
    const drafts = [...led.all]
    const successions: Successions = new Map(
      drafts.flatMap(({ replicas }) => replicas.slice(1)).map((id) => [id, new Set<Draft>()]),
    )
    for (const draft of drafts) successions.get(draft.replicas[1] ?? leader)?.add(draft)
    for (let chain = nextChain(successions); chain !== undefined; chain = nextChain(successions))
      for (let change: Change | undefined = chain; change !== undefined; change = change.previous) {
        const { draft, from, to } = change
        successions.get(from)?.delete(draft)
        successions.get(to)?.add(draft)
        placement.assign(draft, [leader, to, ...draft.replicas.slice(1).filter((id) => id !== to)])
      }
  }
}

/** Returns a chain of changes that takes a partition from one successor and gives one to a less loaded successor. */
function nextChain(successions: Successions): Change | undefined {
  const sizes = [...successions].map(([id, { size }]) => ({ id, size })).sort((a, b) => b.size - a.size || a.id - b.id)
  const fewest = sizes.at(-1)?.size ?? 0
  for (const { id, size } of sizes) {
    if (size - fewest < 2) break
    const chain = findChain(successions, id, size - 2)
    if (chain !== undefined) return chain
  }
  return undefined
}

/** Searches breadth-first for a chain of changes from `start` to a broker with at most `maxSize` successions. */
function findChain(successions: Successions, start: number, maxSize: number): Change | undefined {
  const reached = new Map<number, Change | undefined>([[start, undefined]])
  for (const [from, previous] of reached)
    for (const draft of successions.get(from) ?? [])
      for (const to of draft.replicas.slice(2)) {
        if (reached.has(to)) continue
        const change = { draft, from, to, previous }
        if ((successions.get(to)?.size ?? 0) <= maxSize) return change
        reached.set(to, change)
      }
  return undefined
}
