/**
 * Balances replicas over brokers. The goals, in order of priority, are: the replicas fit on the disks; the replicas of
 * a partition are in different racks; every broker has an equal share of each topic; the brokers store equal numbers of
 * bytes; and they have equal numbers of replicas. Each step improves one goal and worsens no goal with a higher
 * priority, so balancing terminates, and balancing its result again changes nothing.
 */
import { compareRanks, type Draft, excess, type Load, type Placement } from './placement.ts'

/** Two brokers are balanced by size if they differ by at most this fraction, or by at most `negligibleSize` units. */
const sizeTolerance = 0.1
const negligibleSize = 16
/** An exchange must narrow the size difference by at least this fraction of the data that it copies. */
const minGainPerCopy = 0.1
/** One step moves an eighth of a broker's surplus replicas. Moving one at a time would take quadratic time. */
const stepDivisor = 8

/** Moves replicas until no goal can be improved. */
export function balanceReplicas(placement: Placement, drafts: readonly Draft[]): void {
  const topics = [...new Set(drafts.map(({ topic }) => topic))]
  for (let hasChanged = true; hasChanged;) {
    hasChanged = false
    for (const load of placement.loads) if (relieveDisk(placement, load)) hasChanged = true
    for (const draft of drafts) if (spreadOverRacks(placement, draft)) hasChanged = true
    for (const topic of topics) while (evenOutTopic(placement, topic)) hasChanged = true
    while (somePair(placement, ({ size }) => size, evenOutSizes)) hasChanged = true
    while (somePair(placement, ({ hosted }) => hosted.all.size, evenOutCounts)) hasChanged = true
  }
}

/** Applies `improve` to pairs of a more and a less loaded broker, the most unequal first, until it returns true. */
function somePair(
  placement: Placement,
  measure: (load: Load) => number,
  improve: (placement: Placement, from: Load, to: Load) => boolean,
): boolean {
  const descending = placement.loads.toSorted(
    (a, b) => measure(b) - measure(a) || b.size - a.size || b.hosted.all.size - a.hosted.all.size || a.id - b.id,
  )
  const ascending = descending.toReversed()
  return descending.some((from) => ascending.some((to) => measure(from) > measure(to) && improve(placement, from, to)))
}

const hasRoom = (load: Load, addedSize: number): boolean => excess(load, addedSize) === 0

/** Moves the largest replicas off a disk that is too full, but never into fewer racks. */
function relieveDisk(placement: Placement, from: Load): boolean {
  if (hasRoom(from, 0)) return false
  const sizeBefore = from.size
  for (const draft of [...from.hosted.all].sort((a, b) => b.size - a.size)) {
    if (draft.size === 0 || hasRoom(from, 0)) break
    if (draft.replicas.length === placement.loads.length) continue
    const to = placement.bestNewBroker(draft, from.id)
    if (hasRoom(to, draft.size) && keepsRacks(placement, draft, from, to)) placement.move(draft, from.id, to.id)
  }
  return from.size !== sizeBefore
}

function keepsRacks(placement: Placement, draft: Draft, from: Load, to: Load): boolean {
  return placement.rackMates(draft, to.id, from.id) <= placement.rackMates(draft, from.id)
}

function spreadOverRacks(placement: Placement, draft: Draft): boolean {
  const { replicas } = draft
  for (const id of replicas.slice(1).reverse()) {
    if (placement.rackMates(draft, id) === 0 || replicas.length === placement.loads.length) continue
    const candidate = placement.bestNewBroker(draft, id)
    if (placement.rackMates(draft, candidate.id, id) === 0 && hasRoom(candidate, draft.size))
      placement.move(draft, id, candidate.id)
  }
  return draft.replicas !== replicas
}

/** Returns the partitions whose replica can move between the brokers without ending up in fewer racks. */
function movable(placement: Placement, from: Load, to: Load, topic?: string): Draft[] {
  return [...from.hosted.of(topic)].filter(
    (draft) => !draft.replicas.includes(to.id) && keepsRacks(placement, draft, from, to),
  )
}

/**
 * Ranks a move by its cost. A replica that is already being moved needs no additional copy, and moving a follower needs
 * no leader election. Brokers that have few partitions in common are preferred, so that each leader gets many followers
 * to choose its successors from.
 */
function moveCost(draft: Draft, from: Load, to: Load): readonly number[] {
  const shared = Math.max(0, ...draft.replicas.map((id) => (id === from.id ? 0 : (to.shared.get(id) ?? 0))))
  return [draft.before.includes(from.id) ? 1 : 0, shared, draft.replicas[0] === from.id ? 1 : 0]
}

