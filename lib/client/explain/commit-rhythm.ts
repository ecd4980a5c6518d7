/** Learns how often a group commits from its own history, and decides which of its commits are overdue. */
import type { Millis, Timestamp } from '../../common/ids.ts'
import type { Commit, GroupEvidence, GroupHistory, PartitionEvidence } from './group-evidence.ts'

/** A commit is never considered late before this time, because the default auto-commit interval is 5 seconds. */
export const minLateMs: Millis = 7000
/** The default commit interval of Kafka Streams. It is assumed for a group that has no commit history. */
const slowIntervalMs: Millis = 30_000
/** A partition is never considered stuck before this time, because a single record may be slow to process. */
const minStuckMs: Millis = 35_000
/**
 * The minimum observation time that confirms a stuck partition. Record timestamps alone are not proof, because
 * producers can set them freely.
 */
export const minWatchMs: Millis = 6000
/** The length of the period that counts as recent history. */
export const recentMs: Millis = 600_000
const comparedPauses = 4

/** Two consecutive commits with different offsets. */
export interface Step {
  readonly from: Commit
  readonly to: Commit
}

/** Returns the commits that changed the offset. Many clients also repeat their last commit periodically. */
export function movesOf(commits: readonly Commit[]): readonly Commit[] {
  return commits.filter(({ offset }, index) => offset !== commits[index - 1]?.offset)
}

/** Returns the changes of the committed offset, oldest first. */
export function stepsOf(commits: readonly Commit[]): readonly Step[] {
  const moves = movesOf(commits)
  return moves.flatMap((to, index) => {
    const from = moves[index - 1]
    return from === undefined ? [] : [{ from, to }]
  })
}

/**
 * Returns the longest recent pauses between commits that advanced the offset. Pauses that include a rebalance are
 * ignored, because they do not reflect the group's usual commit interval.
 */
export function longestPauses(commits: readonly Commit[], history: GroupHistory | null): readonly Step[] {
  const lastAt = commits.at(-1)?.at ?? 0
  return stepsOf(commits)
    .filter(({ to }, index, all) => index >= all.length - 20 || to.at > lastAt - recentMs)
    .filter(({ from, to }) => to.offset > from.offset)
    .sort((a, b) => b.to.at - b.from.at - (a.to.at - a.from.at))
    .slice(0, 50)
    .filter(({ from, to }) => history?.rebalances.some((at) => at > from.at && at < to.at) !== true)
    .slice(0, comparedPauses)
}

/** Returns how long records usually wait for a commit in a partition, or undefined if its history is too short. */
function commitIntervalOf({ commits, arrivals }: PartitionEvidence, history: GroupHistory | null): Millis | undefined {
  const waits = longestPauses(commits, history)
    .map(({ from, to }) => {
      const arrival = arrivals[from.offset] ?? 0
      return to.at - (arrival > to.at ? from.at : Math.max(from.at, arrival))
    })
    .sort((a, b) => b - a)
  // The longest wait may have been caused by an incident, so it is ignored if there are enough other samples.
  return waits[waits.length < comparedPauses ? 0 : 1]
}

/** The state of the group's commits in one partition. */
export interface Progress {
  readonly partition: PartitionEvidence
  /** When the committed offset last changed, or undefined if the history does not show that. */
  readonly movedAt: Timestamp | undefined
  /** The time since which a record has been waiting for a commit, or 0 if it is unknown. */
  readonly since: Timestamp
  /** How long records usually wait for a commit, or undefined if the group has not committed often enough. */
  readonly intervalMs: Millis | undefined
  /** How long the partition must be observed before a missing commit indicates a problem. */
  readonly patienceMs: Millis
  /**
   * The state is `late` once the group's usual commit interval has passed, and `stuck` once observation has confirmed a
   * much longer wait.
   */
  readonly state: 'onTime' | 'late' | 'stuck'
}

/** Returns the progress of every partition. */
export function progressOf({ at, watchedSince, partitions, history }: GroupEvidence): readonly Progress[] {
  const intervals = partitions.map((partition) => commitIntervalOf(partition, history))
  const typical = median(intervals.filter((interval) => interval !== undefined))
  return partitions.map((partition, index) => {
    const intervalMs = typical === undefined ? undefined : Math.max(typical, intervals[index] ?? 0)
    const expectedMs = 1.1 * (intervalMs ?? slowIntervalMs) + 1000
    const patienceMs = Math.max(minWatchMs, expectedMs)
    const movedAt = movesOf(partition.commits).at(-1)?.at
    const { unread } = partition
    const joinedAt = partition.committed === null ? history?.lives[0]?.from : undefined
    const since = Math.max(movedAt ?? joinedAt ?? 0, Math.min(unread?.timestamp ?? 0, unread?.seenAt ?? 0))
    const progress = { partition, movedAt, since, intervalMs, patienceMs }
    if (unread === null) return { ...progress, state: 'onTime' }
    const lateMs = intervalMs === undefined ? minLateMs : Math.max(minLateMs, expectedMs)
    // If the record appeared while the group was being observed, its arrival time is known without its timestamp.
    const waitedMs = at - (unread.seenAt > watchedSince ? Math.max(since, unread.seenAt) : since)
    if (waitedMs <= lateMs) return { ...progress, state: 'onTime' }
    const isConfirmed = at - unread.seenAt >= Math.min(patienceMs, slowIntervalMs + 3000)
    return { ...progress, state: isConfirmed && waitedMs > Math.max(minStuckMs, 2 * expectedMs) ? 'stuck' : 'late' }
  })
}

/** Returns the middle value, or undefined for an empty list. */
export function median(values: readonly number[]): number | undefined {
  return values.toSorted((a, b) => a - b)[values.length >> 1]
}
