/** Compares an application's inputs with its results, and returns a verdict. It depends only on the history. */
import type { Millis } from '../../../../common/ids.ts'
import { addTo } from '../../../../common/lists.ts'
import type { Cause } from './advice.ts'
import type { ApplicationEvent, Ending, Expectation, InputEvent, ResultEvent } from './events.ts'
import { type Observation, placeName } from './observation.ts'
import { explainDoubled, explainMissing, explainUnfinished, type Explanation, type Moment } from './story.ts'

/** The ways in which the results of a record can be wrong. */
export type FindingKind = 'missing' | 'doubled' | 'reordered' | 'unfinished'

/** An example record, and the number of other records with the same kind of problem and the same cause. */
export interface Finding {
  readonly kind: FindingKind
  readonly id: string
  /** The location of the input record, such as `orders/3 @17`. `results` holds the locations of its results. */
  readonly record: string
  readonly results: readonly string[]
  readonly story: readonly Moment[]
  /** The cause, or null if it is unknown. */
  readonly cause: Cause | null
  readonly others: number
}

/** The verdict on a run. */
export interface ApplicationVerdict {
  readonly passed: boolean
  readonly begun: ApplicationEvent | undefined
  readonly ending: Ending | undefined
  readonly findings: readonly Finding[]
  readonly inputs: number
  readonly results: number
  readonly faults: number
  /** The longest time without a result while inputs were pending. */
  readonly longestPauseMs: Millis
}

/** The maximum number of records that are explained per kind of problem. Additional records are only counted. */
const maxExplained = 5000

interface Problem extends Explanation {
  readonly kind: FindingKind
  readonly input: InputEvent
  readonly results: readonly ResultEvent[]
}

/** Judges a run. If the run was interrupted, only duplicate and reordered results are reported. */
export function judge(seen: Observation): ApplicationVerdict {
  const { begun, judged } = seen
  const expect = begun?.expect ?? 'exactly-once'
  const isComplete = judged !== undefined && judged.ending !== 'interrupted'
  const problems = [
    ...(isComplete ? findMissing(seen, expect) : []),
    ...(expect === 'at-least-once' ? [] : findDoubled(seen)),
    ...findReordered(seen),
  ]
  const counts = seen.printed?.length ?? [...seen.results.values()].reduce((sum, { length }) => sum + length, 0)
  return {
    passed: problems.length === 0 && judged !== undefined && judged.crashes + judged.missedFaults === 0,
    begun,
    ending: judged?.ending,
    findings: summarize(problems),
    inputs: seen.inputs.size,
    results: counts,
    faults: seen.faults.length,
    longestPauseMs: longestPause(seen),
  }
}

function findMissing(seen: Observation, expect: Expectation): readonly Problem[] {
  const { printed, results } = seen
  const resultIds = new Set(printed ?? results.keys())
  const absent = [...seen.inputs.values()].filter(({ id }) => !resultIds.has(id))
  const problems = absent.flatMap((input, index): readonly Problem[] => {
    const partitionName = placeName(input)
    const isUnread =
      seen.groupOf(partitionName) !== undefined && (seen.commitsOf(partitionName).at(-1)?.offset ?? 0) <= input.offset
    const kind = isUnread && seen.judged?.ending === 'stuck' ? 'unfinished' : 'missing'
    if (expect === 'at-most-once' && kind === 'missing') return []
    if (resultIds.size === 0 && kind === 'missing') return [{ kind, input, results: [], ...explainEmpty(seen) }]
    const explanation = index < maxExplained ? explainMissing(seen, input) : unknown
    // A group that started at the end and has not committed yet looks like a group that is stuck.
    if (kind === 'missing' || explanation.cause === 'began-at-end')
      return [{ kind: 'missing', input, results: [], ...explanation }]
    return [{ kind, input, results: [], ...explainUnfinished(seen, input) }]
  })
  return problems.some(({ cause }) => cause === 'began-at-end')
    ? problems.map((problem) => alsoSkipped(seen, problem))
    : problems
}

/**
 * Also attributes an unread record to `began-at-end`, because after the last restart there may be no result that shows
 * where the group started.
 */
