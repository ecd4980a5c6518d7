/**
 * Takes snapshots of the metadata and serves them in chunks. The log is kept from the end of the previous snapshot, so
 * that a follower that lags a little can still fetch entries.
 */
import type { Millis, Offset } from '../../common/ids.ts'
import type { Clock, Logger } from '../../common/deps.ts'
import { markReached } from '../../common/mark.ts'
import type { MetadataImage } from '../metadata/image.ts'
import type { SnapshotId } from '../../../raft/messages.ts'
import type { MetadataSnapshot, MetadataStore } from '../../../storage/types.ts'
import type { Turns } from '../../io/turns.ts'
import { encodeSnapshot } from './snapshot-codec.ts'

/** How long a snapshot stays in memory after the last fetch. */
const keptMs = 10_000

/** Options for taking and serving snapshots. */
export interface SnapshotOptions {
  /** A snapshot is taken after this many bytes of entries have been replayed. */
  readonly afterBytes: number
  /** A snapshot is taken after this time if any entry was replayed. 0 disables this trigger. */
  readonly afterMs: number
  /** Maximum size of a chunk. */
  readonly chunkBytes: number
}

/** Dependencies for taking and serving snapshots. */
export interface SnapshotDeps {
  readonly store: MetadataStore
  readonly clock: Clock
  readonly logger: Logger
  readonly turns: Turns
  /**
   * Returns the end of the previous snapshot and the log start, or undefined if no snapshot may end at `endOffset` yet.
   */
  readonly mayCompact: (endOffset: Offset) => { readonly previousEnd: Offset; readonly logStart: Offset } | undefined
  /** Saves what must outlast the entries that a snapshot replaces. */
  readonly beforeSave: () => Promise<void>
  /** Runs `job` between two writes to the log. */
  readonly inTurn: (job: () => Promise<void>) => Promise<void>
  readonly compacted: (endOffset: Offset, startOffset: Offset) => void
  readonly onFailure: (error: unknown) => void
}

/** The snapshots of one replica. */
export class Snapshots {
  readonly #options: SnapshotOptions
  readonly #deps: SnapshotDeps
  #bytesSince = 0
  #entriesSince = 0
  #lastMs: number
  #taking = false
  #served: { readonly snapshot: MetadataSnapshot; untilMs: number } | undefined

  constructor(options: SnapshotOptions, deps: SnapshotDeps) {
    this.#options = options
    this.#deps = deps
    this.#lastMs = deps.clock.monotonic()
  }

  /** Counts replayed entries. */
  applied(entries: number, bytes: number): void {
    this.#entriesSince += entries
    this.#bytesSince += bytes
  }

  /** The time of the clock at which `takeIfDue` must be called even without new entries, or Infinity. */
  get dueAt(): Millis {
    const { afterMs } = this.#options
    const takeAt = afterMs > 0 && this.#entriesSince > 0 ? this.#lastMs + afterMs : Infinity
    return Math.min(takeAt, this.#served?.untilMs ?? Infinity)
  }

  /** Takes a snapshot of `image` if one is due. */
  takeIfDue(image: MetadataImage): void {
    const nowMs = this.#deps.clock.monotonic()
    if (this.#served !== undefined && nowMs > this.#served.untilMs) this.#served = undefined
    const { afterMs, afterBytes } = this.#options
    const isTime = afterMs > 0 && this.#entriesSince > 0 && nowMs - this.#lastMs >= afterMs
    if (this.#taking || (this.#bytesSince < afterBytes && !isTime)) return
    if (this.#deps.mayCompact(image.endOffset) === undefined) return
    this.#taking = true
    this.#bytesSince = this.#entriesSince = 0
    this.#lastMs = nowMs
    this.#take(image).then(() => void (this.#taking = false), this.#deps.onFailure)
  }

  async #take(image: MetadataImage): Promise<void> {
    const { store, turns, inTurn, mayCompact, compacted, logger } = this.#deps
    const { endOffset, epoch } = image
    const encoding = turns.complete('taking a metadata snapshot', encodeSnapshot(image))
    const [bytes] = await Promise.all([encoding, this.#deps.beforeSave()])
    await inTurn(async () => {
      // A newer snapshot may have been installed in the meantime.
      const log = mayCompact(endOffset)
      if (log === undefined) return
      const startOffset = Math.max(log.logStart, log.previousEnd)
      markReached('a metadata snapshot is saved')
      await store.saveSnapshot({ endOffset, epoch, bytes }, startOffset)
      if (mayCompact(endOffset) !== undefined) compacted(endOffset, startOffset)
      logger.info({ endOffset, startOffset, bytes: bytes.length }, 'metadata snapshot taken')
    })
  }

  /** Returns a chunk of the newest snapshot and its total size, or undefined if `id` is not the newest snapshot. */
  async chunk(
    id: SnapshotId,
    position: number,
  ): Promise<{ readonly bytes: Uint8Array; readonly totalBytes: number } | undefined> {
    const held = this.#served?.snapshot
    const snapshot = held !== undefined && isOf(held, id) ? held : await this.#deps.store.latestSnapshot()
    if (snapshot === undefined || !isOf(snapshot, id) || position >= snapshot.bytes.length) return undefined
    this.#served = { snapshot, untilMs: this.#deps.clock.monotonic() + keptMs }
    return {
      bytes: snapshot.bytes.subarray(position, position + this.#options.chunkBytes),
      totalBytes: snapshot.bytes.length,
    }
  }
}

function isOf(snapshot: MetadataSnapshot, { endOffset, epoch }: SnapshotId): boolean {
  return snapshot.endOffset === endOffset && snapshot.epoch === epoch
}
