/** Measures whether the lag of some partitions is growing or shrinking, without being misled by periodic commits. */
import type { Millis, Timestamp } from '../../common/ids.ts'
import { movesOf, stepsOf } from './commit-rhythm.ts'
import type { PartitionEvidence, TimedOffset } from './group-evidence.ts'

/** Records that arrived within this time before a commit are not a backlog, because they may have been in flight. */
const inFlightMs: Millis = 2000
/** Commits within this time of each other belong to one round of commits. */
const sameRoundMs: Millis = 300
const windowMs: Millis = 90_000
const recentWindowMs: Millis = 12_000
/** The shortest period from which a direction is derived. */
const minWindowMs: Millis = 15_000

/** Returns whether the last commit left records unread that had arrived well before it. */
export function hasBacklog({ unread, commits, ends }: PartitionEvidence): boolean {
  const last = movesOf(commits).at(-1)
  if (unread === null || last === undefined) return false
  const end = ends.findLast(({ at }) => at <= last.at - inFlightMs) ?? ends[0]
  return end !== undefined && end.offset > unread.offset
}

/** Returns the lag of partitions in offsets, which is an upper bound on their unread records. */
export function lagOf(partitions: readonly PartitionEvidence[]): number {
  return sum(partitions.map(({ unread, end }) => (unread === null || end === null ? 0 : end - unread.offset)))
}

/** The change of the lag over time. Rates are in offsets per second. */
export interface Trend {
  /**
   * `growing`: the lag has risen throughout the period. `rising`: it has risen only recently, as it does in a burst.
   * `shrinking`: it is falling now. `steady`: it does not change.
   */
  readonly direction: 'growing' | 'rising' | 'shrinking' | 'steady'
  /** Whether the most recent rates contradict `direction`, so that more watching may change it. */
  readonly isTurning: boolean
  readonly periodMs: Millis
  readonly lagBefore: number
  readonly lagAfter: number
  readonly consumed: number
  readonly produced: number
}

/** Returns the trend of the partitions' total lag, or undefined if the known period is too short. */
export function trendOf(partitions: readonly PartitionEvidence[], intervalMs: Millis): Trend | undefined {
  const consumption = consumptionOf(partitions)
  const [first, last] = [consumption[0], consumption.at(-1)]
  if (first === undefined || last === undefined) return undefined
  // It is unknown how many records a partition's first commit covered, so the measurement period starts after every
  // first commit that may have been large.
  const negligible = 0.05 * lagOf(partitions)
  const firstCommits = partitions.map(({ commits: [commit], start }) =>
    commit !== undefined && commit.offset - (start ?? 0) > negligible ? commit.at : 0,
  )
  const knownFrom = Math.max(first.at, ...firstCommits, ...partitions.map(({ ends }) => ends[0]?.at ?? Infinity))
  // The period ends at the last commit. Afterward the lag rises until the next commit, even in a healthy group.
  const wantedFrom = Math.max(knownFrom, last.at - Math.max(windowMs, 6 * intervalMs))
  // The period starts at a known end offset, because interpolation would spread an earlier burst into the period.
  const periodMs = last.at - (partitions[0]?.ends.find(({ at }) => at >= wantedFrom)?.at ?? last.at)
  if (periodMs < minWindowMs) return undefined
  const now = Math.max(...partitions.map(({ ends }) => ends.at(-1)?.at ?? 0))
  const endAt = (time: Timestamp): number => sum(partitions.map(({ ends }) => valueAt(ends, time)))
  const positions = sum(
    partitions.map(({ commits, unread, end }) => commits.at(-1)?.offset ?? unread?.offset ?? end ?? 0),
  )
  const lagAt = (time: Timestamp): number =>
    Math.max(0, endAt(time) - positions + last.offset - valueAt(consumption, time))
  const producedIn = (ms: Millis): number => (1000 * (endAt(now) - endAt(now - ms))) / ms
  const consumedIn = (ms: Millis): number => (1000 * (last.offset - valueAt(consumption, last.at - ms))) / ms
  // Comparing the lowest lag of each third of the period ignores bursts that the group has absorbed.
  const [early = 0, middle = 0, late = 0] = [0, 1, 2].map((third) =>
    Math.min(...[0, 1, 2, 3, 4].map((step) => lagAt(last.at - periodMs * (1 - (4 * third + step) / 12)))),
  )
  const recentMs = Math.min(periodMs, Math.max(recentWindowMs, intervalMs))
  const [consumed, produced] = [consumedIn(recentMs), producedIn(recentMs)]
  const margin = Math.max(3, consumedIn(periodMs) * Math.max(1, (0.02 * periodMs) / 1000))
  const hasGrown = Math.min(middle - early, late - middle) > margin / 3
  const isShrinking = produced < 0.95 * consumed
  const lags = { periodMs, lagBefore: lagAt(last.at - periodMs), lagAfter: lagAt(last.at) }
  const thirdMs = Math.max(recentMs, periodMs / 3)
  if (hasGrown && producedIn(thirdMs) > 1.02 * Math.max(consumed, consumedIn(thirdMs))) {
    const rates = { consumed: consumedIn(thirdMs), produced: producedIn(thirdMs) }
    return { direction: 'growing', isTurning: isShrinking, ...lags, ...rates }
  }
  const direction = isShrinking ? 'shrinking' : produced > 1.1 * consumed ? 'rising' : 'steady'
  const isTurning = isShrinking && hasGrown && lags.lagAfter > ((consumed - produced) * periodMs) / 1000
  return { direction, isTurning, ...lags, consumed, produced }
}

/** Returns by how many offsets per second a partition has grown in the given time. */
export function growthOf({ ends }: PartitionEvidence, periodMs: Millis): number {
  const last = ends.at(-1)
  return last === undefined ? 0 : (1000 * (last.offset - valueAt(ends, last.at - periodMs))) / periodMs
}

/** Returns the total advance of the committed offsets over time, with one point for each round of commits. */
function consumptionOf(partitions: readonly PartitionEvidence[]): readonly TimedOffset[] {
  const advances = partitions
    .flatMap(({ commits }) => [
      ...commits.slice(0, 1).map(({ at }) => ({ at, offsets: 0 })),
      ...stepsOf(commits).map(({ from, to }) => ({ at: to.at, offsets: Math.max(0, to.offset - from.offset) })),
    ])
    .sort((a, b) => a.at - b.at)
  const points: TimedOffset[] = []
  let [total, roundAt] = [0, -Infinity]
  for (const { at, offsets } of advances) {
    total += offsets
    if (at - roundAt < sameRoundMs) points.pop()
    else roundAt = at
    points.push({ at, offset: total })
  }
  return points
}

/** Interpolates linearly between points that are sorted by time. */
function valueAt(points: readonly TimedOffset[], time: Timestamp): number {
  const index = points.findLastIndex(({ at }) => at <= time)
  const [before, after] = [points[index], points[index + 1]]
  if (before === undefined || after === undefined) return (before ?? after)?.offset ?? 0
  return before.offset + ((after.offset - before.offset) * (time - before.at)) / (after.at - before.at)
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0)
}
