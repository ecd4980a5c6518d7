/**
 * Plans the drain's work for one log, one file at a time. Draining, migrating, removing deleted records and merging
 * small files are all the same operation: the batches of an offset range are copied from wherever they are to the end
 * of one file, which replaces the files in that range.
 */
import type { Offset } from '../../lib/common/ids.ts'
import type { IndexPage } from '../index/index-page.ts'
import type { PageStore } from '../index/page-store.ts'
import type { Position } from '../journal/entry.ts'
import type { BatchLocation } from '../journal/reading.ts'
import type { StoreLimits } from '../limits.ts'
import type { LogState } from '../log/log-state.ts'
import type { StoredLog } from '../log/stored-log.ts'
import type { SegmentFile } from './catalogue.ts'

/** The goal of one round of the drain. */
export interface DrainGoal {
  /** No batch may remain in the journal below this position. */
  readonly horizon: Position
  /**
   * Whether to rewrite every file that contains deleted or compacted batches. If false, such a file is rewritten only
   * if its replacement batches are in the journal below `horizon`.
   */
  readonly rewritesStale: boolean
}

/** The batches to copy to one file. */
export interface CopyPlan {
  readonly log: StoredLog
  readonly state: LogState
  /** The log's generation at planning time. A truncation, reset or deletion changes it, which invalidates the plan. */
  readonly generation: number
  /** The file to append to, or undefined if a new file is needed. */
  readonly target: SegmentFile | undefined
  readonly replaced: SegmentFile[]
  readonly locations: BatchLocation[]
  /** The end offset of each batch. */
  readonly ends: Offset[]
  bytes: number
  /** The offset at which the next plan for this log starts. */
  next: Offset
  /** The index pages of the batches. They are current for as long as the index has `indexVersion`. */
  readonly pages: Map<Offset, IndexPage>
  readonly indexVersion: number
}

/** Plans the copies of one round. */
export class CopyPlanner {
  readonly #pages: PageStore
  readonly #limits: StoreLimits
  readonly #goal: DrainGoal

  constructor(pages: PageStore, limits: StoreLimits, goal: DrainGoal) {
    this.#pages = pages
    this.#limits = limits
    this.#goal = goal
  }

  /** Plans the first copy at or above `cursor`. Returns undefined if this round has no more work in the log. */
  async plan(log: StoredLog, cursor: Offset): Promise<CopyPlan | undefined> {
    const { state, generation } = log
    const inJournal = await this.#firstInJournal(state, Math.max(cursor, state.startOffset))
    const stale = this.#goal.rewritesStale
      ? state.files.list.find((file) => file.isStale && file.to > cursor)
      : undefined
    const due = Math.min(inJournal, stale?.from ?? Infinity)
    if (due === Infinity) return undefined
    const atDue = state.files.at(due)
    const dueFile = atDue !== undefined && atDue.to > due ? atDue : undefined
    const from = dueFile?.from ?? due
    const previous = await this.#fileJustBefore(state, from)
    if (state.dropped || generation !== log.generation || (dueFile?.to ?? 0) > log.storedEndOffset) return undefined
    const hasRoom = previous !== undefined && previous.bytes > 0 && this.#hasRoom(previous, dueFile)
    const target = hasRoom && previous.writer === 'drain' ? previous : undefined
    const merged = hasRoom && target === undefined && this.#isWorthMerging(previous) ? previous : undefined
    const plan: CopyPlan = {
      ...{ log, state, generation, target, locations: [], ends: [], bytes: 0 },
      replaced: [merged, dueFile].filter((file) => file !== undefined),
      next: dueFile?.to ?? due + 1,
      pages: new Map(),
      indexVersion: state.index.version,
    }
    await this.#collect(plan, Math.max(merged?.from ?? from, state.startOffset))
    return plan
  }

