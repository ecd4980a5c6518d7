/**
 * Decides which logs write directly to their segment files. A direct write saves the drain's copy, but costs an extra
 * system call, and an fsync of its file in every flush of the journal. That pays off for a few busy logs with large
 * batches.
 */
import type { Clock } from '../../lib/common/deps.ts'
import type { Millis, Offset } from '../../lib/common/ids.ts'
import type { StoreLimits } from '../limits.ts'
import type { LogState } from '../log/log-state.ts'
import { hasRoom, type SegmentFile } from './catalogue.ts'
import type { DirectFiles } from './direct-files.ts'
import type { SegmentFolder } from './segment-folder.ts'

/** The maximum number of logs that write directly. */
const maxDirectLogs = 32
/** Direct writes start no new file while this many files are waiting for an fsync, because each holds a descriptor. */
const maxUnsyncedFiles = 48
/** The interval over which the load of a log is measured. */
const windowMs: Millis = 10_000
/**
 * The number of batches after which a log's load is reevaluated even before `windowMs` has passed, so that a log whose
 * batches have become small soon stops writing directly.
 */
const sampleBatches = 1024

/** The recent appends of a log that has received a large batch. */
interface Load {
  bytes: number
  batches: number
}

/** Chooses the file for each direct write. */
export class DirectPolicy {
  readonly #folder: SegmentFolder
  readonly #files: DirectFiles
  readonly #limits: StoreLimits
  readonly #clock: Clock
  #loads = new Map<LogState, Load>()
  readonly #direct = new Set<LogState>()
  #windowEnd: Millis = 0

  constructor(folder: SegmentFolder, files: DirectFiles, limits: StoreLimits, clock: Clock) {
    this.#folder = folder
    this.#files = files
    this.#limits = limits
    this.#clock = clock
  }

  /**
   * Returns the file for the next batch of a log, or undefined if the batch belongs in the journal. A log that writes
   * directly does so with its small batches too, because every switch would start a new file.
   */
  fileFor(state: LogState, base: Offset, bytes: number): SegmentFile | undefined {
    const limits = this.#limits
    if (bytes < limits.directBatchBytes && !this.#loads.has(state)) return undefined
    if (!this.#isDirect(state, bytes)) return undefined
    const last = state.files.list.at(-1)
    if (last?.writer === 'direct') {
      if (last.to === state.endOffset && hasRoom(last, last.from < state.segments.activeBase, limits)) return last
      last.writer = undefined
    }
    return this.#files.unsyncedFiles < maxUnsyncedFiles ? this.#folder.newFile(state, base, 'direct') : undefined
  }

  #isDirect(state: LogState, bytes: number): boolean {
    const now = this.#clock.monotonic()
    if (now >= this.#windowEnd) this.#beginWindow(now)
    let load = this.#loads.get(state)
    if (load === undefined) this.#loads.set(state, (load = { bytes: 0, batches: 0 }))
    load.bytes += bytes
    load.batches++
    if (load.batches > sampleBatches && !this.#isBusy(load)) this.#direct.delete(state)
    if (this.#direct.has(state)) return true
    if (this.#direct.size >= maxDirectLogs || !this.#isBusy(load)) return false
    this.#direct.add(state)
    return true
  }

  #beginWindow(now: Millis): void {
    const previous = this.#loads
    this.#loads = new Map()
    this.#windowEnd = now + windowMs
    for (const state of this.#direct) {
      if (!state.dropped && this.#isBusy(previous.get(state) as Load)) this.#loads.set(state, { bytes: 0, batches: 0 })
      else this.#direct.delete(state)
    }
  }

  #isBusy({ bytes, batches }: Load): boolean {
    return bytes >= this.#limits.directAfterBytes && bytes >= batches * this.#limits.directBatchBytes
  }
}
