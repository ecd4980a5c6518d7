/** Computes the status of a group. The CLI, the HTTP API and the web UI all show the result of `rateGroup`. */
import { type GroupLag, type PartitionLag, gapInLag, knownLag } from '../admin/lag.ts'
import { type Cause, type Finding, formatPartitions } from './finding.ts'
import { diagnoseShareGroup } from './share-group.ts'
import type { GroupStatus } from './status-names.ts'
import { partitionKey } from '../topic-partition.ts'
import type { Millis, Offset, Timestamp } from '../../common/ids.ts'
import { duration } from '../../common/quantities.ts'

/**
 * How long records may wait for a commit before that affects the group's status. It is this long because some clients
 * commit only once a minute.
 */
const toleratedMs: Millis = 75_000

const stuckCauses: ReadonlySet<Cause> = new Set(['member does not commit', 'partition not fetched', 'handler stuck'])
const idleCauses: ReadonlySet<Cause> = new Set(['no members', 'scheduled job'])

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

/** Returns the status that a problem in the findings implies, if they contain one. */
export function rateFindings(findings: readonly Finding[]): Rating | undefined {
  const problems = findings.filter(({ health }) => health === 'unhealthy')
  const problem = problems.find(({ cause }) => !idleCauses.has(cause)) ?? problems[0]
  if (problem === undefined) return undefined
  const status = idleCauses.has(problem.cause) ? 'inactive' : stuckCauses.has(problem.cause) ? 'stuck' : 'unhealthy'
  return { status, cause: problem.sentences[0] ?? '' }
}

/**
 * Rates a group. `lagMs` is the age of its oldest unread record, or null if that is unknown. If `diagnosis` is given,
 * it replaces the estimates from `progress`, which depend on how long the caller has watched the group. An active group
 * with old unread records is `behind` even if the diagnosis has found no problem.
 */
export function rateGroup(
  lag: GroupLag,
  progress: Progress,
  lagMs: Millis | null,
  now: Timestamp,
  diagnosis?: readonly Finding[],
): Rating {
  const { group, partitions } = lag
  const findings = diagnosis ?? (group.type === 'share' ? diagnoseShareGroup(lag) : undefined)
  const problem = findings === undefined ? withoutProgress(partitions, progress, now) : rateFindings(findings)
  if (problem !== undefined) return problem
  if (group.state === 'NotReady') return { status: 'stuck', cause: 'Its topics do not fit its topology.' }
  const withoutEnd = partitions.filter(({ end }) => end === null)
  if (withoutEnd.length > 0)
    return { status: 'unknown', cause: `No leader reports the end offset of ${formatPartitions(withoutEnd)}.` }
  const gap = gapInLag(lag)
  if (gap !== undefined) return { status: 'unknown', cause: gap.message }
  // A consumer that assigns partitions to itself commits offsets without being a member.
  const isCommitting = findings?.every(({ cause }) => !idleCauses.has(cause)) ?? now - progress.advancedAt < toleratedMs
  const isActive = group.members.length > 0 || isCommitting
  const isLate = lagMs !== null && lagMs > toleratedMs
  if (isActive && isLate) return { status: 'behind', cause: `The oldest unread record is ${duration(lagMs)} old.` }
  if (/Rebalance|Assigning|Reconciling/.test(group.state))
    return { status: 'rebalancing', cause: 'Its partitions are being reassigned to its members.' }
  const hasWaited = isLate || (lagMs === null && (knownLag(partitions) ?? 0) > 0)
  if (!isActive && hasWaited) return { status: 'inactive', cause: 'It has unread records, but no members.' }
  if (knownLag(partitions) === null) return { status: 'uncommitted', cause: 'It has not committed any offsets.' }
  const doubt = findings?.find(({ health }) => health === 'uncertain')?.sentences[0]
  return doubt === undefined ? { status: 'healthy', cause: '' } : { status: 'uncertain', cause: doubt }
}

function withoutProgress(partitions: readonly PartitionLag[], progress: Progress, now: Timestamp): Rating | undefined {
  const waitedMs = (partition: PartitionLag): Millis =>
    now - (progress.partitions.get(partitionKey(partition))?.waitingSince ?? now)
  const stuck = partitions.filter((partition) => partition.member !== undefined && waitedMs(partition) > toleratedMs)
  if (stuck.length === 0) return undefined
  const forMs = Math.min(...stuck.map(waitedMs))
  return { status: 'stuck', cause: `No progress on ${formatPartitions(stuck)} for at least ${duration(forMs)}.` }
}
