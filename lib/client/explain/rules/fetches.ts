/** Attributes the fetches that Samsa's nodes have recorded to the members of a group. */
import type { Timestamp } from '../../../common/ids.ts'
import type { FetchPosition } from '../client-activity.ts'
import { formatClient } from '../finding.ts'
import type { Assigned, Case } from './rule.ts'

/** The fetches of a partition's owner. */
export interface OwnerFetches {
  /** The time of the owner's latest fetch, from any partition. */
  readonly lastAt: Timestamp
  /** The owner's position in the partition, or undefined if it has never fetched the partition. */
  readonly position: FetchPosition | undefined
}

/**
 * Returns the fetches of a partition's owner. A Fetch request names no group, only a client id, so the result is
 * undefined if several connections with the owner's client id and host have fetched the partition.
 */
export function fetchOf({ clients }: Case, { owner, partition }: Assigned): OwnerFetches | undefined {
  if (clients === null || owner === undefined) return undefined
  const isOwned = ({ topic, partition: index }: FetchPosition): boolean =>
    owner.assignment.some((assigned) => assigned.topic === topic && assigned.partitions.includes(index))
  const isThis = (position: FetchPosition): boolean =>
    position.topic === partition.topic && position.partition === partition.partition
  const own = clients.fetches.filter(
    (fetch) => formatClient(fetch) === formatClient(owner) && fetch.positions.some(isOwned),
  )
  const positions = own.flatMap((fetch) => fetch.positions.filter(isThis))
  if (own.length === 0 || positions.length > 1) return undefined
  return { lastAt: Math.max(...own.map(({ at }) => at)), position: positions[0] }
}
