/**
 * Keeps the journal short. Each round copies the batches of the oldest journal files to segment files and flushes them.
 * A checkpoint then saves their new locations, and only after that are the journal files deleted. A crash at any point
 * leaves at most some uncatalogued bytes, which the next startup removes.
 */
import type { Clock, Logger, Timer } from '../../lib/common/deps.ts'
import { markReached } from '../../lib/common/mark.ts'
import type { SpaceReserve } from '../disk/disk-reserve.ts'
import type { IndexPage } from '../index/index-page.ts'
import { firstPosition, type Position } from '../journal/entry.ts'
import type { JournalFile } from '../journal/journal-file.ts'
import type { WriteQueue } from '../journal/write-queue.ts'
import { storageError } from '../leveldb/database.ts'
import type { IndexWriter } from '../index/index-writer.ts'
import type { StoredLog } from '../log/stored-log.ts'
import type { StorageError } from '../types.ts'
import type { DrainGoal } from './copy-plan.ts'
import { DrainRound, type RoundParts } from './drain-round.ts'
import type { DrainThrottle } from '../log/drain-throttle.ts'
import { type ReserveUse, reserveUseOnFullDisk, SpaceBudget } from './space-budget.ts'

/** The store components that the drain uses. */
export interface DrainParts extends Omit<RoundParts, 'onWork' | 'budget'> {
  readonly reserve: SpaceReserve
  readonly throttle: DrainThrottle
  readonly queue: WriteQueue
  readonly writer: IndexWriter
  readonly clock: Clock
  readonly logger: Logger
  /** Invariant: includes every log that has batches in the journal, or a stale file. */
  readonly undrained: Set<StoredLog>
  /** The compacted batches that are in the journal, but not part of a log yet. */
  readonly staged: ReadonlySet<IndexPage>
  isFull(): boolean
  checkpoint(): Promise<void>
  fail(error: StorageError): void
}

/**
 * The journal size that starts a round is `drainBytes` per this many undrained logs, up to `maxScale` times
 * `drainBytes`. A round costs at least one fsync per log, so rounds should be rarer when there are many logs.
 */
const logsPerDrainBytes = 256
const maxScale = 16
/**
 * The limits of the journal, as multiples of the size that starts a round. Above the first one, the producers that
 * cause the drain's work wait. Above the second one, all writes wait, including replication.
 */
const throttleFactor = 2
const holdFactor = 3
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
  /** The round that is running. */
  current: DrainRound | undefined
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

  /** Drains the whole journal and rewrites the stale files that are due. Resolves when the drain is idle. */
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
      this.problem = await this.#round().catch((error: unknown) => {
        this.#isBackingOff = true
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
    const { journal, queue, clock } = this.#parts
    if (this.#hasDeletions) {
      this.#hasDeletions = false
      // The previous round may have deleted these files already, which is no reason to back off.
      if (await this.#releaseJournal()) this.#isBackingOff = false
      return this.problem
    }
    const isDue = this.#isDue
    this.#isDue = false
    const isFull = this.#parts.isFull()
    const reserveUse = isFull ? await this.#reserveUseOnFullDisk() : 'none'
    const space = (await this.#budget(reserveUse)).forJournal
    const last = this.#lastFileWithin(space.bytes / 2)
    const isWholeJournal = last === journal.files.at(-1)
    // Without spare inodes, each round that cannot delete a journal file would take one from the reserve.
    if (isWholeJournal && (space.inodes > 0 || this.problem === undefined)) journal.roll()
    await queue.stored()
    const [{ first }] = journal.files as [JournalFile]
    const rewrites = !isDue ? 'none' : isFull ? 'all' : 'due'
    const problem = await this.#copy({ horizon: last.end, rewrites, now: clock.now() }, reserveUse)
    if (this.#parts.isStopped()) return problem
    await this.#releaseJournal()
    this.#isBackingOff = journal.files[0]?.first === first
    this.#isDue ||= isDue && !isWholeJournal && !this.#isBackingOff
    return problem
  }

  async #reserveUseOnFullDisk(): Promise<ReserveUse> {
    const { undrained, pages, reserve } = this.#parts
    const { total } = await reserve.free()
    return reserveUseOnFullDisk(undrained, pages, { journalBytes: this.#journalBytes, freeInodes: total.inodes })
  }

  async #budget(reserveUse: ReserveUse): Promise<SpaceBudget> {
    return new SpaceBudget(await this.#parts.reserve.free(), reserveUse)
  }

  /**
   * Returns the last journal file that the next round drains. The round is limited by the free disk space, because its
   * batches exist twice until the journal is released.
   */
  #lastFileWithin(bytes: number): JournalFile {
    const { journal, limits } = this.#parts
    let left = Math.min(holdFactor * maxScale * limits.drainBytes, bytes)
    const beyond = journal.files.findIndex(({ first, end }, i) => (left -= end - first) < 0 && i > 0)
    return journal.files.at(beyond === -1 ? -1 : beyond - 1) as JournalFile
  }

  async #copy(goal: DrainGoal, reserveUse: ReserveUse): Promise<StorageError | undefined> {
    const { journal, queue, segments, undrained, throttle, limits } = this.#parts
    let allowedEnd = 0
    const onWork: RoundParts['onWork'] = (topicId, work) => {
      throttle.worked(topicId, work)
      // Above the upper limit, allow one appended byte for every two bytes drained, so that the journal shrinks.
      queue.allowUntil((allowedEnd += work.bytes / 2))
    }
    const round = new DrainRound({ ...this.#parts, onWork, budget: () => this.#budget(reserveUse) }, undrained, goal)
    this.current = round
    try {
      while (!round.isDone) {
        throttle.from = this.#endAtLimit(throttleFactor)
        queue.allowUntil((allowedEnd = this.#endAtLimit(holdFactor)))
        const releaseAt = Math.max(round.drainedTo, journal.files[0]?.first ?? 0) + limits.drainBytes / 2
        for (let moved = 0; !round.isDone && moved < batchesPerCheckpoint && round.drainedTo < releaseAt;)
          moved += await segments.lock.run(() => round.step())
        // Lift the hold to avoid a deadlock: a checkpoint waits for the write queue, which would wait for the drain.
        queue.allowUntil(Infinity)
        if (!round.isDone) await this.#releaseJournal()
      }
    } finally {
      queue.allowUntil(Infinity)
      throttle.stop()
      this.current = undefined
      await round.close()
    }
    return round.problem
  }

  /** Returns the position at which the journal reaches a limit, or its end if it is already larger. */
  #endAtLimit(factor: number): Position {
    return this.#parts.journal.end + Math.max(0, factor * this.#startBytes + this.#backlogBytes - this.#journalBytes)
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
    if (unused.length > 0) markReached('journal files are deleted')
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
