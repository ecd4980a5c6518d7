/**
 * Keeps the journal short. Each round copies the batches of the oldest journal files to segment files and flushes them.
 * A checkpoint then saves their new locations, and only after that are the journal files deleted. A crash at any point
 * leaves at most some uncatalogued bytes, which the next startup removes.
 */
import type { Clock, Logger, Timer } from '../../lib/common/deps.ts'
import type { IndexPage } from '../index/index-page.ts'
import { firstPosition, type Position } from '../journal/entry.ts'
import type { JournalFile } from '../journal/journal-file.ts'
import type { Journal } from '../journal/journal.ts'
import type { WriteQueue } from '../journal/write-queue.ts'
import { storageError } from '../leveldb/database.ts'
import type { IndexWriter } from '../leveldb/index-writer.ts'
import type { StoredLog } from '../log/stored-log.ts'
import type { StorageError } from '../types.ts'
import type { DrainGoal } from './copy-plan.ts'
import { DrainRound, type RoundParts } from './drain-round.ts'

/** The store components that the drain uses. */
export interface DrainParts extends Omit<RoundParts, 'onCopied'> {
  readonly journal: Journal
  readonly queue: WriteQueue
  readonly writer: IndexWriter
  readonly clock: Clock
  readonly logger: Logger
  /** Invariant: includes every log that has batches in the journal, or a stale file. */
  readonly undrained: Set<StoredLog>
  /** The compacted batches that are in the journal, but not part of a log yet. */
  readonly staged: ReadonlySet<IndexPage>
  checkpoint(): Promise<void>
  fail(error: StorageError): void
}

/**
 * The journal size that starts a round is `drainBytes` per this many undrained logs, up to `maxScale` times
 * `drainBytes`. A round costs one fsync per log, so rounds should be rarer when there are many logs.
 */
const logsPerDrainBytes = 256
const maxScale = 16
/** Appends are slowed down once the journal is this many times as large as the size that starts a round. */
const throttleFactor = 3
/** A checkpoint follows after this many moved batches, because their index pages stay in memory until then. */
const batchesPerCheckpoint = 1 << 17

/** The background task that moves batches from the journal to segment files. */
export class Drain {
  readonly #parts: DrainParts
  #timer: Timer | undefined
  /** True if a round must run, however small the journal is. */
  #isDue = false
  /** True if the last round deleted no journal file. The journal's size then does not trigger another round. */
  #isBackingOff = false
  /** True if deletions may have left journal files unused. */
  #hasDeletions = false
  #running: Promise<void> | undefined
  /**
   * The smallest journal size since the drain started. These bytes do not count toward the throttling limit, so that a
   * large journal from format 3 does not block appends while it is migrated.
   */
  #backlogBytes: number
  /** The reason why the last round has left batches in the journal. */
  problem: StorageError | undefined

  constructor(parts: DrainParts) {
    this.#parts = parts
    this.#backlogBytes = this.#journalBytes
  }

