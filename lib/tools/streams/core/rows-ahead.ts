/**
 * Look-ahead rows: rows that were in a table's topic when the program started, but that the task has not processed yet.
 * A join falls back to them if a key has no current row, so it does not matter whether the table or the stream was
 * written first.
 */
import { bufferOf } from './state-format.ts'
import type { InputRecord, StateStore, StateValue, Store } from './types.ts'
import { framedPart } from '../../../client/schemas/wire-format.ts'

const offsetBytes = 8

/**
 * Returns the store for a table's look-ahead rows. Its name contains a space, so it cannot clash with another store.
 */
export function storeAhead(store: Store): Store {
  return { ...store, name: `${store.name} ahead`, isJoined: false }
}

/** Encodes a look-ahead row together with its offset. The row is used until the task has processed that offset. */
export function rowAhead(offset: number, row: Uint8Array): Buffer {
  const bytes = Buffer.allocUnsafe(offsetBytes + row.length)
  bytes.writeDoubleBE(offset)
  bytes.set(row, offsetBytes)
  return bytes
}

/** The look-ahead rows of one table. */
export class RowsAhead {
  readonly #state: StateStore
  readonly #store: string

  constructor(state: StateStore, table: Store) {
    this.#state = state
    this.#store = storeAhead(table).name
  }

  get(key: string): StateValue | undefined {
    const entry = this.#state.get(this.#store, 0, key)
    return entry && bufferOf(entry).subarray(offsetBytes)
  }

  /** Adds a record that the task has not processed yet. A null row is a tombstone. */
  add(offset: number, key: string, row: Uint8Array | null): void {
    if (row === null) this.#state.delete(this.#store, 0, key)
    else this.#state.put(this.#store, 0, key, rowAhead(offset, row))
  }

  /** Removes the key's look-ahead row once the task has processed the table up to that row's offset. */
  pass(offset: number, key: string): void {
    const entry = this.#state.get(this.#store, 0, key)
    if (entry !== undefined && bufferOf(entry).readDoubleBE() <= offset) this.#state.delete(this.#store, 0, key)
  }
}

/** Returns the bytes that a table stores for a record. They include the schema's id, even if that is in a header. */
export function storedRow({ hasSchemas }: Pick<Store, 'hasSchemas'>, record: InputRecord): Buffer | null {
  return hasSchemas === true ? framedPart(record, 'value') : record.value
}
