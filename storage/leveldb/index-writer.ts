/**
 * The only writer of the index database. Pending commits are combined into one flushed write, which also updates the
 * manifest and adds a numbered commit entry. LevelDB silently drops corrupt parts of its write-ahead log, and a gap in
 * the commit numbers reveals such a loss.
 */
import type { DirectoryId, Epoch, NodeId, Offset } from '../../lib/common/ids.ts'
import { corruptStoreAdvice, type Database, type Operation, storageError } from './database.ts'
import type { DirectoryHistory } from '../metadata/directory-history.ts'
import { firstPosition, type Position } from '../journal/entry.ts'
import { keyPart, type LogNumber, table, tableKey, tableRange } from './keys.ts'
import { encodeValue, encodeJson, decodeValue, decodeJson } from './value-codec.ts'
import { type Identity, type Lineage, StorageError, type StoreFormat } from '../types.ts'

/** The half-open offset range of the metadata log. */
export interface MetadataRange {
  readonly start: Offset
  readonly end: Offset
  /** The newest snapshot. */
  readonly snapshot: { readonly endOffset: Offset; readonly epoch: number } | null
}

/** The stored form of a QuorumState. Stores of format 1 do not have `recovering`. */
export interface SavedQuorumState {
  readonly epoch: Epoch
  readonly votedFor: NodeId | null
  readonly votedForDirectory: DirectoryId | null
  readonly recovering?: boolean
}

/**
 * The small amount of state that must never revert to an older version, stored as one JSON record. The keys are part of
 * the disk format and must not be renamed.
 */
export interface Manifest {
  /** Number of the last commit. */
  readonly commit: number
  /** Number of the oldest commit entry that still exists. */
  readonly firstCommit: number
  /** The index includes all journal entries below this position. */
  readonly applied: Position
  readonly nextLog: LogNumber
  /** The end of the journal when the store switched to format 4. It is absent in format 3. */
  readonly segmentsFrom?: Position
  /**
   * True if journal entries were lost and it is unknown which logs they belonged to. No log may be created then,
   * because it might replace a lost log. The code calls this `lostEntries`; the stored key has an older name.
   */
  readonly lostSteps: boolean
  /** True if the last process acknowledged writes only after they were flushed. Absent means false. */
  readonly flushesBeforeAck?: boolean
  /**
   * True if a data loss has not been reported to the controller yet ("untold" means unreported). Absent means false.
   */
  readonly untoldLoss?: boolean
  /** Distinguishes the original files of the directory from copies of them. Earlier releases did not write it. */
  readonly fileId?: string | undefined
  /** The identity of the active journal file. If it differs at startup, a backup was restored over this directory. */
  readonly journalFile?: { readonly name: string; readonly ino: number; readonly birthtimeMs: number } | undefined
  /** The latest epochs of the metadata log, with their ids. Earlier releases did not write this key. */
  readonly lineage?: Lineage
  /**
   * The run history of the directory. It is absent until the node's first startup, and in stores of earlier releases.
   */
  readonly history?: DirectoryHistory
  /** The identity of the directory. Stores of format 1 do not have `initialVoters`. */
  readonly identity: (Omit<Identity, 'initialVoters'> & Partial<Pick<Identity, 'initialVoters'>>) | null
  readonly quorum: SavedQuorumState | null
  readonly metadata: MetadataRange
}

/** Returns the format that a store writes. */
export function formatOf({ segmentsFrom }: Manifest): StoreFormat {
  return segmentsFrom === undefined ? 3 : 4
}

/** Manifest of an empty store. */
export const emptyManifest: Manifest = {
  commit: 0,
  firstCommit: 1,
  applied: firstPosition,
  nextLog: 1,
  lostSteps: false,
  identity: null,
  quorum: null,
  metadata: { start: 0, end: 0, snapshot: null },
}

/**
 * A commit entry is kept while its commit may still be in a write-ahead log. LevelDB has at most two memtables, so
 * keeping entries for four memtables' worth of commits leaves a safety margin.
 */
const coveredMemtables = 4

interface PendingCommit {
  readonly operations: readonly Operation[]
  readonly change: (manifest: Manifest) => Manifest
  readonly resolve: () => void
  readonly reject: (error: Error) => void
}

const manifestKey = tableKey(table.manifest)

/**
 * Writes commits in groups. A failed commit may still have reached the disk, so it stays at the head of the queue, and
 * `resume` writes it again under the same number. Nothing else is written in between.
 */
export class IndexWriter {
  readonly #database: Database
  /** Called after a failed write. It must call `stop`, or call `resume` once the database accepts writes again. */
  readonly #onFailure: (error: StorageError) => void
  #onCommit: (commit: number) => void = () => undefined
  readonly #keepBytes: number
  #manifest: Manifest
  #pending: PendingCommit[] = []
  #writing = false
  #running: Promise<void> = Promise.resolve()
  /** True after a failed commit. Nothing is written until `resume` is called. */
  #halted = false
  #stopped: StorageError | undefined
  /** Size of each commit whose entry is kept, oldest first. */
  #sizes: number[]
  #keptBytes = 0

  constructor(
    database: Database,
    manifest: Manifest,
    writeBufferBytes: number,
    onFailure: (error: StorageError) => void,
  ) {
    this.#database = database
    this.#manifest = manifest
    this.#onFailure = onFailure
    this.#keepBytes = coveredMemtables * writeBufferBytes
    this.#sizes = new Array<number>(manifest.commit - manifest.firstCommit + 1).fill(0)
  }

