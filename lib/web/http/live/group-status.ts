/**
 * Rates each group from repeated readings of its lag. The messages state only what was observed. Finding the underlying
 * cause takes up to a minute per group, and is left to `explainGroup`.
 */
import { type GroupLag, type PartitionLag, totalLag } from '../../../client/admin/lag.ts'
import { formatPartitions } from '../../../client/explain/finding.ts'
import { partitionKey } from '../../../client/topic-partition.ts'
import type { Millis, Offset, Timestamp } from '../../../common/ids.ts'
import { duration } from '../../../common/quantities.ts'

/** A shorter delay is normal, because some clients commit only once a minute. */
const toleratedMs: Millis = 75_000

/** The status of a group. */
export type GroupStatus = 'stuck' | 'unknown' | 'behind' | 'rebalancing' | 'inactive' | 'uncommitted' | 'healthy'

/** The status of a group, and the observation that led to it. `cause` is empty for a healthy group. */
export interface Rating {
  readonly status: GroupStatus
  readonly cause: string
}

/** The progress of one group over the readings so far. */
export interface Progress {
  /** For each partition, the committed offset, and since when records have been waiting at that offset. */
  readonly partitions: ReadonlyMap<string, { readonly committed: Offset | null; readonly waitingSince?: Timestamp }>
  /** The time of the last reading in which a committed offset had advanced. */
  readonly advancedAt: Timestamp
}

/** Adds a reading to the progress of a group. */
export function nextProgress(before: Progress | undefined, { partitions }: GroupLag, now: Timestamp): Progress {
  let advancedAt = before?.advancedAt ?? -Infinity
  const entries = partitions.map((partition) => {
    const { committed, lag } = partition
    const previous = before?.partitions.get(partitionKey(partition))
    if ((committed ?? -1) > (previous?.committed ?? Infinity)) advancedAt = now
    const waitingSince = previous?.committed === committed ? (previous.waitingSince ?? now) : now
    return [partitionKey(partition), (lag ?? 0) > 0 ? { committed, waitingSince } : { committed }] as const
  })
  return { partitions: new Map(entries), advancedAt }
}

/** Rates a group. `lagMs` is the age of its oldest unread record, or null if that is unknown. */
export function rateGroup(
  { group, partitions }: GroupLag,
  progress: Progress,
  lagMs: Millis | null,
  now: Timestamp,
): Rating {
  const waitedMs = (partition: PartitionLag): Millis =>
    now - (progress.partitions.get(partitionKey(partition))?.waitingSince ?? now)
  const stuck = partitions.filter((partition) => partition.member !== undefined && waitedMs(partition) > toleratedMs)
  if (stuck.length > 0) {
    const forMs = Math.min(...stuck.map(waitedMs))
    return { status: 'stuck', cause: `No progress on ${formatPartitions(stuck)} for at least ${duration(forMs)}.` }
  }
  const withoutEnd = partitions.filter(({ end }) => end === null)
  if (withoutEnd.length > 0)
    return { status: 'unknown', cause: `No leader reports the end offset of ${formatPartitions(withoutEnd)}.` }
  // A consumer that assigns partitions to itself commits offsets without being a member.
  const isActive = group.members.length > 0 || now - progress.advancedAt < toleratedMs
  const isLate = lagMs !== null && lagMs > toleratedMs
  if (isActive && isLate) return { status: 'behind', cause: `The oldest unread record is ${duration(lagMs)} old.` }
  if (/Rebalance|Assigning|Reconciling/.test(group.state))
    return { status: 'rebalancing', cause: 'Its partitions are being reassigned to its members.' }
  const hasWaited = isLate || (lagMs === null && (totalLag(partitions) ?? 0) > 0)
  if (!isActive && hasWaited) return { status: 'inactive', cause: 'It has unread records, but no members.' }
  if (totalLag(partitions) === null) return { status: 'uncommitted', cause: 'It has not committed any offsets.' }
  return { status: 'healthy', cause: '' }
}
