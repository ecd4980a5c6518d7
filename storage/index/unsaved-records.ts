/** Tracks the records of one table and one log that the next checkpoint must write or delete. */

/** A key and its record, which is undefined if the record was deleted. */
type RecordChange<T> = readonly [number, T | undefined]

/** The changed records. */
export type RecordChanges<T> = readonly RecordChange<T>[]

/** The unsaved changes of immutable records. A failed checkpoint needs no cleanup, because the changes stay here. */
export class UnsavedRecords<T> {
  /** The map exists only while there are changes, because most logs of a large cluster are idle. */
  #changes: Map<number, RecordChange<T>> | undefined

  get(key: number): T | undefined {
    return this.#changes?.get(key)?.[1]
  }

  set(key: number, record: T | undefined): void {
    ;(this.#changes ??= new Map<number, RecordChange<T>>()).set(key, [key, record])
  }

  list(): RecordChanges<T> {
    return [...(this.#changes?.values() ?? [])]
  }

  /**
   * Forgets the changes from `list` that were written. A later change remains unsaved even if it repeats a deletion,
   * because the checkpoint may have written the last page of the index under the deleted key.
   */
  saved(changes: RecordChanges<T>): void {
    for (const change of changes) if (this.#changes?.get(change[0]) === change) this.#changes.delete(change[0])
    if (this.#changes?.size === 0) this.#changes = undefined
  }
}