/** Returns how many more replicas of the topic `from` has than `to`. */
function surplus(topic: string, from: Load, to: Load): number {
  return from.hosted.of(topic).size - to.hosted.of(topic).size
}

/** Returns the distance of a replica count from the average, rounded down, but at least one. */
function deviation(count: number, placement: Placement, topic: string | undefined): number {
  const total = placement.loads.reduce((sum, { hosted }) => sum + hosted.of(topic).size, 0)
  return Math.max(1, Math.floor(Math.abs(count - total / placement.loads.length)))
}

/** Returns how many replicas to move between two brokers in one step, so that neither of them passes the average. */
function stepSize(placement: Placement, from: Load, to: Load, topic?: string): number {
  const [more, fewer] = [from.hosted.of(topic).size, to.hosted.of(topic).size]
  // Small steps let the brokers take turns, so that each of them gets partitions from all the others.
  const step = Math.ceil(Math.min(deviation(more, placement, topic), deviation(fewer, placement, topic)) / stepDivisor)
  return Math.min(step, Math.floor((more - fewer) / 2))
}

function evenOutTopic(placement: Placement, topic: string): boolean {
  return somePair(
    placement,
    ({ hosted }) => hosted.of(topic).size,
    (_, from, to) => {
      if (surplus(topic, from, to) < 2) return false
      const drafts = movable(placement, from, to, topic)
        .filter(({ size }) => hasRoom(to, size))
        .sort((a, b) => compareRanks(moveCost(a, from, to), moveCost(b, from, to)))
        .slice(0, stepSize(placement, from, to, topic))
      for (const draft of drafts) if (hasRoom(to, draft.size)) placement.move(draft, from.id, to.id)
      return drafts.length > 0
    },
  )
}

/** Moves large replicas to the emptier broker, where necessary in exchange for smaller ones. */
function evenOutSizes(placement: Placement, from: Load, to: Load): boolean {
  const isBalanced = (): boolean => from.size - to.size <= Math.max(negligibleSize, sizeTolerance * from.size)
  if (isBalanced()) return false
  const sizeBefore = from.size
  const returnable = new Set(movable(placement, to, from))
  for (const draft of movable(placement, from, to).sort((a, b) => b.size - a.size)) {
    if (draft.size === 0 || isBalanced()) break
    const exchange = bestExchange(draft, returnable, from, to)
    if (exchange === undefined) continue
    placement.move(draft, from.id, to.id)
    if (exchange.returned === undefined) continue
    placement.move(exchange.returned, to.id, from.id)
    returnable.delete(exchange.returned)
  }
  return from.size !== sizeBefore
}

/**
 * Selects the replica to move back in exchange for `draft`, if any, that leaves the smallest size difference and keeps
 * both topics balanced. Returns undefined if no exchange improves the balance enough for the data that it copies.
 */
function bestExchange(
  draft: Draft,
  returnable: ReadonlySet<Draft>,
  from: Load,
  to: Load,
): { readonly returned: Draft | undefined } | undefined {
  const gap = from.size - to.size
  const mayLeaveTopic = surplus(draft.topic, from, to) > 0
  // If the replica is at most half of the size difference, move it without taking another replica in exchange.
  if (mayLeaveTopic && 2 * draft.size <= gap && hasRoom(to, draft.size)) return { returned: undefined }
  let best: { readonly returned: Draft | undefined; readonly gain: number } | undefined
  for (const returned of mayLeaveTopic ? [undefined, ...returnable] : to.hosted.of(draft.topic)) {
    const returnedSize = returned?.size ?? 0
    const gain = gap - Math.abs(gap - 2 * (draft.size - returnedSize))
    if (gain <= (best?.gain ?? 0) || gain < minGainPerCopy * (draft.size + returnedSize)) continue
    if (!hasRoom(to, draft.size - returnedSize)) continue
    const isAllowed =
      returned === undefined ||
      (returnable.has(returned) && (returned.topic === draft.topic || surplus(returned.topic, to, from) > 0))
    if (isAllowed) best = { returned, gain }
  }
  return best
}

function evenOutCounts(placement: Placement, from: Load, to: Load): boolean {
  const wanted = stepSize(placement, from, to)
  if (wanted === 0) return false
  const isAllowed = ({ topic, size }: Draft): boolean =>
    surplus(topic, from, to) > 0 && (size === 0 || size <= from.size - to.size) && hasRoom(to, size)
  const candidates = movable(placement, from, to)
    .filter(isAllowed)
    .sort((a, b) => a.size - b.size || compareRanks(moveCost(a, from, to), moveCost(b, from, to)))
  let moved = 0
  for (const draft of candidates) {
    if (moved === wanted) break
    if (!isAllowed(draft)) continue
    placement.move(draft, from.id, to.id)
    moved++
  }
  return moved > 0
}
