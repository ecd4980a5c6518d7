/** Compiles `group by` and the aggregate functions of a query. Stored and continuous queries share these rules. */
import { type Aggregate, aggregates, distinct, percentiles } from '../../sql/aggregates.ts'
import { compile, compileCopy, windowNames } from '../../sql/compile.ts'
import type { Compute, Row, Scope } from '../../sql/rows.ts'
import { type Call, type Expression, meaningOf, SqlError } from '../../sql/syntax.ts'
import { ExactTime } from '../../values/times.ts'
import { jsonText, type Value } from '../../values/value.ts'
import { numericOf } from '../../sql/values.ts'
import { reporter, typeWatcher } from '../../sql/warnings.ts'
import type { WindowKind } from '../streams/core/graph.ts'
import { windowsOf } from './windows.ts'

/** The part of a row that its group needs: the keys, the argument of each aggregate, and the time. */
export type GroupInput = readonly Value[]

/** A group: its keys, followed by the state of each aggregate. */
export type Group = unknown[]

/** The compiled keys, window and aggregates of a query. */
export class Grouping {
  readonly windows: WindowKind | undefined
  /** The keys, followed by the window. */
  readonly keyExpressions: readonly Expression[]
  readonly #scope: Scope
  /** The keys without the window. */
  readonly #keys: readonly Compute[]
  /** The meanings of the keys, followed by the meaning of the window. */
  readonly #keyMeanings: readonly string[]
  readonly #calls: { readonly call: Call; readonly aggregate: Aggregate; readonly of: Compute }[] = []
  readonly #callMeanings: string[] = []

