/**
 * An immutable map whose update cost is about the square root of its size. Most entries are in a shared base map.
 * Recent changes are in a small top map, which is merged into a new base when it grows too large. With plain maps,
 * creating ten thousand topics one by one would copy a hundred million entries.
 */

/** New values; undefined deletes a key. */
type Changes<K, V> = ReadonlyMap<K, V | undefined>

class LayeredMap<K, V extends object> implements ReadonlyMap<K, V> {
  readonly #base: ReadonlyMap<K, V>
  /** Takes precedence over the base; undefined hides a key. */
  readonly #top: Changes<K, V>
  readonly size: number

  constructor(base: ReadonlyMap<K, V>, top: Changes<K, V>) {
    this.#base = base
    this.#top = top
    let { size } = base
    for (const [key, value] of top) size += (value === undefined ? 0 : 1) - (base.has(key) ? 1 : 0)
    this.size = size
  }

  get(key: K): V | undefined {
    const value = this.#top.get(key)
    return value !== undefined || this.#top.has(key) ? value : this.#base.get(key)
  }

  has(key: K): boolean {
    return this.get(key) !== undefined
  }

  *entries(): Generator<[K, V], undefined> {
    for (const [key, value] of this.#base) {
      const current = this.#top.size > 0 && this.#top.has(key) ? this.#top.get(key) : value
      if (current !== undefined) yield [key, current]
    }
    for (const [key, value] of this.#top) if (value !== undefined && !this.#base.has(key)) yield [key, value]
    return undefined
  }

  *keys(): Generator<K, undefined> {
    for (const [key] of this.entries()) yield key
    return undefined
  }

  *values(): Generator<V, undefined> {
    for (const [, value] of this.entries()) yield value
    return undefined
  }

  [Symbol.iterator](): Generator<[K, V], undefined> {
    return this.entries()
  }

  forEach(call: (value: V, key: K, map: ReadonlyMap<K, V>) => void): void {
    for (const [key, value] of this.entries()) call(value, key, this)
  }

  with(changes: Changes<K, V>): LayeredMap<K, V> {
    const top = new Map(this.#top)
    for (const [key, value] of changes) {
      if (value === undefined && !this.#base.has(key)) top.delete(key)
      else top.set(key, value)
    }
    // This limit balances the cost of copying the top map on each update against the cost of the occasional merge.
    const room = 16 + Math.sqrt(this.#base.size)
    const next = new LayeredMap(this.#base, top)
    return top.size <= room ? next : new LayeredMap(new Map(next), new Map<K, V | undefined>())
  }
}

/** Collects changes to an immutable map and builds its next version. */
export class MapDraft<K, V extends object> {
  readonly #before: ReadonlyMap<K, V>
  readonly #changes = new Map<K, V | undefined>()

  constructor(before: ReadonlyMap<K, V>) {
    this.#before = before
  }

  get(key: K): V | undefined {
    const value = this.#changes.get(key)
    return value !== undefined || this.#changes.has(key) ? value : this.#before.get(key)
  }

  has(key: K): boolean {
    return this.get(key) !== undefined
  }

  set(key: K, value: V): void {
    this.#changes.set(key, value)
  }

  delete(key: K): void {
    if (this.#before.has(key)) this.#changes.set(key, undefined)
    else this.#changes.delete(key)
  }

  /** Returns the new version, or the old map if nothing has changed. The draft must not be used afterwards. */
  finish(): ReadonlyMap<K, V> {
    if (this.#changes.size === 0) return this.#before
    const before =
      this.#before instanceof LayeredMap
        ? (this.#before as LayeredMap<K, V>)
        : new LayeredMap(this.#before, new Map<K, V | undefined>())
    return before.with(this.#changes)
  }
}
