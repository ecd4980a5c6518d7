/** Manages the partition logs of a node: opens and deletes them, flushes the journal, and handles failed writes. */
import { assert } from '../../lib/common/assert.ts'
import { messageOf } from '../../lib/common/errors.ts'
import { type Offset, partitionKey, type TopicPartition } from '../../lib/common/ids.ts'
import type { Clock, Logger, Timer } from '../../lib/common/deps.ts'
import { markReached } from '../../lib/common/mark.ts'
import { Semaphore } from '../../lib/io/concurrency.ts'
import type { SpaceReserve } from '../disk/disk-reserve.ts'
import { StallDetector } from '../disk/stall-detector.ts'
import { markGone } from '../checkpoint/log-checkpoint.ts'
import { putHighWatermark } from '../index/high-watermarks.ts'
import type { IndexPage } from '../index/index-page.ts'
import type { PageStore } from '../index/page-store.ts'
import { type Entry, entryKind } from '../journal/entry.ts'
import type { JournalFile } from '../journal/journal-file.ts'
import type { Journal } from '../journal/journal.ts'
import { WriteQueue } from '../journal/write-queue.ts'
import type { Operation } from '../leveldb/database.ts'
import type { IndexWriter } from '../index/index-writer.ts'
import type { LogNumber } from '../leveldb/keys.ts'
import type { ReopenableDatabase } from '../leveldb/reopenable-database.ts'
import type { StoreLimits } from '../limits.ts'
import type { LiveBytes } from '../old-formats/format-3/live-bytes.ts'
import { recover } from '../recovery/recovery.ts'
import type { RecoveryResult } from '../recovery/replay.ts'
import { SegmentInventory } from '../recovery/segment-inventory.ts'
import type { DirectFiles } from '../segment-files/direct-files.ts'
import { DirectPolicy } from '../log/direct-policy.ts'
import { DrainThrottle } from '../log/drain-throttle.ts'
import type { SegmentFolder } from '../segment-files/segment-folder.ts'
import type { LogFault, LogRepair, ScrubProgress, VerifiedRange } from '../corruption.ts'
import { repairOf } from '../repair/log-repair.ts'
import { type LogStore, type PartitionLog, StorageError, type StoreState } from '../types.ts'
import type { StoredBatches } from '../log/batch-reader.ts'
import { LogState } from '../log/log-state.ts'
import { Maintenance } from './maintenance.ts'
import { type LogHost, writeCreateMarker } from '../log/log-host.ts'
import { StoredLog } from '../log/stored-log.ts'
import { TailCache } from '../log/tail-cache.ts'
import { verifyFrom, verifyLog } from '../log/verification.ts'
import type { Turns } from '../../lib/io/turns.ts'
import { putScrubProgress, readScrubProgress } from '../index/scrub-progress.ts'

/** The components and options of the log store. */
export interface LogStoreParts {
  readonly journal: Journal
  readonly segments: SegmentFolder
  readonly directFiles: DirectFiles
  readonly batches: StoredBatches
  readonly pages: PageStore
  readonly reserve: SpaceReserve
  readonly limits: StoreLimits
  readonly turns: Turns
  readonly index: ReopenableDatabase
  readonly writer: IndexWriter
  readonly clock: Clock
  readonly logger: Logger
  readonly tailCacheBytes: number
  /** The number of appended bytes after which a checkpoint is written. */
  readonly checkpointBytes: number
  /** See `StoreOptions`. */
  readonly freesSpace: boolean
  /** The name of the data directory, used in messages. */
  readonly where: string
  readonly onFailure: (error: StorageError) => void
  /** Detects and records data loss before anything else is written; returns `Store.keptLogs`. */
  readonly detectDataLoss: (recovered: RecoveryResult) => Promise<boolean>
}

/**
 * The maximum delay before a write is synced in the background. It must be well below the 5 s interval at which Linux
 * commits the file system journal, because a synchronous write during that commit waits for the disk and blocks the
 * event loop. During our own fsync, writes use the thread pool instead.
 */
const unsyncedMs = 1000

