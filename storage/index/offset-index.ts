/**
 * The offset index of a log, which locates every batch. Only the last page, the unsaved pages and one summary for each
 * group of pages are kept in memory. Every operation loads what it needs before its first change, so that a failed read
 * leaves the index as it was.
 */
import type { LeaderEpoch, Offset, Timestamp } from '../../lib/common/ids.ts'
import type { Position } from '../journal/entry.ts'
import { type Address, IndexPage } from './index-page.ts'
import { type DirectorySource, PageGroups } from './page-groups.ts'
import { summarize, type Summary } from './summary.ts'
import { UnsavedRecords } from './unsaved-records.ts'

/** The capacities of the index's pages and page groups. */
export interface IndexSizes {
  /** The number of batches in a full page. */
  readonly pageEntries: number
  /** The number of pages in a full group. */
  readonly groupPages: number
}

/** Loads the saved pages and directories of one log. It blocks the event loop unless they are cached. */
export interface PageSource extends DirectorySource {
  page(summary: Summary): IndexPage
}

/** Maps the offsets of one log to the addresses of its batches. */
export class OffsetIndex {
  readonly #sizes: IndexSizes
  /** All pages except the last one. They are immutable. */
  readonly closed = new PageGroups()
  /** The last page, which every checkpoint of the log saves. */
  tail: IndexPage
  /** The closed pages that are not saved yet, and the saved pages to delete, by first offset. */
  readonly unsaved = new UnsavedRecords<IndexPage>()
  /** Incremented when saved pages become outdated. */
  version = 0

  constructor(startOffset: Offset, sizes: IndexSizes) {
    this.#sizes = sizes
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
    return this.tail.ends.at(-1) ?? this.tail.firstOffset
  }

  /** Start of the first page. Batches below it are deleted. */
  get firstOffset(): Offset {
    return this.closed.groups[0]?.firstOffset ?? this.tail.firstOffset
  }

  /** The lowest journal position that the index refers to, or Infinity if all batches are in segment files. */
  get oldestPosition(): Position {
    let oldest = this.tail.oldestPosition
    for (const { oldestPosition } of this.closed.groups) oldest = Math.min(oldest, oldestPosition)
    return oldest
  }

  /** Adds a saved page during recovery, in order. */
  restore(page: IndexPage): void {
    if (this.tail.endOffset > this.tail.firstOffset) this.closed.push(summarize([this.tail]), this.#sizes.groupPages)
    this.tail = page
  }

  add(base: Offset, end: Offset, address: Address, size: number, epoch: LeaderEpoch, timestamp: Timestamp): void {
    if (this.tail.bases.length >= this.#sizes.pageEntries) {
      this.unsaved.set(this.tail.firstOffset, this.tail)
      this.restore(new IndexPage(this.tail.endOffset))
    }
    this.tail.add(base, end, address, size, epoch, timestamp)
  }

  /** Returns the first page that ends above `offset`, or the last page. */
  pageAt(offset: Offset, source: PageSource): IndexPage {
    return this.#load(this.closed.pageAfter(offset, source) ?? this.tail, source)
  }

  #load(summary: Summary, source: PageSource): IndexPage {
    return summary === this.tail ? this.tail : (this.unsaved.get(summary.firstOffset) ?? source.page(summary))
  }

  /** Returns the pages that overlap [from, to), including the last page if the range reaches it. */
  #pagesBetween(from: Offset, to: Offset, source: PageSource): IndexPage[] {
    const pages = this.closed.pagesBetween(from, to, source).map((summary) => this.#load(summary, source))
    return to > this.tail.firstOffset ? [...pages, this.tail] : pages
  }

  /** Returns the total size of the batches that end in (from, to]. */
  bytesBetween(from: Offset, to: Offset, source: PageSource): number {
    let sum = 0
    for (const summary of [...this.closed.covering(from, to, source), this.tail]) {
      const page = isWithin(summary, from, to) ? undefined : this.#load(summary, source)
      sum += page === undefined ? summary.bytes : page.bytesBelow(to) - page.bytesBelow(from)
    }
    return sum
  }

