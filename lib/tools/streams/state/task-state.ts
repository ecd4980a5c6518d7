/**
 * The state of one task: the database with an in-memory layer of uncommitted changes on top. Changes are written to the
 * database only after their transaction has committed, so a crash or an abort leaves nothing to roll back.
 */
import type { Operation } from '../../../../storage/leveldb/database.ts'
import { bufferOf } from '../core/state-format.ts'
import type { StateEntry, StateStore, StateValue, Store } from '../core/types.ts'
import { bucketRange, entryKey, entryPrefix, parseEntryKey, type StateDatabase } from './state-database.ts'

/** Values keyed by bucket and key. null marks an entry that was deleted or is known not to exist. */
type Entries = Map<number, Map<string, StateValue | null>>

/** The changes to one store, to be written to both its changelog and the database. */
export interface StoreChanges {
  readonly store: Store
  readonly operations: readonly Operation[]
  /** The length of the key prefix that is used in the database but not in the changelog. */
  readonly prefixBytes: number
}

/** The estimated memory overhead of a cached entry, in bytes. */
const entryOverhead = 100

/**
 * The memory budget for cached entries, shared by all tasks of a process. Each time it is exhausted, a new generation
 * starts, and every store evicts the entries that it did not use during the previous generation.
 */
export class CacheBudget {
  generation = 0
  readonly #limitBytes: number
  #usedBytes = 0

  constructor(limitBytes: number) {
    this.#limitBytes = limitBytes / 2
  }

  use(bytes: number): void {
    this.#usedBytes += bytes
    if (this.#usedBytes < this.#limitBytes) return
    this.#usedBytes = 0
    this.generation++
  }
}

/** A `StateStore` backed by the state database. */
export class TaskState implements StateStore {
  readonly #stores: ReadonlyMap<string, StoreState>

  private constructor(stores: readonly StoreState[]) {
    this.#stores = new Map(stores.map((state) => [state.store.name, state]))
  }

  /** Opens the state of a partition whose stores have been restored. */
  static async open(
    database: StateDatabase,
    stores: readonly Store[],
    partition: number,
    budget: CacheBudget,
  ): Promise<TaskState> {
    const opening = stores.map((store) => StoreState.open(database, store, partition, budget))
    return new TaskState(await Promise.all(opening))
  }

  get(store: string, bucket: number, key: string): StateValue | undefined {
    return this.#store(store).get(bucket, key)
  }

  put(store: string, bucket: number, key: string, value: StateValue): void {
    // Copy bytes, because they may be a view that would keep a whole fetch response in memory.
    this.#store(store).set(bucket, key, typeof value === 'string' ? value : Buffer.from(value))
  }

  delete(store: string, bucket: number, key: string): void {
    this.#store(store).set(bucket, key, null)
  }

  range(store: string, from: number, to: number): readonly StateEntry[] | undefined {
    return this.#store(store).range(from, to)
  }

