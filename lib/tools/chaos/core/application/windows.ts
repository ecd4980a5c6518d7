/** Finds the moments at which a crash would lose output, and the records whose output is overdue. */
import type { Millis, Offset } from '../../../../common/ids.ts'
import { compare, countOutputs } from './behaviour.ts'
import type { InputEvent } from './events.ts'
import { findReordered } from './key-order.ts'
import { type Observation, placeName, recordName, sentAt } from './observation.ts'
import { firstUnprocessed, partitionHistories, type PartitionHistory } from './partition-history.ts'

/** The tolerance for comparing timestamps of different processes on one machine. */
export const precisionMs: Millis = 5

/** The evidence that an application commits offsets before it writes the output of their records. */
export interface LossWindow {
  /** The number of records whose first output was written after their offset had been committed. */
  readonly records: number
  /** The location of the record with the longest delay, and that delay. */
  readonly record: string
  readonly longestMs: Millis
}

/** Returns the window in which a crash can lose output, if the history shows one and a loss would be a failure. */
export function findLossWindow(seen: Observation): LossWindow | undefined {
  if (seen.begun?.expect === 'at-most-once') return undefined
  const isAtomic = seen.steps.some(({ step }) => step === 'txn-offset-commit')
  let window: LossWindow | undefined
  for (const { inputs, commits } of partitionHistories(seen)) {
    let next = 0
    for (const input of inputs) {
      while ((commits[next]?.offset ?? Infinity) <= input.offset) next++
      const outputs = seen.outputsOf(input)
      if (outputs.length === 0 || (isAtomic && outputs.some(({ record }) => record?.transactional))) continue
      const lateMs = Math.round(Math.min(...outputs.map(({ from }) => from)) - (commits[next]?.t ?? Infinity))
      if (lateMs <= precisionMs) continue
      const longest = lateMs > (window?.longestMs ?? 0) ? { record: recordName(input), longestMs: lateMs } : window
      window = { ...(longest as LossWindow), records: (window?.records ?? 0) + 1 }
    }
  }
  return window
}

function deviationOf(seen: Observation, input: InputEvent) {
  return compare(seen.begun?.normal, input, countOutputs(seen, seen.outputsOf(input)))
}

/** Returns the records that were sent in a period and still lack output. */
export function pendingInputs(seen: Observation, from: Millis, to: Millis): readonly InputEvent[] {
  return [...seen.inputs.values()].filter(
    (input) => sentAt(input) >= from && sentAt(input) <= to && deviationOf(seen, input).missing !== undefined,
  )
}

/** Returns whether a crash would lose a record that was sent since `from`, given the committed offsets. */
export function isExposed(seen: Observation, from: Millis, committedOf: (name: string) => Offset | undefined): boolean {
  return pendingInputs(seen, from, Infinity).some((input) => input.offset < (committedOf(placeName(input)) ?? 0))
}

/** Returns the records that were sent until `to` and lack output, although the application has moved past them. */
export function skippedInputs(seen: Observation, to: Millis): readonly InputEvent[] {
  const ends = new Map(partitionHistories(seen).map((each) => [each.name, firstUnprocessed(seen, each)]))
  return pendingInputs(seen, -Infinity, to).filter((input) => input.offset < (ends.get(placeName(input)) ?? 0))
}

/**
 * Returns the offset of a fetch if no running process has received the record before it, and 0 otherwise. Such a
 * consumer has nothing to commit, so only its fetch shows that it has skipped the earlier records of the partition.
 */
export function skippedByFetch(
  seen: Observation,
  name: string,
  request: { readonly t: Millis; readonly offset: Offset } | undefined,
): Offset {
  const starts = seen.processes.filter(({ what }) => what === 'started')
  const oldestStart = Math.min(...new Map(starts.map(({ instance, t }) => [instance, t])).values())
  if (request === undefined || request.t < oldestStart || !seen.hasAllDeliveries(oldestStart, request.t)) return 0
  return seen.deliveriesAt(name, request.offset - 1).some((t) => t >= oldestStart) ? 0 : Math.max(0, request.offset)
}

/** Returns the time of the first commit past a record, or Infinity if there was none. */
export function committedAt(seen: Observation, input: InputEvent): Millis {
  return seen.commits.get(placeName(input))?.find(({ offset }) => offset > input.offset)?.t ?? Infinity
}

/**
 * Returns whether the application cannot return to any record that lacks output. In a consumer group, only a commit
 * or a skip shows that. Later output does not, because records may be processed concurrently or retried.
 */
export function arePendingFinal(seen: Observation, skippedTo: (name: string) => Offset): boolean {
  const endOf = (history: PartitionHistory): Offset =>
    seen.rebalances.length === 0 ? firstUnprocessed(seen, history) : (history.commits.at(-1)?.offset ?? 0)
  const ends = new Map(
    partitionHistories(seen).map((history) => [history.name, Math.max(endOf(history), skippedTo(history.name))]),
  )
  return pendingInputs(seen, -Infinity, Infinity).every((input) => input.offset < (ends.get(placeName(input)) ?? 0))
}

/** Returns whether there is forbidden duplicate or reordered output, which no later output can correct. */
export function hasWrongOutput(seen: Observation): boolean {
  const { expect, normal } = seen.begun ?? {}
  if (normal?.isOrdered === true && findReordered(seen).length > 0) return true
  return expect !== 'at-least-once' && [...seen.inputs.values()].some((input) => deviationOf(seen, input).excess)
}

/** Returns whether the run fails unless late output arrives for the records that were sent until `to`. */
export function looksWrong(seen: Observation, to: Millis): boolean {
  return (seen.begun?.expect !== 'at-most-once' && skippedInputs(seen, to).length > 0) || hasWrongOutput(seen)
}
