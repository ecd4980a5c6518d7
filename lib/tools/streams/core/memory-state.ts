/** The in-memory state store that `trial` uses. */
import type { StateEntry, StateStore, StateValue } from './types.ts'

/** A `StateStore` backed by maps. */
export class MemoryState implements StateStore {
  readonly #stores = new Map<string, Map<number, Map<string, StateValue>>>()

  #bucket(store: string, bucket: number): Map<string, StateValue> | undefined {
    return this.#stores.get(store)?.get(bucket)
  }

  get(store: string, bucket: number, key: string): StateValue | undefined {
    return this.#bucket(store, bucket)?.get(key)
  }

  put(store: string, bucket: number, key: string, value: StateValue): void {
    this.#set(store, bucket, key, value)
  }

  delete(store: string, bucket: number, key: string): void {
    this.#set(store, bucket, key, undefined)
  }

  #set(store: string, bucket: number, key: string, value: StateValue | undefined): void {
    const buckets = this.#stores.get(store) ?? new Map<number, Map<string, StateValue>>()
    this.#stores.set(store, buckets)
    const entries = buckets.get(bucket) ?? new Map<string, StateValue>()
    if (value === undefined) entries.delete(key)
    else entries.set(key, value)
    if (entries.size === 0) buckets.delete(bucket)
    else buckets.set(bucket, entries)
  }

  range(store: string, from: number, to: number): readonly StateEntry[] {
    const buckets = [...(this.#stores.get(store)?.keys() ?? [])].filter((bucket) => bucket >= from && bucket < to)
    return buckets
      .sort((a, b) => a - b)
      .flatMap((bucket) => {
        const entries = Array.from(this.#bucket(store, bucket) ?? [], ([key, value]) => ({ bucket, key, value }))
        return entries.sort((a, b) => (a.key < b.key ? -1 : 1))
      })
  }
}
