/** One round of the drain: copies batches to segment files in bounded steps, each of which serves many logs. */
import type { Offset } from '../../lib/common/ids.ts'
import { forEachLimited } from '../../lib/io/concurrency.ts'
import type { SpaceReserve } from '../disk/disk-reserve.ts'
import type { PageStore } from '../index/page-store.ts'
import { storageError } from '../leveldb/database.ts'
import type { StoreLimits } from '../limits.ts'
import type { StoredBatches } from '../log/batch-reader.ts'
import type { StoredLog } from '../log/stored-log.ts'
import { StorageError } from '../types.ts'
import { type CopyPlan, CopyPlanner, type DrainGoal } from './copy-plan.ts'
import { batchesPerRead, FileCopy } from './file-copy.ts'
import { concurrentSyncs, type SegmentFolder } from './segment-folder.ts'

/** The store components that a round uses. */
export interface RoundParts {
  readonly segments: SegmentFolder
  readonly batches: StoredBatches
  readonly pages: PageStore
  readonly reserve: SpaceReserve
  readonly limits: StoreLimits
  /** Whether the round must end, because the store is closing or cannot write. */
  isStopped(): boolean
  /** Called after each write, with its size. */
  onCopied(bytes: number): void
}

/** The free space that the drain leaves for the index, because only a checkpoint can free the journal. */
const indexBytes = 4 << 20
/** The space that a file and its folder may take in addition to the batches. */
const fileOverheadBytes = 8 << 10
const maxLogsPerStep = 256

/** The work of one round. */
export class DrainRound {
  readonly #parts: RoundParts
  readonly #planner: CopyPlanner
  /** The logs that may have work left, each with the offset at which it continues. */
  readonly #cursors: Map<StoredLog, Offset>
  /** The first error that has kept batches in the journal. It does not affect other logs. */
  problem: StorageError | undefined

  constructor(parts: RoundParts, logs: Iterable<StoredLog>, goal: DrainGoal) {
    this.#parts = parts
    this.#planner = new CopyPlanner(parts.pages, parts.limits, goal)
    // Logs whose oldest batches are adjacent in the journal are usually written by the same requests, so a step can
    // read their other batches with shared system calls too.
    const starts = Array.from(logs, (log) => ({
      log,
      position: Math.min(log.state.index.oldestPosition, goal.horizon),
    }))
    starts.sort((a, b) => a.position - b.position)
    this.#cursors = new Map(starts.map(({ log }) => [log, 0]))
  }

  get isDone(): boolean {
    return this.#cursors.size === 0 || this.#parts.isStopped()
  }

  /** Performs one step, and returns the number of batches that it has moved. */
  async step(): Promise<number> {
    const { segments, batches, limits } = this.#parts
    const plans = await this.#planStep()
    const copies = plans.map((plan) => new FileCopy(plan, segments, batches, limits.copyBytes / 2))
    const unapplied = new Set(copies)
    const flushed: FileCopy[] = []
    let moved = 0
    try {
      await forEachLimited(copies, concurrentSyncs, async (copy) => {
        if (await this.#write(copy)) flushed.push(copy)
      })
      await segments.syncNames(flushed.flatMap(({ file, startBytes }) => (startBytes === 0 ? file : [])))
      for (const copy of flushed.filter(({ isVoid }) => !isVoid)) {
        copy.apply()
        unapplied.delete(copy)
        copy.plan.log.relocated()
        moved += copy.plan.locations.length
      }
    } finally {
      for (const copy of unapplied) this.#cursors.delete(copy.plan.log)
      for (const copy of unapplied) await copy.abandon().catch((error: unknown) => this.#skip(error))
    }
    return moved
  }

  async #planStep(): Promise<readonly CopyPlan[]> {
    const { reserve, limits } = this.#parts
    const plans: CopyPlan[] = []
    let free = (await reserve.freeBytes()) - indexBytes
    let [bytes, batches, logs] = [0, 0, 0]
    for (const [log, cursor] of this.#cursors) {
      if (bytes >= limits.copyBytes || batches >= 2 * batchesPerRead || logs++ >= maxLogsPerStep) break
      if (cursor === 0) await log.trim()
      const plan = await this.#planner.plan(log, cursor)
      if (plan === undefined || plan.generation !== log.generation) {
        this.#cursors.delete(log)
        continue
      }
      this.#cursors.set(log, plan.next)
      batches += plan.locations.length
      if (plan.bytes === 0) {
        plan.state.files.remove(plan.replaced)
        log.relocated()
      } else if (plan.bytes + fileOverheadBytes > free) {
        this.problem ??= new StorageError('full', `copying ${plan.bytes} bytes: no space left on the device`)
      } else {
        free -= plan.bytes + fileOverheadBytes
        bytes += plan.bytes
        plans.push(plan)
      }
    }
    return plans
  }

  /** Writes and flushes a copy. Returns false if it was not completed. */
  async #write(copy: FileCopy): Promise<boolean> {
    try {
      while (copy.reading !== undefined) {
        // A batch that cannot be read now stays where it is, because the error may be temporary.
        const batches = await copy.reading.catch((error: unknown) => this.#skip(error))
        if (batches === undefined || copy.isVoid || this.#parts.isStopped()) return false
        this.#parts.onCopied(await copy.write(batches))
      }
      await this.#parts.segments.open(copy.file).sync()
      return true
    } catch (error) {
      const failure = storageError(error, `writing ${this.#parts.segments.pathOf(copy.file)}`)
      const isTemporary = ['ENOENT', 'EMFILE', 'ENFILE'].includes((error as NodeJS.ErrnoException).code ?? '')
      if (failure.kind !== 'full' && !isTemporary) throw failure
      this.#skip(failure)
      return false
    }
  }

  #skip(error: unknown): undefined {
    this.problem ??= storageError(error, 'draining the journal')
  }
}
