/** Compares the state that an application has built under faults with the correct state. */
import type { Millis } from '../../../../common/ids.ts'
import type { CrashPoint } from './crash-points.ts'
import type { ComparedEvent, InputEvent } from './events.ts'
import { type Observation, type SeenFault, sentAt } from './observation.ts'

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
  readonly rows: readonly string[]
  /** Whether each checkpoint of the run was correct. The list ends early if the state stays wrong. */
  readonly matches: readonly boolean[]
}

/** A final state that is wrong. */
export interface StateFinding {
  /** The first rows that differ. `faults` lists faults that occurred around the records that a row mentions. */
  readonly rows: readonly { readonly text: string; readonly isMissing: boolean; readonly faults: readonly string[] }[]
  readonly others: number
  /** The faults between the last correct state and the first wrong one. */
  readonly faults: readonly Pick<SeenFault, 't' | 'kind' | 'what'>[]
}

/** The maximum number of missing rows and of extra rows in a history, of characters per row, and of faults per row. */
const [maxRows, maxRowLength, maxFaults] = [5, 300, 3]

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

/** Returns the first rows that only one of two states has, and the number of all such rows. */
export function diffRows(expected: readonly string[], actual: readonly string[]) {
  const [missing, unexpected] = [subtract(expected, actual), subtract(actual, expected)]
  const shorten = (rows: readonly string[]): readonly string[] =>
    rows.slice(0, maxRows).map((row) => (row.length > maxRowLength ? `${row.slice(0, maxRowLength)}…` : row))
  return { missing: shorten(missing), unexpected: shorten(unexpected), differences: missing.length + unexpected.length }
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
    ...diffRows(reference.rows, rows),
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
  return {
    rows,
    others: differences - rows.length,
    faults: faults.filter(({ t }) => t <= wrongAt).map(({ t, kind, what }) => ({ t, kind, what })),
  }
}

/** Returns the records whose id is a word of the row, or else those whose key is. */
function recordsOf({ inputs }: Observation, row: string): readonly InputEvent[] {
  const words = new Set([...row.split(/[\s|,;"']+/), ...row.split(/[^\w.@-]+/)])
  const byId = [...words].flatMap((word) => inputs.get(word) ?? [])
  return byId.length > 0 ? byId : [...inputs.values()].filter(({ key }) => key !== null && words.has(key))
}
