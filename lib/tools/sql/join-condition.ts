/** Compiles the `on` condition of a join. */
import { type Expression, expressionsIn, type Join, SqlError } from '../../sql/syntax.ts'
import type { Row, Scope, SqlRecord } from '../../sql/rows.ts'
import type { Value } from '../../values/value.ts'
import { compare, searchKeyOf } from '../../sql/comparison.ts'
import { compile } from '../../sql/compile.ts'
import { typeWatcher } from '../../sql/warnings.ts'

/** The position of a topic in a query: 0 for the first topic, and 1 or more for the joined topics. */
export type Side = number

/** A join whose `left` reads the earlier topics, and whose `right` reads the joined topic. */
export interface CompiledJoin extends Join {
  readonly side: Side
  leftValue(records: Row['records']): Value
  rightValue(other: SqlRecord): Value
  /** Whether a record meets the condition, and the limit of `within`, which counts from the first record's time. */
  matches(records: Row['records'], other: SqlRecord): boolean
}

/** Returns a key that matching values share, or null if the value matches nothing. */
export function joinKeyOf(value: Value): string | null {
  return value === null ? null : searchKeyOf(value)
}

/** Compiles a join. Throws SqlError. */
export function compileJoin(join: Join, side: Side, scope: Scope): CompiledJoin {
  const {
    source: { name },
    withinMs = Infinity,
  } = join
  const rootsOf = (operand: Expression) =>
    expressionsIn(operand).flatMap((part) =>
      part.kind === 'path' ? [part.parts.length > 1 ? part.parts[0] : undefined] : [],
    )
  const [left, right] = rootsOf(join.left).includes(name) ? [join.right, join.left] : [join.left, join.right]
  if (scope.sources.indexOf(name) < side)
    throw new SqlError(`Both topics are named "${name}". Give them different aliases.`, join.source)
  if (rootsOf(left).includes(name) || rootsOf(right).length === 0 || rootsOf(right).some((root) => root !== name))
    throw new SqlError(`Exactly one side of the condition must be a field of "${name}": write ${name}.FIELD.`, {
      at: join.left.at,
      end: join.right.end,
    })
  const later = scope.sources.slice(side + 1).find((source) => rootsOf(left).includes(source))
  if (later !== undefined) throw new SqlError(`"${later}" must be joined before this condition uses it.`, left)
  const [ofLeft, ofRight] = [compile(left, scope), compile(right, { ...scope, sources: [name] })]
  const watch = typeWatcher(scope.observations, 'the join condition', 'joined')
  return {
    ...join,
    side,
    left,
    right,
    leftValue: (records) => watch(ofLeft({ records })),
    rightValue: (other) => watch(ofRight({ records: [other] })),
    matches: (records, other) =>
      Math.abs((records[0]?.time ?? 0) - other.time) <= withinMs &&
      compare(ofLeft({ records }), ofRight({ records: [other] }), scope.nowMs) === 0,
  }
}
