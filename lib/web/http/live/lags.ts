/** `/api/lags`: the lag of all consumer groups, in records and in time, with a status for each group. */
import { listGroups } from '../../../client/admin/groups.ts'
import { type GroupLag, groupLags, type PartitionLag, totalLag } from '../../../client/admin/lag.ts'
import type { Millis, Timestamp } from '../../../common/ids.ts'
import { type Kafka, timeoutMs } from '../kafka.ts'
import { nextProgress, type Progress, rateGroup, type Rating } from './group-status.ts'
import { LagHistory } from './lag-history.ts'
import { type RecordPosition, UnreadTimes } from './unread-times.ts'

/** Lag is computed for at most this many groups. Other groups are listed without it. */
const maxLags = 2000
/** A group's lag in time is the age of the oldest unread record in this many of its most lagging partitions. */
const agedPartitions = 5
const agedGroups = 50
/**
 * How long a reading is cached, per group and per partition in it. Scaling the cache time keeps CPU usage and the size
 * of the lag history from growing with the cluster.
 */
const freshMsPerEntry: Millis = 15
/** The minimum cache time. It is short, so that the lag in a small cluster is effectively always current. */
const minFreshMs: Millis = 2000

/** A group's entry in the group list. */
export interface LagSummary extends Rating {
  readonly group: string
  /** The lag in records, or null if unknown. */
  readonly lag: number | null
  /** The age of the oldest unread record, or null if unknown. */
  readonly lagMs: number | null
  readonly members: number
  readonly topics: readonly string[]
}

/** The response of `GET /api/lags`. */
export interface LagsJson {
  /** The time of the reading. */
  readonly at: Timestamp
  readonly groups: readonly LagSummary[]
}

/** Reads the lag of the first `maxLags` groups. One instance is shared by all requests. */
export class Lags {
  readonly history = new LagHistory()
  readonly #kafka: Kafka
  readonly #times: UnreadTimes
  #progress: ReadonlyMap<string, Progress> = new Map()
  #reading: Promise<LagsJson> | undefined
  #staleAt: Millis = 0

  constructor(kafka: Kafka) {
    this.#kafka = kafka
    this.#times = new UnreadTimes(kafka)
  }

  /** Returns a recent reading. Throws ResponseError and ClientError. */
  read(): Promise<LagsJson> {
    if (this.#reading !== undefined && this.#kafka.deps.clock.monotonic() < this.#staleAt) return this.#reading
    this.#staleAt = Infinity
    this.#reading = this.#readAll()
    this.#reading.catch(() => this.invalidate())
    return this.#reading
  }

  /** Discards the cached reading, after a group has been changed. */
  invalidate(): void {
    this.#reading = undefined
  }

  async #readAll(): Promise<LagsJson> {
    const { cluster, readableEnds, deps } = this.#kafka
    const ids = (await listGroups(cluster, timeoutMs)).slice(0, maxLags).map(({ groupId }) => groupId)
    const lags = (await groupLags(cluster, ids, timeoutMs, readableEnds)).flatMap(({ result }) => result ?? [])
    const aged = lags.filter(({ partitions }) => (totalLag(partitions) ?? 0) > 0).sort(runningFirst)
    await this.#times.find(aged.slice(0, agedGroups).flatMap((lag) => unreadPositions(lag.partitions, agedPartitions)))
    const at = deps.clock.now()
    const progress = new Map<string, Progress>()
    const groups = lags.map((lag) => {
      const own = nextProgress(this.#progress.get(lag.group.groupId), lag, at)
      progress.set(lag.group.groupId, own)
      return summaryOf(lag, own, this.#times, at)
    })
    this.#progress = progress
    this.history.add(lags, at)
    const freshMs = lags.reduce((sum, { partitions }) => sum + 1 + partitions.length, 0) * freshMsPerEntry
    this.#staleAt = freshMs < minFreshMs ? 0 : deps.clock.monotonic() + freshMs
    return { at, groups }
  }
}

/** Orders groups with members before the others, and then by lag in descending order. */
function runningFirst(a: GroupLag, b: GroupLag): number {
  const isRunning = ({ group }: GroupLag): number => Number(group.members.length > 0)
  return isRunning(b) - isRunning(a) || (totalLag(b.partitions) ?? 0) - (totalLag(a.partitions) ?? 0)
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

function summaryOf(groupLag: GroupLag, progress: Progress, times: UnreadTimes, now: Timestamp): LagSummary {
  const { group, partitions } = groupLag
  const lag = totalLag(partitions)
  const unread = unreadPositions(partitions, agedPartitions).flatMap((position) => times.timeAt(position) ?? [])
  const lagMs = lag === 0 ? 0 : unread.length === 0 ? null : Math.max(0, now - Math.min(...unread))
  return {
    group: group.groupId,
    lag,
    lagMs,
    members: group.members.length,
    topics: [...new Set(partitions.map(({ topic }) => topic))],
    ...rateGroup(groupLag, progress, lagMs, now),
  }
}
