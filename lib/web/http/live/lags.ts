/** `/api/lags`: the lag of all consumer groups, in records and in time, with a status for each group. */
import { type KnownPartition, partitionsBelowMinimum } from '../../../client/explain/cluster-observer.ts'
import { starvedPartitions } from '../../../client/explain/cluster-rules.ts'
import { partitionKey } from '../../../client/topic-partition.ts'
import { type GroupLag, groupLags, knownLag, lagOfGroup } from '../../../client/admin/lag.ts'
import { unreadPositions, UnreadTimes } from '../../../client/admin/unread-times.ts'
import { nextProgress, type Progress, rateGroup, type Rating } from '../../../client/explain/group-status.ts'
import { mostUrgentFirst, needsAttention } from '../../../client/explain/status-names.ts'
import type { Millis, Timestamp } from '../../../common/ids.ts'
import { type Kafka, timeoutMs } from '../kafka.ts'
import { Diagnoses } from './diagnoses.ts'
import { LagHistory } from './lag-history.ts'
import { viewGroups } from '../../../client/admin/views.ts'

/** Lag is computed for at most this many groups. Other groups are listed without it. */
const maxLags = 2000
/** The lag in time is looked up for this many groups. */
const agedGroups = 50
/** Only the most urgent consumer groups are diagnosed automatically. */
const diagnosedGroups = 5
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
  /** Set for the group of a stream program or a SQL statement. */
  readonly isProgram?: true
}

/** The response of `GET /api/lags`. */
export interface LagsJson {
  /** The time of the reading. */
  readonly at: Timestamp
  readonly groups: readonly LagSummary[]
  /** The reason why groups are missing. */
  readonly incomplete: string | undefined
}

/** Reads the lag of the first `maxLags` groups. One instance is shared by all requests. */
export class Lags {
  readonly history = new LagHistory()
  readonly diagnoses: Diagnoses
  readonly #kafka: Kafka
  readonly #times: UnreadTimes
  #progress: ReadonlyMap<string, Progress> = new Map()
  #reading: Promise<LagsJson> | undefined
  #staleAt: Millis = 0

  constructor(kafka: Kafka) {
    this.#kafka = kafka
    this.#times = new UnreadTimes(() => kafka.connect())
    this.diagnoses = new Diagnoses(kafka)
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
    const { visible: listed, gap } = await viewGroups(cluster, timeoutMs)
    const ids = listed.slice(0, maxLags).map(({ groupId }) => groupId)
    const lags = (await groupLags(cluster, ids, timeoutMs, readableEnds)).flatMap(({ result }) => result ?? [])
    const aged = lags.filter(({ partitions }) => (knownLag(partitions) ?? 0) > 0).sort(runningFirst)
    await this.#times.find(aged.slice(0, agedGroups).flatMap((lag) => unreadPositions(lag.partitions)))
    const starved = await partitionsBelowMinimum(cluster)
    const at = deps.clock.now()
    const progress = new Map<string, Progress>()
    const groups = lags.map((lag) => {
      const own = nextProgress(this.#progress.get(lag.group.groupId), lag, at)
      progress.set(lag.group.groupId, own)
      return this.#summaryOf(lag, own, at, starved)
    })
    const suspects = groups.filter((group, index) => needsAttention(group) && lags[index]?.group.type !== 'share')
    const urgent = suspects.sort(mostUrgentFirst).slice(0, diagnosedGroups)
    this.diagnoses
      .refresh(urgent.map(({ group }) => group))
      .catch((bug: unknown) => deps.logger.error({ err: bug }, 'could not diagnose a group'))
    this.#progress = progress
    this.history.add(lags, at)
    const freshMs = lags.reduce((sum, { partitions }) => sum + 1 + partitions.length, 0) * freshMsPerEntry
    this.#staleAt = freshMs < minFreshMs ? 0 : deps.clock.monotonic() + freshMs
    const partial = `The lag of ${listed.length - groups.length} of the ${listed.length} groups was not read.`
    return { at, groups, incomplete: gap?.message ?? (groups.length < listed.length ? partial : undefined) }
  }

  #summaryOf(
    lag: GroupLag,
    progress: Progress,
    now: Timestamp,
    starved: ReadonlyMap<string, KnownPartition>,
  ): LagSummary {
    const { group, partitions } = lag
    const lagMs = this.#times.lagMsOf(partitions, now)
    const own = starved.size === 0 ? [] : partitions.flatMap((partition) => starved.get(partitionKey(partition)) ?? [])
    const cause = starvedPartitions(group.groupId, own)?.sentences[0]
    const estimate: Rating = cause === undefined ? rateGroup(lag, progress, lagMs, now) : { status: 'unhealthy', cause }
    const findings = this.diagnoses.findingsOf(group.groupId, estimate.status)
    return {
      group: group.groupId,
      lag: lagOfGroup(lag),
      lagMs,
      members: group.members.length,
      ...(lag.isProgram && { isProgram: true }),
      topics: [...new Set(partitions.map(({ topic }) => topic))],
      ...(findings === undefined ? estimate : rateGroup(lag, progress, lagMs, now, findings)),
    }
  }
}

/** Orders groups with members before the others, and then by lag in descending order. */
function runningFirst(a: GroupLag, b: GroupLag): number {
  const isRunning = ({ group }: GroupLag): number => Number(group.members.length > 0)
  return isRunning(b) - isRunning(a) || (knownLag(b.partitions) ?? 0) - (knownLag(a.partitions) ?? 0)
}
