/**
 * Balances preferred leaders over brokers, first within each topic and then in total. It only reorders replica lists,
 * which copies no data.
 */
import type { Draft, Load, Placement } from './placement.ts'

/** Reorders replicas until the preferred leaders cannot be spread more evenly. */
export function balanceLeaders(placement: Placement, drafts: readonly Draft[]): void {
  for (const topic of new Set(drafts.map((draft) => draft.topic))) while (shiftLeadership(placement, topic));
  while (shiftLeadership(placement, undefined));
}

/** One change of a preferred leader, and the change before it in a chain. */
interface Handover {
  readonly draft: Draft
  readonly to: Load
  readonly previous: Handover | undefined
}

/**
 * Moves one preferred leadership from a broker to another that leads at least two fewer partitions of `topic` (or in
 * total, if `topic` is undefined). Returns false if that is not possible.
 */
function shiftLeadership(placement: Placement, topic: string | undefined): boolean {
  const count = ({ led }: Load): number => led.of(topic).size
  const fewest = Math.min(...placement.loads.map(count))
  for (const from of placement.loads.toSorted((a, b) => count(b) - count(a) || a.id - b.id)) {
    if (count(from) - fewest < 2) break
    let handover = findChain(placement, from, topic)
    if (handover === undefined) continue
    for (; handover !== undefined; handover = handover.previous) placement.makePreferred(handover.draft, handover.to.id)
    return true
  }
  return false
}

/**
 * Searches breadth-first for a chain of handovers that ends at a broker with at least two fewer leaderships than
 * `start`. A chain is needed if the two brokers have no suitable partition in common.
 */
function findChain(placement: Placement, start: Load, topic: string | undefined): Handover | undefined {
  const reached = new Map<Load, Handover | undefined>([[start, undefined]])
  for (const [from, previous] of reached) {
    for (const draft of from.led.of(topic)) {
      for (const to of draft.replicas.map((id) => placement.load(id))) {
        const unbalancesTopic = topic === undefined && from.led.of(draft.topic).size <= to.led.of(draft.topic).size
        if (reached.has(to) || unbalancesTopic) continue
        const handover = { draft, to, previous }
        if (start.led.of(topic).size - to.led.of(topic).size >= 2) return handover
        reached.set(to, handover)
      }
    }
  }
  return undefined
}
