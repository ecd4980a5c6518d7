/** Grouping and aggregation for queries with `group by` or aggregate functions. */
import type { WindowBounds } from '../streams/core/graph.ts'
import { touch } from '../streams/core/sessions.ts'
import { type Aggregate, aggregates, distinct, percentiles } from '../../sql/aggregates.ts'
import { type Compute, compile, type Row, type Scope, windowNames } from '../../sql/compile.ts'
import { type Expression, SqlError } from '../../sql/syntax.ts'
import { keyOf, numberOf, textOf, type Value } from '../../sql/values.ts'
import { type Windows, windowsOf } from './windows.ts'

interface AggregateCall {
  readonly make: () => Aggregate
  /** The aggregate's argument, or undefined for `count(*)`. */
  readonly of: Compute | undefined
}

interface Group {
  readonly keys: readonly Value[]
  readonly states: readonly Aggregate[]
  /** The group's window, or undefined if the query has no windows. */
  window: WindowBounds | undefined
}

/** Returns a key that is the same for equivalent expressions, regardless of their position in the query. */
export function meaningOf(expression: Expression): string {
  return JSON.stringify(expression, (name, value: unknown) => (name === 'at' || name === 'end' ? undefined : value))
}

/** Collects rows into groups. */
export class Groups {
  readonly #scope: Scope
  readonly #keys: readonly Compute[]
  readonly #keyMeanings: readonly string[]
  readonly #windows: Windows | undefined
  readonly #windowAt: number
  readonly #calls: AggregateCall[] = []
  readonly #callMeanings: string[] = []
  /** The number of non-numeric arguments and the first such argument, keyed by function name. */
  readonly #nonNumeric = new Map<string, { count: number; readonly first: Value }>()
  /** Groups keyed by window start and grouping keys. All sessions with the same keys share one list. */
  readonly #groups = new Map<string, Group[]>()
  readonly #changed = new Set<Group>()
  #closedTo = -Infinity
  /** Number of records that arrived after their window was closed. */
  late = 0

  /** Compiles the `group by` clause. Throws SqlError. */
  constructor(groupBy: readonly Expression[], scope: Scope) {
    this.#scope = scope
    const isWindow = (expression: Expression) => expression.kind === 'call' && windowNames.includes(expression.name)
    const [call, another] = groupBy.filter(isWindow)
    if (another !== undefined) throw new SqlError('A query can have only one window function.', another)
    this.#windows = call?.kind === 'call' ? windowsOf(call) : undefined
    this.#windowAt = call === undefined ? -1 : groupBy.indexOf(call)
    this.#keyMeanings = groupBy.map(meaningOf)
    this.#keys = groupBy.map((expression) => (isWindow(expression) ? () => null : compile(expression, scope)))
  }

  get hasWindows(): boolean {
    return this.#windows !== undefined
  }

  /** The scope for expressions over a group. A field that is neither grouped nor aggregated throws SqlError. */
  get resultScope(): Scope {
    return {
      ...this.#scope,
      // An `unnest` that appears in "group by" is resolved as a grouping key instead.
      elementAt: undefined,
      computedAt: (expression) => {
        const key = this.#keyMeanings.indexOf(meaningOf(expression))
        if (key >= 0) return key
        if (expression.kind === 'call' && expression.name in aggregates) return this.#aggregateAt(expression)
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

  #aggregateAt(call: Expression & { readonly kind: 'call' }): number {
    const meaning = meaningOf(call)
    const existing = this.#callMeanings.indexOf(meaning)
    if (existing >= 0) return this.#keys.length + existing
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
    const make = (): Aggregate => aggregate(fraction)
    this.#callMeanings.push(meaning)
    this.#calls.push({
      make: call.isDistinct ? () => distinct(make()) : make,
      of:
        of === undefined ? undefined : this.#argument(call.name, compile(of, { ...this.#scope, elementAt: undefined })),
    })
    return this.#keys.length + this.#calls.length - 1
  }

