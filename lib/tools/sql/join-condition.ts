/** Compiles the `on` condition of a join. */
import { compare, searchKeyOf } from '../../sql/comparison.ts'
import { compile } from '../../sql/compile.ts'
import type { Scope, SqlRecord } from '../../sql/rows.ts'
import { type Expression, expressionsIn, type Join, SqlError } from '../../sql/syntax.ts'
import type { Value } from '../../sql/values.ts'
import { typeWatcher } from '../../sql/warnings.ts'

/** The first topic of a query, or the joined topic. */
export type Side = 0 | 1

/** A join whose `left` reads the first topic, and whose `right` reads the joined topic. */
export interface CompiledJoin extends Join {
  /** Evaluates one side of the condition. */
  valueOf(side: Side, record: SqlRecord): Value
  /** Returns a key that matching records share, or null if the record matches nothing. */
  keyOf(side: Side, record: SqlRecord): string | null
  /** Whether two records meet the condition and the limit of `within`. */
  matches(record: SqlRecord, other: SqlRecord): boolean
}

/** Compiles a join. Throws SqlError. */
export function compileJoin(join: Join, scope: Scope): CompiledJoin {
  const {
    source: { name },
    withinMs = Infinity,
  } = join
  const rootsOf = (side: Expression) =>
    expressionsIn(side).flatMap((part) =>
      part.kind === 'path' ? [part.parts.length > 1 ? part.parts[0] : undefined] : [],
    )
  const [left, right] = rootsOf(join.left).includes(name) ? [join.right, join.left] : [join.left, join.right]
  if (scope.sources[0] === name)
    throw new SqlError(`Both topics are named "${name}". Give them different aliases.`, join.source)
  if (rootsOf(left).includes(name) || rootsOf(right).length === 0 || rootsOf(right).some((root) => root !== name))
    throw new SqlError(`Exactly one side of the condition must be a field of "${name}": write ${name}.FIELD.`, {
      at: join.left.at,
      end: join.right.end,
    })
  const [ofLeft, ofRight] = [compile(left, scope), compile(right, scope)]
  const valueOf = (side: Side, record: SqlRecord): Value =>
    side === 0 ? ofLeft({ records: [record] }) : ofRight({ records: [null, record] })
  const watch = typeWatcher(scope.observations, 'the join condition', 'joined')
  return {
    ...join,
    left,
    right,
    valueOf: (side, record) => watch(valueOf(side, record)),
    keyOf(side, record) {
      const value = watch(valueOf(side, record))
      return value === null ? null : searchKeyOf(value)
    },
    matches: (record, other) =>
      Math.abs(record.time - other.time) <= withinMs &&
      compare(valueOf(0, record), valueOf(1, other), scope.nowMs) === 0,
  }
}
