/**
 * Frees disk space in the background, in small steps. It deletes journal files that no log uses, and moves the
 * remaining batches out of files that are mostly unused. Batches become unused only at a checkpoint, so a crash can
 * neither restore a deleted batch nor leak its space.
 */
import type { Clock, Logger, Timer } from '../../../lib/common/deps.ts'
import type { Database, Operation } from '../../leveldb/database.ts'
import type { IndexWriter } from '../../leveldb/index-writer.ts'
import { keyPart, type LogNumber, table, tableRange } from '../../leveldb/keys.ts'
import { decodeValue } from '../../leveldb/value-codec.ts'
import { StorageError } from '../../types.ts'
import { firstPosition, type Position } from '../../journal/entry.ts'
import type { JournalFile } from '../../journal/journal-file.ts'
import type { Journal } from '../../journal/journal.ts'
import { markGone } from '../../index/checkpoint.ts'
import { type IndexPage, unpackPage } from '../../index/index-page.ts'
import type { CountedFile, LiveBytes } from './live-bytes.ts'
import type { LogState } from '../../log/log-state.ts'
import { pageKey } from '../../index/page-store.ts'
import type { StoredLog } from '../../log/stored-log.ts'

/** The store components that the reclaimer uses. */
export interface ReclaimerParts {
  readonly journal: Journal
  readonly live: LiveBytes
  readonly index: Database
  readonly writer: IndexWriter
  readonly clock: Clock
  readonly logger: Logger
  isWritable(): boolean
  logs(): Iterable<StoredLog>
  /** Starts a checkpoint soon. */
  scheduleCheckpoint(): void
}

/** The delay between two steps, which leaves time for appends. */
const pauseMs = 2
/** If less than this fraction of a file is in use, its batches are moved. */
const sparseShare = 0.4
/**
 * The number of small files above which the smallest are merged. Frequent restarts leave small files, because every
 * startup creates a new file.
 */
const maxSmallFiles = 16

/** Format 2 batches stay in their database until at most this many bytes are live, and then move to the journal. */
const maxOlderBytes = 256 << 20

/** The background task that frees the disk space of a store. */
export class Reclaimer {
  readonly #parts: ReclaimerParts
  readonly #watched = new Set<LogState>()
  readonly #dropped: LogNumber[] = []
  /** Files whose batches were moved; the next checkpoint makes them unused. */
  readonly #emptied = new Set<JournalFile>()
  /** Files that cannot be emptied because they contain corrupt batches. */
  readonly #stuck = new Set<JournalFile>()
  /** True if the format 2 batches were moved since the last checkpoint. */
  #olderMoved = false
  #running: Promise<void> | undefined
  #closed = false
  #pauseTimer: Timer | undefined
  #endPause: () => void = () => undefined

  constructor(parts: ReclaimerParts) {
    this.#parts = parts
  }

  /** Schedules the deletion of a log's index pages below its saved log start, if there are any. */
  watch(state: LogState): void {
    if (state.index.firstPageBelow(state.recordedStart) !== undefined) this.#watched.add(state)
  }

  /** Schedules the cleanup of a log whose deletion has been saved in the index. */
  retire(log: LogNumber): void {
    this.#dropped.push(log)
  }

  /** Called after each checkpoint. */
  checkpointed(): void {
    this.#emptied.clear()
    this.#olderMoved = false
    this.wake()
  }

  /** Starts reclaiming space, unless that is already in progress. */
  wake(): void {
    if (this.#running !== undefined || this.#closed || !this.#parts.isWritable()) return
    this.#running = this.#run().then(
      () => (this.#running = undefined),
      (error: unknown) => {
        this.#running = undefined
        this.#parts.logger.warn(
          { error: String(error) },
          'could not free disk space; retrying after the next checkpoint',
        )
      },
    )
  }

  /** Waits for the current step and stops. */
  async close(): Promise<void> {
    this.#closed = true
    this.#pauseTimer?.cancel()
    this.#endPause()
    await this.#running
  }

  async #run(): Promise<void> {
    while (!this.#closed && this.#parts.isWritable()) {
      const worked = await this.#step()
      if (!worked || this.#closed) break
      await this.#pause()
    }
  }

