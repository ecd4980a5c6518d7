/** A cache whose entries have sizes. The least recently added entries are evicted first. */
export class BoundedCache<Key, Value> {
  readonly #entries = new Map<Key, { readonly value: Value; readonly size: number }>()
  readonly #maxSize: number
  #size = 0

  constructor(maxSize: number) {
    this.#maxSize = maxSize
  }

  get(key: Key): Value | undefined {
    return this.#entries.get(key)?.value
  }

  /** Adds an entry, which is kept even if it alone exceeds the limit. */
  set(key: Key, value: Value, size: number): void {
    this.#delete(key)
    for (const oldest of this.#entries.keys()) {
      if (this.#size + size <= this.#maxSize) break
      this.#delete(oldest)
    }
    this.#entries.set(key, { value, size })
    this.#size += size
  }

  #delete(key: Key): void {
    this.#size -= this.#entries.get(key)?.size ?? 0
    this.#entries.delete(key)
  }
}
