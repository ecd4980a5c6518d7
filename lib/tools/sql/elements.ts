/** Implements `unnest`, which produces one row per array element. */
import { compile } from '../../sql/compile.ts'
import type { Compute, Row, Scope } from '../../sql/rows.ts'
import { callsIn, type Expression, meaningOf, type Query } from '../../sql/syntax.ts'
import type { Value } from '../../values/value.ts'
import { type Report, reporter } from '../../sql/warnings.ts'

/** Expands the `unnest` calls of a query: first the calls in `from`, then the calls in the select list. */
export class Elements {
  /** The scope for expressions over the expanded rows. */
  readonly scope: Scope
  readonly #from: readonly { readonly name: string; readonly of: Compute; readonly isLeft: boolean }[]
  readonly #columns: Compute[] = []
  readonly #skipped: Report

  /** Compiles the query's `unnest` calls. Throws SqlError. */
  constructor({ unnests, items, groupBy, orderBy }: Query, scope: Scope) {
    this.#skipped = reporter(
      scope.observations,
      'unnest() skipped {n} {value that is not an array|values that are not arrays}, such as {value}.',
    )
    const names = unnests.map(({ name }) => name)
    this.#from = unnests.map(({ of, name, isLeft }, index) => {
      // An `unnest` can refer to the elements of an earlier `unnest`.
      return { name, isLeft, of: compile(of, { ...scope, elements: names.slice(0, index) }) }
    })
    const inFrom = { ...scope, elements: names }
    const meanings: string[] = []
    for (const call of callsIn([items, groupBy, orderBy]).filter(({ name }) => name === 'unnest')) {
      if (meanings.includes(meaningOf(call))) continue
      meanings.push(meaningOf(call))
      this.#columns.push(compile(call.args[0] ?? call, inFrom))
    }
    const elementAt = (call: Expression): number | undefined => {
      const index = meanings.indexOf(meaningOf(call))
      return index < 0 ? undefined : names.length + index
    }
    this.scope = { ...inFrom, elementAt }
  }

  /** Expands a row by the `unnest` clauses in `from`. */
  of(row: Row): readonly Row[] {
    let rows: readonly Row[] = [row]
    for (const { of, isLeft } of this.#from)
      rows = rows.flatMap((partial) => {
        const array = this.#arrayOf(of(partial))
        return (array.length === 0 && isLeft ? [null] : array).map((element) => withElements(partial, [element]))
      })
    return rows
  }

  /**
   * Expands a row by the `unnest` calls in the select list. As in PostgreSQL, arrays are zipped and padded with null.
   */
  inColumns(row: Row): readonly Row[] {
    if (this.#columns.length === 0) return [row]
    const arrays = this.#columns.map((of) => this.#arrayOf(of(row)))
    const length = Math.max(...arrays.map((array) => array.length))
    return Array.from({ length }, (_, index) =>
      withElements(
        row,
        arrays.map((array) => array[index] ?? null),
      ),
    )
  }

  /** Returns the elements that `*` includes, keyed by alias. */
  named({ elements = [] }: Row): Readonly<Record<string, Value>> {
    return Object.fromEntries(this.#from.map(({ name }, index) => [name, elements[index] ?? null]))
  }

  #arrayOf(value: Value): readonly Value[] {
    if (Array.isArray(value)) return value as readonly Value[]
    if (value !== null) this.#skipped(value)
    return []
  }
}

function withElements(row: Row, more: readonly Value[]): Row {
  return { ...row, elements: [...(row.elements ?? []), ...more] }
}
