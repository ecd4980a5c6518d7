/** Compares an application's outputs with its normal behaviour. The verdict depends only on the history. */
import type { Millis } from '../../../../common/ids.ts'
import { addTo } from '../../../../common/lists.ts'
import type { Cause } from './advice.ts'
import { faultInFlight, faultOfDuplicate } from './attribution.ts'
import { compare, countOutputs, learn } from './behaviour.ts'
import { isCrashPoint, isRequestPoint, momentOf, splitPoint } from './crash-points.ts'
import {
  type Case,
  diagnoseDoubled,
  diagnoseMissing,
  diagnoseReordered,
  diagnoseUnfinished,
  type Diagnosis,
  habitsOf,
} from './diagnosis.ts'
import type { ApplicationEvent, Behaviour, Ending, InputEvent, OutputCounts } from './events.ts'
import { findReordered } from './key-order.ts'
import { type Observation, placeName, recordName, type SeenFault } from './observation.ts'
import { firstUnprocessed, partitionHistories } from './partition-history.ts'
import { findWrongState, type StateFinding } from './state.ts'
import { type Moment, storyOf } from './story.ts'
import { ineffectivePoints, type TestedScope, testedScope } from './tested-scope.ts'
import { findLossWindow, type LossWindow } from './windows.ts'

/** The ways in which the results of a record can be wrong. */
export type FindingKind = 'missing' | 'doubled' | 'reordered' | 'unfinished'

/** An example record, and the number of other records with the same kind of problem and the same cause. */
export interface Finding {
  readonly kind: FindingKind
  readonly id: string
  /** The location of the input record, such as `orders/3 @17`. `results` holds the locations of its results. */
  readonly record: string
  readonly results: readonly string[]
  /** The number of outputs that the record has, and that it normally has, in each destination that differs. */
  readonly counts: readonly { readonly destination: string; readonly actual: number; readonly normal: number }[]
  /** The observed events. */
  readonly story: readonly Moment[]
  /** The cause, or null if the observations fit more than one cause or do not prove any. */
  readonly cause: Cause | null
  /** All causes that fit the observations. */
  readonly possibleCauses: readonly Cause[]
  /** The fault that affected the record: a crash point's name or a random fault's kind, and its description. */
  readonly fault: { readonly kind: string; readonly what: string } | null
  readonly others: number
}

/** The crash points of a run. */
export interface Coverage {
  readonly tried: readonly string[]
  /** The crash points that the application did not reach before the timeout, or whose fault had no effect. */
  readonly unreached: readonly string[]
  /** The run had no time left for these points. */
  readonly untried: readonly string[]
  /** Whether all points were tried, except for those at steps that the application never takes. */
  readonly isComplete: boolean
}

/** The verdict on a run. */
export interface ApplicationVerdict {
  readonly passed: boolean
  readonly begun: ApplicationEvent | undefined
  readonly ending: Ending | undefined
  readonly findings: readonly Finding[]
  /** The differences of the final state, if it was checked and is wrong. */
  readonly state: StateFinding | null
  readonly inputs: number
  readonly results: number
  /** The number of records with output in a destination where they have none without faults. */
  readonly rerouted: number
  readonly faults: number
  /** The time from the start of the first fault to the start of the last one. */
  readonly faultsMs: Millis
  /** The longest time between two results, or before the first one. */
  readonly longestPauseMs: Millis
  readonly crashPoints: Coverage
  readonly tested: TestedScope
  /** A window in which a crash could lose output, unless output was really lost. It does not fail the run. */
  readonly lossWindow: LossWindow | null
}

/** The maximum number of records that are diagnosed per kind of problem. Additional records are only counted. */
const maxDiagnosed = 2000

interface Problem {
  readonly kind: FindingKind
  readonly subject: Case
  /** The normal output counts of the record, for the destinations that are wrong. */
  readonly normal: readonly (number | undefined)[]
  readonly diagnose: () => Diagnosis
  /** Defaults to the fault that was injected while the record was in flight. */
  readonly findFault?: () => SeenFault | undefined
}

