/** Aggregate functions. Their states are mergeable, because session windows can merge. */
import { keyOf, order } from './comparison.ts'
import { calculate, compareNumbers, doubleOf, type Numeric } from '../values/numbers.ts'
import { holdsDigits } from '../values/scalars.ts'
import type { Value } from '../values/value.ts'

/** An aggregate function. `add` and `merge` return the new state, and may change their first argument. */
export interface Aggregate<State = unknown> {
  /** Whether the caller must convert the arguments to numbers, or the function sorts them. */
  readonly takes: 'numbers' | 'sorted' | 'any'
  /** Whether the state is a `Value` of constant size. Persistent queries store it, so its format must not change. */
  readonly isBounded: boolean
  start(): State
  add(state: State, value: Value, time: number): State
  merge(state: State, other: State): State
  result(state: State): Value
}

const count: Aggregate<number> = {
  takes: 'any',
  isBounded: true,
  start: () => 0,
  add: (state) => state + 1,
  merge: (state, other) => state + other,
  result: (state) => state,
}

/**
 * A total of doubles stays a double when its field gains a decimal type. It would otherwise keep its rounding error as
 * exact digits, and be written as a string.
 */
function added(total: Numeric, value: Numeric): Numeric {
  if (typeof value === 'number' || typeof total !== 'number' || Number.isInteger(total))
    return calculate('+', total, value)
  return calculate('+', total, holdsDigits('double', value.toString()) ? doubleOf(value) : value)
}

const sum: Aggregate<Numeric | null> = {
  takes: 'numbers',
  isBounded: true,
  start: () => null,
  add: (state, value) => added(state ?? 0, value as Numeric),
  merge: (state, other) => (other === null ? state : added(state ?? 0, other)),
  result: (state) => state,
}

const average: Aggregate<readonly [total: Numeric, size: number]> = {
  takes: 'numbers',
  isBounded: true,
  start: () => [0, 0],
  add: ([total, size], value) => [added(total, value as Numeric), size + 1],
  merge: ([total, size], other) => [added(total, other[0]), size + other[1]],
  result: ([total, size]) => (size === 0 ? null : calculate('/', total, size)),
}

type Timed = readonly [value: Value, time: number]

/** Keeps a single value, and replaces it whenever `isBetter` prefers a new one. */
function best(
  takes: Aggregate['takes'],
  isBetter: (candidate: Timed, kept: Timed) => boolean,
): Aggregate<Timed | null> {
  const merge = (state: Timed | null, other: Timed | null): Timed | null =>
    state === null || (other !== null && isBetter(other, state)) ? other : state
  return {
    takes,
    isBounded: true,
    start: () => null,
    add: (state, value, time) => merge(state, [value, time]),
    merge,
    result: (state) => state?.[0] ?? null,
  }
}

function percentile(fraction: number): Aggregate<Numeric[]> {
  return {
    takes: 'numbers',
    isBounded: false,
    start: () => [],
    add(numbers, value) {
      numbers.push(value as Numeric)
      return numbers
    },
    merge: (numbers, other) => numbers.concat(other),
    result(numbers) {
      const sorted = numbers.every((number) => typeof number === 'number')
        ? Float64Array.from(numbers).sort()
        : numbers.sort(compareNumbers)
      const rank = fraction * (sorted.length - 1)
      const [low, high] = [sorted[Math.floor(rank)], sorted[Math.ceil(rank)]]
      if (low === undefined || high === undefined) return null
      // The weight is rounded, so that the error of the multiplication above does not show in an exact result.
      const weight = Number((rank - Math.floor(rank)).toFixed(9))
      return calculate('+', low, calculate('*', calculate('-', high, low), weight))
    },
  }
}

/** The aggregates whose second argument is a fraction from 0 to 1. */
export const percentiles: ReadonlySet<string> = new Set(['percentile', 'percentile_cont'])

/** Aggregate factories, keyed by name. As in SQL, nulls are ignored, and `count(*)` counts rows. */
export const aggregates: Readonly<Record<string, (fraction: number) => Aggregate>> = {
  count: () => count,
  sum: () => sum,
  avg: () => average,
  min: () => best('sorted', (candidate, kept) => order(candidate[0], kept[0]) < 0),
  max: () => best('sorted', (candidate, kept) => order(candidate[0], kept[0]) > 0),
  percentile,
  percentile_cont: percentile,
  median: () => percentile(0.5),
  /** `first` and `last` order records by timestamp. */
  first: () => best('any', ([, time], [, kept]) => time < kept),
  last: () => best('any', ([, time], [, kept]) => time >= kept),
}

interface DistinctState {
  readonly seen: Map<string, Timed>
  inner: unknown
}

/** Wraps an aggregate so that it sees each value only once, as in `count(distinct …)`. */
export function distinct(of: Aggregate): Aggregate<DistinctState> {
  const add = (state: DistinctState, value: Value, time: number): DistinctState => {
    const key = keyOf(value)
    if (state.seen.has(key)) return state
    state.seen.set(key, [value, time])
    state.inner = of.add(state.inner, value, time)
    return state
  }
  return {
    takes: of.takes,
    isBounded: false,
    start: () => ({ seen: new Map(), inner: of.start() }),
    add,
    merge(state, other) {
      for (const [value, time] of other.seen.values()) add(state, value, time)
      return state
    },
    result: ({ inner }) => of.result(inner),
  }
}
