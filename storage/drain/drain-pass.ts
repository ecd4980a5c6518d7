/** One pass of the drain: copies the batches below a horizon to segment files, in steps that each serve many logs. */
import type { Offset, TopicId } from '../../lib/common/ids.ts'
import { markReached } from '../../lib/common/mark.ts'
import { forEachLimited, Semaphore } from '../../lib/io/concurrency.ts'
import type { PageStore } from '../index/page-store.ts'
import { storageError } from '../leveldb/database.ts'
import type { StoreLimits } from '../limits.ts'
import type { StoredBatches } from '../log/batch-reader.ts'
import type { StoredLog } from '../log/stored-log.ts'
import { isCorruption, StorageError } from '../types.ts'
import { type CopyPlan, CopyPlanner, type DrainGoal } from './copy-plan.ts'
import type { SpaceBudget } from './space-budget.ts'
import { batchesPerRead, FileCopy } from './file-copy.ts'
import { concurrentSyncs, type SegmentFolder } from '../segment-files/segment-folder.ts'
import type { Turns } from '../../lib/io/turns.ts'

/** The store components that a pass uses. */
export interface PassParts {
  readonly segments: SegmentFolder
  readonly batches: StoredBatches
  readonly pages: PageStore
  readonly limits: StoreLimits
  readonly turns: Turns
  /** Measures the disk space that the next step may use. */
  budget(): Promise<SpaceBudget>
  /** Whether the pass must end, because the store is closing or cannot write. */
  isStopped(): boolean
  /** Called after each write with its size, and after each flush of a file. */
  onWork(topicId: TopicId, work: { readonly bytes: number; readonly flushes: number }): void
}

const maxLogsPerStep = 128
/**
 * The number of files that are written at a time. Each disk call waits for a turn of the event loop, so on a busy node
 * the drain would fall behind if it only wrote the files that it is about to flush.
 */
const concurrentCopies = 8

/** The work of one pass. */
export class DrainPass {
  readonly #parts: PassParts
  readonly #planner: CopyPlanner
  /** The logs that may have work left, each with the offset at which it continues. */
  readonly #cursors: Map<StoredLog, Offset>
  readonly #syncs = new Semaphore(concurrentSyncs)
  /** The logs with a copy that has failed or has become useless. */
  readonly postponed = new Set<StoredLog>()
  /** The first error that has kept batches in the journal. It does not affect other logs. */
  problem: StorageError | undefined

  constructor(parts: PassParts, logs: readonly StoredLog[], goal: DrainGoal) {
    this.#parts = parts
    this.#planner = new CopyPlanner(parts.pages, parts.limits, goal)
    this.#cursors = new Map(logs.map((log) => [log, 0]))
  }

  get isDone(): boolean {
    return this.#cursors.size === 0 || this.#parts.isStopped()
  }

  /** Performs one step, and returns the number of batches that it has moved. */
  async step(): Promise<number> {
    const { segments, batches, limits, turns } = this.#parts
    const plans = await this.#planStep()
    const unapplied = new Set<FileCopy>()
    const flushed: FileCopy[] = []
    let moved = 0
    try {
      await forEachLimited(plans, concurrentCopies, async (plan) => {
        if (plan.generation !== plan.log.generation) return this.#postpone(plan.log)
        const copy = new FileCopy(plan, segments, batches, limits.copyBytes / 2)
        unapplied.add(copy)
        if (await this.#write(copy)) flushed.push(copy)
      })
      await segments.syncNames(flushed.flatMap(({ file, startBytes }) => (startBytes === 0 ? file : [])))
      for (const copy of flushed) {
        if (turns.mustYield('drain')) await turns.next('drain')
        if (copy.isVoid) continue
        markReached('the drain has copied batches')
        copy.apply()
        unapplied.delete(copy)
        copy.plan.log.relocated()
        moved += copy.plan.locations.length
      }
    } finally {
      for (const copy of unapplied) this.#postpone(copy.plan.log)
      for (const copy of unapplied) await copy.abandon().catch((error: unknown) => this.#skip(error))
    }
    return moved
  }

  async #planStep(): Promise<readonly CopyPlan[]> {
    const { segments, limits, turns } = this.#parts
    const plans: CopyPlan[] = []
    const budget = await this.#parts.budget()
    let [bytes, batches, logs] = [0, 0, 0]
    for (const [log, cursor] of this.#cursors) {
      if (bytes >= limits.copyBytes || batches >= 2 * batchesPerRead || logs++ >= maxLogsPerStep) break
      if (turns.mustYield('drain')) await turns.next('drain')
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
        continue
      }
      const missing = plan.replaced.find((file) => plan.state.isMissing(file))
      const obstacle =
        missing === undefined
          ? budget.take(plan)
          : new StorageError('corrupt', `segments/${segments.pathOf(missing)} is missing or too short`)
      if (obstacle === undefined) {
        bytes += plan.bytes
        plans.push(plan)
      } else {
        this.#skip(obstacle)
        this.postponed.add(log)
      }
    }
    return plans
  }

  /** Writes and flushes a copy. Returns false if it was not completed. */
  async #write(copy: FileCopy): Promise<boolean> {
    const { log, state, locations, next: to } = copy.plan
    const { topicId } = state.topicPartition
    try {
      while (copy.reading !== undefined) {
        // A batch that cannot be read now stays where it is, because the error may be temporary.
        const batches = await copy.reading.catch((error: unknown) => {
          if (isCorruption(error) && !copy.isVoid)
            log.recordFindings([{ from: locations[0]?.base ?? to, to, fault: error.message }])
          return this.#skip(error)
        })
        if (batches === undefined || copy.isVoid || this.#parts.isStopped()) return false
        if (copy.findsMissingFile(batches)) return false
        this.#parts.onWork(topicId, { bytes: await copy.write(batches), flushes: 0 })
      }
      await this.#syncs.run(() => this.#parts.segments.open(copy.file).sync())
      // A new file also needs a flush of its folder.
      this.#parts.onWork(topicId, { bytes: 0, flushes: copy.startBytes === 0 ? 2 : 1 })
      return true
    } catch (error) {
      const failure = storageError(error, `writing ${this.#parts.segments.pathOf(copy.file)}`)
      const isTemporary = ['ENOENT', 'EMFILE', 'ENFILE'].includes((error as NodeJS.ErrnoException).code ?? '')
      if (failure.kind !== 'full' && !isTemporary) throw failure
      this.#skip(failure)
      return false
    } finally {
      await copy.stopReading()
    }
  }

  #postpone(log: StoredLog): void {
    this.#cursors.delete(log)
    this.postponed.add(log)
  }

  #skip(error: unknown): undefined {
    this.problem ??= storageError(error, 'draining the journal')
  }
}