  get #journalBytes(): number {
    return this.#parts.journal.bytesBelow(Infinity)
  }

  get #startBytes(): number {
    const { limits, undrained } = this.#parts
    return limits.drainBytes * Math.min(maxScale, Math.max(1, undrained.size / logsPerDrainBytes))
  }

  /** Makes sure that a round starts within `drainDelayMs`. */
  schedule(): void {
    if (this.#parts.isStopped()) return
    this.#timer ??= this.#parts.clock.after(this.#parts.limits.drainDelayMs, () => void this.drainAll())
  }

  /** Starts a round if the journal is large enough. */
  wake(): void {
    if (this.#hasWork) this.#running ??= this.#run()
  }

  /** Deletes the journal files that have only deleted batches, without waiting for the next round. */
  batchesDeleted(): void {
    const [first, second] = this.#parts.journal.files
    this.#hasDeletions = first !== undefined && second !== undefined && first.end <= this.#oldestUsedPosition()
    this.wake()
  }

  /** Drains the whole journal and rewrites the stale files. Resolves when the drain is idle. */
  async drainAll(): Promise<void> {
    this.#timer?.cancel()
    this.#timer = undefined
    this.#isDue = true
    this.wake()
    await this.#running
  }

  /** Waits for the current step. `isStopped` must already return true. */
  async close(): Promise<void> {
    this.#timer?.cancel()
    await this.#running
  }

  get #hasWork(): boolean {
    if (this.#parts.isStopped()) return false
    return this.#isDue || this.#hasDeletions || (!this.#isBackingOff && this.#journalBytes >= this.#startBytes)
  }

  async #run(): Promise<void> {
    const { logger, undrained } = this.#parts
    do {
      this.#isBackingOff = true
      this.problem = await this.#round().catch((error: unknown) => {
        const failure = storageError(error, 'draining the journal')
        if (failure.kind !== 'full' && failure.kind !== 'closed') this.#parts.fail(failure)
        return failure
      })
    } while (this.#hasWork)
    this.#running = undefined
    if (this.problem !== undefined && !this.#parts.isStopped()) {
      const fields = { error: this.problem.message, journalBytes: this.#journalBytes }
      logger.warn(fields, 'could not move all records from the journal to segment files; retrying')
    }
    if (undrained.size > 0 || this.problem !== undefined) this.schedule()
  }

  async #round(): Promise<StorageError | undefined> {
    const { journal, queue } = this.#parts
    if (this.#hasDeletions) {
      this.#hasDeletions = false
      this.#isBackingOff = !(await this.#releaseJournal())
      return this.problem
    }
    const rewritesStale = this.#isDue
    this.#isDue = false
    const last = await this.#lastFileOfRound()
    const isWholeJournal = last === journal.files.at(-1)
    if (isWholeJournal) journal.roll()
    await queue.stored()
    const problem = await this.#copy({ horizon: last.end, rewritesStale })
    if (this.#parts.isStopped()) return problem
    this.#isBackingOff = !(await this.#releaseJournal())
    this.#isDue ||= rewritesStale && !isWholeJournal && !this.#isBackingOff
    return problem
  }

  /**
   * Returns the last journal file that the next round drains. The round is limited by the free disk space, because its
   * batches exist twice until it ends.
   */
  async #lastFileOfRound(): Promise<JournalFile> {
    const { journal, reserve, limits } = this.#parts
    let left = Math.min(throttleFactor * maxScale * limits.drainBytes, (await reserve.freeBytes()) / 2)
    const beyond = journal.files.findIndex(({ first, end }, i) => (left -= end - first) < 0 && i > 0)
    return journal.files.at(beyond === -1 ? -1 : beyond - 1) as JournalFile
  }

  async #copy(goal: DrainGoal): Promise<StorageError | undefined> {
    const { journal, queue, segments, undrained } = this.#parts
    // Once the journal exceeds the throttling limit, allow one appended byte for every two bytes drained, so that the
    // journal shrinks from round to round.
    const roomBytes = throttleFactor * this.#startBytes + this.#backlogBytes - this.#journalBytes
    let allowedEnd = journal.end + Math.max(0, roomBytes)
    const onCopied = (bytes: number): void => queue.allowUntil((allowedEnd += bytes / 2))
    const round = new DrainRound({ ...this.#parts, onCopied }, undrained, goal)
    while (!round.isDone) {
      queue.allowUntil((allowedEnd = Math.max(allowedEnd, journal.end)))
      try {
        for (let moved = 0; !round.isDone && moved < batchesPerCheckpoint;)
          moved += await segments.lock.run(() => round.step())
      } finally {
        // Lift the throttle to avoid a deadlock: a checkpoint waits for the write queue, which would wait for the
        // drain.
        queue.allowUntil(Infinity)
      }
      if (!round.isDone) await this.#parts.checkpoint()
    }
    return round.problem
  }

  /** Saves the new locations, and deletes the journal files that are then unused. Returns false if there are none. */
  async #releaseJournal(): Promise<boolean> {
    const { journal, queue, writer } = this.#parts
    const oldest = this.#oldestUsedPosition()
    await this.#parts.checkpoint()
    // Wait until the checkpoint's commit marker is stored. After a roll, that write creates a new journal file with the
    // current boot id, so the previous file can be deleted.
    await queue.stored()
    const end = Math.min(oldest, writer.manifest.applied)
    const unused = journal.files.slice(0, -1).filter((file) => file.end <= end)
    await journal.remove(unused)
    if (journal.hasOlder && oldest >= firstPosition) await journal.removeOlder()
    this.#backlogBytes = Math.min(this.#backlogBytes, this.#journalBytes)
    return unused.length > 0
  }

  #oldestUsedPosition(): Position {
    const { journal, undrained, staged } = this.#parts
    let oldest = journal.end
    for (const page of staged) oldest = Math.min(oldest, page.oldestPosition)
    for (const log of undrained) {
      if (log.state.isDrained) undrained.delete(log)
      else oldest = Math.min(oldest, log.state.index.oldestPosition)
    }
    return oldest
  }
}
