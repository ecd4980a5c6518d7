/** The inputs of compiled expressions. */
import type { Expression } from './syntax.ts'
import type { Value } from '../values/value.ts'
import type { Observations } from './warnings.ts'
import type { RecordTypes } from '../values/types.ts'

/** A record as queries see it. */
export interface SqlRecord {
  readonly topic: string
  readonly partition: number
  readonly offset: number
  readonly time: number
  readonly key: Value
  /** The stored bytes of the key as `keyText`, if a schema has decoded the key. */
  readonly rawKey?: string | undefined
  readonly value: Value
  /** The name of the value's Protobuf message. */
  readonly message?: string | undefined
  readonly types?: RecordTypes | undefined
  readonly headers: { readonly [name: string]: Value }
}

/** The input of a compiled expression. */
export interface Row {
  /** One record for each topic. A joined record is null if a left join found no match. */
  readonly records: readonly (SqlRecord | null)[]
  /** The current array elements, if the query uses `unnest`. */
  readonly elements?: readonly Value[]
  /** In a grouped query, the values of the `group by` expressions followed by the aggregates. */
  readonly computed?: readonly Value[]
}

/** A compiled expression. */
export type Compute = (row: Row) => Value

/** The names and constructs that are available to an expression. */
export interface Scope {
  /** The names or aliases of the source topics. */
  readonly sources: readonly string[]
  /** The current time, or NaN in a persistent query, whose results must not depend on when it runs. */
  readonly nowMs: number
  readonly observations: Observations
  /** Whether the expression is an operand next to a duration, so that a difference of dates is a duration too. */
  readonly isNextToDuration?: boolean
  /** Whether an enclosing expression converts units of time itself, so that a count of units is only a number. */
  readonly convertsUnits?: boolean
  /** Whether the value of a path is only passed on or tested for null, so that it may be unavailable. */
  readonly isCopied?: boolean
  /** Replaces the report of an unavailable value, if the enclosing expression handles that value itself. */
  readonly onUnavailable?: () => void
  /** The aliases of the `unnest` clauses in `from`, in the order of `Row.elements`. */
  readonly elements?: readonly string[]
  /**
   * Returns the index in `Row.elements` of an `unnest` call in the select list. Undefined where `unnest` is not
   * allowed.
   */
  readonly elementAt?: ((call: Expression) => number | undefined) | undefined
  /** Returns the index in `Row.computed` of a grouping key or aggregate, or undefined for any other expression. */
  readonly computedAt?: ((expression: Expression, scope: Scope) => number | undefined) | undefined
}

/** Returns the text that identifies the stored bytes of a record's key. */
export function storedKeyOf(record: SqlRecord): string | null {
  return record.rawKey ?? (record.key as string | null)
}
