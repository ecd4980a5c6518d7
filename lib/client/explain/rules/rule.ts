/** The rule interface, and helpers shared by several rules. */
import { shellWord } from '../../../common/shell-word.ts'
import { count, duration } from '../../../common/quantities.ts'
import { type NamedPartition, partitionKey } from '../../topic-partition.ts'
import type { Progress } from '../commit-rhythm.ts'
import { type Finding, formatClient, formatPartitions, formatTime, formatTimes, type Remedy } from '../finding.ts'
import type { GroupEvidence, PartitionEvidence } from '../group-evidence.ts'
import { lagOf } from '../lag-trend.ts'
import type { Ending, Exit } from '../membership.ts'
import type { Assigned } from '../owners.ts'

/** The input of a rule: the evidence, and what has been derived from it. */
export interface Case extends GroupEvidence {
  readonly name: string
  readonly all: readonly Assigned[]
  /** The partitions that earlier rules have not explained. */
  readonly open: readonly Assigned[]
  /** The partitions of `open` that are stuck, except those with `isQueued`, ordered by longest wait. */
  readonly stuck: readonly Assigned[]
  readonly exits: readonly Exit[]
}

/** A finding as a rule returns it. Lists that are omitted are empty. */
export interface Verdict extends Pick<Finding, 'cause' | 'health' | 'sentences' | 'observations'> {
  readonly possibleCauses?: readonly string[]
  readonly remedies?: readonly Remedy[]
  readonly partitions?: readonly NamedPartition[]
  /** Whether watching the group for longer could change the verdict. */
  readonly isProvisional?: boolean
}

/** Returns a verdict, or undefined if the evidence does not point to this rule's cause. */
export type Rule = (group: Case) => Verdict | undefined

/** Returns the partition of each entry. */
export function partitionsOf(entries: readonly Progress[]): readonly PartitionEvidence[] {
  return entries.map(({ partition }) => partition)
}

/** Formats the partitions of the entries as `orders/0 and 2 other partitions`. */
export function where(entries: readonly Progress[]): string {
  return formatPartitions(partitionsOf(entries))
}

/** Returns whether the group has no members. */
export function isEmpty({ group }: GroupEvidence): boolean {
  return group.members.length === 0
}

/** Returns whether a group without members receives commits anyway, as it does from consumers that use assign(). */
export function hasStandaloneConsumer(evidence: GroupEvidence): boolean {
  const emptySince = evidence.history?.rebalances.at(-1) ?? 0
  // A single commit may be an offset reset.
  const isCommitting = ({ commits }: PartitionEvidence): boolean =>
    commits.filter(({ at }) => at > emptySince).length > 1 ||
    commits.some(({ at }) => at > Math.max(emptySince, evidence.watchedSince))
  return isEmpty(evidence) && evidence.partitions.some(isCommitting)
}

/** Describes the wait of partitions whose committed offset is not advancing, using the first one as the example. */
export function observeWait({ at, watchedSince }: Case, entries: readonly Progress[]): readonly string[] {
  const [first] = entries
  if (first === undefined) return []
  const { partition, movedAt, intervalMs } = first
  const { committed, unread, unusual, commits } = partition
  const name = formatPartitions([partition])
  const repeats = commits.filter((commit) => commit.at > (movedAt ?? Infinity)).length
  const age =
    typeof unread?.timestamp !== 'number'
      ? ''
      : `, and the oldest unread record is ${duration(Math.max(0, at - unread.timestamp))} old`
  const others = partitionsOf(entries.slice(1))
  const names = others.slice(0, 10).map((other) => formatPartitions([other]))
  return [
    committed === null
      ? `${name} has no committed offset.`
      : `The committed offset of ${name} has been ${committed} since ${movedAt === undefined ? `at least ${formatTime(watchedSince, at)}` : formatTime(movedAt, at)}${repeats === 0 ? '' : `, and was committed again ${formatTimes(repeats)}`}.`,
    `The lag of ${name} is ${count(lagOf([partition]))}${age}.`,
    ...(others.length === 0
      ? []
      : [
          `The other affected partitions have a total lag of ${count(lagOf(others))}: ${names.join(', ')}${others.length > names.length ? ` and ${count(others.length - names.length)} more` : ''}.`,
        ]),
    ...(intervalMs === undefined ? [] : [`Earlier records were usually committed within ${duration(intervalMs)}.`]),
    ...(unusual === null
      ? []
      : [`The record at offset ${unusual.offset} differs from the other records: ${unusual.difference}.`]),
  ]
}

const endings: Readonly<Record<Ending, string>> = {
  left: 'left the group',
  pollTimeout: 'left the group when its max.poll.interval.ms had passed',
  expired: 'was removed by the coordinator while it was still connected',
  disconnected: 'disconnected without leaving the group',
  silent: 'left or was removed, at least a session timeout after its last progress',
  unknown: 'left or was removed',
}

/** Describes how a former member left the group. */
export function observeExit({ at }: Case, exit: Exit): string {
  return `At ${formatTime(exit.to, at)}, after ${duration(exit.to - exit.from)} as a member, ${formatClient(exit)} ${endings[exit.ending]}.`
}

/** Returns whether a former member owned the partition when it left the group. */
export function owned(exit: Exit, { partition }: Progress): boolean {
  return exit.partitions.includes(partitionKey(partition))
}

/** Suggests a command that prints the unusual record of a partition, or else its next record. */
export function inspectRemedy({ topic, partition, unread, unusual }: PartitionEvidence): Remedy {
  const offset = unusual?.offset ?? unread?.offset ?? 0
  return { purpose: 'To inspect the record', command: `samsa consume ${topic} -p ${partition} --from ${offset} -n 1` }
}

/** Suggests the command that lists the members. */
export function membersRemedy({ name }: Case): Remedy {
  return { purpose: 'To see the members and their partitions', command: `samsa group members ${shellWord(name)}` }
}

/** Suggests the command that shows the lag continuously. */
export function lagRemedy({ name }: Case): Remedy {
  return { purpose: 'To watch the lag', command: `samsa group lag ${shellWord(name)} --watch` }
}

/** Formats the `--topic` flag for the partitions that belong to the first partition's topic. */
export function topicFlag(partitions: readonly NamedPartition[]): string {
  const topic = partitions[0]?.topic
  return `--topic ${topic}:${partitions.flatMap((other) => (other.topic === topic ? other.partition : [])).join(',')}`
}