  /** Wraps the argument of `sum` or `avg` to count the non-numeric values that they skip. */
  #argument(name: string, of: Compute): Compute {
    if (name !== 'sum' && name !== 'avg') return of
    return (row) => {
      const value = of(row)
      if (value === null || numberOf(value) !== null) return value
      const skipped = this.#nonNumeric.get(name)
      if (skipped === undefined) this.#nonNumeric.set(name, { count: 1, first: value })
      else skipped.count++
      return null
    }
  }

  /** Warnings about values that were skipped because they are not numbers. */
  get doubts(): readonly string[] {
    return Array.from(
      this.#nonNumeric,
      ([name, { count, first }]) =>
        `${name}() skipped ${count} non-numeric value${count === 1 ? '' : 's'}, such as "${textOf(first)}".`,
    )
  }

  add(row: Row, time: number): void {
    const keys = this.#keys.map((key) => key(row))
    if (this.#windows === undefined) return this.#addTo(keys, undefined, row, time)
    const open = this.#windows.of(time).filter(({ end }) => end > this.#closedTo)
    if (open.length === 0) this.late++
    for (const window of open) this.#addTo(keys, window, row, time)
  }

  #addTo(keys: readonly Value[], window: WindowBounds | undefined, row: Row, time: number): void {
    const areSessions = this.#windows?.areSessions === true
    const name = `${areSessions ? '' : (window?.start ?? '')} ${keys.map(keyOf).join()}`
    let groups = this.#groups.get(name)
    if (groups === undefined) this.#groups.set(name, (groups = []))
    let group = areSessions && window !== undefined ? this.#session(groups, window) : groups[0]
    if (group === undefined) groups.push((group = this.#newGroup(keys, window)))
    for (const [index, { of }] of this.#calls.entries()) {
      const value = of === undefined ? true : of(row)
      if (value !== null) group.states[index]?.add(value, time)
    }
    this.#changed.add(group)
  }

  #newGroup(keys: readonly Value[], window?: WindowBounds): Group {
    return { keys, states: this.#calls.map(({ make }) => make()), window }
  }

  /** Merges the sessions that overlap a window into one, or returns undefined if there are none. */
  #session(groups: Group[], window: WindowBounds): Group | undefined {
    const [first, ...others] = groups.filter((group) => group.window !== undefined && touch(group.window, window))
    if (first === undefined) return undefined
    const all = [window, ...[first, ...others].flatMap((group) => group.window ?? [])]
    first.window = {
      start: Math.min(...all.map(({ start }) => start)),
      end: Math.max(...all.map(({ end }) => end)),
    }
    for (const other of others) {
      first.states.forEach((state, index) => state.merge(other.states[index] as Aggregate))
      groups.splice(groups.indexOf(other), 1)
      this.#changed.delete(other)
    }
    return first
  }

  /** Returns all groups as rows for `resultScope`. A query without grouping keys always has one group. */
  all(): Row[] {
    const groups = [...this.#groups.values()].flat()
    if (groups.length === 0 && this.#keys.length === 0) groups.push(this.#newGroup([]))
    return groups.map((group) => this.#row(group))
  }

  /** Groups that have changed since the last call. */
  changed(): Row[] {
    const rows = Array.from(this.#changed, (group) => this.#row(group))
    this.#changed.clear()
    return rows
  }

  /** Removes and returns the windows that ended by `time`. Later records for those windows are counted as late. */
  close(time: number): Row[] {
    this.#closedTo = Math.max(this.#closedTo, time)
    const closed: Group[] = []
    for (const [name, groups] of this.#groups) {
      const open = groups.filter(({ window }) => window === undefined || window.end > time)
      if (open.length === groups.length) continue
      closed.push(...groups.filter((group) => !open.includes(group)))
      if (open.length === 0) this.#groups.delete(name)
      else this.#groups.set(name, open)
    }
    for (const group of closed) this.#changed.delete(group)
    return closed.sort((a, b) => (a.window?.start ?? 0) - (b.window?.start ?? 0)).map((group) => this.#row(group))
  }

  #row({ keys, states, window }: Group): Row {
    const values = keys.map((key, index) =>
      index === this.#windowAt && window !== undefined ? new Date(window.start) : key,
    )
    return { records: [], computed: [...values, ...states.map(({ result }) => result)] }
  }
}

function fractionOf(expression: Expression | undefined, call: Expression): number {
  const fraction = expression?.kind === 'value' ? Number(expression.value ?? NaN) : NaN
  if (fraction >= 0 && fraction <= 1) return fraction
  throw new SqlError('Write percentile(amount, 0.95): a value and a fraction from 0 to 1.', call)
}
