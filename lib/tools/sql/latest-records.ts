/** Reads a topic as a table. */
import { type SqlRecord, storedKeyOf } from '../../sql/rows.ts'

/** The latest record of each key. */
export class LatestRecords {
  /** Tombstones are kept too, because another partition may still deliver an older record of their key. */
  readonly #records = new Map<string | null, SqlRecord>()

  /** Adds a record, and returns the record that is now obsolete, which may be the new one. */
  add(record: SqlRecord): SqlRecord | undefined {
    const key = storedKeyOf(record)
    const before = this.#records.get(key)
    // A key is in several partitions if partitions were added. Only timestamps can order such records.
    if (before !== undefined && before.partition !== record.partition && before.time > record.time) return record
    this.#records.set(key, record)
    return before
  }

  /** Yields the rows that have not been deleted. */
  *rows(): Generator<SqlRecord> {
    for (const record of this.#records.values()) if (record.value !== null) yield record
  }
}
