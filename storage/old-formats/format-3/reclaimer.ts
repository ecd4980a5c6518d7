/**
 * Frees disk space in format 3, which a store writes until its upgrade is finalized. It deletes journal files that no
 * log uses, and moves the remaining batches out of files that are mostly unused. Batches become unused only at a
 * checkpoint, so a crash can neither restore a deleted batch nor leak its space.
 */
import type { Clock, Logger, Timer } from '../../../lib/common/deps.ts'
import type { IndexPage } from '../../index/index-page.ts'
import type { PageStore } from '../../index/page-store.ts'
import { firstPosition, type Position } from '../../journal/entry.ts'
import type { JournalFile } from '../../journal/journal-file.ts'
import type { Journal } from '../../journal/journal.ts'
import type { IndexWriter } from '../../index/index-writer.ts'
import type { StoredBatches } from '../../log/batch-reader.ts'
import type { Checkpointed } from '../../checkpoint/checkpointer.ts'
import type { StoredLog } from '../../log/stored-log.ts'
import type { CountedFile, LiveBytes } from './live-bytes.ts'
import { moveBatches } from './move-batches.ts'

/** The store components that the reclaimer uses. */
export interface ReclaimerParts {
  readonly journal: Journal
  readonly live: LiveBytes
  readonly pages: PageStore
  readonly batches: StoredBatches
  /** The compacted batches that are in the journal, but not part of a log yet. */
  readonly staged: ReadonlySet<IndexPage>
  readonly writer: IndexWriter
  readonly clock: Clock
  readonly logger: Logger
  isWritable(): boolean
  logs(): Iterable<StoredLog>
  markDirty(log: StoredLog): void
  /** Starts a checkpoint soon. */
  scheduleCheckpoint(): void
}

/** The delay between two steps, which leaves time for appends. */
const pauseMs = 2
/** The number of index pages that one step drops. */
const pagesPerStep = 64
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
  readonly #watched = new Set<StoredLog>()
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

  /** Called at startup with all logs, and after each checkpoint. */
  checkpointed({ changed, dropped }: Checkpointed): void {
    for (const log of changed) if (log.state.index.firstOffset < log.state.recordedStart) this.#watched.add(log)
    for (const { number } of dropped) this.#parts.live.removeLog(number)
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
    for (const log of this.#watched) {
      if (await this.#dropPages(log)) return true
      this.#watched.delete(log)
    }
    return (await this.#deleteFiles()) || (await this.#removeOlder()) || this.#emptyFile()
  }

  /** Drops some of the index pages that are wholly below the saved log start. Returns false if there are none. */
  async #dropPages(log: StoredLog): Promise<boolean> {
    const { pages, live } = this.#parts
    const { state } = log
    let count = 0
    await pages.walk(state, 0, (page) => {
      if (state.dropped || page === state.index.tail || page.endOffset > state.recordedStart) return false
      state.index.dropPagesBelow(page.endOffset, state.source)
      live.removePage(state.number, page)
      this.#parts.markDirty(log)
      return ++count < pagesPerStep
    })
    if (count > 0) this.#parts.scheduleCheckpoint()
    return count > 0
  }

  async #deleteFiles(): Promise<boolean> {
    const { journal, live, writer, staged } = this.#parts
    // Keep the files that have entries after the last checkpoint, because recovery replays those entries.
    const end = Math.min(writer.manifest.applied, ...Array.from(staged, (page) => page.oldestPosition))
    const files = journal.files.slice(0, -1).filter((file) => file.end <= end && !live.uses(file))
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
        const moved = await moveBatches(this.#parts, log, offset, [from, to])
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