/** Judges a run. If the run was interrupted, only duplicate and reordered results are reported. */
export function judge(seen: Observation): ApplicationVerdict {
  const { begun, judged } = seen
  const normal = begun?.normal ?? (begun?.kinds.length === 0 ? learn(seen).normal : undefined)
  const { problems, results, rerouted } = findProblems(seen, normal)
  const [state = null, crashPoints] = [findWrongState(seen), coverageOf(seen)]
  const isCorrect = problems.length === 0 && state === null && judged?.rejection === undefined
  const lacksCoverage = begun?.requiresCoverage === true && !crashPoints.isComplete && judged?.ending !== 'interrupted'
  return {
    passed: isCorrect && !lacksCoverage && judged !== undefined && judged.crashes + judged.missedFaults === 0,
    begun,
    ending: judged?.ending,
    findings: summarize(problems),
    state,
    inputs: seen.inputs.size,
    results,
    rerouted,
    faults: seen.faults.length,
    faultsMs: Math.round((seen.faults.at(-1)?.t ?? 0) - (seen.faults[0]?.t ?? 0)),
    longestPauseMs: longestPause(seen),
    crashPoints,
    tested: testedScope(seen, rerouted),
    lossWindow: problems.some(({ kind }) => kind === 'missing') ? null : (findLossWindow(seen) ?? null),
  }
}

function coverageOf(seen: Observation): Coverage {
  const { begun, points, steps } = seen
  const outcomeOf = (name: string): keyof Coverage => {
    if (ineffectivePoints(seen).includes(name)) return 'unreached'
    if (points.some(({ point, isReached }) => point === name && isReached)) return 'tried'
    // A run skips the other actions at a breakpoint that the application has not reached.
    const isMissed = points.some(({ point, isReached }) => !isReached && momentOf(point) === momentOf(name))
    return isMissed ? 'unreached' : 'untried'
  }
  const having = (outcome: keyof Coverage) => (begun?.points ?? []).filter((name) => outcomeOf(name) === outcome)
  const [tried, unreached, untried] = [having('tried'), having('unreached'), having('untried')]
  const taken = new Set([...(begun?.profile?.steps ?? []), ...steps.map(({ step }) => step)])
  const isReachable = (point: string): boolean => !isRequestPoint(point) || taken.has(splitPoint(point).step)
  const isComplete = untried.length === 0 && !unreached.some(isReachable) && begun?.profile?.steps.length !== 0
  return { tried, unreached, untried, isComplete }
}

function findProblems(seen: Observation, normal: Behaviour | undefined) {
  const { expect = 'exactly-once' } = seen.begun ?? {}
  const { ending = 'interrupted', openTransactions = [] } = seen.judged ?? {}
  const partitions = partitionHistories(seen)
  const habits = habitsOf(seen, partitions)
  const problems: Problem[] = []
  const missing = new Set<InputEvent>()
  let [results, rerouted] = [0, 0]
  for (const partition of partitions) {
    // An open transaction may hide the output of any record.
    const end = openTransactions.length > 0 ? 0 : ending === 'stuck' ? firstUnprocessed(seen, partition) : Infinity
    for (const input of partition.inputs) {
      const subject = { seen, habits, partition, input }
      const outputs = seen.outputsOf(input)
      const counts = countOutputs(seen, outputs)
      const deviation = compare(normal, input, counts)
      results += outputs.length
      rerouted += Number(deviation.isRerouted)
      if (deviation.missing !== undefined && ending !== 'interrupted') {
        const wrong = { subject, normal: lacking(counts, deviation.missing) }
        missing.add(input)
        if (input.offset >= end)
          problems.push({ kind: 'unfinished', ...wrong, diagnose: () => diagnoseUnfinished(subject) })
        else if (expect !== 'at-most-once')
          problems.push({ kind: 'missing', ...wrong, diagnose: () => diagnoseMissing(subject, missing) })
      }
      if (deviation.excess === undefined || expect === 'at-least-once') continue
      const { destination, normal: limit } = deviation.excess
      const [first, ...later] = outputs
        .filter((output) => output.destination === destination)
        .sort((a, b) => a.to - b.to)
      const second = later[limit - 1]
      if (first === undefined || second === undefined) continue
      const limits = counts.map((_, index) => (index === destination ? limit : undefined))
      problems.push({
        kind: 'doubled',
        subject,
        normal: limits,
        diagnose: () => diagnoseDoubled(subject, first, second),
        findFault: () => faultOfDuplicate(seen, input, first, second),
      })
    }
  }
  for (const reordering of normal?.isOrdered === false ? [] : findReordered(seen)) {
    const { input } = reordering
    const partition = partitions.find(({ name }) => name === placeName(input))
    if (partition === undefined) continue
    const subject = { seen, habits, partition, input }
    problems.push({ kind: 'reordered', subject, normal: [], diagnose: () => diagnoseReordered(subject, reordering) })
  }
  return { problems, results, rerouted }
}

