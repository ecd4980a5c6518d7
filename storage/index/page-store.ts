/**
 * Loads index pages and directories from LevelDB, through caches that all logs share. The index itself is synchronous.
 * Callers that must not block first fill the caches with `prefetch`.
 *
 * If a page or directory is corrupt or missing, its batches cannot be located. The range is then recorded as lost, and
 * the index gets an empty page, so that no operation needs its own handling of corruption.
 */
import type { Logger } from '../../lib/common/deps.ts'
import type { Offset, TopicPartition } from '../../lib/common/ids.ts'
import type { Database } from '../leveldb/database.ts'
import { type LogNumber, table, tableKey } from '../leveldb/keys.ts'
import { decodeValue } from '../leveldb/value-codec.ts'
import { isCorruption, StorageError } from '../types.ts'
import { IndexPage, unpackPage } from './index-page.ts'
import type { IndexSizes, OffsetIndex, PageSource } from './offset-index.ts'
import { type Directory, firstAfter } from './page-groups.ts'
import { summarize, type Summary, unpackSummaries } from './summary.ts'

/** The sizes of the index and of its caches. */
export interface PageSizes extends IndexSizes {
  /**
   * The maximum number of cached index pages, of about 6 KB each. The directory cache holds a quarter as many entries,
   * of up to 30 KB each.
   */
  readonly cachedPages: number
}

/** The log whose index is read. */
export interface IndexedLog {
  readonly topicPartition: TopicPartition
  readonly number: LogNumber
  readonly index: OffsetIndex
  /** Records that the batches in [from, to) are lost. Returns false if that was already known. */
  lose(from: Offset, to: Offset): boolean
}

/** Key of an index page. */
export function pageKey(log: LogNumber, firstOffset: Offset): Buffer {
  return tableKey(table.page, log, firstOffset)
}

/** One level of the index. */
interface Level<T> {
  readonly name: string
  readonly table: string
  unpack(bytes: Buffer): T
  summaryOf(record: T): Summary
  /** Returns the replacement for a corrupt record. */
  emptyFor(summary: Summary): T
  ownerIn(index: OffsetIndex): { readonly version: number; readonly unsaved: { get(key: Offset): T | undefined } }
}

const pageLevel: Level<IndexPage> = {
  name: 'index page',
  table: table.page,
  unpack: unpackPage,
  summaryOf: (page) => page,
  emptyFor: ({ firstOffset, endOffset }) => Object.assign(new IndexPage(firstOffset), { endOffset }),
  ownerIn: (index) => index,
}

const directoryLevel: Level<Directory> = {
  name: 'index directory',
  table: table.directory,
  unpack: unpackSummaries,
  summaryOf: summarize,
  emptyFor: (group) => [group],
  ownerIn: (index) => index.closed,
}

/** Reads the records of one level through an LRU cache. */
class LevelCache<T> {
  readonly #level: Level<T>
  readonly #database: Database
  readonly #capacity: number
  readonly #logger: Logger
  /**
   * The cached records, least recently used first. The keys include the index version, so a lookup never returns an
   * outdated record.
   */
  readonly #cache = new Map<string, T>()

  constructor(level: Level<T>, database: Database, capacity: number, logger: Logger) {
    this.#level = level
    this.#database = database
    this.#capacity = capacity
    this.#logger = logger
  }

  get size(): number {
    return this.#cache.size
  }

  /** Returns a record if it is in memory. */
  peek(log: IndexedLog, summary: Summary): T | undefined {
    const unsaved = this.#level.ownerIn(log.index).unsaved.get(summary.firstOffset)
    if (unsaved !== undefined) return unsaved
    const name = this.#nameOf(log, summary)
    const cached = this.#cache.get(name)
    return cached && this.#keep(name, cached)
  }

