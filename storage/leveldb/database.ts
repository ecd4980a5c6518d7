/**
 * A small interface to LevelDB: an ordered map of buffers with atomic writes. This is the only file that imports
 * `level`. LevelDB does not verify the data that it reads, so callers must add their own checksums.
 */
import { type DatabaseOptions, Level } from 'level'
import { blockingCall } from '../../lib/platform/watchdog/blocking-calls.ts'
import { MemoryLevel } from 'memory-level'
import { nextTurn } from '../deferred.ts'
import { SnapshotOrder } from './snapshot-order.ts'
import { splitKeys } from './split-keys.ts'
import { StorageError, isCorruption } from '../types.ts'
import { discardIfUnused, requireReadableLogs } from './opening.ts'

/** One operation of an atomic write. */
export type Operation =
  | { readonly type: 'put'; readonly key: Buffer; readonly value: Buffer }
  | { readonly type: 'del'; readonly key: Buffer }

/** Keys in [gte, lt). */
export interface KeyRange {
  readonly gte: Buffer
  readonly lt: Buffer
}

/** Key-value pairs, sorted by key. */
export type Pairs = readonly (readonly [Buffer, Buffer])[]

/** An ordered map of buffers. All failures are StorageErrors. */
export interface Database {
  get(key: Buffer): Promise<Buffer | undefined>
  /**
   * Reads a value synchronously. This blocks the event loop, so use it only for a small value, when the caller cannot
   * await.
   */
  getSync(key: Buffer): Buffer | undefined
  /** Returns the values in the order of `keys`, with undefined for a missing key. */
  getMany(keys: Buffer[]): Promise<(Buffer | undefined)[]>
  /**
   * Applies the operations atomically. With `sync`, they survive a power loss once the promise resolves. Any write
   * without `sync` may be lost, even if later writes survive or were flushed.
   */
  write(operations: Operation[], sync: boolean): Promise<void>
  /**
   * Yields the pairs of a range in key order, in chunks. With `keysOnly`, the values are empty. Each chunk is a
   * consistent view of the database, but writes may happen between two chunks.
   */
  scan(range: KeyRange, keysOnly: boolean): AsyncIterable<Pairs>
  /** Deletes a range of keys. The deletion is neither atomic nor flushed. */
  clear(range: KeyRange): Promise<void>
  close(): Promise<void>
}

/** Options of a LevelDB database, in bytes unless noted otherwise. */
export interface DatabaseSizes {
  /** The size of a memtable and of a level 0 table. There may be two memtables at a time. */
  readonly writeBufferBytes: number
  readonly blockCacheBytes: number
  readonly blockBytes: number
  readonly maxFileBytes: number
  /** The maximum number of open tables, each of which is memory-mapped. LevelDB needs at least 74. */
  readonly maxOpenFiles: number
}

/** The maximum number of pairs and bytes in one chunk of a scan. */
const chunkPairs = 512
const chunkBytes = 1 << 20
/** The number of operations that are passed to LevelDB in one turn of the event loop. */
const operationsPerTurn = 2048

/** Collects the codes and messages of an error and its causes. */
function describe(error: unknown): { readonly codes: readonly string[]; readonly text: string } {
  const codes: string[] = []
  const messages: string[] = []
  for (let e: unknown = error; e instanceof Error; e = e.cause) {
    codes.push((e as { code?: string }).code ?? '')
    messages.push(e.message)
  }
  return { codes, text: messages.join(': ') || String(error) }
}

/** Converts a LevelDB error to a StorageError. */
export function storageError(error: unknown, operation: string): StorageError {
  if (error instanceof StorageError) return error
  const { codes, text } = describe(error)
  if (/No space left on device|not enough space on the disk|ENOSPC|Quota exceeded|quota exceeded|EDQUOT/.test(text))
    return new StorageError('full', `${operation}: no space left on the device`, { cause: error })
  if (codes.includes('LEVEL_LOCKED')) {
    return new StorageError(
      'locked',
      `${operation}: another process is using it. Stop that node, or choose another data directory for this one.`,
      { cause: error },
    )
  }
  // LevelDB reports a truncated table as an invalid argument.
  const damaged =
    codes.includes('LEVEL_CORRUPTION') || /Corruption|\.(ldb|sst): (Invalid argument|No such file)/.test(text)
  if (damaged) return damagedFiles(operation, text, error)
  if (codes.includes('LEVEL_DATABASE_NOT_OPEN') || codes.includes('LEVEL_ITERATOR_NOT_OPEN')) {
    return new StorageError('closed', `${operation}: the store is closed`, { cause: error })
  }
  return ioError(operation, text, error)
}