  get manifest(): Manifest {
    return this.#manifest
  }

  /** Calls `listener` with the number of each commit that is stored. */
  onCommit(listener: (commit: number) => void): void {
    this.#onCommit = listener
  }

  /**
   * Writes the operations atomically and flushes them. `change` derives the new manifest from the current one. Commits
   * are applied in call order.
   */
  commit(
    operations: readonly Operation[],
    change: (manifest: Manifest) => Manifest = (manifest) => manifest,
  ): Promise<void> {
    return new Promise((resolve, reject) => {
      if (this.#stopped !== undefined) return reject(this.#stopped)
      this.#pending.push({ operations, change, resolve, reject })
      this.#start()
    })
  }

  /** Resolves when no write is in progress. */
  async settled(): Promise<void> {
    while (this.#writing) await this.#running
  }

  /** Rejects all pending and later commits. */
  stop(error: StorageError): void {
    this.#stopped = error
    for (const commit of this.#pending.splice(0)) commit.reject(error)
  }

  /** Retries the failed commit after the database has been reopened. */
  resume(): void {
    this.#halted = false
    this.#start()
  }

  #start(): void {
    if (this.#writing || this.#halted || this.#pending.length === 0) return
    this.#writing = true
    this.#running = Promise.resolve().then(() => this.#run())
  }

  async #run(): Promise<void> {
    while (this.#pending.length > 0) {
      const group = this.#pending.splice(0)
      const operations = ([] as Operation[]).concat(...group.map((commit) => commit.operations))
      const bytes = operations.reduce(
        (sum, operation) => sum + operation.key.length + (operation.type === 'put' ? operation.value.length : 0),
        64,
      )
      const drop = this.#obsoleteEntries()
      const changed = group.reduce((manifest, commit) => commit.change(manifest), this.#manifest)
      const manifest: Manifest = {
        ...changed,
        commit: this.#manifest.commit + 1,
        firstCommit: this.#manifest.firstCommit + drop,
      }
      for (let n = this.#manifest.firstCommit; n < manifest.firstCommit; n++)
        operations.push({ type: 'del', key: tableKey(table.commit, n) })
      const commitKey = tableKey(table.commit, manifest.commit)
      operations.push({ type: 'put', key: commitKey, value: encodeValue(commitKey, Buffer.alloc(0)) })
      operations.push({ type: 'put', key: manifestKey, value: encodeJson(manifestKey, manifest) })
      try {
        await this.#database.write(operations, true)
      } catch (error) {
        this.#halted = true
        this.#pending.unshift(...group)
        this.#onFailure(storageError(error, 'writing the index'))
        if (this.#stopped !== undefined) this.stop(this.#stopped)
        break
      }
      this.#manifest = manifest
      this.#onCommit(manifest.commit)
      for (const size of this.#sizes.splice(0, drop)) this.#keptBytes -= size
      this.#sizes.push(bytes)
      this.#keptBytes += bytes
      for (const commit of group) commit.resolve()
    }
    this.#writing = false
  }

  /** Returns the number of commit entries that are no longer needed. */
  #obsoleteEntries(): number {
    let [count, bytes] = [0, this.#keptBytes]
    while (count < this.#sizes.length && bytes - (this.#sizes[count] as number) > this.#keepBytes)
      bytes -= this.#sizes[count++] as number
    // Delete commit entries in bulk, because each deletion is a write.
    return count >= 64 ? count : 0
  }
}

/**
 * Reads the manifest and checks it against the commit entries. Returns undefined for an empty database.
 * @throws {StorageError} corrupt
 */
export async function readManifest(database: Database, where: string): Promise<Manifest | undefined> {
  const value = await manifestValue(database)
  if (value === undefined) {
    for await (const pairs of database.scan({ gte: Buffer.from([0]), lt: Buffer.from([255]) }, true))
      if (pairs.length > 0) throw corruptIndex(where, 'its manifest is missing')
    return undefined
  }
  const manifest = decodeJson<Manifest>(manifestKey, value, `${where}: the manifest`)
  let expected = manifest.firstCommit
  for await (const pairs of database.scan(tableRange(table.commit), false)) {
    for (const [key, entry] of pairs) {
      const number = keyPart(key, 0)
      if (number < manifest.firstCommit) continue
      decodeValue(key, entry, `${where}: commit entry ${number}`)
      if (number !== expected) throw corruptIndex(where, `commits ${expected} to ${number - 1} are missing`)
      expected++
    }
  }
  if (expected !== manifest.commit + 1)
    throw corruptIndex(where, `it ends at commit ${expected - 1}, but its manifest says ${manifest.commit}`)
  return manifest
}

/**
 * Reads the manifest with a scan. `get` may return an outdated manifest if the index was written by a version of Samsa
 * that did not have `SnapshotOrder`.
 */
async function manifestValue(database: Database): Promise<Buffer | undefined> {
  for await (const [pair] of database.scan(tableRange(table.manifest), false)) return pair?.[1]
  return undefined
}

/** Creates the error for an index that cannot be trusted. */
export function corruptIndex(where: string, fault: string): StorageError {
  return new StorageError('corrupt', `${where}: the index is damaged: ${fault}. ${corruptStoreAdvice}`)
}