  /** Reads a record without the cache. @throws {StorageError} corrupt */
  async read(log: IndexedLog, summary: Summary): Promise<T> {
    const key = tableKey(this.#level.table, log.number, summary.firstOffset)
    return this.#decode(log, summary, key, await this.#database.get(key))
  }

  /** Reads a record into the cache. Returns undefined if the index has changed in the meantime. */
  async fetch(log: IndexedLog, summary: Summary): Promise<T | undefined> {
    const name = this.#nameOf(log, summary)
    try {
      const record = await this.read(log, summary)
      return name === this.#nameOf(log, summary) ? this.#keep(name, record) : undefined
    } catch (error) {
      return name === this.#nameOf(log, summary) ? this.#lose(log, summary, error) : undefined
    }
  }

  /** Reads several records into the cache with one call. It leaves a corrupt record for `fetch` to report. */
  async fetchAhead(log: IndexedLog, summaries: readonly Summary[]): Promise<void> {
    const missing = summaries.filter((summary) => this.peek(log, summary) === undefined)
    const names = missing.map((summary) => this.#nameOf(log, summary))
    const keys = missing.map(({ firstOffset }) => tableKey(this.#level.table, log.number, firstOffset))
    try {
      for (const [i, value] of (await this.#database.getMany(keys)).entries())
        this.#keep(names[i] as string, this.#decode(log, missing[i] as Summary, keys[i] as Buffer, value))
    } catch (error) {
      if (!isCorruption(error)) throw error
    }
  }

  /** Returns a record, and blocks the event loop if it is not in memory. */
  load(log: IndexedLog, summary: Summary): T {
    const cached = this.peek(log, summary)
    if (cached !== undefined) return cached
    const key = tableKey(this.#level.table, log.number, summary.firstOffset)
    try {
      return this.#keep(this.#nameOf(log, summary), this.#decode(log, summary, key, this.#database.getSync(key)))
    } catch (error) {
      return this.#lose(log, summary, error)
    }
  }

  #lose(log: IndexedLog, summary: Summary, error: unknown): T {
    if (!isCorruption(error)) throw error
    const { firstOffset: from, endOffset: to } = summary
    if (log.lose(from, to))
      this.#logger.error({ ...log.topicPartition, from, to, error: error.message }, 'part of the index is damaged')
    return this.#keep(this.#nameOf(log, summary), this.#level.emptyFor(summary))
  }

  #decode(log: IndexedLog, expected: Summary, key: Buffer, value: Buffer | undefined): T {
    const description = `${this.#level.name} ${expected.firstOffset} of log ${log.number}`
    if (value === undefined) throw new StorageError('corrupt', `${description} is missing`)
    const record = this.#level.unpack(decodeValue(key, value, description))
    const { endOffset, count, bytes } = this.#level.summaryOf(record)
    if (endOffset !== expected.endOffset || count !== expected.count || bytes !== expected.bytes)
      throw new StorageError('corrupt', `${description} is outdated`)
    return record
  }

  #keep(name: string, record: T): T {
    this.#cache.delete(name)
    this.#cache.set(name, record)
    if (this.#cache.size > this.#capacity) this.#cache.delete(this.#cache.keys().next().value as string)
    return record
  }

  #nameOf({ number, index }: IndexedLog, { firstOffset }: Summary): string {
    return `${number}/${this.#level.ownerIn(index).version}/${firstOffset}`
  }
}

/** The saved index pages and directories of all logs. */
export class PageStore {
  readonly sizes: PageSizes
  readonly pages: LevelCache<IndexPage>
  readonly directories: LevelCache<Directory>

  constructor(database: Database, sizes: PageSizes, logger: Logger) {
    this.sizes = sizes
    this.pages = new LevelCache(pageLevel, database, sizes.cachedPages, logger)
    this.directories = new LevelCache(directoryLevel, database, Math.ceil(sizes.cachedPages / 4), logger)
  }

  sourceOf(log: IndexedLog): PageSource {
    return {
      groupPages: this.sizes.groupPages,
      page: (summary) => this.pages.load(log, summary),
      directory: (group) => this.directories.load(log, group),
    }
  }

  /** Loads the directory that covers `offset` into the cache. */
  async prefetchDirectory(log: IndexedLog, offset: Offset): Promise<void> {
    const group = log.index.closed.groupAfter(offset)
    if (group !== undefined && this.directories.peek(log, group) === undefined) await this.directories.fetch(log, group)
  }

  /** Loads the page that covers `offset` into the cache. */
  prefetch(log: IndexedLog, offset: Offset): Promise<void> {
    return this.walk(log, offset, () => false)
  }

  /**
   * Calls `visit` with each page that ends above `from`, until it returns false. Pages and groups whose summary does
   * not match are skipped. A page is current during the call, but the index may change between two calls, so `visit`
   * also gets the offset at which to continue in the page.
   */
  async walk(
    log: IndexedLog,
    from: Offset,
    visit: (page: IndexPage, offset: Offset) => boolean,
    matches?: (summary: Summary) => boolean,
  ): Promise<void> {
    const { index } = log
    for (let offset = from, visited = 0; ;) {
      const { version } = index
      const group = index.closed.groupAfter(offset, matches)
      if (group === undefined) return void (matches?.(index.tail) === false || visit(index.tail, offset))
      const directory = this.directories.peek(log, group) ?? (await this.directories.fetch(log, group))
      if (directory === undefined || version !== index.version) continue
      const summary = firstAfter(directory, offset, matches)
      if (summary !== undefined) {
        // A long walk reads ahead, but by no more pages than it has already visited.
        const ahead = Math.min(visited++, this.sizes.cachedPages >> 2)
        if (ahead > 1 && matches === undefined && this.pages.peek(log, summary) === undefined) {
          const first = directory.indexOf(summary)
          await this.pages.fetchAhead(log, directory.slice(first, first + ahead))
          if (version !== index.version) continue
        }
        const page = this.pages.peek(log, summary) ?? (await this.pages.fetch(log, summary))
        if (page === undefined || version !== index.version) continue
        if (!visit(page, offset)) return
      }
      offset = (summary ?? group).endOffset
    }
  }
}