  /** Resolves once the ranges for which `range` returned undefined have been loaded. */
  async loaded(): Promise<void> {
    for (const store of this.#stores.values()) await store.loading
  }

  /** The size of the changes since the last `take`. */
  get changedBytes(): number {
    let sum = 0
    for (const store of this.#stores.values()) sum += store.changedBytes
    return sum
  }

  /** Returns the changes since the last call. They stay readable from memory until `written` is called. */
  take(): readonly StoreChanges[] {
    return Array.from(this.#stores.values(), (store) => store.take()).filter(({ operations }) => operations.length > 0)
  }

  written(): void {
    for (const store of this.#stores.values()) store.written()
  }

  #store(name: string): StoreState {
    const store = this.#stores.get(name)
    if (store === undefined) throw new TypeError(`There is no store "${name}".`)
    return store
  }
}

class StoreState {
  readonly store: Store
  readonly #database: StateDatabase
  readonly #prefix: Buffer
  readonly #budget: CacheBudget
  /**
   * The non-empty buckets, tracked so that empty ranges need no disk access. Once a bucket has been read by `range`,
   * its keys are tracked too, and deleting the last key removes the bucket.
   */
  readonly #buckets: Map<number, Set<string> | undefined>
  /** The buckets that were created in the current generation. All of their entries are in `#recent`. */
  readonly #cachedBuckets = new Set<number>()
  #lowestBucket: number
  #generation: number
  /** Cached entries used in the current generation. `#older` holds the entries from the previous generation. */
  #recent: Entries = new Map()
  #older: Entries = new Map()
  #changes: Entries = new Map()
  /** Changes that are being committed and may not be in the database yet. */
  #committing: Entries = new Map()
  #loaded: { readonly from: number; readonly to: number; readonly entries: Entries } | undefined
  loading: Promise<void> | undefined
  changedBytes = 0

  private constructor(
    database: StateDatabase,
    store: Store,
    partition: number,
    budget: CacheBudget,
    buckets: Iterable<number>,
  ) {
    this.store = store
    this.#database = database
    this.#prefix = entryPrefix({ store, partition })
    this.#budget = budget
    this.#generation = budget.generation
    this.#buckets = new Map(Array.from(buckets, (bucket) => [bucket, undefined]))
    this.#lowestBucket = lowest(this.#buckets.keys())
  }

  static async open(
    database: StateDatabase,
    store: Store,
    partition: number,
    budget: CacheBudget,
  ): Promise<StoreState> {
    const buckets = await storedBuckets(database, entryPrefix({ store, partition }))
    return new StoreState(database, store, partition, budget, buckets)
  }

  get(bucket: number, key: string): StateValue | undefined {
    if (!this.#buckets.has(bucket)) return undefined
    this.#evictOld()
    const recent = this.#recent.get(bucket)?.get(key)
    if (recent !== undefined || this.#cachedBuckets.has(bucket)) return recent ?? undefined
    const value = this.#find(bucket, key)
    this.#cache(bucket, key, value)
    return value ?? undefined
  }

  #find(bucket: number, key: string): StateValue | null {
    for (const layer of [this.#older, this.#changes, this.#committing]) {
      const value = layer.get(bucket)?.get(key)
      if (value !== undefined) return value
    }
    return this.#database.getSync(entryKey(this.#prefix, bucket, key)) ?? null
  }

  set(bucket: number, key: string, value: StateValue | null): void {
    this.#evictOld()
    this.#cache(bucket, key, value)
    setEntry(this.#changes, bucket, key, value)
    this.changedBytes += key.length + (value?.length ?? 0) + entryOverhead
    const keys = this.#buckets.get(bucket)
    if (value !== null) {
      if (keys !== undefined) keys.add(key)
      else if (!this.#buckets.has(bucket)) this.#addBucket(bucket)
    } else if (keys?.delete(key) === true && keys.size === 0) this.#removeBucket(bucket)
  }

  range(from: number, to: number): readonly StateEntry[] | undefined {
    if (to <= this.#lowestBucket) return []
    const buckets = Array.from(this.#buckets.keys()).filter((bucket) => bucket >= from && bucket < to)
    const loaded = this.#loaded?.from === from && this.#loaded.to === to ? this.#loaded.entries : undefined
    const entries = buckets.every((bucket) => this.#cachedBuckets.has(bucket)) ? this.#recent : loaded
    this.#loaded = undefined
    if (entries === undefined) {
      this.loading ??= this.#load(from, to).finally(() => (this.loading = undefined))
      return undefined
    }
    const result: StateEntry[] = []
    for (const bucket of buckets.sort((a, b) => a - b)) {
      const present: StateEntry[] = []
      for (const [key, value] of entries.get(bucket) ?? []) if (value !== null) present.push({ bucket, key, value })
      for (const entry of present.sort((a, b) => (a.key < b.key ? -1 : 1))) result.push(entry)
      if (present.length === 0) this.#removeBucket(bucket)
      else this.#buckets.set(bucket, new Set(present.map(({ key }) => key)))
    }
    return result
  }

  take(): StoreChanges {
    this.#committing = this.#changes
    this.#changes = new Map()
    this.changedBytes = 0
    const operations: Operation[] = []
    for (const [bucket, entries] of this.#committing)
      for (const [name, value] of entries) {
        const key = entryKey(this.#prefix, bucket, name)
        operations.push(value === null ? { type: 'del', key } : { type: 'put', key, value: bufferOf(value) })
      }
    return { store: this.store, operations, prefixBytes: this.#prefix.length }
  }

  written(): void {
    this.#committing = new Map()
  }

  /** Loads a range from disk. The task is paused meanwhile, but a commit in flight may still write to the database. */
  async #load(from: number, to: number): Promise<void> {
    const newer = [this.#committing, this.#changes]
    const entries: Entries = new Map()
    for await (const pairs of this.#database.scan(bucketRange(this.#prefix, from, to), false))
      for (const [bytes, value] of pairs) {
        const { bucket, key } = parseEntryKey(this.#prefix, bytes)
        setEntry(entries, bucket, key, value)
      }
    for (const layer of newer)
      for (const [bucket, changed] of layer)
        if (bucket >= from && bucket < to) for (const [key, value] of changed) setEntry(entries, bucket, key, value)
    this.#loaded = { from, to, entries }
  }

  #cache(bucket: number, key: string, value: StateValue | null): void {
    setEntry(this.#recent, bucket, key, value)
    this.#budget.use(key.length + (value?.length ?? 0) + entryOverhead)
  }

  #evictOld(): void {
    if (this.#generation === this.#budget.generation) return
    const isNext = this.#generation + 1 === this.#budget.generation
    this.#older = isNext ? this.#recent : new Map<number, Map<string, StateValue | null>>()
    this.#recent = new Map()
    this.#cachedBuckets.clear()
    this.#generation = this.#budget.generation
  }

  #addBucket(bucket: number): void {
    this.#buckets.set(bucket, undefined)
    this.#cachedBuckets.add(bucket)
    this.#lowestBucket = Math.min(this.#lowestBucket, bucket)
  }

  #removeBucket(bucket: number): void {
    this.#buckets.delete(bucket)
    this.#cachedBuckets.delete(bucket)
    this.#recent.delete(bucket)
    this.#older.delete(bucket)
    if (bucket === this.#lowestBucket) this.#lowestBucket = lowest(this.#buckets.keys())
  }
}

/** Lists the non-empty buckets. It seeks past large buckets, because one bucket may have millions of keys. */
async function storedBuckets(database: StateDatabase, prefix: Buffer): Promise<ReadonlySet<number>> {
  const buckets = new Set<number>()
  for (let next: number | undefined = 0; next !== undefined;) {
    const from: number = next
    next = undefined
    for await (const pairs of database.scan(bucketRange(prefix, from), true)) {
      const scanned = pairs.map(([key]) => parseEntryKey(prefix, key).bucket)
      for (const bucket of scanned) buckets.add(bucket)
      const last = scanned.at(-1) ?? 0
      if (scanned[0] !== last) continue
      next = last + 1
      break
    }
  }
  return buckets
}

function lowest(buckets: Iterable<number>): number {
  let minimum = Infinity
  for (const bucket of buckets) if (bucket < minimum) minimum = bucket
  return minimum
}

function setEntry(entries: Entries, bucket: number, key: string, value: StateValue | null): void {
  const ofBucket = entries.get(bucket)
  if (ofBucket === undefined) entries.set(bucket, new Map<string, StateValue | null>([[key, value]]))
  else ofBucket.set(key, value)
}
