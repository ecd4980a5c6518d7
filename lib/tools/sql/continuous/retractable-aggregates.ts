/** The aggregate functions from which a value can be removed again. Their states are a stored format. */
import type { Value } from '../../../values/value.ts'
import type { StepStore } from '../../streams/core/graph.ts'
import { calculate, doubleOf, type Numeric, parseExact } from '../../../values/numbers.ts'
import { ExtremeValues } from './extreme-values.ts'

/** An aggregate over changing rows. Its state is null before the first value. */
export interface Retractable {
  /** Adds a value if `delta` is 1, and removes it if `delta` is -1. Further state is kept in keys with the prefix. */
  change(state: unknown, value: Value, delta: number, store: StepStore, prefix: string): unknown
  result(state: unknown): Value
}

/** The exact total of the finite values, the number of all values, and the numbers of values of special kinds. */
type Sum = readonly [total: Numeric, size: number, kinds: Readonly<Record<string, number | undefined>>]

const emptySum: Sum = [0, 0, {}]

/**
 * Doubles are added as the decimals that they print as. Otherwise, each removal would leave a rounding error behind.
 */
function changeSum(state: Sum | null, value: Numeric, delta: number): Sum | null {
  const [total, size, kinds] = state ?? emptySum
  if (size + delta === 0) return null
  const isDouble = typeof value === 'number' && !Number.isSafeInteger(value)
  const kind = isDouble ? (Number.isFinite(value) ? 'double' : String(value)) : undefined
  return [
    calculate(delta > 0 ? '+' : '-', total, isDouble ? (parseExact(String(value)) ?? 0) : value),
    size + delta,
    kind === undefined ? kinds : { ...kinds, [kind]: (kinds[kind] ?? 0) + delta },
  ]
}

function totalOf([total, , kinds]: Sum): Numeric {
  const special = [NaN, Infinity, -Infinity].filter((value) => (kinds[String(value)] ?? 0) > 0)
  return special.length > 0 ? special.reduce((a, b) => a + b) : (kinds['double'] ?? 0) > 0 ? doubleOf(total) : total
}

function extreme(kind: 'min' | 'max'): Retractable {
  return {
    change: (best: string | null, value, delta, store, prefix) =>
      new ExtremeValues(store, prefix, kind).change(best, value, delta),
    result: (best: string | null) => ExtremeValues.valueOf(best),
  }
}

/** The retractable aggregates, keyed by name. */
export const retractables: Readonly<Record<string, Retractable>> = {
  count: {
    change: (count: number | null, _, delta) => (count ?? 0) + delta,
    result: (count: number | null) => count ?? 0,
  },
  sum: { change: changeSum, result: (sum: Sum | null) => sum && totalOf(sum) },
  avg: { change: changeSum, result: (sum: Sum | null) => sum && calculate('/', totalOf(sum), sum[1]) },
  min: extreme('min'),
  max: extreme('max'),
}
