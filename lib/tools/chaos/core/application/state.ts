/** Compares the state that an application has built under faults with the correct state. */
import type { Millis } from '../../../../common/ids.ts'
import { addTo } from '../../../../common/lists.ts'
import type { Cause } from './advice.ts'
import type { CrashPoint } from './crash-points.ts'
import type { ComparedEvent, InputEvent } from './events.ts'
import { type Observation, type SeenFault, sentAt } from './observation.ts'
import { isDown } from './partition-history.ts'
import { callFaultsDuring } from './story.ts'

/**
 * The state after a crash point, once the application seemed to have processed its input. It may still have been busy,
 * so a checkpoint only locates a difference, and never fails a run.
 */
export interface Checkpoint {
  readonly t: Millis
  readonly point: CrashPoint
  /** The number of records that had been sent. */
  readonly records: number
  readonly digest: string
}

/** The correct state for the input of a run. */
export interface Reference {
  /** Undefined for `--check`, whose output describes the problems instead of listing rows. */
  readonly rows: readonly string[] | undefined
  /** Whether each checkpoint of the run was correct. The list ends early if the state stays wrong. */
  readonly matches: readonly boolean[]
}

/** The row that the correct state has, and the row that a wrong state has in its place. */
export interface RowPair {
  readonly expected: string | undefined
  readonly actual: string | undefined
}

/** A final state that is wrong. */
export interface StateFinding {
  /** The first rows that differ. `faults` lists faults that occurred around the records that a row mentions. */
  readonly rows: readonly { readonly text: string; readonly isMissing: boolean; readonly faults: readonly string[] }[]
  readonly others: number
  /** The faults between the last correct state and the first wrong one. */
  readonly faults: readonly Pick<SeenFault, 't' | 'kind' | 'what'>[]
  /** The number of records that the application fetched more than once in that period. */
  readonly redelivered: number
  /** The causes that fit the observations. None is certain, because the state does not show each record's effect. */
  readonly possibleCauses: readonly Cause[]
}

/** The maximum number of missing rows and of extra rows in a history, of characters per row, and of faults per row. */
const [maxRows, maxRowLength, maxFaults] = [5, 300, 3]

/** The number of lines that are kept from the end of the output of `--check`, where most tools print the reason. */
const maxCheckLines = 10

/** A fault is near a record if the record was sent or delivered at most this long before it. */
const nearMs: Millis = 1000

/** Returns the rows of `rows` that `others` lacks. Repeated rows count, and their order does not. */
function subtract(rows: readonly string[], others: readonly string[]): readonly string[] {
  const counts = new Map<string, number>()
  for (const row of others) counts.set(row, (counts.get(row) ?? 0) + 1)
  return rows.filter((row) => {
    const count = counts.get(row) ?? 0
    counts.set(row, count - 1)
    return count <= 0
  })
}

/** Returns the first column of a row. */
function keyOf(row: string): string {
  return row.split(/[|,;\t]/.test(row) ? /[|,;\t]/ : /[\s=:]/, 1)[0] ?? ''
}

/** Pairs the rows of two states that have the same first column. A row without a partner is paired with undefined. */
export function pairRows(expected: readonly string[], actual: readonly string[]): readonly RowPair[] {
  const unpaired = new Map<string, string[]>()
  for (const row of actual.toReversed()) addTo(unpaired, keyOf(row), row)
  const pairs = expected.map((row) => ({ expected: row, actual: unpaired.get(keyOf(row))?.pop() }))
  return [
    ...pairs,
    ...[...unpaired.values()]
      .flat()
      .toReversed()
      .map((row) => ({ expected: undefined, actual: row })),
  ]
}

function shorten(row: string): string {
  return row.length > maxRowLength ? `${row.slice(0, maxRowLength)}…` : row
}

/** Returns the first pairs of rows in which two states differ, and the number of rows that only one of them has. */
export function diffRows(expected: readonly string[], actual: readonly string[]) {
  const [missing, unexpected] = [subtract(expected, actual), subtract(actual, expected)]
  const pairs = pairRows(missing, unexpected).slice(0, maxRows)
  return {
    missing: pairs.flatMap((pair) => pair.expected ?? []).map(shorten),
    unexpected: pairs.flatMap((pair) => pair.actual ?? []).map(shorten),
    differences: missing.length + unexpected.length,
  }
}

