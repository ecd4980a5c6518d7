/** The rule interface, and helpers shared by several rules. */
import type { Timestamp } from '../../../common/ids.ts'
import { type Finding, type Remedy, type Stalled, formatTime } from '../finding.ts'
import type { GroupEvidence, PartitionEvidence } from '../group-evidence.ts'

/** The input of a rule: the evidence, and the stalled partitions that earlier rules have not explained. */
export interface Case extends GroupEvidence {
  readonly name: string
  readonly stalled: readonly Stalled[]
  /** Keys of the partitions that earlier rules have explained. */
  readonly explained: ReadonlySet<string>
}

/** Returns a finding, or undefined if the evidence does not point to this rule's cause. */
export type Rule = (group: Case) => Finding | undefined

/** Transactions that have been open for less than this are normal and are not reported. */
export const minReportedAgeMs = 10_000

/** Formats a time as `since 14:02:31`. */
export function since({ at }: Case, time: Timestamp): string {
  return time <= 0 ? 'for a long time' : `since ${formatTime(time, at)}`
}

/** Returns the time at which the first of these partitions stalled. */
export function earliestStall(stalled: readonly Stalled[]): Timestamp {
  return Math.min(...stalled.map((entry) => entry.since))
}

/** Returns the partition of each entry. */
export function partitionsOf(stalled: readonly Stalled[]): readonly PartitionEvidence[] {
  return stalled.map(({ partition }) => partition)
}

/** Suggests a command that prints the record at `offset`, by default at the group's position. */
export function inspectRemedy(
  { topic, partition, committed, start }: PartitionEvidence,
  offset = committed ?? start ?? 0,
): Remedy {
  return { purpose: 'To inspect the record', command: `samsa consume ${topic} -p ${partition} --from ${offset} -n 1` }
}

/** Minimum number of exits that indicates a pattern. Two exits in a row could be a deployment. */
export const minEnded = 3
