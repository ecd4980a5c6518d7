/** Derives from a group's history why its former members left, and when the group was running. */
import type { Millis, Timestamp } from '../../common/ids.ts'
import { partitionKey } from '../topic-partition.ts'
import { movesOf } from './commit-rhythm.ts'
import type { GroupEvidence, MemberLife } from './group-evidence.ts'

/**
 * How a membership ended. Samsa's nodes observe `left`, `pollTimeout`, `expired` (removed while it was connected) and
 * `disconnected`. On other clusters only the time between the last commit and the removal is known: it may match the
 * poll timeout, or be long enough for the session to have timed out (`silent`).
 */
export type Ending = 'left' | 'pollTimeout' | 'expired' | 'disconnected' | 'silent' | 'unknown'

/** A former member. */
export interface Exit extends MemberLife {
  readonly to: Timestamp
  readonly ending: Ending
}

/** The default session timeout of consumer groups (KIP-848). */
const defaultSessionMs: Millis = 45_000
/** The default commit interval plus some slack. A member's last commit may be this far from its last poll. */
const commitSlackMs: Millis = 6000
const maxExits = 200

/** Returns the most recent former members, in the order in which they ended. */
export function exitsOf({ history, clients, partitions }: GroupEvidence): readonly Exit[] {
  const moves = new Map(partitions.map((partition) => [partitionKey(partition), movesOf(partition.commits)]))
  const exits = (history?.lives ?? []).slice(-maxExits).flatMap((life): Exit[] => {
    const removedAt = life.to ?? Infinity
    // A member whose connection was closed is still alive if it has reconnected.
    const isBack = life.to === null && clients?.members.some(({ memberId }) => memberId === life.memberId) === true
    const seen = clients?.ended.findLast(
      ({ memberId, at, livedMs }) => memberId === life.memberId && at > life.from - 1000 && at - livedMs < removedAt,
    )
    const to = isBack ? Infinity : Math.min(removedAt, seen?.at ?? Infinity)
    if (to === Infinity) return []
    const commitTimes = life.partitions.map((key) => moves.get(key)?.findLast(({ at }) => at <= to)?.at ?? 0)
    const idleMs = to - Math.max(life.from, ...commitTimes)
    return [{ ...life, to, ending: endingOf(life, to - life.from, idleMs, seen) }]
  })
  return exits.sort((a, b) => a.to - b.to)
}

function endingOf(
  { rebalanceTimeoutMs, sessionTimeoutMs }: MemberLife,
  livedMs: Millis,
  idleMs: Millis,
  seen: { readonly how: string; readonly reason: string | null } | undefined,
): Ending {
  if (seen?.how === 'expired' || seen?.how === 'disconnected') return seen.how
  if (typeof seen?.reason === 'string') return /poll timeout|max\.poll/i.test(seen.reason) ? 'pollTimeout' : 'left'
  // Clients leave after max.poll.interval.ms, which is also their rebalance timeout.
  const slackMs = Math.max(commitSlackMs, 0.1 * rebalanceTimeoutMs)
  const fitsPoll = livedMs >= 0.95 * rebalanceTimeoutMs && Math.abs(idleMs - rebalanceTimeoutMs) < slackMs
  if (seen !== undefined) return fitsPoll ? 'pollTimeout' : 'left'
  const sessionMs = sessionTimeoutMs ?? defaultSessionMs
  const fitsSession = livedMs >= 0.95 * sessionMs && idleMs > sessionMs - 3000
  // If the idle time is consistent with both timeouts, report a poll timeout only if it matches almost exactly.
  const isExact = Math.abs(idleMs - rebalanceTimeoutMs) < 500 && Math.abs(sessionMs - rebalanceTimeoutMs) > 1000
  if (fitsPoll && (isExact || !fitsSession || idleMs > sessionMs + commitSlackMs)) return 'pollTimeout'
  return fitsSession ? 'silent' : 'unknown'
}

/**
 * Returns the longest series of members in which each one joined after the previous one had ended. A restart loop
 * makes a long series. A rolling deployment does not, because the members that it replaces ran at the same time.
 */
export function successive(exits: readonly Exit[]): readonly Exit[] {
  const series: Exit[] = []
  for (const exit of exits) if (exit.from >= (series.at(-1)?.to ?? 0)) series.push(exit)
  return series
}

/** A period in which the group had members. */
export interface Run {
  readonly from: Timestamp
  /** When the group became empty, or Infinity if it still has members. */
  readonly to: Timestamp
}

/** Returns the periods in which the group had members, oldest first. */
export function runsOf({ history }: GroupEvidence): readonly Run[] {
  const runs: Run[] = []
  for (const { from, to } of history?.lives ?? []) {
    const last = runs.at(-1)
    if (last === undefined || from > last.to) runs.push({ from, to: to ?? Infinity })
    else runs[runs.length - 1] = { from: last.from, to: Math.max(last.to, to ?? Infinity) }
  }
  return runs
}

/** Returns the time until which the next event of a series can be expected, given the times of its recent events. */
export function expectedBy(times: readonly Timestamp[]): Timestamp {
  const periodMs = Math.max(0, ...times.slice(1).map((time, index) => time - (times[index] ?? time)))
  return (times.at(-1) ?? 0) + Math.max(2 * periodMs, periodMs + 20_000)
}
