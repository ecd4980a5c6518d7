/** The build side of a hash join: the records of a joined topic, indexed by their join key. */
import type { Row, SqlRecord } from '../../sql/rows.ts'
import { firstIndex } from './first-index.ts'
import { type CompiledJoin, joinKeyOf } from './join-condition.ts'
import { LatestRecords } from './latest-records.ts'

/** An in-memory index of the joined topic. */
export class JoinedRecords {
  readonly #join: CompiledJoin
  /** The records of each key. They are a set while they change, and an array once they have been searched. */
  readonly #index = new Map<string, Set<SqlRecord> | readonly SqlRecord[]>()
  readonly #latest = new LatestRecords()

  constructor(join: CompiledJoin) {
    this.#join = join
  }

  add(record: SqlRecord): void {
    if (this.#join.source.isTable) {
      const obsolete = this.#latest.add(record)
      if (obsolete === record) return
      if (obsolete !== undefined && obsolete.value !== null) this.#remove(obsolete)
      if (record.value === null) return
    }
    const key = joinKeyOf(this.#join.rightValue(record))
    if (key === null) return
    if (this.#index.has(key)) this.#setOf(key).add(record)
    else this.#index.set(key, [record])
  }

  #remove(record: SqlRecord): void {
    const key = joinKeyOf(this.#join.rightValue(record))
    if (key === null) return
    const records = this.#setOf(key)
    records.delete(record)
    if (records.size === 0) this.#index.delete(key)
  }

  #setOf(key: string): Set<SqlRecord> {
    let records = this.#index.get(key)
    if (!(records instanceof Set)) this.#index.set(key, (records = new Set(records)))
    return records
  }

  #candidates(key: string, time: number): readonly SqlRecord[] {
    const { withinMs } = this.#join
    let records = this.#index.get(key) ?? []
    if (records instanceof Set) {
      records = withinMs === undefined ? [...records] : [...records].sort((a, b) => a.time - b.time)
      this.#index.set(key, records)
    }
    if (withinMs === undefined) return records
    return records.slice(
      firstIndex(records, (other) => other.time >= time - withinMs),
      firstIndex(records, (other) => other.time > time + withinMs),
    )
  }

  /** Returns the records that match the earlier records. A left join without a match returns one null. */
  matches(records: Row['records']): readonly (SqlRecord | null)[] {
    const join = this.#join
    const key = joinKeyOf(join.leftValue(records))
    const matches =
      key === null ? [] : this.#candidates(key, records[0]?.time ?? 0).filter((other) => join.matches(records, other))
    return matches.length === 0 && join.isLeft ? [null] : matches
  }
}
