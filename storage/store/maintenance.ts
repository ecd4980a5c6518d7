/** Schedules the background work of the log store: checkpoints, deletions, and the drain or format 3's reclaimer. */
import type { Timer } from '../../lib/common/deps.ts'
import type { LiveBytes } from '../old-formats/format-3/live-bytes.ts'
import { Reclaimer } from '../old-formats/format-3/reclaimer.ts'
import { Drain, type DrainParts } from '../drain/drain.ts'
import type { StoredBatches } from '../log/batch-reader.ts'
import { Checkpointer, type CheckpointerParts } from '../checkpoint/checkpointer.ts'
import { Deleter, type DeleterParts } from '../checkpoint/deleter.ts'
import type { StoredLog } from '../log/stored-log.ts'

/** The store components that the background tasks use. */
export interface MaintenanceParts
  extends DeleterParts, Omit<CheckpointerParts, 'deleter'>, Omit<DrainParts, 'undrained' | 'checkpoint'> {
  /** The number of bytes still in use in each journal file. Only format 3 tracks this; it is undefined in format 4. */
  readonly live: LiveBytes | undefined
  readonly batches: StoredBatches
  /** See `StoreOptions`. */
  readonly freesSpace: boolean
  /** The number of appended bytes after which a checkpoint is written. */
  readonly checkpointBytes: number
  logs(): Iterable<StoredLog>
}

/** The maximum delay between a deletion and the checkpoint that frees its space. */
const spaceDelayMs = 3000

/** The background tasks of one store. */
export class Maintenance {
  readonly #parts: Omit<MaintenanceParts, 'live'>
  readonly checkpointer: Checkpointer
  readonly deleter: Deleter
  /** See `Checkpointer.dirty`. */
  readonly dirty: Set<StoredLog>
  /** See `DrainParts.undrained`. */
  readonly undrained = new Set<StoredLog>()
  /** The drain, or undefined until `startDrain` is called. */
  drain: Drain | undefined
  /** The value of `Journal.replayCost` at which the next checkpoint is due. It is Infinity during a checkpoint. */
  checkpointAt: number
  #format3: { readonly live: LiveBytes; readonly reclaimer: Reclaimer } | undefined
  #checkpoint: Promise<void> | undefined
  #isCheckpointQueued = false
  #spaceTimer: Timer | undefined

  constructor({ live, ...parts }: MaintenanceParts) {
    this.#parts = parts
    this.deleter = new Deleter(parts)
    this.checkpointer = new Checkpointer({ ...parts, deleter: this.deleter })
    this.dirty = this.checkpointer.dirty
    this.checkpointAt = parts.checkpointBytes
    if (live !== undefined && parts.freesSpace) this.#startReclaimer(live)
  }

  #startReclaimer(live: LiveBytes): void {
    const parts = this.#parts
    const reclaimer = new Reclaimer({
      ...parts,
      live,
      isWritable: () => !parts.isStopped(),
      markDirty: (log) => this.dirty.add(log),
      scheduleCheckpoint: () => this.scheduleReclaim(),
    })
    this.#format3 = { live, reclaimer }
  }

  /** Resumes the deletions that the last process has left. */
  opened(): void {
    this.deleter.wake()
    this.#format3?.reclaimer.checkpointed({ changed: [...this.#parts.logs()], dropped: [] })
  }

  /** Stops the reclaimer, and includes all logs in the next checkpoint, which saves them in format 4. */
  async leaveFormat3(): Promise<void> {
    await this.#format3?.reclaimer.close()
    this.#format3 = undefined
    for (const log of this.#parts.logs()) {
      log.state.trimmedTo = log.state.index.firstOffset
      this.dirty.add(log)
    }
  }

  startDrain(): void {
    if (this.drain !== undefined) return
    const { journal, writer } = this.#parts
    this.drain = new Drain({ ...this.#parts, undrained: this.undrained, checkpoint: () => this.checkpoint() })
    // Drain even journal files of the previous process that no log uses, because they may still hold deleted records.
    if (journal.files.length > 1 || this.undrained.size > 0) this.drain.schedule()
    if (journal.bytesBelow(writer.manifest.segmentsFrom ?? 0) > 0) void this.drain.drainAll()
  }

  /** Starts the drain's timer if any log needs draining, and starts the drain immediately if the journal is large. */
  scheduleDrain(): void {
    if (this.undrained.size > 0) this.drain?.schedule()
    this.drain?.wake()
  }

  /** Schedules a checkpoint, so that the space of deleted batches is freed even if there are few writes. */
  scheduleReclaim(): void {
    if (this.#spaceTimer !== undefined || this.#parts.isStopped()) return
    this.drain?.schedule()
    this.#spaceTimer = this.#parts.clock.after(spaceDelayMs, () => {
      this.#spaceTimer = undefined
      // The error is ignored here, because it has already been reported to `fail`.
      if (!this.#parts.isStopped()) this.#reclaim().catch(() => undefined)
    })
  }

  async #reclaim(): Promise<void> {
    await this.checkpoint()
    // The deleted batches may still take space in the journal, so drain it immediately if the disk is full.
    if (this.#parts.isFull()) await this.drain?.drainAll()
    else this.drain?.batchesDeleted()
  }

  /** Saves all logs to the index, including everything appended before the call. */
  async checkpoint(): Promise<void> {
    while (this.#checkpoint !== undefined) await this.#checkpoint
    const { journal, queue, checkpointBytes } = this.#parts
    const nextAt = journal.replayCost + queue.unstoredBytes + checkpointBytes
    this.checkpointAt = Infinity
    this.#checkpoint = this.#runCheckpoint()
    try {
      await this.#checkpoint
    } finally {
      this.#checkpoint = undefined
      this.checkpointAt = nextAt
    }
  }

  /** Starts a checkpoint as soon as the current one has ended. Calls share it until it starts. */
  checkpointSoon(): void {
    if (this.#isCheckpointQueued) return
    this.#isCheckpointQueued = true
    Promise.resolve(this.#checkpoint)
      .finally(() => (this.#isCheckpointQueued = false))
      .then(() => (this.#parts.isStopped() ? undefined : this.checkpoint()))
      // The error is ignored here, because it has already been reported to `fail`.
      .catch(() => undefined)
  }

  async #runCheckpoint(): Promise<void> {
    const subtractReleased = this.#format3?.live.beginCheckpoint()
    const checkpointed = await this.checkpointer.run()
    subtractReleased?.()
    this.#format3?.reclaimer.checkpointed(checkpointed)
    if (checkpointed.dropped.length > 0) for (const log of this.undrained) if (log.isDeleted) this.undrained.delete(log)
    this.drain?.wake()
  }

  /** Waits for the current steps. `isStopped` must already return true. */
  async close(): Promise<void> {
    this.#spaceTimer?.cancel()
    await Promise.all([this.#format3?.reclaimer.close(), this.drain?.close(), this.deleter.settled()])
  }
}