/** Compares the final rows of a run, which ended at `endedAt`, with the correct state. */
export function compareState(
  rows: readonly string[],
  checkpoints: readonly Checkpoint[],
  endedAt: Millis,
  reference: Reference,
): ComparedEvent {
  const lastCorrect = reference.matches.lastIndexOf(true)
  return {
    e: 'compared',
    ...(reference.rows === undefined
      ? { missing: [], unexpected: rows.slice(-maxCheckLines).map(shorten), differences: rows.length }
      : diffRows(reference.rows, rows)),
    correctAt: checkpoints[lastCorrect]?.t ?? 0,
    wrongAt: checkpoints[lastCorrect + 1]?.t ?? endedAt,
  }
}

/** Returns the crash points after which the state was wrong. Those that followed a correct state come first. */
export function suspectPoints(checkpoints: readonly Checkpoint[], { matches }: Reference): readonly CrashPoint[] {
  const wrong = checkpoints.filter((_, index) => matches[index] === false)
  const first = checkpoints.filter((_, index) => matches[index] === false && matches[index - 1] !== false)
  return [...new Set([...first, ...wrong].map(({ point }) => point))]
}

/** Returns the finding of a run whose final state is wrong. */
export function findWrongState(seen: Observation): StateFinding | undefined {
  if (seen.compared === undefined || seen.compared.differences === 0) return undefined
  const { missing, unexpected, differences, correctAt, wrongAt } = seen.compared
  const faults = seen.faults.filter(({ t, isCompanion }) => t >= correctAt && !isCompanion)
  const describe = (text: string, isMissing: boolean) => {
    const times = recordsOf(seen, text).flatMap((input) => [sentAt(input), ...seen.deliveriesOf(input)])
    const near = faults.filter(({ t, healedAt }) => times.some((time) => time >= t - nearMs && time <= healedAt))
    return { text, isMissing, faults: [...new Set(near.map(({ kind }) => kind))].slice(0, maxFaults) }
  }
  const rows = [...missing.map((row) => describe(row, true)), ...unexpected.map((row) => describe(row, false))]
  const suspects = faults.filter(({ t }) => t <= wrongAt)
  const isRepeated = (input: InputEvent): boolean =>
    seen.deliveriesOf(input).some((t, index) => index > 0 && t >= correctAt && t <= wrongAt)
  const redelivered = [...seen.inputs.values()].filter(isRepeated).length
  const direction = seen.begun?.stateOption === '--check' ? undefined : directionOf(pairRows(missing, unexpected))
  const hasCallFault = callFaultsDuring(seen, correctAt, wrongAt).length > 0
  const hasCrash = seen.processes.some((event) => isDown(event) && event.t >= correctAt && event.t <= wrongAt)
  const fits: Partial<Record<Cause, boolean>> = {
    'applied-twice': direction !== 'less' && (redelivered > 0 || hasCallFault),
    'call-failed': direction !== 'more' && hasCallFault,
    'marked-before-stored': direction !== 'more' && redelivered > 0,
    'committed-before-stored': direction !== 'more' && hasCrash && redelivered === 0,
  }
  return {
    rows,
    redelivered,
    possibleCauses: (Object.keys(fits) as Cause[]).filter((cause) => fits[cause]),
    others: differences - rows.length,
    faults: suspects.map(({ t, kind, what }) => ({ t, kind, what })),
  }
}

/** Returns whether a wrong state has only extra rows and larger amounts, or only missing rows and smaller amounts. */
function directionOf(pairs: readonly RowPair[]): 'more' | 'less' | undefined {
  const amountsOf = (row: string): readonly number[] => (row.match(/\d+(\.\d+)?/g) ?? []).map(Number)
  const signs = pairs.flatMap(({ expected, actual }) => {
    if (expected === undefined || actual === undefined) return [expected === undefined ? 1 : -1]
    const [correct, wrong] = [amountsOf(expected), amountsOf(actual)]
    return wrong.map((amount, index) => Math.sign(amount - (correct[index] ?? NaN))).filter((sign) => sign !== 0)
  })
  if (new Set(signs).size !== 1 || Number.isNaN(signs[0])) return undefined
  return signs[0] === 1 ? 'more' : 'less'
}

/** Returns the records whose id is a word of the row, or else those whose key is. */
function recordsOf({ inputs }: Observation, row: string): readonly InputEvent[] {
  const words = new Set([...row.split(/[\s|,;"']+/), ...row.split(/[^\w.@-]+/)])
  const byId = [...words].flatMap((word) => inputs.get(word) ?? [])
  return byId.length > 0 ? byId : [...inputs.values()].filter(({ key }) => key !== null && words.has(key))
}
