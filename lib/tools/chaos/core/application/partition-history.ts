/** Reconstructs which consumer owned an input partition at which time, and what it committed. */
import type { Millis, Offset } from '../../../../common/ids.ts'
import { addTo } from '../../../../common/lists.ts'
import type { CommitEvent, InputEvent, MembersEvent, ProcessEvent } from './events.ts'
import { type Observation, placeName } from './observation.ts'

/** The period from one assignment of a partition to the next. Each assignment resumes at the committed offset. */
export interface Tenure {
  readonly from: Millis
  readonly to: Millis
  /** Undefined if the application does not use group membership. The tenure is then the lifetime of a process. */
  readonly owner: (MembersEvent['members'][number] & Pick<MembersEvent, 'group' | 'coordinator'>) | undefined
  /** The group's committed offset when this member was assigned the partition. */
  readonly committed: Offset | undefined
  /** The event with which the owner's process went down, if it did. */
  readonly down: ProcessEvent | undefined
  /** The time at which the owner was no longer a member of the group, if that happened during the tenure. */
  readonly removedAt: Millis | undefined
}

/** The history of one input partition. */
export interface PartitionHistory {
  readonly name: string
  /** The input records in offset order. */
  readonly inputs: readonly InputEvent[]
  /** The groups that read the partition at the same time. If there are any, no commits and owners are listed. */
  readonly concurrentGroups: readonly string[]
  /** The commits, oldest first. */
  readonly commits: readonly CommitEvent[]
  readonly tenures: readonly Tenure[]
}

/** Returns whether a process stops processing records at this event. */
export function isDown({ what }: ProcessEvent): boolean {
  return what === 'killed' || what === 'stopping' || what === 'ended'
}

/** Returns the histories of all partitions that have input records. */
export function partitionHistories(seen: Observation): readonly PartitionHistory[] {
  const inputs = new Map<string, InputEvent[]>()
  for (const input of seen.inputs.values()) addTo(inputs, placeName(input), input)
  return [...inputs].map(([name, records]) => {
    const assignments = seen.rebalances.filter((event) => event.t >= 0 && ownerIn(event, name) !== undefined)
    const allCommits = (seen.commits.get(name) ?? []).toSorted(byTime)
    const activity = [...assignments, ...allCommits.filter(({ t }) => t >= 0)].sort(byTime)
    const groups = [...new Set(activity.map(({ group }) => group))]
    if (areConcurrent(seen, activity))
      return { name, inputs: records, concurrentGroups: groups, commits: [], tenures: processTenures(seen, []) }
    const commits = allCommits.filter(({ group }) => groups.includes(group))
    const tenures =
      assignments.length === 0 ? processTenures(seen, commits) : memberTenures(seen, name, assignments, commits)
    return { name, inputs: records, concurrentGroups: [], commits, tenures }
  })
}

/**
 * Returns whether several groups read a partition at the same time. Groups count as successive only if a process
 * started between their periods of activity.
 */
function areConcurrent(seen: Observation, activity: readonly (CommitEvent | MembersEvent)[]): boolean {
  return activity.some((event, index) => {
    const before = activity[index - 1]
    if (before === undefined || before.group === event.group) return false
    return !seen.processes.some(({ what, t }) => what === 'started' && t > before.t && t <= event.t)
  })
}

function memberTenures(
  seen: Observation,
  name: string,
  assignments: readonly MembersEvent[],
  commits: readonly CommitEvent[],
): readonly Tenure[] {
  return assignments.toSorted(byTime).map((event, index, sorted) => {
    const { t: from, group, coordinator } = event
    const to = sorted[index + 1]?.t ?? Infinity
    const member = ownerIn(event, name) as MembersEvent['members'][number]
    const removedAt = seen.rebalances.find(
      (later) =>
        later.group === group && later.t > from && later.t <= to && !later.members.some(({ id }) => id === member.id),
    )?.t
    const events = seen.processes.filter(({ t }) => t >= from && t <= to)
    // Group members cannot be mapped to processes. With several processes, assume that the owner is the last process
    // that went down or was paused.
    const suspect =
      seen.begun?.processes === 1
        ? events.find(isDown)
        : events.findLast((other) => other.t <= (removedAt ?? -1) && (isDown(other) || other.what === 'paused'))
    return {
      from,
      to,
      owner: { ...member, group, coordinator },
      committed: commits.findLast((commit) => commit.group === group && commit.t <= from)?.offset,
      down: suspect !== undefined && isDown(suspect) ? suspect : undefined,
      removedAt,
    }
  })
}

function processTenures({ processes }: Observation, commits: readonly CommitEvent[]): readonly Tenure[] {
  const starts = processes.filter(({ what }) => what === 'started')
  return starts.map(({ t: from }, index) => {
    const to = starts[index + 1]?.t ?? Infinity
    const down = processes.find((event) => isDown(event) && event.t >= from && event.t <= to)
    const committed = commits.findLast(({ t }) => t <= from)?.offset
    return { from, to, owner: undefined, committed, down, removedAt: undefined }
  })
}

function ownerIn({ members }: MembersEvent, name: string): MembersEvent['members'][number] | undefined {
  return members.find(({ partitions }) => partitions.includes(name))
}

/** Compares events by time. */
export function byTime(a: { readonly t: Millis }, b: { readonly t: Millis }): number {
  return a.t - b.t
}

/**
 * Returns the first offset for which there is no evidence of processing: the application has neither committed the
 * records from this offset on, nor written output for any of them.
 */
export function firstUnprocessed(seen: Observation, { inputs, commits }: PartitionHistory): Offset {
  const last = inputs.findLast(({ id }) => seen.results.has(id) || seen.rows.has(id))
  return Math.max(commits.at(-1)?.offset ?? 0, (last?.offset ?? -1) + 1)
}
