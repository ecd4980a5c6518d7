/**
 * The catalogue of a log's segment files. Each file holds consecutive batches, and the batches between
 * two files are in the journal. The catalogue changes in memory first. A file is deleted or shortened only after a
 * checkpoint has saved the change.
 */
import type { Offset, Timestamp } from '../../lib/common/ids.ts'
import { fileOffsetOf, type IndexPage } from '../index/index-page.ts'
import { firstIndex } from '../index/search.ts'
import type { LogNumber } from '../leveldb/keys.ts'
import type { StoreLimits } from '../limits.ts'

/** The fields that determine the path of a segment file. */
export interface FileIdentity {
  readonly log: LogNumber
  /** Distinguishes the file from the file that it replaces. */
  readonly id: number
  /** The base offset of the first batch. */
  readonly from: Offset
}

/** A segment file. */
export interface SegmentFile extends FileIdentity {
  /** The end offset of the last batch (exclusive). */
  to: Offset
  /** The length of the file, or 0 if it is to be deleted. A saved length has been flushed. */
  bytes: number
  /** The number of batches, which may be too high after a truncation. */
  batches: number
  /** True if some batches of the file were deleted or compacted. See rewrite-policy.ts for when it is rewritten. */
  isStale: boolean
  /** The time at which the drain first found the file stale, or undefined if it has not yet. */
  staleSince: Timestamp | undefined
  /** The size of the log's batches in [from, to) if the file is stale, or undefined if the drain must compute it. */
  liveBytes: number | undefined
  /** True if the file may be longer than `bytes`, after a truncation or a failed write. */
  hasExcess: boolean
  /**
   * The component that may append to the file. A file of an earlier process has none, because an unreported writeback
   * error may have made its last page unwritable (see journal/failed-writes.ts).
   */
  writer: 'direct' | 'drain' | undefined
}

/** The stored form of a file: `from`, `to`, `bytes`, `batches`, `isStale` and `staleSince`, which 0.4.0 ignores. */
export type FileRecord = readonly [Offset, Offset, number, number, boolean, Timestamp?]

export function fileRecordOf({ from, to, bytes, batches, isStale, staleSince }: SegmentFile): FileRecord {
  return staleSince === undefined
    ? [from, to, bytes, batches, isStale]
    : [from, to, bytes, batches, isStale, staleSince]
}

export function restoreFile(log: LogNumber, id: number, record: FileRecord): SegmentFile {
  const [from, to, bytes, batches, isStale, staleSince] = record
  return { ...emptyFile({ log, id, from }, undefined), to, bytes, batches, isStale, staleSince }
}

/** Returns the entry for a file that has no batches yet. */
export function emptyFile({ log, id, from }: FileIdentity, writer: SegmentFile['writer']): SegmentFile {
  return {
    log,
    id,
    from,
    to: from,
    bytes: 0,
    batches: 0,
    isStale: false,
    staleSince: undefined,
    liveBytes: undefined,
    hasExcess: false,
    writer,
  }
}

/**
 * Whether a file can take one more batch. A file continues beyond its first segment only while it is small. Tiny
 * segments therefore share a file, and deleting a segment never requires copying much of the next one.
 */
export function hasRoom(
  { bytes, batches }: Pick<SegmentFile, 'bytes' | 'batches'>,
  isLaterSegment: boolean,
  { fileBytes, fileBatches, smallFileBytes }: StoreLimits,
): boolean {
  return bytes < fileBytes && batches < fileBatches && (!isLaterSegment || bytes < smallFileBytes)
}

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