function alsoSkipped(seen: Observation, problem: Problem): Problem {
  if (problem.kind !== 'unfinished' || seen.commitsOf(placeName(problem.input)).length > 0) return problem
  return { ...problem, kind: 'missing', cause: 'began-at-end', story: [] }
}

const unknown: Explanation = { cause: undefined, story: [] }

/** Explains a run without any result. */
function explainEmpty({ judged }: Observation): Explanation {
  if (judged === undefined) return unknown
  if (judged.unlinked > 0) return { cause: 'wrong-match', story: [] }
  return judged.elsewhere.length > 0 ? { cause: 'wrong-topic', story: [] } : unknown
}

function findDoubled(seen: Observation): readonly Problem[] {
  if (seen.printed !== undefined) {
    const once = new Set<string>()
    const doubled = new Set(seen.printed.filter((id) => once.size === once.add(id).size))
    return [...doubled].flatMap((id) => {
      const input = seen.inputs.get(id)
      return input === undefined ? [] : [{ kind: 'doubled', input, results: [], ...unknown } as const]
    })
  }
  let explained = 0
  return [...seen.results].flatMap(([id, results]): readonly Problem[] => {
    const input = seen.inputs.get(id)
    if (results.length < 2 || input === undefined) return []
    const sorted = results.toSorted((a, b) => a.sent - b.sent)
    const [first, second] = sorted
    if (first === undefined || second === undefined) return []
    const explanation = explained++ < maxExplained ? explainDoubled(seen, input, first, second) : unknown
    return [{ kind: 'doubled', input, results: sorted, ...explanation }]
  })
}

/**
 * Finds records of one key whose results are out of order. Order is guaranteed only if the results have the same key,
 * and are therefore in one partition. Only the first result of each record is considered.
 */
function findReordered(seen: Observation): readonly Problem[] {
  const firsts = new Map<string, ResultEvent[]>()
  for (const [id, results] of seen.results) {
    const key = seen.inputs.get(id)?.key ?? null
    const first = results.reduce((a, b) => (b.offset < a.offset ? b : a))
    if (key !== null && results.every((result) => result.key === key && placeName(result) === placeName(first)))
      addTo(firsts, `${placeName(first)} ${key}`, first)
  }
  return [...firsts.values()].flatMap((results): readonly Problem[] => {
    let last: InputEvent | undefined
    for (const result of results.sort((a, b) => a.offset - b.offset)) {
      const input = seen.inputs.get(result.id)
      if (input === undefined) continue
      if (last !== undefined && placeName(last) === placeName(input) && input.offset < last.offset)
        return [
          { kind: 'reordered', input, results: [...(seen.results.get(last.id) ?? []).slice(0, 1), result], ...unknown },
        ]
      last = input
    }
    return []
  })
}

/** Merges the problems into one finding for each kind and cause. Findings with a known cause come first. */
function summarize(problems: readonly Problem[]): readonly Finding[] {
  const groups = new Map<string, Problem[]>()
  for (const problem of problems) addTo(groups, `${problem.kind} ${problem.cause ?? ''}`, problem)
  return [...groups.values()]
    .sort(([a], [b]) => Number(a?.cause === undefined) - Number(b?.cause === undefined))
    .flatMap((same): readonly Finding[] => {
      const example = same.find(({ story }) => story.length > 0) ?? same[0]
      if (example === undefined) return []
      const { kind, input, results, story, cause = null } = example
      const locations = results.map((result) => `${placeName(result)} @${result.offset}`)
      const record = `${placeName(input)} @${input.offset}`
      return [{ kind, id: input.id, record, results: locations, story, cause, others: same.length - 1 }]
    })
}

function longestPause({ results, inputs }: Observation): Millis {
  const times = [...results.values()].flat().map(({ t }) => t)
  const first = Math.min(...[...inputs.values()].map(({ t }) => t).slice(0, 1))
  let [longest, before] = [0, first]
  for (const t of times.sort((a, b) => a - b)) {
    longest = Math.max(longest, t - before)
    before = t
  }
  return longest
}