function ioError(operation: string, text: string, cause: unknown): StorageError {
  const advice = /\bEIO\b|Input\/output error/.test(text) ? '. Check or replace the disk.' : ''
  return new StorageError('io', `${operation}: ${text}${advice}`, { cause })
}

/**
 * Converts an error from opening a database to a StorageError. Invalid or missing files are reported as corruption.
 * Operating system errors, such as missing permissions or a read-only disk, are reported as I/O errors.
 */
function openingError(error: unknown, operation: string): StorageError {
  const { text } = describe(error)
  const converted = storageError(error, operation)
  if (converted.kind !== 'closed' && converted.kind !== 'io') return converted
  if (/IO error: |\bE[A-Z]+: /.test(text) && !/No such file/.test(text)) return ioError(operation, text, error)
  return damagedFiles(operation, text, error)
}

/**
 * The advice for a store that cannot be opened. It does not suggest restoring one node from a backup, because the
 * backup would be missing records that other replicas have. It mentions the disk, because LevelDB treats an unreadable
 * sector of its write-ahead log as the end of that log, so a read error looks like corruption.
 */
export const corruptStoreAdvice =
  'Check the disk for read errors. Then move the directory away, and start the node with an empty one to replicate the data again. If no other replica exists, see docs/operate/recovery.md.'

function damagedFiles(operation: string, text: string, cause: unknown): StorageError {
  const advice = `Nothing was changed. ${corruptStoreAdvice}`
  return new StorageError('corrupt', `${operation}: LevelDB's own files are damaged (${text}). ${advice}`, { cause })
}

const encodings = { keyEncoding: 'buffer', valueEncoding: 'buffer' } as const

type AnyLevel = Level<Buffer, Buffer>

class LevelDatabase implements Database {
  readonly #level: AnyLevel
  readonly #name: string
  /** Orders reads against writes, because every read except `getSync` takes a LevelDB snapshot. */
  readonly #order = new SnapshotOrder()

  constructor(level: AnyLevel, name: string) {
    this.#level = level
    this.#name = name
  }

  get(key: Buffer): Promise<Buffer | undefined> {
    return this.#read(() => this.#level.get(key))
  }

  getSync(key: Buffer): Buffer | undefined {
    try {
      return blockingCall(() => this.#level.getSync(key))
    } catch (error) {
      throw storageError(error, `reading ${this.#name}`)
    }
  }

  getMany(keys: Buffer[]): Promise<(Buffer | undefined)[]> {
    return this.#read(() => this.#level.getMany(keys))
  }

  write(operations: Operation[], sync: boolean): Promise<void> {
    return this.#guard(
      this.#order.write(() => this.#writeBatch(operations, sync)),
      'writing',
    )
  }

  async #writeBatch(operations: readonly Operation[], sync: boolean): Promise<void> {
    // A chained batch is four times faster than passing an array, because `level` copies each operation of an array.
    const batch = this.#level.batch()
    for (const operation of operations) {
      if (operation.type === 'put') batch.put(operation.key, operation.value)
      else batch.del(operation.key)
      if (batch.length % operationsPerTurn === 0) await nextTurn()
    }
    // The type definitions of `level` omit `sync`, which its browser version does not support. memory-level ignores it.
    const options: object = { sync }
    await batch.write(options)
  }

  async *scan({ gte, lt }: KeyRange, keysOnly: boolean): AsyncGenerator<Pairs> {
    let pairs = await this.#readChunk({ gte, lt }, keysOnly)
    for (let last = pairs.at(-1); last !== undefined; last = pairs.at(-1)) {
      yield pairs
      pairs = await this.#readChunk({ gt: last[0], lt }, keysOnly)
    }
  }

  /** Reads one chunk with a short-lived iterator, because writes must wait until the iterator is closed. */
  #readChunk(range: Partial<Record<'gte' | 'gt' | 'lt', Buffer>>, keysOnly: boolean): Promise<Pairs> {
    const options = { ...range, values: !keysOnly, fillCache: false, highWaterMarkBytes: chunkBytes }
    return this.#read(async () => {
      const iterator = this.#level.iterator(options)
      try {
        return await iterator.nextv(chunkPairs)
      } finally {
        await iterator.close()
      }
    })
  }

  /** Deletes chunk by chunk. The `clear` method of `level` would keep a snapshot open while it writes. */
  async clear(range: KeyRange): Promise<void> {
    for await (const pairs of this.scan(range, true))
      await this.write(
        pairs.map(([key]) => ({ type: 'del', key })),
        false,
      )
  }

  close(): Promise<void> {
    return this.#guard(
      this.#order.write(() => this.#level.close()),
      'closing',
    )
  }

  #read<T>(run: () => Promise<T>): Promise<T> {
    return this.#guard(this.#order.read(run), 'reading')
  }

  async #guard<T>(result: Promise<T>, doing: string): Promise<T> {
    try {
      return await result
    } catch (error) {
      throw storageError(error, `${doing} ${this.#name}`)
    }
  }
}

