/** The build side of a hash join: the records of the second topic, indexed by their join key. */
import { compile, type Compute, type Scope, type SqlRecord } from '../../sql/compile.ts'
import { type Expression, type Join, SqlError } from '../../sql/syntax.ts'
import { keyOf, type Value } from '../../sql/values.ts'

/** An in-memory index of the joined topic. */
export class JoinedRecords {
  readonly #join: Join
  /** Computes the join key of the first topic's records. `#buildKey` computes it for the joined topic. */
  readonly #probeKey: Compute
  readonly #buildKey: Compute
  readonly #index = new Map<string, Set<SqlRecord>>()
  /** For `join table`, the latest record of each key. */
  readonly #last = new Map<string, SqlRecord>()

  /** Compiles the join condition. Throws SqlError. */
  constructor(join: Join, scope: Scope) {
    this.#join = join
    const [left, right] = [join.left, join.right]
    const isOwn = (side: Expression): boolean => side.kind === 'path' && side.parts[0] === join.source.name
    if (isOwn(left) === isOwn(right))
      throw new SqlError(
        `Exactly one side of the condition must be a field of "${join.source.name}": write ${join.source.name}.FIELD.`,
        {
          at: left.at,
          end: right.end,
        },
      )
    this.#buildKey = compile(isOwn(left) ? left : right, scope)
    this.#probeKey = compile(isOwn(left) ? right : left, scope)
  }

  add(record: SqlRecord): void {
    if (this.#join.isTable) {
      const key = keyOf(record.key)
      const before = this.#last.get(key)
      if (before !== undefined) this.#bucketOf(before)?.delete(before)
      this.#last.set(key, record)
      // A tombstone deletes its key.
      if (record.value === null) return void this.#last.delete(key)
    }
    const name = this.#normalize(this.#buildKey({ records: [null, record] }))
    if (name === undefined) return
    const set = this.#index.get(name)
    if (set === undefined) this.#index.set(name, new Set([record]))
    else set.add(record)
  }

  #bucketOf(record: SqlRecord): Set<SqlRecord> | undefined {
    const name = this.#normalize(this.#buildKey({ records: [null, record] }))
    return name === undefined ? undefined : this.#index.get(name)
  }

  /** Normalizes a join key. As in comparisons, null matches nothing, and "7" equals 7. */
  #normalize(value: Value): string | undefined {
    if (value === null) return undefined
    return typeof value === 'number' || typeof value === 'string' ? String(value) : keyOf(value)
  }

  /** Returns the records that match a record of the first topic. A left join without a match returns one null. */
  matches(record: SqlRecord): readonly (SqlRecord | null)[] {
    const { withinMs = Infinity, isLeft } = this.#join
    const name = this.#normalize(this.#probeKey({ records: [record] }))
    const matches = [...((name === undefined ? undefined : this.#index.get(name)) ?? [])].filter(
      ({ time }) => Math.abs(time - record.time) <= withinMs,
    )
    return matches.length === 0 && isLeft ? [null] : matches
  }
}