/** The LogStore implementation. All logs share one journal and one index database. */
export class NodeLogStore implements LogStore, LogHost<StoredLog> {
  readonly queue: WriteQueue
  readonly cache: TailCache
  readonly journal: Journal
  readonly index: ReopenableDatabase
  readonly batches: StoredBatches
  readonly maintenance: Maintenance
  readonly staged = new Set<IndexPage>()
  /** The number of bytes still in use in each journal file, which only format 3 tracks. */
  live: LiveBytes | undefined
  direct: DirectPolicy | undefined
  readonly pages: PageStore
  readonly stalls: StallDetector
  readonly searches = new Semaphore(8)
  readonly throttle: DrainThrottle
  readonly throttledTopics: LogStore['throttledTopics']
  readonly #parts: LogStoreParts
  readonly #logs = new Map<string, StoredLog>()
  #nextLog: LogNumber
  #lostEntries: boolean
  state: StoreState = 'open'
  /** True after a write has failed on a full disk. Nothing is written until `restart` is called. */
  #isHalted = false
  #onHalt: () => void = () => undefined
  /** Callers that are waiting until the store resumes writing, fails or is closed. */
  #resumeWaiters: (() => void)[] = []
  /** The error with which appends are rejected while the disk is full. */
  full: StorageError | undefined
  #syncTimer: Timer | undefined
  #closed = false
  readonly #fullListeners: ((full: boolean) => void)[] = []
  #onUnreadable: ((topicPartition: TopicPartition, error: StorageError) => void) | undefined

