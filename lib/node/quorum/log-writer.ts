/** Writes the metadata log to disk. Raft writes and snapshot writes run sequentially. */
import { assert } from '../../common/assert.ts'
import type { Epoch, Millis, Offset, Ticks } from '../../common/ids.ts'
import type { Logger } from '../../common/deps.ts'
import { markReached } from '../../common/mark.ts'
import type { Raft, Ready, Write } from '../../../raft/raft.ts'
import type { MetadataSnapshot, MetadataStore, MetadataWrite, QuorumState } from '../../../storage/types.ts'
import type { EntryCache } from './entry-cache.ts'
import type { LogLineage } from './lineage.ts'
import { epochOfEntry } from './raft-sender.ts'

/** The time after which a write is considered stalled if the disk is known to be full. */
const fullDiskStallMs: Millis = 2000
const stallCheckTicks: Ticks = 3

/** Dependencies of the log writer. */
export interface LogWriterDeps {
  readonly raft: Raft
  readonly store: MetadataStore
  readonly cache: EntryCache
  readonly lineage: LogLineage
  readonly logger: Logger
  readonly isDiskFull: () => boolean
  /** The time after which a write is considered stalled. */
  readonly stallMs: Millis
  readonly tickMs: Millis
  /** Called when the write of `ready` is durable. */
  readonly onPersisted: (ready: Ready) => void
  readonly onFailure: (error: unknown) => void
}

/** The writer of one replica. */
export class LogWriter {
  readonly #deps: LogWriterDeps
  /** The state on disk once the queued writes are done. */
  #quorumState: QuorumState
  /** A downloaded snapshot that the core has installed, but that is not on disk yet. */
  #downloaded: MetadataSnapshot | undefined
  #queue: Promise<void> = Promise.resolve()
  /** The age of the disk write that the Raft core is waiting for, or undefined if no write is in flight. */
  #writeTicks: Ticks | undefined

  constructor(deps: LogWriterDeps, quorumState: QuorumState) {
    this.#deps = deps
    this.#quorumState = quorumState
  }

  /**
   * Whether the log is still missing entries that this disk has lost. This never becomes true again in the same
   * process.
   */
  get isRecovering(): boolean {
    return this.#quorumState.recovering && this.#deps.raft.status().isRecovering
  }

  /** The reason why the current write is stalled, or undefined if it is not stalled. */
  get stall(): 'full' | 'slow' | undefined {
    if (this.#writeTicks === undefined) return undefined
    const isFull = this.#deps.isDiskFull()
    const limitMs = isFull ? Math.min(this.#deps.stallMs, fullDiskStallMs) : this.#deps.stallMs
    if (this.#writeTicks * this.#deps.tickMs < limitMs) return undefined
    return isFull ? 'full' : 'slow'
  }

  /** The number of the next tick at which `stall` must be checked. The disk can become full at any time. */
  get ticksUntilDue(): Ticks {
    return this.#writeTicks === undefined ? Infinity : stallCheckTicks - (this.#writeTicks % stallCheckTicks)
  }

  /** Advances the stall timer. */
  tick(ticks: Ticks): void {
    if (this.#writeTicks !== undefined) this.#writeTicks += ticks
  }

  /** Resigns as leader if the disk is stalled, so that another replica can take over. */
  resignIfStalled(): void {
    const { raft, logger } = this.#deps
    if (raft.role.kind !== 'leader' || this.stall === undefined) return
    const stalledMs = (this.#writeTicks ?? 0) * this.#deps.tickMs
    markReached('the leader of the quorum has a stalled disk')
    logger.error({ epoch: raft.epoch, stalledMs, reason: this.stall }, 'disk write stalled: resigning as leader')
    raft.resign()
  }

  /** Keeps a downloaded snapshot that the core has installed, because the core's next write needs its bytes. */
  installed(snapshot: MetadataSnapshot): void {
    this.#downloaded = snapshot
  }

  /** Performs the write that the core returned with `ready`. */
  write(ready: Ready, write: Write): void {
    const { store, onPersisted } = this.#deps
    const storeWrite = this.#toStoreWrite(write)
    const { install } = write
    const downloaded = this.#downloaded?.endOffset === install?.endOffset ? this.#downloaded : undefined
    this.#writeTicks = 0
    this.#enqueueOrFail(async () => {
      const snapshot =
        install === undefined ? undefined : (downloaded ?? (await this.#storedSnapshot(install.endOffset)))
      await store.write({ ...storeWrite, install: snapshot })
      if (this.#downloaded === snapshot) this.#downloaded = undefined
      this.#writeTicks = undefined
      onPersisted(ready)
    })
  }

  /** Clears the `recovering` flag on disk once the log has recovered. */
  saveRecovery(): void {
    if (!this.#quorumState.recovering || this.isRecovering) return
    const { raft, store, logger } = this.#deps
    const quorumState = { ...this.#quorumState, recovering: false }
    this.#quorumState = quorumState
    this.#enqueueOrFail(() => store.write({ quorumState, install: undefined, truncateTo: undefined, append: [] }))
    logger.info({ endOffset: raft.log.endOffset }, 'metadata log recovered: this replica can vote again')
  }

  /** Runs `job` after the writes that are queued already. */
  enqueue(job: () => Promise<void>): Promise<void> {
    this.#queue = this.#queue.then(job)
    return this.#queue
  }

  /** Resolves when all queued writes have ended. */
  async close(): Promise<void> {
    await this.#queue.catch(() => undefined)
  }

  #enqueueOrFail(job: () => Promise<void>): void {
    this.enqueue(job).catch((error: unknown) => this.#deps.onFailure(error))
  }

  #toStoreWrite({ hardState, truncateTo, append }: Write): Omit<MetadataWrite, 'install'> {
    const entries: { epoch: Epoch; bytes: Uint8Array }[] = []
    for (let offset = append?.from ?? 0; offset < (append?.to ?? 0); offset++) {
      const epoch = epochOfEntry(append?.epochs ?? [], offset)
      const entry = this.#deps.cache.get(offset, epoch)
      assert(entry !== undefined, `the bytes of entry ${offset} of epoch ${epoch} are missing`)
      entries.push({ epoch, bytes: entry.bytes })
    }
    const recovering = this.isRecovering
    const isChanged = hardState !== undefined || recovering !== this.#quorumState.recovering
    if (hardState !== undefined) {
      const { epoch, votedFor } = hardState
      this.#quorumState = { epoch, votedFor: votedFor?.id, votedForDirectory: votedFor?.directoryId, recovering }
    } else if (isChanged) {
      this.#quorumState = { ...this.#quorumState, recovering }
    }
    const quorumState = isChanged ? this.#quorumState : undefined
    return { quorumState, truncateTo, append: entries, lineage: this.#deps.lineage.stored }
  }

  /**
   * Reads the stored snapshot in order to install it again. This is needed if the previous process crashed between
   * saving the snapshot and deleting the log before it.
   */
  async #storedSnapshot(endOffset: Offset): Promise<MetadataSnapshot> {
    const snapshot = await this.#deps.store.latestSnapshot()
    assert(snapshot?.endOffset === endOffset, `the snapshot that ends at ${endOffset} is missing`)
    return snapshot
  }
}
