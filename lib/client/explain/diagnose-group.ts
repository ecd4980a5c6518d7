/** Applies the rules to the evidence about a group. It does no I/O and reads no clock. */
import { printable } from '../../common/printable.ts'
import { count, duration, plural } from '../../common/quantities.ts'
import { partitionKey } from '../topic-partition.ts'
import { median, progressOf } from './commit-rhythm.ts'
import { type Finding, formatPartitions, formatTime, type Health } from './finding.ts'
import type { GroupEvidence } from './group-evidence.ts'
import { lagOf } from './lag-trend.ts'
import { exitsOf } from './membership.ts'
import { type Assigned, withOwners } from './owners.ts'
import { rules } from './rules/all.ts'
import { type Case, hasStandaloneConsumer, isEmpty, partitionsOf, type Verdict } from './rules/rule.ts'

/** The findings for a group. */
export interface Diagnosis {
  /** The findings, most important first. If the group is healthy, the first one has the cause `none`. */
  readonly findings: readonly Finding[]
  /** Whether watching the group for longer could change the findings. */
  readonly isProvisional: boolean
}

const severity: Readonly<Record<Health, number>> = { unhealthy: 0, uncertain: 1, healthy: 2 }
/** The maximum number of findings per rule. Each covers different partitions, such as those of a different member. */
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
  for (const alternatives of rules) {
    const rule = alternatives.find((candidate) => candidate(group) !== undefined)
    for (let repeat = 0; repeat < maxRepeats; repeat++) {
      const verdict = rule?.(group)
      const explained = new Set(verdict?.partitions?.map(partitionKey))
      const open = group.open.filter(({ partition }) => !explained.has(partitionKey(partition)))
      const isRepetition = open.length === group.open.length || verdict?.sentences[0] === verdicts.at(-1)?.sentences[0]
      if (verdict === undefined || (repeat > 0 && isRepetition)) break
      verdicts.push(verdict)
      group = caseOf(open)
    }
  }
  if (verdicts.every(({ health }) => health === 'healthy')) verdicts.push(...withoutProgress(group))
  verdicts.sort(mostSevereFirst)
  const isHealthy = verdicts.every(({ health }) => health === 'healthy')
  const isCertain = verdicts.some(({ health, isProvisional }) => health === 'unhealthy' && isProvisional !== true)
  // Observation stops at the first confirmed problem. Omit the other verdicts in that case if they are still
  // provisional.
  const shown = verdicts.filter(({ isProvisional }) => !isCertain || isProvisional !== true)
  return {
    findings: [...(isHealthy ? [healthy(group)] : []), ...shown].map(findingOf),
    isProvisional: !isCertain && verdicts.some(({ isProvisional }) => isProvisional),
  }
}

/** Orders verdicts by their health. */
export function mostSevereFirst(a: Verdict, b: Verdict): number {
  return severity[a.health] - severity[b.health]
}

/** Converts a verdict to a finding, in which all lists are present. Its messages contain names that clients chose. */
export function findingOf(verdict: Verdict): Finding {
  const { cause, health, sentences, observations, possibleCauses = [], remedies = [], partitions = [] } = verdict
  const names = partitions.map(({ topic, partition }) => ({ topic, partition }))
  return {
    cause,
    health,
    sentences: sentences.map(printable),
    observations: observations.map(printable),
    possibleCauses: possibleCauses.map(printable),
    // An escaped name would select another resource, and a raw one could forge lines.
    remedies: remedies.filter(({ command }) => printable(command) === command),
    partitions: names,
  }
}

/** A group with unread records is healthy only once it has been seen to commit. */
function withoutProgress({ name, all, open }: Case): readonly Verdict[] {
  const waiting = partitionsOf(open).filter(({ unread }) => unread !== null)
  if (waiting.length === 0 || all.some(({ movedAt }) => movedAt !== undefined)) return []
  const sentences = [`${name} has unread records in ${formatPartitions(waiting)}, and has not been seen to commit yet.`]
  const observations = [`The lag is ${count(lagOf(waiting))}.`]
  return [
    { cause: 'undetermined', health: 'uncertain', sentences, observations, partitions: waiting, isProvisional: true },
  ]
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