  #pause(): Promise<void> {
    return new Promise((resolve) => {
      this.#endPause = resolve
      this.#pauseTimer = this.#parts.clock.after(pauseMs, resolve)
    })
  }

  /** Performs one small step. Returns false if there is nothing to do. */
  async #step(): Promise<boolean> {
    for (const state of this.#watched) {
      if (!state.dropped && (await this.#dropPage(state))) return true
      this.#watched.delete(state)
    }
    const dropped = this.#dropped[0]
    if (dropped !== undefined) {
      if (!(await this.#dropLog(dropped))) this.#dropped.shift()
      return true
    }
    return (await this.#deleteFiles()) || (await this.#removeOlder()) || this.#emptyFile()
  }

  /** Deletes the first index page of a log, if it is wholly below the saved log start. */
  async #dropPage(state: LogState): Promise<boolean> {
    const { index, writer, live } = this.#parts
    const first = state.index.firstPageBelow(state.recordedStart)
    if (first === undefined) return false
    const key = pageKey(state.number, first.firstOffset)
    const value = await index.get(key)
    await writer.commit([{ type: 'del', key }])
    const page = value === undefined ? undefined : readPage(key, value)
    if (page !== undefined && !state.dropped) live.removePage(state.number, page)
    if (!state.dropped && state.index.firstPageBelow(state.recordedStart) === first) state.index.dropFirstPage()
    return true
  }

  /** Deletes some index records of a deleted log. Returns false once no records are left. */
  async #dropLog(log: LogNumber): Promise<boolean> {
    const { index, writer, live } = this.#parts
    live.removeLog(log)
    for (const letter of [table.page, table.producers, table.aborted]) {
      for await (const pairs of index.scan(tableRange(letter, log), true)) {
        await writer.commit(pairs.map(([key]): Operation => ({ type: 'del', key })))
        return true
      }
    }
    await writer.commit([markGone(log)])
    return false
  }

  async #deleteFiles(): Promise<boolean> {
    const { journal, live, writer } = this.#parts
    // Keep the files that have entries after the last checkpoint, because recovery replays those entries.
    const files = journal.files.slice(0, -1).filter((file) => file.end <= writer.manifest.applied && !live.uses(file))
    await journal.remove(files)
    for (const file of files) {
      live.forget(file)
      this.#stuck.delete(file)
    }
    return files.length > 0
  }

  /** Moves the remaining format 2 batches, or deletes the old files. Returns false if there is nothing to do. */
  async #removeOlder(): Promise<boolean> {
    const { journal, live } = this.#parts
    if (!journal.hasOlder || this.#olderMoved) return false
    const bytes = live.sizeOf(undefined)
    if (bytes > maxOlderBytes) return false
    if (bytes === 0) await journal.removeOlder()
    else {
      this.#olderMoved = true
      await this.#move(undefined, 0, firstPosition)
    }
    return true
  }

  /** Moves all batches out of a file that is mostly unused. Returns false if there is no such file. */
  async #emptyFile(): Promise<boolean> {
    const file = this.#sparseFile()
    if (file === undefined) return false
    const bytes = await this.#move(file, file.first, file.end)
    if (bytes === undefined) return false
    ;(bytes > 0 ? this.#emptied : this.#stuck).add(file)
    return true
  }

  /**
   * Moves the live batches at positions [from, to) to the end of the journal. Resolves with the number of bytes moved,
   * or with undefined if the store stopped accepting writes.
   */
  async #move(file: CountedFile, from: Position, to: Position): Promise<number | undefined> {
    const { live, scheduleCheckpoint, logs } = this.#parts
    let bytes = 0
    for (const log of [...logs()]) {
      // A damaged log rejects all writes, so its batches cannot be moved.
      if (log.isDamaged || !live.of(file).has(log.state.number)) continue
      for (let offset = log.logStartOffset; offset < log.storedEndOffset;) {
        const moved = await log.moveFrom(offset, from, to)
        if (this.#closed || !this.#parts.isWritable()) return undefined
        bytes += moved.bytes
        offset = Math.max(moved.next, offset + 1)
        if (moved.bytes > 0) await this.#pause()
      }
    }
    if (bytes > 0) scheduleCheckpoint()
    return bytes
  }

  #sparseFile(): JournalFile | undefined {
    const { journal, live, writer } = this.#parts
    const files = journal.files
      .slice(0, -1)
      .filter((file) => file.end <= writer.manifest.applied && !this.#stuck.has(file) && !this.#emptied.has(file))
    const sizes = new Map(files.map((file) => [file, live.sizeOf(file)]))
    const share = (file: JournalFile): number => (sizes.get(file) ?? 0) / (file.end - file.first)
    const sparse = files.filter((file) => share(file) < sparseShare)
    const small = files.filter((file) => file.end - file.first < journal.fileBytes / 4)
    const candidates = small.length > maxSmallFiles ? [...sparse, ...small] : sparse
    return candidates.sort((a, b) => (sizes.get(a) ?? 0) - (sizes.get(b) ?? 0))[0]
  }
}

function readPage(key: Buffer, value: Buffer): IndexPage | undefined {
  try {
    return unpackPage(decodeValue(key, value, `index page ${keyPart(key, 1)} of log ${keyPart(key, 0)}`))
  } catch (error) {
    // Ignore a corrupt page. Its batches are counted as live until the next startup.
    if (error instanceof StorageError && error.kind === 'corrupt') return undefined
    throw error
  }
}