  /**
   * Returns the base offset of the first batch that ends above `from` and is still in the journal below
   * `DrainGoal.horizon`, or Infinity if there is none.
   */
  async #firstInJournal(state: LogState, from: Offset): Promise<Offset> {
    const { horizon } = this.#goal
    let base = Infinity
    const visit = (page: IndexPage, offset: Offset): boolean => {
      // A corrupt page is loaded as an empty page. Write the empty page to the index, because the old page's summary
      // refers to journal files and would prevent their deletion forever.
      if (page.count === 0) state.index.rewrite(page.firstOffset, page.endOffset, state.source, () => page)
      const first = page.find(offset)
      const i = page.positions.findIndex((position, entry) => entry >= first && position >= 0 && position < horizon)
      base = page.bases[i] ?? Infinity
      return i === -1
    }
    await this.#pages.walk(state, from, visit, ({ oldestPosition }) => oldestPosition < horizon)
    return base
  }

  /** Returns the file of the same segment that has the last batch below `offset`, if there is one. */
  async #fileJustBefore(state: LogState, offset: Offset): Promise<SegmentFile | undefined> {
    const file = state.files.at(offset - 1)
    if (file === undefined || file.to <= state.segments.boundsAt(offset)[0]) return undefined
    if (file.to === offset) return file
    let nextBase: Offset | undefined
    await this.#pages.walk(state, file.to, (page, from) => (nextBase = page.bases[page.find(from)]) === undefined)
    return (nextBase ?? Infinity) >= offset ? file : undefined
  }

  /** Whether a file of the size `used` can take one more batch, or the whole file `added`. */
  #hasRoom(used: Pick<SegmentFile, 'bytes' | 'batches'>, added: SegmentFile | undefined): boolean {
    const { fileBytes, fileBatches } = this.#limits
    if (added === undefined) return used.bytes < fileBytes && used.batches < fileBatches
    // A compacted file still has its old size until it is rewritten. The 25% margin lets such a file be merged even if
    // it used to be full.
    return used.bytes + added.bytes <= 1.25 * fileBytes && used.batches + added.batches <= 1.25 * fileBatches
  }

  #isWorthMerging({ bytes, isStale }: SegmentFile): boolean {
    return bytes < this.#limits.smallFileBytes || (isStale && this.#goal.rewritesStale)
  }

  /** Adds all batches from `from` to `plan.next`, and as many of the following batches as belong in the same file. */
  async #collect(plan: CopyPlan, from: Offset): Promise<void> {
    const { state, locations, ends } = plan
    for (const file of plan.replaced) file.writer = undefined
    let segmentEnd = Infinity
    const takes = (base: Offset, position: number): boolean => {
      const used = { bytes: (plan.target?.bytes ?? 0) + plan.bytes, batches: (plan.target?.batches ?? 0) + ends.length }
      if (base >= segmentEnd) return false
      // The next file does not always contain the batch: if compaction has emptied that file, the batch comes after it.
      const file = state.files.after(plan.replaced.at(-1)?.from ?? from)
      if (file === undefined || file.from > base)
        return position >= 0 && position < this.#goal.horizon && this.#hasRoom(used, undefined)
      const isClosed = file.writer !== 'direct' && file.to <= plan.log.storedEndOffset
      if (!isClosed || !this.#isWorthMerging(file) || !this.#hasRoom(used, file)) return false
      plan.replaced.push(file)
      plan.next = Math.max(plan.next, file.to)
      return base < plan.next || takes(base, position)
    }
    await this.#pages.walk(state, from, (page, offset) => {
      segmentEnd = state.segments.boundsAt(from)[1]
      plan.pages.set(page.firstOffset, page)
      for (let i = page.find(offset); i < page.count; i++) {
        const base = page.bases[i] as Offset
        if (base >= plan.next && !takes(base, page.positions[i] as number)) return false
        locations.push(state.locationOf(page, i))
        ends.push(page.ends[i] as Offset)
        plan.bytes += page.sizes[i] as number
        plan.next = Math.max(plan.next, page.ends[i] as Offset)
      }
      return true
    })
  }
}