function lacking(counts: OutputCounts, normal: OutputCounts): readonly (number | undefined)[] {
  return normal.map((count, index) => (count > (counts[index] ?? 0) ? count : undefined))
}

/**
 * Merges the problems into one finding for each kind and certain cause, and one for the rest of each kind. Findings
 * with a certain cause come first, and then those that affect more records.
 */
function summarize(problems: readonly Problem[]): readonly Finding[] {
  const diagnosed = new Map<FindingKind, number>()
  const groups = new Map<string, { readonly problem: Problem; readonly diagnosis: Diagnosis | undefined }[]>()
  for (const problem of problems) {
    const before = diagnosed.get(problem.kind) ?? 0
    diagnosed.set(problem.kind, before + 1)
    const diagnosis = before < (problem.kind === 'unfinished' ? 100 : maxDiagnosed) ? problem.diagnose() : undefined
    const key = problem.kind === 'unfinished' || diagnosis?.isCertain !== true ? '' : diagnosis.causes[0]
    addTo(groups, `${problem.kind} ${key}`, { problem, diagnosis })
  }
  return [...groups.values()]
    .flatMap((same): readonly Finding[] => {
      // Choose the example from the records with the most frequent fault and diagnosis. Crash points are preferred,
      // because they can be repeated exactly.
      const alike = new Map<string, typeof same>()
      for (const each of same) {
        if (each.diagnosis === undefined) continue
        const kind = faultOf(each.problem)?.kind ?? ''
        addTo(alike, `${isCrashPoint(kind) ? 'point' : 'random'} ${kind} ${each.diagnosis.causes.join()}`, each)
      }
      const isRandom = (key: string): number => Number(key.startsWith('random'))
      const [best] = [...alike].sort(([a, as], [b, bs]) => isRandom(a) - isRandom(b) || bs.length - as.length)
      const example = best?.[1][0] ?? same[0]
      if (example === undefined) return []
      return [findingOf(example.problem, example.diagnosis ?? example.problem.diagnose(), same.length - 1)]
    })
    .sort((a, b) => Number(a.cause === null) - Number(b.cause === null) || b.others - a.others)
}

function faultOf({ findFault, subject }: Problem): SeenFault | undefined {
  return findFault === undefined ? faultInFlight(subject.seen, subject.input) : findFault()
}

function findingOf(problem: Problem, diagnosis: Diagnosis, others: number): Finding {
  const { kind, subject, normal } = problem
  const fault = faultOf(problem)
  const { seen, partition, input } = subject
  const actual = countOutputs(seen, seen.outputsOf(input))
  return {
    kind,
    id: input.id,
    record: recordName(input),
    results: (seen.results.get(input.id) ?? []).map(recordName),
    counts: seen.destinations.flatMap((destination, index) => {
      const count = normal[index]
      return count === undefined ? [] : [{ destination, actual: actual[index] ?? 0, normal: count }]
    }),
    story: storyOf(seen, partition, input, diagnosis.period),
    cause: diagnosis.isCertain ? (diagnosis.causes[0] ?? null) : null,
    possibleCauses: diagnosis.causes,
    fault: fault === undefined ? null : { kind: fault.kind, what: fault.what },
    others,
  }
}

function longestPause(seen: Observation): Millis {
  const [first] = seen.inputs.values()
  let [longest, before] = [0, first?.t ?? 0]
  for (const t of seen.outputTimes()) {
    longest = Math.max(longest, t - before)
    before = t
  }
  return longest
}

/** Returns the fault that reproduces a failed run best, which is a crash point if there is one. */
export function faultToRepeat({ findings, state }: ApplicationVerdict): string | undefined {
  const kinds = [...findings.flatMap(({ fault }) => fault ?? []), ...(state?.faults ?? [])].map(({ kind }) => kind)
  return kinds.find(isCrashPoint) ?? kinds[0]
}
