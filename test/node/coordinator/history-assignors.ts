/** The balanced, sticky assignor that classic group leaders use in random histories. */
import type { Subscription } from '../../../lib/protocol/consumer-protocol.ts'
import type { Place } from './history-member.ts'

/**
 * Eager members revoke all partitions before they rejoin. Cooperative members (KIP-429) revoke only those that move.
 */
export type Assignor = 'eager' | 'cooperative'

/** Returns the partitions of each member. Members with invalid metadata get none. */
export function assign(
  assignor: Assignor,
  members: ReadonlyMap<string, Subscription | undefined>,
  partitionsOf: (topic: string) => number,
): ReadonlyMap<string, readonly Place[]> {
  const topics = new Set([...members.values()].flatMap((subscription) => subscription?.topics ?? []))
  const places = [...topics]
    .sort()
    .flatMap((topic) =>
      Array.from({ length: partitionsOf(topic) }, (_, partition) => ({ topic, place: `${topic}/${partition}` })),
    )
  const owners = ownersOf(members)
  const plan = new Map(Array.from(members.keys(), (memberId): [string, Place[]] => [memberId, []]))
  const isFor = (memberId: string, topic: string): boolean => members.get(memberId)?.topics.includes(topic) === true
  for (const { topic, place } of places) {
    const owner = owners.get(place)
    if (owner !== undefined && isFor(owner, topic)) plan.get(owner)?.push(place)
  }
  for (const { topic, place } of places) {
    const owner = owners.get(place)
    if (owner === undefined || !isFor(owner, topic)) least(plan, (memberId) => isFor(memberId, topic))?.push(place)
  }
  // Balance only if all subscriptions are equal, because the simple loop in `balance` might otherwise not terminate.
  if (new Set(Array.from(members.values(), (subscription) => subscription?.topics.join())).size === 1) balance(plan)
  if (assignor === 'eager') return plan
  return new Map(
    Array.from(plan, ([memberId, own]) => [
      memberId,
      own.filter((place) => (owners.get(place) ?? memberId) === memberId),
    ]),
  )
}

/** Returns the owners that the members report. If several claim a partition, the newest generation wins. */
function ownersOf(members: ReadonlyMap<string, Subscription | undefined>): ReadonlyMap<Place, string> {
  const owners = new Map<Place, string>()
  const generations = new Map<Place, number>()
  for (const [memberId, subscription] of members) {
    for (const { topic, partitions } of subscription?.ownedPartitions ?? []) {
      for (const partition of partitions) {
        const place = `${topic}/${partition}`
        const generation = subscription?.generationId ?? -1
        if (generation <= (generations.get(place) ?? -2)) continue
        owners.set(place, memberId)
        generations.set(place, generation)
      }
    }
  }
  return owners
}

function least(plan: ReadonlyMap<string, Place[]>, isPossible: (memberId: string) => boolean): Place[] | undefined {
  let candidate: Place[] | undefined
  for (const [memberId, own] of plan)
    if (isPossible(memberId) && own.length < (candidate?.length ?? Infinity)) candidate = own
  return candidate
}

function balance(plan: ReadonlyMap<string, Place[]>): void {
  for (let moved = true; moved;) {
    moved = false
    for (const own of plan.values()) {
      for (const place of [...own]) {
        const to = least(plan, () => true)
        if (!to || to.length + 1 >= own.length) continue
        own.splice(own.indexOf(place), 1)
        to.push(place)
        moved = true
      }
    }
  }
}
