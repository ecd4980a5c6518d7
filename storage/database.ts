/**
 * LevelDB behind a small interface: an ordered map of buffers with atomic writes. Only this file imports `level`.
 * LevelDB does not verify what it reads; callers use checksums.
 */
import { Level } from 'level'
import { MemoryLevel } from 'memory-level'
import { SnapshotOrder } from './snapshot-order.ts'
import { splitKeys } from './split-keys.ts'
import { StorageError } from './types.ts'

/** One operation of an atomic write. */
export type Operation =
  | { readonly type: 'put'; readonly key: Buffer; readonly value: Buffer }
  | { readonly type: 'del'; readonly key: Buffer }

/** Keys in [gte, lt). */
export interface KeyRange {
  readonly gte: Buffer
  readonly lt: Buffer
}

/** Keys and values, in key order. */
export type Pairs = readonly (readonly [Buffer, Buffer])[]

/** An ordered map of buffers. All failures are StorageErrors. */
export interface Database {
  get(key: Buffer): Promise<Buffer | undefined>
  /** Blocks the event loop: only for single small values where the caller cannot wait. */
  getSync(key: Buffer): Buffer | undefined
  /** In the order of `keys`; undefined for missing ones. */
  getMany(keys: Buffer[]): Promise<(Buffer | undefined)[]>
  /** Atomic. With `sync`, it survives a power loss once the promise resolves. */
  write(operations: Operation[], sync: boolean): Promise<void>
  /**
   * Pairs in key order, in chunks. With `keysOnly`, values are empty. Each chunk shows the database at one moment, but
   * writes may come between two of them.
   */
  scan(range: KeyRange, keysOnly: boolean): AsyncIterable<Pairs>
  /** Deletes a range. Not atomic, and not flushed. */
  clear(range: KeyRange): Promise<void>
  close(): Promise<void>
}

/** Options of a LevelDB database, in bytes unless noted otherwise. */
export interface DatabaseSizes {
  /** Size of a memtable, and of a table on level 0. There may be two memtables. */
  readonly writeBufferBytes: number
  readonly blockCacheBytes: number
  readonly blockBytes: number
  readonly maxFileBytes: number
  /** Number of open tables; each is mapped into memory. LevelDB needs at least 74. */
  readonly maxOpenFiles: number
}

/** A chunk of a scan ends after this many pairs or bytes. */
const chunkPairs = 512
const chunkBytes = 1 << 20

/** Codes and messages of an error and its causes. */
function describe(error: unknown): { readonly codes: readonly string[]; readonly text: string } {
  const codes: string[] = []
  const messages: string[] = []
  for (let e: unknown = error; e instanceof Error; e = e.cause) {
    codes.push((e as { code?: string }).code ?? '')
    messages.push(e.message)
  }
  return { codes, text: messages.join(': ') || String(error) }
}

/** Turns an error of LevelDB into a StorageError. */
export function storageError(error: unknown, what: string): StorageError {
  if (error instanceof StorageError) return error
  const { codes, text } = describe(error)
  if (/No space left on device|ENOSPC|Quota exceeded|quota exceeded|EDQUOT/.test(text))
    return new StorageError('full', `${what}: no space left on the device`, { cause: error })
  if (codes.includes('LEVEL_LOCKED')) {
    return new StorageError(
      'locked',
      `${what}: another process is using it. Stop that node, or choose another data directory for this one.`,
      { cause: error },
    )
  }
  // LevelDB reports a truncated table as an invalid argument.
  const damaged =
    codes.includes('LEVEL_CORRUPTION') || /Corruption|\.(ldb|sst): (Invalid argument|No such file)/.test(text)
  if (damaged) return damagedFiles(what, text, error)
  if (codes.includes('LEVEL_DATABASE_NOT_OPEN') || codes.includes('LEVEL_ITERATOR_NOT_OPEN')) {
    return new StorageError('closed', `${what}: the store is closed`, { cause: error })
  }
  return new StorageError('io', `${what}: ${text}`, { cause: error })
}

/**
 * Turns an error on opening into a StorageError. Invalid or missing files count as damage, but errors of the system do
 * not, such as missing permissions or a read-only disk.
 */
function openingError(error: unknown, what: string): StorageError {
  const { text } = describe(error)
  const known = storageError(error, what)
  if (known.kind !== 'closed' && known.kind !== 'io') return known
  if (/IO error: |\bE[A-Z]+: /.test(text) && !/No such file/.test(text))
    return new StorageError('io', `${what}: ${text}`, { cause: error })
  return damagedFiles(what, text, error)
}

/** The remedy for a store that cannot be opened. A backup of one node is missing records that other replicas have. */
export const corruptStoreAdvice =
  'Move the directory away, and start the node with an empty one to replicate the data again. If no other replica exists, see docs/recovery.md.'

function damagedFiles(what: string, text: string, cause: unknown): StorageError {
  const advice = `Nothing was changed. ${corruptStoreAdvice}`
  return new StorageError('corrupt', `${what}: LevelDB's own files are damaged (${text}). ${advice}`, { cause })
}

const encodings = { keyEncoding: 'buffer', valueEncoding: 'buffer' } as const

type AnyLevel = Level<Buffer, Buffer>

class LevelDatabase implements Database {
  readonly #level: AnyLevel
  readonly #name: string
  /** All reads but `getSync` take snapshots. */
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
      return this.#level.getSync(key)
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
    // `level` copies each operation of an array, which takes four times as long.
    const batch = this.#level.batch()
    for (const each of operations)
      if (each.type === 'put') batch.put(each.key, each.value)
      else batch.del(each.key)
    // The types of `level` lack `sync`, which its browser version does not have. memory-level ignores it.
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

  /** With an iterator of its own, since writes wait until it is closed. */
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

  /** Not by `level`, which would keep a snapshot open while it writes. */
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

  /** The data as it is when this is called, if the database is open. */
  async copy(): Promise<MemoryDatabase> {
    const isOpen = this.#level.status === 'open'
    if (!isOpen) await this.#level.open()
    // An iterator reads a snapshot.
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
  const level = new Level<Buffer, Buffer>(directory, {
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
    // The types of `level` lack `getProperty`, which its browser version does not have.
    const tables = (level as typeof level & { getProperty(name: string): string }).getProperty('leveldb.sstables')
    for (const key of splitKeys(tables)) await rewrite(database, key)
  } catch (error) {
    await database.close()
    throw error
  }
  return database
}

/** Gives a key a version that is newer than all in tables. It need not be flushed: the next start would do it again. */
async function rewrite(database: Database, key: Buffer): Promise<void> {
  // Not by `get`, which returns an old value if the newest one has moved below it.
  let value: Buffer | undefined
  for await (const pairs of database.scan({ gte: key, lt: Buffer.concat([key, Buffer.alloc(1)]) }, false))
    value = pairs[0]?.[1]
  await database.write([value === undefined ? { type: 'del', key } : { type: 'put', key, value }], false)
}