/** Opens a database in memory. */
export function openMemory(): Promise<Database> {
  return new MemoryDatabase().open()
}

/** A database in memory, which keeps its data when it is closed. */
export class MemoryDatabase {
  readonly #level = new MemoryLevel<Buffer, Buffer>({ ...encodings, storeEncoding: 'buffer' })

  readonly open = async (): Promise<Database> => {
    await this.#level.open()
    // memory-level has all methods used here; only the names of its iterator types differ.
    return new LevelDatabase(this.#level as unknown as AnyLevel, 'memory')
  }

  /** Returns a copy of the data. If the database is open, the copy has the state at the time of the call. */
  async copy(): Promise<MemoryDatabase> {
    const isOpen = this.#level.status === 'open'
    if (!isOpen) await this.#level.open()
    // An iterator reads from a snapshot, so concurrent writes do not affect the copy.
    const pairs = await this.#level.iterator().all()
    if (!isOpen) await this.#level.close()
    const copy = new MemoryDatabase()
    await copy.#level.batch(pairs.map(([key, value]) => ({ type: 'put', key, value })))
    return copy
  }
}

/**
 * Opens a LevelDB database, or creates it with `create`.
 * @throws {StorageError} locked, corrupt, full or io.
 */
export async function openLevel(directory: string, create: boolean, sizes: DatabaseSizes): Promise<Database> {
  try {
    // This must precede the constructor of `Level`, which already starts to open the database.
    await requireReadableLogs(directory)
    return await openFiles(directory, create, sizes).catch(async (error: unknown) => {
      if (!create || !isCorruption(error) || !(await discardIfUnused(directory))) throw error
      return openFiles(directory, create, sizes)
    })
  } catch (error) {
    throw storageError(error, `opening ${directory}`)
  }
}

async function openFiles(directory: string, create: boolean, sizes: DatabaseSizes): Promise<Database> {
  const level = newLevel(directory, {
    ...encodings,
    createIfMissing: create,
    compression: false,
    writeBufferSize: sizes.writeBufferBytes,
    cacheSize: sizes.blockCacheBytes,
    blockSize: sizes.blockBytes,
    maxFileSize: sizes.maxFileBytes,
    maxOpenFiles: sizes.maxOpenFiles,
  })
  try {
    await level.open()
  } catch (error) {
    throw openingError(error, `opening ${directory}`)
  }
  const database = new LevelDatabase(level, directory)
  try {
    // The type definitions of `level` omit `getProperty`, which its browser version does not support.
    const tables = (level as typeof level & { getProperty(name: string): string }).getProperty('leveldb.sstables')
    for (const key of splitKeys(tables)) await rewrite(database, key)
  } catch (error) {
    await database.close()
    throw error
  }
  return database
}

function newLevel(directory: string, options: DatabaseOptions<Buffer, Buffer>): AnyLevel {
  try {
    return new Level<Buffer, Buffer>(directory, options)
  } catch (error) {
    // The constructor throws if the package has no LevelDB binary for this system.
    throw new StorageError('io', describe(error).text)
  }
}

/**
 * Writes a key again, so that its latest version is newer than all versions in LevelDB's tables. No flush is needed,
 * because the next startup repeats the write if it was lost.
 */
async function rewrite(database: Database, key: Buffer): Promise<void> {
  // Use a scan, because `get` returns an old value if a compaction has moved the newest one to a lower level.
  let value: Buffer | undefined
  for await (const pairs of database.scan({ gte: key, lt: Buffer.concat([key, Buffer.alloc(1)]) }, false))
    value = pairs[0]?.[1]
  await database.write([value === undefined ? { type: 'del', key } : { type: 'put', key, value }], false)
}
