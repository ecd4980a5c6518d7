/** Aggregate functions. Their states are mergeable, because session windows can merge. */
import { calculate, compareNumbers, type Numeric } from './numbers.ts'
import { keyOf, numericOf, order, type Value } from './values.ts'

/** The state of one aggregate in one group. */
export interface Aggregate {
  add(value: Value, time: number): void
  merge(other: Aggregate): void
  readonly result: Value
}

class Count implements Aggregate {
  result = 0
  add(): void {
    this.result++
  }
  merge(other: Count): void {
    this.result += other.result
  }
}

class Distinct implements Aggregate {
  readonly #of: Aggregate
  readonly #seen = new Map<string, { readonly value: Value; readonly time: number }>()
  constructor(of: Aggregate) {
    this.#of = of
  }
  add(value: Value, time: number): void {
    const key = keyOf(value)
    if (this.#seen.has(key)) return
    this.#seen.set(key, { value, time })
    this.#of.add(value, time)
  }
  merge(other: Distinct): void {
    for (const { value, time } of other.#seen.values()) this.add(value, time)
  }
  get result(): Value {
    return this.#of.result
  }
}

class Sum implements Aggregate {
  total: Numeric = 0
  count = 0
  add(value: Value): void {
    const number = numericOf(value)
    if (number === null) return
    this.total = calculate('+', this.total, number)
    this.count++
  }
  merge(other: Sum): void {
    this.total = calculate('+', this.total, other.total)
    this.count += other.count
  }
  get result(): Numeric | null {
    return this.count === 0 ? null : this.total
  }
}

class Average extends Sum {
  override get result(): Numeric | null {
    return this.count === 0 ? null : calculate('/', this.total, this.count)
  }
}

/** Keeps a single value, and replaces it whenever `isBetter` prefers a new one. */
class Best implements Aggregate {
  #best: { readonly value: Value; readonly time: number } | undefined
  readonly #isBetter: (value: Value, time: number, best: { readonly value: Value; readonly time: number }) => boolean
  constructor(isBetter: (value: Value, time: number, best: { value: Value; time: number }) => boolean) {
    this.#isBetter = isBetter
  }
  add(value: Value, time: number): void {
    if (this.#best === undefined || this.#isBetter(value, time, this.#best)) this.#best = { value, time }
  }
  merge(other: Best): void {
    if (other.#best !== undefined) this.add(other.#best.value, other.#best.time)
  }
  get result(): Value {
    return this.#best?.value ?? null
  }
}

class Percentile implements Aggregate {
  readonly #fraction: number
  readonly #numbers: Numeric[] = []
  constructor(fraction: number) {
    this.#fraction = fraction
  }
  add(value: Value): void {
    const number = numericOf(value)
    if (number !== null) this.#numbers.push(number)
  }
  merge(other: Percentile): void {
    for (const number of other.#numbers) this.#numbers.push(number)
  }
  get result(): Numeric | null {
    const numbers = this.#numbers
    const sorted = numbers.every((number) => typeof number === 'number')
      ? Float64Array.from(numbers).sort()
      : numbers.sort(compareNumbers)
    const rank = this.#fraction * (sorted.length - 1)
    const [low, high] = [sorted[Math.floor(rank)], sorted[Math.ceil(rank)]]
    if (low === undefined || high === undefined) return null
    // The weight is rounded, so that the error of the multiplication above does not show in an exact result.
    const weight = Number((rank - Math.floor(rank)).toFixed(9))
    return calculate('+', low, calculate('*', calculate('-', high, low), weight))
  }
}

/** The aggregates whose second argument is a fraction from 0 to 1. */
export const percentiles: ReadonlySet<string> = new Set(['percentile', 'percentile_cont'])

/** Aggregate factories, keyed by name. As in SQL, nulls are ignored, and `count(*)` counts rows. */
export const aggregates: Readonly<Record<string, (fraction: number) => Aggregate>> = {
  count: () => new Count(),
  sum: () => new Sum(),
  avg: () => new Average(),
  min: () => new Best((value, _, best) => order(value, best.value) < 0),
  max: () => new Best((value, _, best) => order(value, best.value) > 0),
  percentile: (fraction) => new Percentile(fraction),
  percentile_cont: (fraction) => new Percentile(fraction),
  median: () => new Percentile(0.5),
  /** `first` and `last` order records by timestamp. */
  first: () => new Best((_, time, best) => time < best.time),
  last: () => new Best((_, time, best) => time >= best.time),
}

/** Wraps an aggregate so that it sees each value only once, as in `count(distinct …)`. */
export function distinct(of: Aggregate): Aggregate {
  return new Distinct(of)
}
