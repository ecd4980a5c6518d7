/**
 * The offset index of a log. Only the last page and summaries of the other pages are kept in memory, and full pages are
 * read on demand. The index of a 10 GB log with 16 KB batches takes about 500 KB of memory.
 */
import { assert } from '../../lib/common/assert.ts'
import type { LeaderEpoch, Offset, Timestamp } from '../../lib/common/ids.ts'
import type { Position } from '../journal/entry.ts'
import { IndexPage, pageEntries } from './index-page.ts'

/** Summary of a page. Offsets are half-open. */
export interface PageSummary {
  readonly firstOffset: Offset
  readonly endOffset: Offset
  readonly bytes: number
  readonly count: number
  readonly maxTimestamp: Timestamp
  /** See `IndexPage`. */
  readonly oldestPosition: Position
  readonly newestPosition: Position
}

/** Loads a page of this log by its first offset. Throws a StorageError if the page is corrupt or missing. */
export type LoadPage = (firstOffset: Offset) => IndexPage

function summary(page: IndexPage): PageSummary {
  return {
    firstOffset: page.firstOffset,
    endOffset: page.endOffset,
    bytes: page.bytes,
    count: page.count,
    maxTimestamp: page.maxTimestamp,
    oldestPosition: page.oldestPosition,
    newestPosition: page.newestPosition,
  }
}

/** The changes to an index since it was last saved. */
export interface UnsavedPages {
  readonly pages: readonly { readonly firstOffset: Offset; readonly packed: Buffer }[]
  /** The first offsets of the pages to delete. */
  readonly obsolete: readonly Offset[]
  readonly saved: () => void
}

/** Shared empty arrays. They save memory, because most logs of a large cluster have no full pages. */
const noPages: PageSummary[] = []
Object.freeze(noPages)
const noObsoletePages: readonly { readonly firstOffset: Offset }[] = []

/** Maps the offsets of one log to journal locations. */
export class OffsetIndex {
  /** Summaries of the full pages, in order. */
  #full: PageSummary[] = noPages
  /** The last page. Only this class may change it. */
  tail: IndexPage
  /** Full pages that are not saved yet, by first offset. */
  #unsaved: Map<Offset, IndexPage> | undefined
  /**
   * Saved pages to delete. They are tracked as objects instead of offsets, because a page may be recreated and removed
   * again while an earlier deletion is being saved.
   */
  #obsolete: readonly { readonly firstOffset: Offset }[] = noObsoletePages
  #isTailSaved = true

  constructor(startOffset: Offset) {
    this.tail = new IndexPage(startOffset)
  }

  /** End of the last batch (exclusive), or of the gap after it. */
  get endOffset(): Offset {
    return this.tail.endOffset
  }

  /**
   * End of the last batch (exclusive). If the last page has no batches, this is the offset at which that page starts,
   * which is higher if a gap follows the last batch.
   */
  get lastBatchEnd(): Offset {
    return this.tail.ends.at(-1) ?? this.#full.at(-1)?.endOffset ?? this.tail.firstOffset
  }

  /** Start of the first page. Batches below it are deleted. */
  get firstOffset(): Offset {
    return this.#full[0]?.firstOffset ?? this.tail.firstOffset
  }

  /** Number of pages, including the last one. */
  get pageCount(): number {
    return this.#full.length + 1
  }

  /** Adds a saved page during recovery, in order. */
  restore(page: IndexPage): void {
    if (this.tail.count > 0 || this.tail.endOffset > this.tail.firstOffset) this.#addFull(this.tail)
    this.tail = page
  }

  #addFull(page: IndexPage): void {
    if (this.#full === noPages) this.#full = []
    this.#full.push(summary(page))
  }

