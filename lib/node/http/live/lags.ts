/** `/api/lags`: the lag of all consumer groups, in records and in time. */
import { listGroups } from '../../../client/admin/groups.ts'
import { type GroupLag, groupLags, type PartitionLag, totalLag } from '../../../client/admin/lag.ts'
import type { Timestamp } from '../../../common/ids.ts'
import { type Kafka, timeoutMs } from '../kafka.ts'
import type { RecordPosition, UnreadTimes } from './unread-times.ts'

/** Lag is computed for at most this many groups. Other groups are listed without it. */
const maxLags = 500
/** A group's lag in time is the age of the oldest unread record in this many of its most lagging partitions. */
const agedPartitions = 5
const agedGroups = 50

/** A group's entry in the group list. */
export interface LagSummary {
  readonly group: string
  /** The lag in records, or null if unknown. */
  readonly lag: number | null
  /** The age of the oldest unread record, or null if unknown. */
  readonly lagMs: number | null
  readonly members: number
  readonly topics: readonly string[]
}

/** Reads the lag of the first `maxLags` groups. Throws ResponseError and ClientError. */
export async function readLags(kafka: Kafka, times: UnreadTimes): Promise<readonly LagSummary[]> {
  const groups = await listGroups(kafka.cluster, timeoutMs)
  const ids = groups.slice(0, maxLags).map(({ groupId }) => groupId)
  const outcomes = await groupLags(kafka.cluster, ids, timeoutMs, kafka.readableEnds)
  const lags = outcomes.flatMap(({ result }) => result ?? [])
  const worst = lags.toSorted((a, b) => (totalLag(b.partitions) ?? 0) - (totalLag(a.partitions) ?? 0))
  await times.find(worst.slice(0, agedGroups).flatMap(({ partitions }) => unreadPositions(partitions, agedPartitions)))
  const now = kafka.deps.clock.now()
  return lags.map((lag) => summaryOf(lag, times, now))
}

/** Returns the next offset to be consumed in each of the partitions with the highest lag. */
export function unreadPositions(partitions: readonly PartitionLag[], count: number): readonly RecordPosition[] {
  return partitions
    .filter(({ lag }) => (lag ?? 0) > 0)
    .sort((a, b) => (b.lag ?? 0) - (a.lag ?? 0))
    .slice(0, count)
    .map(({ topic, partition, committed, start }) => ({
      topic,
      partition,
      offset: Math.max(committed ?? 0, start ?? 0),
    }))
}

function summaryOf({ group, partitions }: GroupLag, times: UnreadTimes, now: Timestamp): LagSummary {
  const lag = totalLag(partitions)
  const unread = unreadPositions(partitions, agedPartitions).flatMap((position) => times.timeAt(position) ?? [])
  return {
    group: group.groupId,
    lag,
    lagMs: lag === 0 ? 0 : unread.length === 0 ? null : Math.max(0, now - Math.min(...unread)),
    members: group.members.length,
    topics: [...new Set(partitions.map(({ topic }) => topic))],
  }
}
