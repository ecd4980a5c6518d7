/**
 * Learns an application's normal behaviour from a run without faults: how many outputs each kind of input record has
 * in each destination, and whether the order of a key is preserved. Compares the outputs of a record with it.
 */
import { addTo, isSameList } from '../../../../common/lists.ts'
import type { Behaviour, Expectation, InputEvent, OutputCounts } from './events.ts'
import { findReordered } from './key-order.ts'
import { commandDestination, type Observation, type Output } from './observation.ts'
import { firstUnprocessed, partitionHistories } from './partition-history.ts'

/** An input record and its output counts. */
export interface Counted {
  readonly input: InputEvent
  readonly counts: OutputCounts
}

/**
 * Two records of the same kind, one of which has fewer outputs even without faults. Lost or duplicate output then
 * cannot be distinguished from normal behaviour.
 */
export interface Irregularity {
  readonly fewer: Counted
  readonly more: Counted
}

/** The result of learning. */
export interface Learned {
  readonly normal: Behaviour
  readonly irregularity: Irregularity | undefined
}

/** Counts outputs by destination. */
export function countOutputs(seen: Observation, outputs: readonly Output[]): OutputCounts {
  return seen.destinations.map((_, index) => outputs.filter(({ destination }) => destination === index).length)
}

/** Learns the behaviour from a run without faults. */
export function learn(seen: Observation): Learned {
  const { expect = 'exactly-once', requiresOrder = false } = seen.begun ?? {}
  const kinds = processedByKind(seen)
  // Identical outputs count as duplicates, unless their number depends on the content of the input. The `--result`
  // command prints only ids, so its identical lines may stand for different rows, such as the two entries of a
  // transfer.
  const mayRepeat =
    seen.destinations.includes(commandDestination) ||
    kinds.flat().some((input) => {
      const outputs = seen.outputsOf(input)
      return outputs.length > 0 && withoutCopies(outputs).length === outputs.length
    })
  const learned = kinds.map((inputs) => {
    const all = distinctCounts(seen, inputs, (outputs) => outputs)
    const isRegular = mayRepeat && findIrregularity(all, 'exactly-once') === undefined
    return isRegular ? all : distinctCounts(seen, inputs, withoutCopies)
  })
  return {
    normal: {
      outputs: learned.map((alternatives) => alternatives.map(({ counts }) => counts)),
      isOrdered: requiresOrder || findReordered(seen).length === 0,
    },
    irregularity: learned.map((alternatives) => findIrregularity(alternatives, expect)).find(Boolean),
  }
}

/** Groups the records by kind. Records that the application has not reached say nothing about its behaviour. */
function processedByKind(seen: Observation): readonly (readonly InputEvent[])[] {
  const [all, processed] = [new Map<number, InputEvent[]>(), new Map<number, InputEvent[]>()]
  for (const partition of partitionHistories(seen)) {
    const end = firstUnprocessed(seen, partition)
    for (const input of partition.inputs) {
      addTo(all, input.kind ?? 0, input)
      if (input.offset < end) addTo(processed, input.kind ?? 0, input)
    }
  }
  const length = [...all.keys()].reduce((highest, kind) => Math.max(highest, kind + 1), 0)
  // If no record of a kind looks processed, use all of them. The application may filter out that kind, and may not have
  // committed those records yet because they are last in their partitions.
  return Array.from({ length }, (_, kind) => processed.get(kind) ?? all.get(kind) ?? [])
}

function withoutCopies(outputs: readonly Output[]): readonly Output[] {
  return [...new Map(outputs.map((output) => [`${output.destination} ${output.record?.checksum}`, output])).values()]
}

function distinctCounts(
  seen: Observation,
  inputs: readonly InputEvent[],
  select: (outputs: readonly Output[]) => readonly Output[],
): readonly Counted[] {
  const distinct: Counted[] = []
  for (const input of inputs) {
    const counts = countOutputs(seen, select(seen.outputsOf(input)))
    if (!distinct.some((other) => isSameList(other.counts, counts))) distinct.push({ input, counts })
  }
  return distinct
}

/**
 * Finds a record whose outputs are a subset of another record's outputs. Routing records to one of several topics is
 * therefore not reported.
 */
function findIrregularity(alternatives: readonly Counted[], expect: Expectation): Irregularity | undefined {
  const matters = (count: number): boolean => expect !== (count === 0 ? 'at-most-once' : 'at-least-once')
  for (const fewer of alternatives)
    for (const more of alternatives)
      if (
        covers(more.counts, fewer.counts) &&
        fewer.counts.some((count, index) => count < (more.counts[index] ?? 0) && matters(count))
      )
        return { fewer, more }
  return undefined
}

function covers(counts: OutputCounts, expected: OutputCounts): boolean {
  return expected.every((count, index) => (counts[index] ?? 0) >= count)
}

/** The difference between the outputs of a record and the normal behaviour. */
export interface Deviation {
  /** The normal counts, if the record has fewer outputs. */
  readonly missing: OutputCounts | undefined
  /** A destination with too many outputs, and the normal number. */
  readonly excess: { readonly destination: number; readonly normal: number } | undefined
  /** Whether the record has output in a destination where its kind normally has none, such as a dead-letter topic. */
  readonly isRerouted: boolean
}

/** Compares the output counts of a record with the normal behaviour, which defaults to exactly one output. */
export function compare(normal: Behaviour | undefined, input: InputEvent, counts: OutputCounts): Deviation {
  const known = normal?.outputs[input.kind ?? 0] ?? []
  const alternatives =
    known.length > 0 ? known : counts.map((_, one) => counts.map((__, index) => Number(index === one)))
  const highest = (among: readonly OutputCounts[], index: number): number =>
    among.reduce((most, other) => Math.max(most, other[index] ?? 0), 0)
  const isRerouted = counts.some((count, index) => count > 0 && highest(alternatives, index) === 0)
  const limits = counts.map((count, index) =>
    count < 2 ? 1 : highest(alternatives, index) || highest(normal?.outputs.flat() ?? [], index) || 1,
  )
  const destination = counts.findIndex((count, index) => count > (limits[index] ?? 1))
  const isComplete = isRerouted || alternatives.some((expected) => covers(counts, expected))
  return {
    missing: isComplete ? undefined : (alternatives.find((expected) => covers(expected, counts)) ?? alternatives[0]),
    excess: destination < 0 ? undefined : { destination, normal: limits[destination] ?? 1 },
    isRerouted,
  }
}
