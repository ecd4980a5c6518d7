/**
 * Plans the drain's work for one log, one file at a time. Draining, migrating, removing deleted records and merging
 * small files are all the same operation: the batches of an offset range are copied from wherever they are to the end
 * of one file, which replaces the files in that range.
 */
import type { Offset, Timestamp } from '../../lib/common/ids.ts'
import type { IndexPage } from '../index/index-page.ts'
import type { PageStore } from '../index/page-store.ts'
import type { Position } from '../journal/entry.ts'
import type { BatchLocation } from '../journal/reading.ts'
import type { StoreLimits } from '../limits.ts'
import type { LogState } from '../log/log-state.ts'
import type { StoredLog } from '../log/stored-log.ts'
import { hasRoom, type SegmentFile } from './catalogue.ts'
import { assessStaleFiles, isRewriteDue, liveBytesOf } from './rewrite-policy.ts'

/** The goal of a round of the drain, or of one of its passes. */
export interface DrainGoal {
  /** No batch may remain in the journal below this position. */
  readonly horizon: Position
  /**
   * The stale files to rewrite. In addition, a file is always rewritten if replacements for some of its batches are in
   * the journal below `horizon`.
   */
  readonly rewrites: 'none' | 'due' | 'all'
  readonly now: Timestamp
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

/** A file, or the file that a plan would produce. */
type FileSize = Pick<SegmentFile, 'from' | 'bytes' | 'batches'> & Partial<Pick<SegmentFile, 'liveBytes'>>

/** Plans the copies of one pass. */
export class CopyPlanner {
  readonly #pages: PageStore
  readonly #limits: StoreLimits
  readonly #goal: DrainGoal

  constructor(pages: PageStore, limits: StoreLimits, goal: DrainGoal) {
    this.#pages = pages
    this.#limits = limits
    this.#goal = goal
  }

  /** Plans the first copy at or above `cursor`. Returns undefined if this pass has no more work in the log. */
  async plan(log: StoredLog, cursor: Offset): Promise<CopyPlan | undefined> {
    const { state, generation } = log
    await assessStaleFiles(log, this.#pages, this.#goal.now)
    const inJournal = await this.#firstInJournal(state, Math.max(cursor, state.startOffset))
    const stale = state.files.list.find((file) => file.to > cursor && this.#mustRewrite(state, file))
    const due = Math.min(inJournal, stale?.from ?? Infinity)
    if (due === Infinity) return undefined
    const atDue = state.files.at(due)
    const dueFile = atDue !== undefined && atDue.to > due ? atDue : undefined
    const from = dueFile?.from ?? due
    const previous = await this.#fileJustBefore(state, from)
    if (state.dropped || generation !== log.generation || (dueFile?.to ?? 0) > log.storedEndOffset) return undefined
    const joins = previous !== undefined && previous.bytes > 0 && this.#fits(state, previous, from, dueFile)
    const target = joins && previous.writer === 'drain' ? previous : undefined
    const merged = joins && target === undefined && this.#isWorthMerging(state, previous) ? previous : undefined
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

  /** Returns the file that has the last batch below `offset`, if there is one. */
  async #fileJustBefore(state: LogState, offset: Offset): Promise<SegmentFile | undefined> {
    const file = state.files.at(offset - 1)
    if (file === undefined || file.to === offset) return file
    let nextBase: Offset | undefined
    await this.#pages.walk(state, file.to, (page, from) => (nextBase = page.bases[page.find(from)]) === undefined)
    return (nextBase ?? Infinity) >= offset ? file : undefined
  }

  /** Whether `file` can take the batch at `base`, or the whole file `added` that starts with that batch. */
  #fits(state: LogState, file: FileSize, base: Offset, added: SegmentFile | undefined): boolean {
    const limits = this.#limits
    const used = { bytes: file.liveBytes ?? file.bytes, batches: file.batches }
    const isLaterSegment = base >= state.segments.endAt(file.from)
    if (added === undefined) return hasRoom(used, isLaterSegment, limits)
    if (isLaterSegment && Math.max(used.bytes, liveBytesOf(added)) >= limits.smallFileBytes) return false
    // The margin of 25% lets a full file absorb a small neighbour.
    return (
      used.bytes + liveBytesOf(added) <= 1.25 * limits.fileBytes &&
      used.batches + added.batches <= 1.25 * limits.fileBatches
    )
  }

  #mustRewrite(state: LogState, file: SegmentFile): boolean {
    const { rewrites, now } = this.#goal
    if (rewrites === 'none' || !file.isStale || state.isMissing(file)) return false
    return rewrites === 'all' || isRewriteDue(file, this.#limits, now)
  }

  #isWorthMerging(state: LogState, file: SegmentFile): boolean {
    return (liveBytesOf(file) < this.#limits.smallFileBytes && !state.isMissing(file)) || this.#mustRewrite(state, file)
  }

  /** Adds all batches from `from` to `plan.next`, and as many of the following batches as belong in the same file. */
  async #collect(plan: CopyPlan, from: Offset): Promise<void> {
    const { state, locations, ends } = plan
    for (const file of plan.replaced) file.writer = undefined
    const { target } = plan
    const takes = (base: Offset, position: number): boolean => {
      const used = {
        from: target?.from ?? from,
        bytes: (target?.bytes ?? 0) + plan.bytes,
        batches: (target?.batches ?? 0) + ends.length,
      }
      // The next file does not always contain the batch: if compaction has emptied that file, the batch comes after it.
      const file = state.files.after(plan.replaced.at(-1)?.from ?? from)
      if (file === undefined || file.from > base)
        return position >= 0 && position < this.#goal.horizon && this.#fits(state, used, base, undefined)
      const isClosed = file.writer !== 'direct' && file.to <= plan.log.storedEndOffset
      if (!isClosed || !this.#isWorthMerging(state, file) || !this.#fits(state, used, base, file)) return false
      plan.replaced.push(file)
      plan.next = Math.max(plan.next, file.to)
      return base < plan.next || takes(base, position)
    }
    await this.#pages.walk(state, from, (page, offset) => {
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
