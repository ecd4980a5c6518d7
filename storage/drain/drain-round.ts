/**
 * One round of the drain, which goes through the journal in order. Each pass reads one window of the journal into
 * memory, and distributes its batches to the files of their logs.
 */
import { firstPosition, type Position } from '../journal/entry.ts'
import { JournalWindow } from '../journal/journal-window.ts'
import type { Journal } from '../journal/journal.ts'
import { StoredBatches } from '../log/batch-reader.ts'
import type { StoredLog } from '../log/stored-log.ts'
import type { StorageError } from '../types.ts'
import type { DrainGoal } from './copy-plan.ts'
import { DrainPass, type PassParts } from './drain-pass.ts'

/** The store components that a round uses. */
export interface RoundParts extends Omit<PassParts, 'batches'> {
  readonly journal: Journal
}

/**
 * A window has `copyBytes` for each this many logs, up to `maxScale` times `copyBytes`. A pass costs one fsync per log,
 * so it should copy enough for each of them.
 */
const logsPerCopyBytes = 128
const maxScale = 16
/** The number of reads for `copyBytes` of the journal. */
const chunksPerCopyBytes = 32

/** The work of one round. */
export class DrainRound {
  readonly #parts: RoundParts
  readonly #goal: DrainGoal
  /** The logs of the round. A log leaves it after a failed copy. */
  readonly #logs: Set<StoredLog>
  #current: { readonly pass: DrainPass; readonly window: JournalWindow; readonly horizon: Position } | undefined
  /** The position up to which the passes have gone. */
  drainedTo: Position = 0
  /** The memory that the current window may use. */
  windowBytes = 0
  /** The first error that has kept batches in the journal. */
  problem: StorageError | undefined

  constructor(parts: RoundParts, logs: Iterable<StoredLog>, goal: DrainGoal) {
    this.#parts = parts
    this.#goal = goal
    this.#logs = new Set(logs)
  }

  get isDone(): boolean {
    return this.drainedTo >= this.#goal.horizon || this.#parts.isStopped()
  }

  /** Performs one step, and returns the number of batches that it has moved. */
  async step(): Promise<number> {
    const { pass, horizon } = (this.#current ??= this.#nextPass())
    const moved = await pass.step()
    this.problem ??= pass.problem
    if (!pass.isDone) return moved
    for (const log of pass.postponed) this.#logs.delete(log)
    this.drainedTo = horizon
    await this.close()
    return moved
  }

  /** Frees the memory of the current pass. */
  async close(): Promise<void> {
    const window = this.#current?.window
    this.#current = undefined
    this.windowBytes = 0
    await window?.close()
  }

  #nextPass(): { readonly pass: DrainPass; readonly window: JournalWindow; readonly horizon: Position } {
    const { journal, segments, limits } = this.#parts
    const goal = this.#goal
    const starts = Array.from(this.#logs, (log) => ({ log, position: log.state.index.oldestPosition }))
    const due = starts.filter(({ position }) => position < goal.horizon)
    const from = Math.max(
      this.drainedTo,
      due.reduce((oldest, { position }) => Math.min(oldest, position), goal.horizon),
    )
    const chunkBytes = Math.ceil(limits.copyBytes / chunksPerCopyBytes)
    const scale = Math.min(maxScale, Math.max(1, due.length / logsPerCopyBytes))
    const end = from + Math.min(limits.copyBytes * scale, limits.maxCopyBytes)
    // The batches of format 2 are not in journal files, and get a separate pass.
    const horizon = Math.min(goal.horizon, from < firstPosition ? firstPosition : end - (end % chunkBytes))
    const window = new JournalWindow(journal, { from, to: horizon, chunkBytes })
    this.windowBytes = from < firstPosition ? 0 : horizon - from
    const parts = { ...this.#parts, batches: new StoredBatches(window, segments) }
    // Only the last pass rewrites stale files, so it includes the logs that have no batches in the journal.
    const isLast = horizon === goal.horizon
    const logs = (isLast ? starts : due.filter(({ position }) => position < horizon)).map(({ log }) => log)
    const pass = new DrainPass(parts, logs, isLast ? goal : { ...goal, horizon, rewrites: 'none' })
    return { pass, window, horizon }
  }
}