  add(base: Offset, end: Offset, position: Position, size: number, epoch: LeaderEpoch, timestamp: Timestamp): void {
    if (this.tail.bases.length >= pageEntries) {
      this.#addFull(this.tail)
      if (!this.#isTailSaved) (this.#unsaved ??= new Map<Offset, IndexPage>()).set(this.tail.firstOffset, this.tail)
      this.tail = new IndexPage(this.tail.endOffset)
    }
    this.tail.add(base, end, position, size, epoch, timestamp)
    this.#isTailSaved = false
  }

  /** Returns the number of the first page that ends above `offset`, or the number of the last page. */
  pageOf(offset: Offset): number {
    let [low, high] = [0, this.#full.length]
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((this.#full[middle] as PageSummary).endOffset > offset) high = middle
      else low = middle + 1
    }
    return low
  }

  /** Returns the summary of a page without loading the page. */
  summaryOf(number: number): PageSummary {
    return this.#full[number] ?? summary(this.tail)
  }

  /** Returns a page if it is in memory. */
  inMemory(number: number): IndexPage | undefined {
    if (number >= this.#full.length) return this.tail
    return this.#unsaved?.get((this.#full[number] as PageSummary).firstOffset)
  }

  /** Returns the total size of the batches that end at or below `offset`. */
  bytesBelow(offset: Offset, load: LoadPage): number {
    const number = this.pageOf(offset)
    let sum = 0
    for (let i = 0; i < number; i++) sum += (this.#full[i] as PageSummary).bytes
    const straddles = this.summaryOf(number).firstOffset < offset
    return straddles
      ? sum + (this.inMemory(number) ?? load(this.summaryOf(number).firstOffset)).bytesBelow(offset)
      : sum
  }

  /**
   * Removes all batches that end above `offset` and returns them as pages, in order. The index then ends at `offset`,
   * or at the start of the batch that contained it. Pages below `startOffset` are not read: they may be deleted.
   */
  truncateTo(offset: Offset, startOffset: Offset, load: LoadPage): readonly IndexPage[] {
    const gone: IndexPage[] = []
    const obsolete: { readonly firstOffset: Offset }[] = []
    let end = Math.min(offset, this.endOffset)
    let number = this.#full.length
    let page = this.tail
    let keep = page.find(offset)
    while (true) {
      // A batch that contains the offset is removed too.
      if (keep < page.count) {
        end = Math.min(end, page.bases[keep] as Offset)
        gone.unshift(page.slice(keep, page.count))
      }
      const before = this.#full[number - 1]
      if (keep > 0 || before === undefined || before.endOffset <= startOffset) break
      obsolete.push({ firstOffset: page.firstOffset })
      page = this.inMemory(--number) ?? load(before.firstOffset)
      keep = page.find(offset)
    }
    // Modify the index only after all pages are loaded, so that a failed read leaves it unchanged.
    for (const { firstOffset } of this.#full.slice(number)) this.#unsaved?.delete(firstOffset)
    if (number < this.#full.length) this.#full = this.#full.slice(0, number)
    this.#obsolete = [...this.#obsolete, ...obsolete]
    // Use a copy, because a checkpoint may be saving the page.
    this.tail = page.slice(0, keep)
    this.tail.endOffset = Math.max(end, page.firstOffset)
    this.#isTailSaved = false
    return gone
  }

  /**
   * Replaces the batches within the bounds of `staged`, which may have any number of entries, and returns the removed
   * batches as pages, in order. Returns undefined and changes nothing if a bound is inside a batch, unless that batch
   * contains `startOffset`. A small preceding page is merged, but only if it ends above `startOffset`, because pages
   * below the log start are about to be deleted.
   */
  replace(staged: IndexPage, startOffset: Offset, load: LoadPage): readonly IndexPage[] | undefined {
    const { firstOffset: from, endOffset: to } = staged
    let first = this.pageOf(from)
    const last = this.pageOf(to - 1)
    const before = this.#full[first - 1]
    if (before !== undefined && before.count < pageEntries / 2 && before.endOffset > startOffset) first--
    const oldEnd = this.summaryOf(last).endOffset
    const pages = new PageBuilder(this.summaryOf(first).firstOffset)
    const [removed, after]: [IndexPage[], IndexPage[]] = [[], []]
    // Load all pages before any change, so that a failure leaves the index as it was.
    const old = Array.from(
      { length: last - first + 1 },
      (_, i) => this.inMemory(first + i) ?? load(this.summaryOf(first + i).firstOffset),
    )
    if (old.some((page) => page.isInsideBatch(to) || (from > startOffset && page.isInsideBatch(from)))) return undefined
    for (const page of old) {
      const { firstOffset } = page
      const [replaced, rest] = [new IndexPage(firstOffset), new IndexPage(firstOffset)]
      for (let i = 0; i < page.count; i++) {
        const [base, end] = [page.bases[i] as Offset, page.ends[i] as Offset]
        if (end <= from) pages.add(page, i)
        else if (base >= to) rest.copy(page, i)
        else replaced.copy(page, i)
      }
      if (replaced.count > 0) removed.push(replaced)
      if (rest.count > 0) after.push(rest)
      this.#unsaved?.delete(firstOffset)
      this.#obsolete = [...this.#obsolete, { firstOffset }]
    }
    for (const page of [staged, ...after]) for (let i = 0; i < page.count; i++) pages.add(page, i)
    this.#putPages(first, last, pages.endingAt(oldEnd))
    return removed
  }

  #putPages(first: number, last: number, pages: readonly IndexPage[]): void {
    const isTail = last === this.#full.length
    const full = isTail ? pages.slice(0, -1) : pages
    if (isTail) {
      this.tail = pages.at(-1) as IndexPage
      this.#isTailSaved = false
    }
    for (const page of full) (this.#unsaved ??= new Map<Offset, IndexPage>()).set(page.firstOffset, page)
    this.#full = [...this.#full.slice(0, first), ...full.map(summary), ...this.#full.slice(last + 1)]
  }

  /** Returns the largest timestamp of the batches in [from, to), or -1 if there are none. */
  maxTimestampBetween(from: Offset, to: Offset, load: LoadPage): Timestamp {
    let max = -1
    for (let number = this.pageOf(from); number < this.pageCount; number++) {
      const pageSummary = this.summaryOf(number)
      if (pageSummary.firstOffset >= to) break
      if (pageSummary.maxTimestamp <= max) continue
      if (pageSummary.firstOffset >= from && pageSummary.endOffset <= to) max = pageSummary.maxTimestamp
      else max = Math.max(max, (this.inMemory(number) ?? load(pageSummary.firstOffset)).maxTimestampBetween(from, to))
    }
    return max
  }

  /**
   * Removes batches that end at or below `offset` from the page that contains it, and returns them, if there are any.
   */
  trimBelow(offset: Offset, load: LoadPage): IndexPage | undefined {
    const number = this.pageOf(offset)
    const pageSummary = this.summaryOf(number)
    if (pageSummary.firstOffset >= offset || pageSummary.count === 0) return undefined
    const page = this.inMemory(number) ?? load(pageSummary.firstOffset)
    const keep = page.find(offset)
    if (keep === 0) return undefined
    const rest = page.slice(keep, page.count)
    rest.endOffset = pageSummary.endOffset
    this.#unsaved?.delete(pageSummary.firstOffset)
    this.#putPages(number, number, [rest])
    return page.slice(0, keep)
  }

  /** Returns an empty index at `offset` to replace this index. Saving the new index deletes the old pages. */
  emptyAt(offset: Offset): OffsetIndex {
    const next = new OffsetIndex(offset)
    next.#obsolete = [...this.#obsolete, ...this.#full, this.tail].map(({ firstOffset }) => ({ firstOffset }))
    return next
  }

  /** Returns the first page if it can be deleted, which requires that it is full and ends at or below `offset`. */
  firstPageBelow(offset: Offset): PageSummary | undefined {
    const first = this.#full[0]
    return first !== undefined && first.endOffset <= offset ? first : undefined
  }

  /** Removes the first page, after its batches were deleted. */
  dropFirstPage(): void {
    const first = this.#full.shift()
    assert(first !== undefined, 'only a full index page can be dropped')
    this.#unsaved?.delete(first.firstOffset)
  }

  /**
   * Returns all unsaved changes. The caller calls `saved` after writing them. Changes made in the meantime remain
   * unsaved.
   */
  unsaved(): UnsavedPages {
    const pages = [...(this.#unsaved?.values() ?? [])]
    if (!this.#isTailSaved) pages.push(this.tail)
    const taken = new Set(this.#obsolete)
    const kept = new Set(pages.map((page) => page.firstOffset))
    const obsolete = this.#obsolete
      .map((obsoletePage) => obsoletePage.firstOffset)
      .filter((offset) => !kept.has(offset))
    const [tail, count, end] = [this.tail, this.tail.count, this.tail.endOffset]
    const isTailUnchanged = (): boolean => tail.count === count && tail.endOffset === end
    return {
      pages: pages.map((page) => ({ firstOffset: page.firstOffset, packed: page.pack() })),
      obsolete,
      saved: () => {
        for (const page of pages)
          if (page !== tail && this.#unsaved?.get(page.firstOffset) === page) this.#unsaved?.delete(page.firstOffset)
        if (this.tail === tail && isTailUnchanged()) this.#isTailSaved = true
        // The tail page was closed after the save began, but no entry was added to it, so its saved version is
        // complete.
        if (this.tail !== tail && isTailUnchanged() && this.#unsaved?.get(tail.firstOffset) === tail)
          this.#unsaved?.delete(tail.firstOffset)
        this.#obsolete = this.#obsolete.filter((obsoletePage) => !taken.has(obsoletePage))
      },
    }
  }
}

/** Distributes entries over consecutive pages. */
class PageBuilder {
  readonly #pages: IndexPage[] = []
  #last: IndexPage

  constructor(firstOffset: Offset) {
    this.#last = new IndexPage(firstOffset)
    this.#pages.push(this.#last)
  }

  add(from: IndexPage, i: number): void {
    if (this.#last.count >= pageEntries) this.#pages.push((this.#last = new IndexPage(this.#last.endOffset)))
    this.#last.copy(from, i)
  }

  endingAt(endOffset: Offset): readonly IndexPage[] {
    this.#last.endOffset = endOffset
    return this.#pages
  }
}
