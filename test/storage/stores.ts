/** Stores for tests, in memory or in a directory. */
import { cpSync, mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Logger } from '../../lib/common/deps.ts'
import type { TopicPartition } from '../../lib/common/ids.ts'
import { systemClock } from '../../lib/common/system-deps.ts'
import { type Database, openMemory } from '../../storage/leveldb/database.ts'
import { openStore, type StoreOptions } from '../../storage/open.ts'
import type { LogSlice, MetadataEntry, PartitionLog, Store, StorageError } from '../../storage/types.ts'
import { tinyBatch, type TinyBatch } from '../support/tiny-batch.ts'
import { defaultLimits, type StoreLimits } from '../../storage/limits.ts'
import type { NodeLogStore } from '../../storage/store/log-store.ts'
import { PageStore } from '../../storage/index/page-store.ts'

/** A logger that collects its lines. */
export function keepingLogger(): Logger & { readonly lines: { level: string; message: string }[] } {
  const lines: { level: string; message: string }[] = []
  const at =
    (level: string) =>
    (_fields: object, message: string): void =>
      void lines.push({ level, message })
  const logger = {
    lines,
    debug: at('debug'),
    info: at('info'),
    warn: at('warn'),
    error: at('error'),
    fatal: at('fatal'),
    child: () => logger,
  }
  return logger
}

const temporaryDirectories: string[] = []

function removeTemporaryDirectories(): void {
  for (const path of temporaryDirectories) {
    try {
      rmSync(path, { recursive: true, force: true })
    } catch (error) {
      // Windows may not delete the files of a store that a test has left open to simulate a kill.
      if (process.platform !== 'win32') throw error
    }
  }
}

/** A temporary directory, removed when the process exits. */
export function temporaryDirectory(): string {
  const path = mkdtempSync(join(tmpdir(), 'samsa-storage-'))
  if (temporaryDirectories.push(path) === 1) process.on('exit', removeTemporaryDirectories)
  return path
}

/**
 * Copies a store as a killed process would leave it. The store may change and delete files in the background, so the
 * copy is retried until nothing changed during it. `copyMore` copies any other files that must be consistent with it.
 */
export function copyRunningStore(directory: string, copy: string, copyMore: () => void = () => undefined): void {
  const listing = (): string => {
    const entries = readdirSync(directory, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile())
    return entries
      .map((entry) => `${entry.name} ${statSync(join(entry.parentPath, entry.name), { throwIfNoEntry: false })?.size}`)
      .sort()
      .join()
  }
  for (;;) {
    const before = listing()
    try {
      rmSync(copy, { recursive: true, force: true })
      copyStore(directory, copy)
      copyMore()
    } catch (error) {
      if ((error as { code?: string }).code !== 'ENOENT') throw error
      continue
    }
    if (listing() === before) return
  }
}

/** Limits that a few hundred batches reach. Batches from 1 KB are written directly. */
export const tinyLimits: Partial<StoreLimits> = {
  pageEntries: 4,
  groupPages: 3,
  cachedPages: 8,
  chunkProducers: 2,
  fileBytes: 32 << 10,
  fileBatches: 20,
  smallFileBytes: 2 << 10,
  drainBytes: 64 << 10,
  erasureMs: 0,
  copyBytes: 16 << 10,
  directBatchBytes: 1 << 10,
  directAfterBytes: 32 << 10,
}

/** Moves all batches of a format 4 store to segment files, and waits until the unused files are deleted. */
export async function drain({ logs }: Store): Promise<void> {
  const { maintenance } = logs as NodeLogStore
  await maintenance.drain?.drainAll()
  await maintenance.deleter.settled()
}

/** Saves the deletions and reports them to the drain, as the store does a few seconds after a deletion. */
export async function reportDeletions({ logs }: Store): Promise<void> {
  const { maintenance } = logs as NodeLogStore
  await maintenance.checkpoint()
  maintenance.drain?.batchesDeleted()
}

/** Small journal files, so that little data produces several files and checkpoints. */
export const small: Partial<StoreOptions> = {
  tailCacheBytes: 64 << 10,
  journalFileBytes: 128 << 10,
  index: { writeBufferBytes: 64 << 10 },
  checkpointBytes: 128 << 10,
}

/** Opens a store. A fatal store error is thrown unless `onFailure` is given. */
export function openTestStore(directory: string | undefined, options: Partial<StoreOptions> = {}): Promise<Store> {
  const onFailure = (error: StorageError): void => {
    throw error
  }
  return openStore({ directory, clock: systemClock, logger: keepingLogger(), onFailure, ...options })
}

/** A database that stays open when its store is closed. */
export function immortal(database: Database): Database {
  return {
    get: (key) => database.get(key),
    getSync: (key) => database.getSync(key),
    getMany: (keys) => database.getMany(keys),
    write: (operations, sync) => database.write(operations, sync),
    scan: (range, keysOnly) => database.scan(range, keysOnly),
    clear: (range) => database.clear(range),
    close: () => Promise.resolve(),
  }
}

/** An empty page store, for tests of a `LogState` without a store. */
export async function emptyPages(): Promise<PageStore> {
  return new PageStore(await openMemory(), defaultLimits, keepingLogger())
}

/** The id of test topic `n`. */
export function topicId(n: number): string {
  return Buffer.from(`topic-${String(n).padStart(10, '0')}`).toString('base64url')
}

/** Partition 0 of test topic `n`. */
export function partition(n: number): TopicPartition {
  return { topicId: topicId(n), partition: 0 }
}

/** Appends one batch. */
export function appendOne(log: PartitionLog, options: Omit<TinyBatch, 'base'> = {}): Promise<void> {
  return log.append([tinyBatch({ base: log.logEndOffset, ...options })])
}

/** Reads all batches in [from, to), in several reads. */
export async function readAll(
  log: PartitionLog,
  from = log.logStartOffset,
  maxBytes = 10_000,
  to = log.logEndOffset,
): Promise<Buffer[]> {
  const batches: Buffer[] = []
  for (let at = from; at < to;) {
    const slice: LogSlice = await log.read(at, { maxBytes, endOffset: to, atLeastOne: true })
    if (slice.batches.length === 0) throw new Error(`nothing at ${at}, below the end ${to}`)
    batches.push(...slice.batches)
    at = slice.nextOffset
  }
  return batches
}

/** Appends to the metadata log. */
export function appendMetadata(store: Store, append: readonly MetadataEntry[]): Promise<void> {
  return store.metadata.write({ quorumState: undefined, install: undefined, truncateTo: undefined, append })
}

/** Copies the directory of a store, which may be open. Windows cannot read the lock file of an open store. */
export function copyStore(directory: string, copy: string): void {
  cpSync(directory, copy, { recursive: true, filter: (source) => !source.endsWith('LOCK') })
}
