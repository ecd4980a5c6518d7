/**
 * Relieves a successor that would inherit too many partitions, if reordering the followers was not enough. That happens
 * if most partitions of a leader have the same replicas. The leader then passes some of them on, and receives other
 * partitions with other followers. The handovers form a cycle, so every broker keeps its number of leaderships.
 */
import { successorLimit } from '../../common/successor-share.ts'
import { type Draft, type Load, lowest, type Placement } from './placement.ts'

/** A new preferred leader and successor for a partition, and the handover before it in a cycle. */
interface Handover {
  readonly draft: Draft
  readonly to: Load
  readonly successor: number
  readonly previous: Handover | undefined
}

/** Changes preferred leaders until no cycle relieves an overloaded successor. Returns whether anything has changed. */
export function rotateLeaders(placement: Placement): boolean {
  let hasChanged = false
  for (const leader of placement.loads) {
    const candidates = placement.loads.filter(
      (load) => load !== leader && (load.rack === null || load.rack !== leader.rack),
    )
    const limit = successorLimit(leader.led.all.size, candidates.length)
    const isOverloaded = (): boolean => [...leader.successors.values()].some((count) => count > limit)
    if (!isOverloaded()) continue
    // A cycle within one topic is the only kind that is possible if every broker leads equally many of its partitions.
    for (const topic of [...new Set([...leader.led.all].map((draft) => draft.topic)), undefined])
      while (isOverloaded()) {
        let handover = findCycle(placement, leader, limit, topic)
        if (handover === undefined) break
        for (; handover !== undefined; handover = handover.previous) {
          const { draft, to, successor } = handover
          placement.assign(draft, [
            to.id,
            successor,
            ...draft.replicas.filter((id) => id !== to.id && id !== successor),
          ])
        }
        hasChanged = true
      }
  }
  return hasChanged
}

const successions = ({ successors }: Load, id: number | undefined): number => successors.get(id ?? -1) ?? 0

/**
 * Searches breadth-first for a cycle that starts with a partition of an overloaded successor. The first handover makes
 * the successors more even, and no other one makes them less even, which guarantees that the rotation terminates.
 */
function findCycle(placement: Placement, start: Load, limit: number, topic: string | undefined): Handover | undefined {
  const reached = new Map<Load, Handover | undefined>([[start, undefined]])
  for (const [from, previous] of reached)
    for (const draft of from.led.of(topic)) {
      const before = successions(from, draft.replicas[1])
      if (from === start && before <= limit) continue
      for (const id of draft.replicas.slice(1)) {
        const to = placement.load(id)
        if (to !== start && reached.has(to)) continue
        if (topic === undefined && from.led.of(draft.topic).size <= to.led.of(draft.topic).size) continue
        const followers = draft.replicas.filter((other) => other !== id)
        const successor = lowest(followers, (other) => [successions(to, other)])
        if (before - successions(to, successor) < (from === start ? 2 : 1)) continue
        const handover = { draft, to, successor, previous }
        if (to === start) return handover
        reached.set(to, handover)
      }
    }
  return undefined
}