  private constructor(parts: LogStoreParts, recovered: RecoveryResult) {
    this.#parts = parts
    this.journal = parts.journal
    this.live = recovered.live
    this.pages = parts.pages
    this.index = parts.index
    this.batches = parts.batches
    this.cache = new TailCache(parts.tailCacheBytes, parts.limits.copyBelowBytes)
    this.stalls = new StallDetector(parts.clock, parts.logger)
    this.throttle = new DrainThrottle(parts.clock, parts.limits.copyBytes)
    this.throttledTopics = this.throttle.waiting
    this.queue = new WriteQueue(parts.journal, this.stalls, parts.turns, (error) => this.fail(error))
    this.queue.afterWrite(this.#afterWrite.bind(this))
    parts.index.onFailure((error) => this.fail(error))
    parts.writer.onCommit((commit) => void this.queue.addMarker(0, entryKind.commit, commit))
    this.maintenance = new Maintenance({
      ...parts,
      queue: this.queue,
      staged: this.staged,
      throttle: this.throttle,
      live: this.live,
      logs: () => this.#logs.values(),
      isStopped: () => this.#closed || !this.#acceptsWrites,
      isFull: () => this.state === 'full',
      sync: () => this.sync(),
      fail: (error) => this.fail(error),
      counters: () => ({ nextLog: this.#nextLog, lostSteps: this.#lostEntries }),
    })
    this.#nextLog = recovered.nextLog
    this.#lostEntries = recovered.lostEntries
  }

  /** Recovers all logs. @throws {StorageError} corrupt */
  static async open(
    parts: LogStoreParts,
  ): Promise<{ readonly logs: NodeLogStore; readonly closedCleanly: boolean; readonly keptLogs: boolean }> {
    const inventory = new SegmentInventory(parts.segments, await parts.segments.disk.list())
    const recovered = await recover({ ...parts, inventory, manifest: parts.writer.manifest })
    // This must run before the journal starts, because the new journal file records the current boot id.
    const keptLogs = await parts.detectDataLoss(recovered)
    await parts.journal.start(recovered.end)
    const store = new NodeLogStore(parts, recovered)
    for (const state of recovered.logs.values()) store.#restoreLog(state, recovered.changed.has(state))
    if (recovered.lostLogs.length > 0) await parts.writer.commit(recovered.lostLogs.map(markGone))
    // Commit before the first append, which invalidates the clean shutdown marker. A power loss may drop writes that
    // are only in the page cache, and the next startup must then check for lost data.
    if (recovered.changed.size > 0 || !recovered.closedCleanly || recovered.lostEntries) await store.checkpoint()
    else await parts.writer.commit([])
    // After a loss of journal entries, a file that no catalogue lists may hold the only copy of its records.
    if (!store.writesFormat3 && !recovered.lostEntries) await inventory.removeUnused(recovered.logs, parts.logger)
    store.maintenance.opened()
    await parts.journal.failedWrites.forget()
    markReached('the store is open')
    return { logs: store, closedCleanly: recovered.closedCleanly, keptLogs }
  }

  /** Whether a full disk has stopped all writes, and not only appends. */
  get isHalted(): boolean {
    return this.#isHalted
  }

  get writesFormat3(): boolean {
    return this.live !== undefined
  }

  get isStalled(): boolean {
    return this.stalls.isStalled
  }

  onPendingWrite(listener: (write: Promise<void>, ageMs: number) => void): void {
    this.stalls.onPendingWrite = listener
  }

  get unstoredBytes(): number {
    return this.queue.unstoredBytes
  }

  get #acceptsWrites(): boolean {
    return this.state !== 'failed' && !this.#isHalted
  }

  get all(): Iterable<StoredLog> {
    return this.#logs.values()
  }

  /** Starts the drain and direct writes, once the store has format 4. */
  useSegments(): void {
    const { segments, directFiles, limits, clock } = this.#parts
    this.live = undefined
    this.direct ??= new DirectPolicy(segments, directFiles, limits, clock)
    this.maintenance.startDrain()
  }

  get logCount(): number {
    return this.#logs.size
  }

  partitions(): readonly TopicPartition[] {
    return [...this.#logs.values()].map((log) => log.topicPartition)
  }

  async open(topicPartition: TopicPartition): Promise<PartitionLog> {
    const key = partitionKey(topicPartition)
    const openLog = this.#logs.get(key)
    if (openLog !== undefined) {
      await this.queue.stored()
      return openLog
    }
    if (this.queue.stopped !== undefined) throw this.queue.stopped
    if (this.#lostEntries) {
      const advice = 'Start the node: it reports the loss to the controller, and copies the log from another replica.'
      throw new StorageError(
        'corrupt',
        `${this.#parts.where} lost some of its last writes, possibly those of log ${key}. ${advice}`,
      )
    }
    const state = new LogState(topicPartition, this.newLogNumber(), 0, this.pages)
    const log = new StoredLog(this, state)
    this.#logs.set(key, log)
    writeCreateMarker(this.queue, state)
    this.markDirty(log)
    await this.queue.stored()
    return log
  }

  /** Called once the controller knows about the data loss. From then on, a missing log may be created empty. */
  lossReported(): void {
    this.#lostEntries = false
  }

  async delete(topicPartition: TopicPartition): Promise<void> {
    const key = partitionKey(topicPartition)
    // Await only when halted, because `open` would otherwise return the deleted log during the await.
    if (this.#isHalted) await this.#resumed()
    const log = this.#logs.get(key)
    if (log === undefined) return
    if (this.queue.stopped !== undefined) throw this.queue.stopped
    this.#logs.delete(key)
    this.maintenance.dirty.delete(log)
    await log.delete()
  }

  flush(): Promise<void> {
    return this.stalls.watch(this.sync())
  }

  /** Performs an internal flush. No client waits for it, so a slow flush is not reported as a stall. */
  async sync(): Promise<void> {
    await this.queue.stored()
    try {
      await this.journal.sync()
    } catch (error) {
      // The page cache may now hold data that is not on disk. Only a restart rewrites it (see
      // journal/failed-writes.ts).
      const failure = new StorageError('io', messageOf(error), { cause: error })
      this.fail(failure)
      throw failure
    }
  }

  async saveHighWatermarks(
    marks: readonly { readonly topicPartition: TopicPartition; readonly highWatermark: Offset }[],
  ): Promise<void> {
    if (this.queue.stopped !== undefined) throw this.queue.stopped
    const operations: Operation[] = []
    for (const { topicPartition, highWatermark } of marks) {
      const log = this.#logs.get(partitionKey(topicPartition))
      if (log === undefined) continue
      const to = Math.min(highWatermark, log.storedEndOffset)
      log.state.savedHighWatermark = to
      operations.push(putHighWatermark(log.state.number, to))
    }
    if (operations.length > 0) await this.#parts.index.write(operations, false)
  }

  async verify(topicPartition: TopicPartition, progress: (bytes: number) => void): Promise<readonly LogFault[]> {
    const log = this.#logs.get(partitionKey(topicPartition))
    if (log === undefined) return [{ from: -1, to: -1, fault: 'there is no such log' }]
    await this.queue.stored().catch(() => undefined)
    return verifyLog(log, this, progress)
  }

  async verifyFrom(topicPartition: TopicPartition, from: Offset): Promise<VerifiedRange> {
    const log = this.#logs.get(partitionKey(topicPartition))
    return log === undefined
      ? { faults: [], bytes: 0, endOffset: Infinity }
      : await verifyFrom(log, this, from, 'one read')
  }

  repairOf(log: PartitionLog): LogRepair {
    return repairOf(log, this, () => this.maintenance.checkpoint())
  }

  findingsChanged(log: StoredLog, error: StorageError | undefined): void {
    this.markDirty(log)
    this.maintenance.checkpointSoon()
    if (error !== undefined) this.#onUnreadable?.(log.topicPartition, error)
  }

  scrubProgress(): ScrubProgress | undefined {
    return readScrubProgress(this.#parts.index)
  }

  async saveScrubProgress(progress: ScrubProgress): Promise<void> {
    if (this.queue.stopped !== undefined) throw this.queue.stopped
    await this.#parts.index.write([putScrubProgress(progress)], false)
  }

  savedHighWatermark(topicPartition: TopicPartition): Offset | undefined {
    return this.#logs.get(partitionKey(topicPartition))?.state.savedHighWatermark
  }

  onFull(listener: (full: boolean) => void): void {
    this.#fullListeners.push(listener)
  }

  onUnreadable(listener: (topicPartition: TopicPartition, error: StorageError) => void): void {
    this.#onUnreadable = listener
  }

  /** Calls `listener` when a full disk stops all writes. The listener must free disk space and call `restart`. */
  onHalt(listener: () => void): void {
    this.#onHalt = listener
    if (this.#isHalted) listener()
  }

  markDirty(log: StoredLog): void {
    this.maintenance.dirty.add(log)
    this.maintenance.undrained.add(log)
  }

  adopt(log: LogNumber, page: IndexPage): void {
    this.live?.addPage(log, page)
  }

  release(log: LogNumber, pages: readonly IndexPage[]): void {
    this.live?.release(log, pages)
    if (pages.length > 0) this.scheduleReclaim()
  }

  scheduleReclaim(): void {
    this.maintenance.scheduleReclaim()
  }

  newLogNumber(): LogNumber {
    return this.#nextLog++
  }

  addDropped(state: LogState): void {
    this.maintenance.checkpointer.dropped.push(state)
    this.scheduleReclaim()
  }

  /** Handles a failed write to the journal or the index. A full disk is temporary, and any other error is fatal. */
  fail(error: StorageError): void {
    if (this.state === 'failed') return
    if (error.kind !== 'full') {
      this.journal.failedWrites.mark(this.journal.end)
      this.state = 'failed'
      this.#isHalted = false
      this.#notifyResumed()
      this.#parts.writer.stop(error)
      this.queue.stop(error)
      this.#parts.onFailure(error)
      return
    }
    if (this.#closed) this.#parts.writer.stop(error)
    if (this.#isHalted) return
    this.#isHalted = true
    this.queue.rollBack(error)
    const { storedEnd } = this.queue
    this.maintenance.checkpointer.rollBack(storedEnd)
    this.live?.rollBack(storedEnd)
    for (const log of this.#logs.values()) log.rollBackUnstored(storedEnd)
    if (this.state === 'open') {
      this.state = 'full'
      this.full = error
      markReached('a disk is full')
      this.#parts.logger.error({ error: error.message }, 'disk full: refusing appends until there is space')
      for (const listener of this.#fullListeners) listener(true)
    }
    this.#onHalt()
  }

  async #resumed(): Promise<void> {
    while (this.#isHalted && !this.#closed) await new Promise<void>((resolve) => void this.#resumeWaiters.push(resolve))
  }

  #notifyResumed(): void {
    for (const resolve of this.#resumeWaiters.splice(0)) resolve()
  }

  /** Resumes all writes except appends, once the index was reopened. */
  restart(): void {
    assert(this.#isHalted, 'only a halted store can be restarted')
    const { failure } = this.#parts.index
    if (failure !== undefined) throw failure
    this.#isHalted = false
    this.#parts.writer.resume()
    this.queue.resume()
    this.#notifyResumed()
    this.scheduleReclaim()
  }

  /** Resumes appends. Returns false if another write has failed since `restart`. */
  resume(): boolean {
    if (this.state !== 'full' || this.#isHalted) return false
    this.state = 'open'
    this.full = undefined
    for (const listener of this.#fullListeners) listener(false)
    return true
  }

  /** Saves all logs to the index, including everything appended before the call. */
  checkpoint(): Promise<void> {
    return this.maintenance.checkpoint()
  }

  /**
   * Stops background work, stores all queued entries and writes the clean shutdown marker. On a full disk the marker
   * cannot be written, so the next startup treats the shutdown as a crash.
   */
  async close(): Promise<void> {
    this.#closed = true
    this.#notifyResumed()
    this.#syncTimer?.cancel()
    const closed = new StorageError('closed', 'the store is closed')
    // Reject the commits that are waiting for disk space.
    if (!this.#acceptsWrites) this.#parts.writer.stop(closed)
    await this.maintenance.close()
    try {
      if (this.#acceptsWrites) await this.#markClosed(closed)
    } catch (error) {
      if (!(error instanceof StorageError && error.kind === 'full')) throw error
    } finally {
      this.queue.stop(closed)
      this.cache.close()
    }
    this.stalls.close()
  }

  async #markClosed(closed: StorageError): Promise<void> {
    const { writer } = this.#parts
    await this.checkpoint()
    // Clear `journalFile` now. Otherwise, the next startup would clear it with a separate commit, and the commit
    // number would no longer match the clean shutdown marker.
    if (writer.manifest.journalFile !== undefined)
      await writer.commit([], (manifest) => ({ ...manifest, journalFile: undefined }))
    // The marker contains the number of the last commit, so no further commit may follow it.
    writer.stop(closed)
    await writer.settled()
    this.queue.addMarker(0, entryKind.closed, writer.manifest.commit)
    await this.sync()
  }

  #restoreLog(state: LogState, changed: boolean): void {
    const { checkpointer, deleter, dirty, undrained } = this.maintenance
    if (state.dropped) {
      if (changed) checkpointer.dropped.push(state)
      else deleter.add(state.number)
      return
    }
    const log = new StoredLog(this, state)
    this.#logs.set(partitionKey(state.topicPartition), log)
    if (changed) dirty.add(log)
    if (!state.isDrained) undrained.add(log)
  }

  #afterWrite(entries: readonly Entry[]): void {
    const { journal, maintenance } = this
    this.live?.wrote(journal.files.at(-1) as JournalFile, entries)
    this.cache.evict(journal.end)
    this.#syncTimer ??= this.#scheduleSync()
    // The error is ignored here, because it has already been reported to `fail`.
    if (journal.replayCost >= maintenance.checkpointAt) maintenance.checkpoint().catch(() => undefined)
  }

  #scheduleSync(): Timer {
    return this.#parts.clock.after(unsyncedMs, () => {
      this.#syncTimer = undefined
      this.maintenance.scheduleDrain()
      // The error is ignored here, because it has already been reported to `fail`.
      if (this.#acceptsWrites && !this.#closed) this.sync().catch(() => undefined)
    })
  }
}
