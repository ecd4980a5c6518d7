/** Tracks the records of one table and one log that the next checkpoint must write or delete. */

/** The changed records by key. A deleted record has the value undefined. */
export type RecordChanges<T> = readonly (readonly [number, T | undefined])[]

/** The unsaved changes of immutable records. A failed checkpoint needs no cleanup, because the changes stay here. */
export class UnsavedRecords<T> {
  /** The map exists only while there are changes, because most logs of a large cluster are idle. */
  #changes: Map<number, T | undefined> | undefined

  get(key: number): T | undefined {
    return this.#changes?.get(key)
  }

  set(key: number, record: T | undefined): void {
    ;(this.#changes ??= new Map<number, T | undefined>()).set(key, record)
  }

  list(): RecordChanges<T> {
    return [...(this.#changes ?? [])]
  }

  /** Forgets the changes that were written. A record that has changed again in the meantime remains unsaved. */
  saved(changes: RecordChanges<T>): void {
    for (const [key, record] of changes) if (this.get(key) === record) this.#changes?.delete(key)
    if (this.#changes?.size === 0) this.#changes = undefined
  }
}
