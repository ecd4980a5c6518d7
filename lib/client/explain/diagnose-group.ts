/** Applies the rules to the evidence about a group. It does no I/O and reads no clock. */
import { count, duration, plural } from '../../common/quantities.ts'
import type { GroupMember } from '../admin/groups.ts'
import { partitionKey } from '../topic-partition.ts'
import { median, type Progress, progressOf } from './commit-rhythm.ts'
import { type Finding, formatTime, type Health } from './finding.ts'
import type { GroupEvidence } from './group-evidence.ts'
import { hasBacklog, lagOf } from './lag-trend.ts'
import { exitsOf } from './membership.ts'
import { rules } from './rules/all.ts'
import { type Assigned, type Case, hasStandaloneConsumer, isEmpty, partitionsOf, type Verdict } from './rules/rule.ts'

/** The findings for a group. */
export interface Diagnosis {
  /** The findings, most important first. If the group is healthy, the first one has the cause `none`. */
  readonly findings: readonly Finding[]
  /** Whether watching the group for longer could change the findings. */
  readonly isProvisional: boolean
}

const severity: Readonly<Record<Health, number>> = { unhealthy: 0, uncertain: 1, healthy: 2 }
/** How often a rule may apply, each time to other partitions, such as those of another member. */
const maxRepeats = 3

/** Diagnoses a group. */
export function diagnoseGroup(evidence: GroupEvidence): Diagnosis {
  const all = withOwners(evidence, progressOf(evidence))
  const facts = { ...evidence, name: evidence.group.groupId, all, exits: exitsOf(evidence) }
  const caseOf = (open: readonly Assigned[]): Case => {
    const stuck = open.filter(({ state, isQueued }) => state === 'stuck' && !isQueued).sort((a, b) => a.since - b.since)
    return { ...facts, open, stuck }
  }
  const verdicts: Verdict[] = []
  let group = caseOf(all)
  for (const alternatives of rules)
    for (let repeat = 0; repeat < maxRepeats; repeat++) {
      const verdict = alternatives.reduce<Verdict | undefined>((found, rule) => found ?? rule(group), undefined)
      const explained = new Set(verdict?.partitions?.map(partitionKey))
      const open = group.open.filter(({ partition }) => !explained.has(partitionKey(partition)))
      if (verdict === undefined || (repeat > 0 && open.length === group.open.length)) break
      verdicts.push(verdict)
      if (open.length === group.open.length || alternatives.length > 1) repeat = maxRepeats
      group = caseOf(open)
    }
  verdicts.sort((a, b) => severity[a.health] - severity[b.health])
  const isHealthy = verdicts.every(({ health }) => health === 'healthy')
  const isCertain = verdicts.some(({ health, isProvisional }) => health === 'unhealthy' && isProvisional !== true)
  // The watch ends at the first certain problem, so other verdicts may not have been confirmed.
  const shown = verdicts.filter(({ isProvisional }) => !isCertain || isProvisional !== true)
  return {
    findings: [...(isHealthy ? [healthy(group)] : []), ...shown].map(findingOf),
    isProvisional: !isCertain && verdicts.some(({ isProvisional }) => isProvisional),
  }
}

/** Converts a verdict to a finding, in which all lists are present. */
export function findingOf(verdict: Verdict): Finding {
  const { cause, health, sentences, observations, possibleCauses = [], remedies = [], partitions = [] } = verdict
  const names = partitions.map(({ topic, partition }) => ({ topic, partition }))
  return { cause, health, sentences, observations, possibleCauses, remedies, partitions: names }
}

function withOwners({ group, history }: GroupEvidence, progress: readonly Progress[]): readonly Assigned[] {
  const owners = new Map<string, GroupMember>()
  const lives = new Map(history?.lives.map((life) => [life.memberId, life]))
  for (const member of group.members) {
    // A classic group describes no assignments during a rebalance, but its history has the previous ones.
    const previous = group.type === 'classic' && group.state !== 'Stable' ? lives.get(member.memberId)?.partitions : []
    const current = member.assignment.flatMap(({ topic, partitions }) =>
      partitions.map((partition) => partitionKey({ topic, partition })),
    )
    for (const key of [...(previous ?? []), ...current]) owners.set(key, member)
  }
  const ownerOf = ({ partition }: Progress): GroupMember | undefined => owners.get(partitionKey(partition))
  // Between the runs of a job, the partitions that advanced in the last run count as being worked on.
  const lastRunAt = history?.lives.at(-2)?.from
  const isWorkedOn = (entry: Progress): boolean =>
    hasBacklog(entry.partition) &&
    (entry.state === 'onTime' || (group.members.length === 0 && (entry.movedAt ?? 0) > (lastRunAt ?? Infinity)))
  const busy = new Set(progress.filter(isWorkedOn).map(ownerOf))
  return progress.map((entry) => ({
    ...entry,
    owner: ownerOf(entry),
    isQueued:
      entry.state !== 'onTime' &&
      busy.has(ownerOf(entry)) &&
      (ownerOf(entry) !== undefined || group.members.length === 0),
  }))
}

function healthy(group: Case): Verdict {
  const { name, at, all, open } = group
  const lastCommitAt = Math.max(0, ...all.map(({ movedAt }) => movedAt ?? 0))
  const intervalMs = median(all.flatMap((entry) => entry.intervalMs ?? []))
  const lag = lagOf(partitionsOf(all))
  const hasCommitted = all.some(({ partition }) => partition.committed !== null)
  const summary =
    all.length === 0
      ? `${name} has no members and no committed offsets.`
      : lag === 0 && hasCommitted
        ? `${name} is healthy: it has no unread records.`
        : `${name} is healthy${open.length === all.length ? ': no commit is overdue in any of its partitions' : ''}.`
  return {
    cause: 'none',
    health: 'healthy',
    sentences: [summary],
    observations: [
      hasStandaloneConsumer(group)
        ? 'The group has no members, but receives commits, as it does from consumers that use assign().'
        : `The group has ${isEmpty(group) ? 'no members' : plural(group.group.members.length, 'member')}.`,
      `The lag is ${count(lag)} in ${plural(all.length, 'partition')}.`,
      ...(lastCommitAt === 0 ? [] : [`The committed offsets last advanced at ${formatTime(lastCommitAt, at)}.`]),
      ...(intervalMs === undefined || lag === 0 || open.length < all.length
        ? []
        : [`Records are usually committed within ${duration(intervalMs)}.`]),
      ...(group.history === null
        ? ['The history in __consumer_offsets could not be read, so restarts and rebalances were not checked.']
        : []),
    ],
  }
}