  /** Returns the largest timestamp of the batches in [from, to), or -1 if there are none. */
  maxTimestampBetween(from: Offset, to: Offset, source: PageSource): Timestamp {
    let max = -1
    for (const summary of [...this.closed.covering(from, to, source), this.tail]) {
      if (summary.maxTimestamp <= max) continue
      if (isWithin(summary, from, to)) max = summary.maxTimestamp
      else max = Math.max(max, this.#load(summary, source).maxTimestampBetween(from, to))
    }
    return max
  }

  /**
   * Removes all batches that end above `offset` and returns them as pages, in order. The index then ends at `offset`,
   * or at the start of the batch that contained it. Pages below `startOffset` are not read.
   */
  truncateTo(offset: Offset, startOffset: Offset, source: PageSource): readonly IndexPage[] {
    const removed: IndexPage[] = []
    let end = Math.min(offset, this.endOffset)
    let page = this.tail
    let keep = page.find(offset)
    while (true) {
      // A batch that contains the offset is removed too.
      if (keep < page.count) {
        end = Math.min(end, page.bases[keep] as Offset)
        removed.push(page.slice(keep, page.count))
      }
      const before = keep > 0 ? undefined : this.closed.pageBefore(page.firstOffset, source)
      if (before === undefined || before.endOffset <= startOffset) break
      page = this.#load(before, source)
      keep = page.find(offset)
    }
    const tail = page.slice(0, keep)
    tail.endOffset = Math.max(end, page.firstOffset)
    this.#putPages(page.firstOffset, Infinity, [tail], source)
    return removed.reverse()
  }

  /**
   * Replaces the batches within the bounds of `staged`, which may have any number of entries, and returns the removed
   * batches as pages, in order. Returns undefined and changes nothing if a bound is inside a batch, unless that batch
   * contains `startOffset`. A small preceding page is merged, but only if it ends above `startOffset`, because pages
   * below the log start are about to be deleted.
   */
  replace(staged: IndexPage, startOffset: Offset, source: PageSource): readonly IndexPage[] | undefined {
    const { firstOffset: from, endOffset: to } = staged
    const { pageEntries } = this.#sizes
    const old = this.#pagesBetween(from, to, source)
    if (old[0] === undefined) return undefined
    const before = this.closed.pageBefore(old[0].firstOffset, source)
    if (before !== undefined && before.count < pageEntries / 2 && before.endOffset > startOffset)
      old.unshift(this.#load(before, source))
    if (old.some((page) => page.isInsideBatch(to) || (from > startOffset && page.isInsideBatch(from)))) return undefined
    const below = old.map((page) => page.slice(0, page.find(from)))
    const removed = old.map((page) => page.slice(page.find(from), page.find(to)))
    const above = old.map((page) => page.slice(page.find(to), page.count))
    const [{ firstOffset }, { endOffset }] = [old[0], old.at(-1) as IndexPage]
    const pages = repaginate([...below, staged, ...above], firstOffset, endOffset, pageEntries)
    this.#putPages(firstOffset, to, pages, source)
    return removed.filter(({ count }) => count > 0)
  }

  /** Replaces each page that overlaps [from, to) with the result of `change`, which must have the same bounds. */
  rewrite(from: Offset, to: Offset, source: PageSource, change: (page: IndexPage) => IndexPage): void {
    this.#putPages(from, to, this.#pagesBetween(from, to, source).map(change), source)
  }

  /**
   * Removes batches that end at or below `offset` from the page that contains it, and returns them, if there are any.
   */
  trimBelow(offset: Offset, source: PageSource): IndexPage | undefined {
    const page = this.pageAt(offset, source)
    const keep = page.find(offset)
    if (keep === 0) return undefined
    const rest = page.slice(keep, page.count)
    rest.endOffset = page.endOffset
    this.#putPages(page.firstOffset, page.endOffset, [rest], source)
    return page.slice(0, keep)
  }

  /** Removes the closed pages that end at or below `offset`, without reading them. */
  dropPagesBelow(offset: Offset, source: PageSource): void {
    const { firstOffset } = this.closed.pageAfter(offset, source) ?? this.tail
    if (firstOffset > this.firstOffset) this.#putPages(0, firstOffset, [], source)
  }

  /** Removes all pages, and continues with an empty page at `offset`. */
  restartAt(offset: Offset, source: PageSource): void {
    this.#putPages(0, Infinity, [new IndexPage(offset)], source)
  }

  /** Replaces the pages that overlap [from, to). */
  #putPages(from: Offset, to: Offset, pages: readonly IndexPage[], source: PageSource): void {
    const includesTail = to > this.tail.firstOffset
    const closed = includesTail ? pages.slice(0, -1) : pages
    const summaries = closed.map((page) => summarize([page]))
    for (const old of this.closed.splice(from, to, summaries, source)) this.unsaved.set(old.firstOffset, undefined)
    if (includesTail) {
      this.unsaved.set(this.tail.firstOffset, undefined)
      this.tail = pages.at(-1) as IndexPage
    }
    for (const page of closed) this.unsaved.set(page.firstOffset, page)
    this.version++
  }
}

function isWithin({ firstOffset, endOffset }: Summary, from: Offset, to: Offset): boolean {
  return firstOffset >= from && endOffset <= to
}

/** Distributes the entries of `parts` over consecutive pages that cover [from, to). */
function repaginate(parts: readonly IndexPage[], from: Offset, to: Offset, pageEntries: number): readonly IndexPage[] {
  let last = new IndexPage(from)
  const pages = [last]
  for (const part of parts) {
    for (let i = 0; i < part.count; i++) {
      if (last.count >= pageEntries) pages.push((last = new IndexPage(last.endOffset)))
      last.copy(part, i)
    }
  }
  last.endOffset = to
  return pages
}
