/** Reads index pages and producer states from the index database, with a page cache for all logs. */
import type { Offset } from '../../lib/common/ids.ts'
import type { Database } from '../leveldb/database.ts'
import { type LogNumber, table, tableKey } from '../leveldb/keys.ts'
import { decodeValue, decodeJson } from '../leveldb/value-codec.ts'
import { StorageError } from '../types.ts'
import { type IndexPage, unpackPage } from './index-page.ts'
import type { ProducerState } from '../log/producer-states.ts'

/** The capacity of the cache in pages. A page takes about 5 KB. */
const cachedPages = 256

/** Key of an index page. */
export function pageKey(log: LogNumber, firstOffset: Offset): Buffer {
  return tableKey(table.page, log, firstOffset)
}

/** Key of the producer states that were saved at `offset`. */
export function producersKey(log: LogNumber, offset: Offset): Buffer {
  return tableKey(table.producers, log, offset)
}

/** Reads index pages through an LRU cache, and reads producer snapshots. */
export class PageStore {
  readonly #index: Database
  /** Cached pages, keyed by log number and first offset. The least recently used page comes first. */
  readonly #cache = new Map<string, IndexPage>()
  /** Counts the calls to `evict`. A page whose read overlapped an eviction may be outdated and is not cached. */
  #evictions = 0

  constructor(index: Database) {
    this.#index = index
  }

  /** Reads a page, which the caller must not change. @throws {StorageError} corrupt */
  async readPage(log: LogNumber, firstOffset: Offset): Promise<IndexPage> {
    const name = `${log}/${firstOffset}`
    const cached = this.#cache.get(name)
    if (cached !== undefined) {
      this.#cache.delete(name)
      this.#cache.set(name, cached)
      return cached
    }
    const key = pageKey(log, firstOffset)
    const evictions = this.#evictions
    const page = this.#unpack(key, await this.#index.get(key), log, firstOffset)
    if (evictions !== this.#evictions) return page
    this.#cache.set(name, page)
    if (this.#cache.size > cachedPages) this.#cache.delete(this.#cache.keys().next().value as string)
    return page
  }

  /** Returns a page from the cache, or undefined if it is not cached. The caller must not modify it. */
  cachedPage(log: LogNumber, firstOffset: Offset): IndexPage | undefined {
    return this.#cache.get(`${log}/${firstOffset}`)
  }

  /** Reads a page without the cache. @throws {StorageError} corrupt */
  async readPageUncached(log: LogNumber, firstOffset: Offset): Promise<IndexPage> {
    const key = pageKey(log, firstOffset)
    return this.#unpack(key, await this.#index.get(key), log, firstOffset)
  }

  /** Reads a page synchronously, without the cache. @throws {StorageError} corrupt */
  readPageSync(log: LogNumber, firstOffset: Offset): IndexPage {
    const key = pageKey(log, firstOffset)
    return this.#unpack(key, this.#index.getSync(key), log, firstOffset)
  }

  /** Reads producer states synchronously. @throws {StorageError} corrupt */
  readProducersSync(log: LogNumber, offset: Offset): readonly ProducerState[] {
    const key = producersKey(log, offset)
    const value = this.#index.getSync(key)
    if (value === undefined)
      throw new StorageError('corrupt', `producer state of log ${log} at offset ${offset} is missing`)
    return decodeJson<readonly ProducerState[]>(key, value, `producer state of log ${log} at offset ${offset}`)
  }

  /** Evicts the pages of a log, after a truncation or replacement. */
  evict(log: LogNumber): void {
    this.#evictions++
    for (const name of [...this.#cache.keys()]) if (name.startsWith(`${log}/`)) this.#cache.delete(name)
  }

  #unpack(key: Buffer, value: Buffer | undefined, log: LogNumber, firstOffset: Offset): IndexPage {
    if (value === undefined) throw new StorageError('corrupt', `index page ${firstOffset} of log ${log} is missing`)
    return unpackPage(decodeValue(key, value, `index page ${firstOffset} of log ${log}`))
  }
}