  /** Compiles the `group by` clause. Throws SqlError. */
  constructor(groupBy: readonly Expression[], scope: Scope) {
    this.#scope = scope
    const [window, another] = groupBy.filter(
      (key): key is Call => key.kind === 'call' && windowNames.includes(key.name),
    )
    if (another !== undefined) throw new SqlError('A query can have only one window function.', another)
    this.windows = window && windowsOf(window)
    const keys = groupBy.filter((key) => key !== window)
    this.keyExpressions = keys.concat(window ?? [])
    this.#keyMeanings = this.keyExpressions.map(meaningOf)
    this.#keys = keys.map((key) => {
      const [of, watch] = [compile(key, scope), typeWatcher(scope.observations, '"group by"', 'grouped')]
      return (row) => watch(of(row))
    })
  }

  /** Whether the query aggregates all rows into one group. */
  get isTotal(): boolean {
    return this.#keyMeanings.length === 0
  }

  /** A string that changes whenever the meaning of a stored group changes. */
  get meaning(): string {
    return [...this.#keyMeanings, ...this.#callMeanings].join()
  }

  /** The aggregate functions, in the order of their arguments in an input. */
  get calls(): readonly Call[] {
    return this.#calls.map(({ call }) => call)
  }

  /** The first aggregate whose state grows with the number of rows. */
  get unboundedCall(): Call | undefined {
    return this.#calls.find(({ aggregate }) => !aggregate.isBounded)?.call
  }

  /** The scope for expressions over a group. A field that is neither grouped nor aggregated throws SqlError. */
  get resultScope(): Scope {
    return {
      ...this.#scope,
      // An `unnest` that appears in "group by" is resolved as a grouping key instead.
      elementAt: undefined,
      computedAt: (expression, scope) => {
        const key = this.#keyMeanings.indexOf(meaningOf(expression))
        if (key >= 0) return key
        if (expression.kind === 'call' && Object.hasOwn(aggregates, expression.name))
          return this.#aggregateAt(expression, scope)
        if (expression.kind === 'path') {
          const name = expression.parts.join('.')
          throw new SqlError(
            `"${name}" must appear in "group by" or be used in an aggregate function, such as max(${name}).`,
            expression,
          )
        }
        return undefined
      },
    }
  }

  #aggregateAt(call: Call, { isNextToDuration = false, convertsUnits = false }: Scope): number {
    const meaning = meaningOf(call) + (isNextToDuration ? ' as a duration' : '')
    const scope = { ...this.#scope, elementAt: undefined, isNextToDuration, convertsUnits }
    const existing = this.#callMeanings.indexOf(meaning)
    if (existing >= 0) return this.#keyMeanings.length + existing
    const [of, second, another] = call.args
    const fraction = percentiles.has(call.name) ? fractionOf(second, call) : 0
    const hasExtraArgument = second !== undefined && !percentiles.has(call.name)
    const aggregate = aggregates[call.name]
    if (
      aggregate === undefined ||
      hasExtraArgument ||
      another !== undefined ||
      (of === undefined && call.name !== 'count')
    )
      throw new SqlError(`"${call.name}" takes one argument.`, call)
    const made = call.isDistinct ? distinct(aggregate(fraction)) : aggregate(fraction)
    const isCount = call.name === 'count' && !call.isDistinct
    this.#callMeanings.push(meaning)
    this.#calls.push({
      call,
      aggregate: made,
      of: of === undefined ? () => 1 : this.#argument(call, made, (isCount ? compileCopy : compile)(of, scope)),
    })
    return this.#keyMeanings.length + this.#calls.length - 1
  }

  #argument({ name, isDistinct }: Call, { takes }: Aggregate, of: Compute): Compute {
    const { observations } = this.#scope
    if (takes === 'numbers') {
      const skipped = reporter(observations, `${name}() skipped {n} non-numeric value{|s}, such as {value}.`)
      return (row) => {
        const value = of(row)
        return value === null ? null : (numericOf(value) ?? skipped(value))
      }
    }
    if (takes === 'any' && !isDistinct) return of
    const watch = typeWatcher(observations, `${name}()`, takes === 'sorted' ? 'sorted' : 'grouped')
    return (row) => watch(of(row))
  }

  inputOf(row: Row): GroupInput {
    const input: Value[] = []
    for (const key of this.#keys) input.push(key(row))
    for (const { of } of this.#calls) input.push(of(row))
    input.push(row.records[0]?.time ?? 0)
    return input
  }

  /** Returns a copy of the keys of an input or a group. */
  keysOf(group: GroupInput | Group): Value[] {
    return group.slice(0, this.#keys.length) as Value[]
  }

  /** Creates a group without rows. */
  start(): Group {
    return [...this.#keys.map(() => null), ...this.#calls.map(({ aggregate }) => aggregate.start())]
  }

  add(group: Group, input: GroupInput): void {
    let index = this.#mergeKeys(group, input)
    for (const { aggregate } of this.#calls) {
      const value = input[index] ?? null
      if (value !== null) group[index] = aggregate.add(group[index], value, timeOfInput(input))
      index++
    }
  }

  /** Adds the rows of `other` to `group`. */
  merge(group: Group, other: Group): void {
    const first = this.#mergeKeys(group, other)
    for (const [index, { aggregate }] of this.#calls.entries())
      group[first + index] = aggregate.merge(group[first + index], other[first + index])
  }

  /** Chooses among equal keys regardless of their order, such as 200 instead of "200". Returns the number of keys. */
  #mergeKeys(group: Group, other: GroupInput | Group): number {
    for (let index = 0; index < this.#keys.length; index++) {
      const [kept, key] = [group[index] as Value, other[index] as Value]
      const isSame = kept === key || (isComputedTime(kept) && isComputedTime(key))
      if (!isSame && (kept === null || jsonText(key) > jsonText(kept))) group[index] = key
    }
    return this.#keys.length
  }

  /** Returns a group as a row for `resultScope`. `window` is the start of its window. */
  rowOf(group: Group, window: Date | undefined): Row {
    const computed = this.keysOf(group)
    let index = computed.length
    if (window !== undefined) computed.push(window)
    for (const { aggregate } of this.#calls) computed.push(aggregate.result(group[index++]))
    return { records: [], computed }
  }
}

/** Whether a value is a time with only one spelling. */
function isComputedTime(value: Value): boolean {
  return value instanceof Date && !(value instanceof ExactTime)
}

/** Returns the time of the row that an input was made from. */
export function timeOfInput(input: GroupInput): number {
  return input[input.length - 1] as number
}

function fractionOf(expression: Expression | undefined, call: Expression): number {
  const fraction = expression?.kind === 'value' ? Number(expression.value ?? NaN) : NaN
  if (fraction >= 0 && fraction <= 1) return fraction
  throw new SqlError('Write percentile(amount, 0.95): a value and a fraction from 0 to 1.', call)
}
