/**
 * The catalogue of a log's segment files. Each file holds consecutive batches, and the batches between
 * two files are in the journal. The catalogue changes in memory first. A file is deleted or shortened only after a
 * checkpoint has saved the change.
 */
import type { Offset } from '../../lib/common/ids.ts'
import { fileOffsetOf, type IndexPage } from '../index/index-page.ts'
import { firstIndex } from '../index/search.ts'
import type { SegmentFile } from '../segment-files/segment-file.ts'

const noFiles: readonly SegmentFile[] = []

/** The segment files of one log. */
export class Catalogue {
  /** The files, ordered by offset. */
  list = noFiles
  #unsaved: Set<SegmentFile> | undefined

  /** Returns the last file that starts at or below `offset`. */
  at(offset: Offset): SegmentFile | undefined {
    return this.list[this.#indexAbove(offset) - 1]
  }

  /** Returns the first file that starts above `offset`. */
  after(offset: Offset): SegmentFile | undefined {
    return this.list[this.#indexAbove(offset)]
  }

  /** Records that `file` has received batches up to `end`. A file enters the catalogue with its first batches. */
  extend(file: SegmentFile, end: Offset, bytes: number, batches: number): void {
    if (file.bytes === 0) this.list = this.list.toSpliced(this.#indexAbove(file.from), 0, file)
    file.to = end
    file.bytes += bytes
    file.batches += batches
    this.changed(file)
  }

  remove(files: readonly SegmentFile[]): void {
    if (files.length === 0) return
    for (const file of files) this.cut(file, 0)
    this.list = this.list.filter(({ bytes }) => bytes > 0)
  }

  /** Sets the length of a file, and closes it for appends. The excess is removed after the next checkpoint. */
  cut(file: SegmentFile, bytes: number): void {
    file.bytes = bytes
    file.liveBytes = undefined
    file.hasExcess = true
    file.writer = undefined
    this.changed(file)
  }

  /** Applies a truncation of the log to [start, end), which has removed the batches in `removed`. */
  truncateTo(start: Offset, end: Offset, removed: readonly IndexPage[]): void {
    this.remove(this.list.filter(({ from }) => from >= end || start === end))
    const last = this.list.at(-1)
    if (last === undefined || last.to <= end) return
    const { to } = last
    last.to = end
    for (const { positions, bases } of removed) {
      const address = positions.find((position, i) => position < 0 && (bases[i] as Offset) < to)
      if (address !== undefined) return this.cut(last, fileOffsetOf(address))
    }
    this.changed(last)
  }

  /** Applies a new log start. */
  raiseStart(start: Offset): void {
    this.remove(this.list.slice(0, this.#indexAbove(start)).filter(({ to }) => to <= start))
    this.markStale(0, start)
  }

  /** Records that batches of the files that overlap [from, to) were deleted or compacted. */
  markStale(from: Offset, to: Offset): void {
    for (const file of this.list.slice(Math.max(0, this.#indexAbove(from) - 1), this.#indexAbove(to - 1))) {
      if (file.to <= from) continue
      file.liveBytes = undefined
      if (file.isStale) continue
      file.isStale = true
      file.writer = undefined
      this.changed(file)
    }
  }

  /** Includes a file in the next checkpoint. */
  changed(file: SegmentFile): void {
    ;(this.#unsaved ??= new Set()).add(file)
  }

  /** Returns the changed files and marks them as saved. If the checkpoint fails, pass them to `changed`. */
  takeUnsaved(): readonly SegmentFile[] {
    const files = [...(this.#unsaved ?? [])]
    this.#unsaved = undefined
    return files
  }

  #indexAbove(offset: Offset): number {
    return firstIndex(this.list, ({ from }) => from > offset)
  }
}
