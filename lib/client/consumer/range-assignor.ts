/**
 * Kafka's range assignor, for classic groups: each subscriber of a topic gets a range of consecutive partitions. If
 * they cannot be divided evenly, the first subscribers get one extra partition.
 */
import type { NamedPartitions } from '../../common/ids.ts'

/** A member and its subscription. */
export interface Subscriber {
  readonly memberId: string
  readonly instanceId: string | null
  readonly topics: readonly string[]
}

/** Computes the assignment in a classic group. All members must support an assignor with the same name. */
export interface GroupAssignor {
  readonly name: string
  /** Returns partitions by member id. */
  readonly assign: (
    members: readonly Subscriber[],
    partitionCounts: ReadonlyMap<string, number>,
  ) => ReadonlyMap<string, readonly NamedPartitions[]>
}

/**
 * Returns partitions by member id. Topics without a partition count are skipped.
 */
export function assignRanges(
  members: readonly Subscriber[],
  partitionCounts: ReadonlyMap<string, number>,
): ReadonlyMap<string, readonly NamedPartitions[]> {
  const assigned = new Map<string, NamedPartitions[]>(members.map(({ memberId }) => [memberId, []]))
  const ordered = [...members].sort(byInstance)
  for (const [topic, count] of [...partitionCounts].sort(([a], [b]) => (a < b ? -1 : 1))) {
    const subscribers = ordered.filter(({ topics }) => topics.includes(topic))
    let next = 0
    subscribers.forEach(({ memberId }, rank) => {
      const size = Math.floor(count / subscribers.length) + (rank < count % subscribers.length ? 1 : 0)
      if (size > 0)
        assigned.get(memberId)?.push({ topic, partitions: Array.from({ length: size }, (_, index) => next + index) })
      next += size
    })
  }
  return assigned
}

/** Sorts static members first, by instance id, so that a restarted member gets the same partitions. */
export function byInstance(a: Subscriber, b: Subscriber): number {
  if ((a.instanceId === null) !== (b.instanceId === null)) return a.instanceId === null ? 1 : -1
  const [first, second] =
    a.instanceId === null || b.instanceId === null ? [a.memberId, b.memberId] : [a.instanceId, b.instanceId]
  return first < second ? -1 : first > second ? 1 : 0
}

/** The default assignor for classic groups. */
export const rangeAssignor: GroupAssignor = { name: 'range', assign: assignRanges }
