/**
 * The upper two levels of a log's offset index. Consecutive pages form a group, and only the summary of each group
 * stays in memory. The group's directory, which has the summaries of its pages, is loaded on demand.
 */
import type { Offset } from '../../lib/common/ids.ts'
import { firstIndex } from './search.ts'
import { summarize, type Summary } from './summary.ts'
import { UnsavedRecords } from './unsaved-records.ts'

/** The summaries of the pages of one group, in order. */
export type Directory = readonly Summary[]

/** Loads saved directories. */
export interface DirectorySource {
  /** The maximum number of pages in a group. */
  readonly groupPages: number
  directory(group: Summary): Directory
}

const noGroups: readonly Summary[] = []

/** The summaries of all closed pages of a log. */
export class PageGroups {
  /** The summaries of the groups, in order. */
  groups = noGroups
  /** The directories that are not saved yet, by first offset. */
  readonly unsaved = new UnsavedRecords<Directory>()
  /** Incremented when saved directories become outdated. */
  version = 0

  /** Adds a page at the end. It starts a new group instead of loading the last one, because appends must not block. */
  push(page: Summary, groupPages: number): void {
    const last = this.groups.at(-1)
    const directory = last && this.unsaved.get(last.firstOffset)
    if (last === undefined || directory === undefined || directory.length >= groupPages) {
      this.groups = this.groups.concat(page)
      return this.unsaved.set(page.firstOffset, [page])
    }
    ;(this.groups as Summary[])[this.groups.length - 1] = summarize([last, page])
    this.unsaved.set(last.firstOffset, directory.concat(page))
  }

  /** Returns the first group that ends above `offset` and matches. */
  groupAfter(offset: Offset, matches?: (group: Summary) => boolean): Summary | undefined {
    return firstAfter(this.groups, offset, matches)
  }

  /** Returns the first page that ends above `offset`. */
  pageAfter(offset: Offset, source: DirectorySource): Summary | undefined {
    const group = this.groupAfter(offset)
    return group && firstAfter(this.directoryOf(group, source), offset)
  }

  /** Returns the last page that starts below `offset`. */
  pageBefore(offset: Offset, source: DirectorySource): Summary | undefined {
    const group = lastBefore(this.groups, offset)
    return group && lastBefore(this.directoryOf(group, source), offset)
  }

  directoryOf(group: Summary, source: DirectorySource): Directory {
    return this.unsaved.get(group.firstOffset) ?? source.directory(group)
  }

  /** Returns the summaries that overlap [from, to): a whole group if it is within the range, or else its pages. */
  covering(from: Offset, to: Offset, source: DirectorySource): Summary[] {
    return overlapping(this.groups, from, to).flatMap((group) =>
      group.firstOffset >= from && group.endOffset <= to
        ? group
        : overlapping(this.directoryOf(group, source), from, to),
    )
  }

  /** Returns the pages that overlap [from, to). */
  pagesBetween(from: Offset, to: Offset, source: DirectorySource): Summary[] {
    return overlapping(this.groups, from, to).flatMap((group) => overlapping(this.directoryOf(group, source), from, to))
  }

  /** Replaces the pages that overlap [from, to) with `pages`, and returns the old pages. A failure changes nothing. */
  splice(from: Offset, to: Offset, pages: Directory, source: DirectorySource): Directory {
    const first = firstIndex(this.groups, ({ endOffset }) => endOffset > from)
    const groups = overlapping(this.groups, from, to)
    const old = groups.flatMap((group) => this.directoryOf(group, source))
    const before = old.filter(({ endOffset }) => endOffset <= from)
    const after = old.filter(({ firstOffset }) => firstOffset >= to)
    this.#regroup(first, groups, [...before, ...pages, ...after], source)
    return overlapping(old, from, to)
  }

  /** Merges the unsaved group at `offset` into the previous group, if their pages fit into one. */
  mergeAt(offset: Offset, source: DirectorySource): void {
    const number = firstIndex(this.groups, ({ firstOffset }) => firstOffset >= offset)
    const [previous, directory] = [this.groups[number - 1], this.unsaved.get(offset)]
    if (previous === undefined || directory === undefined) return
    const pages = [...this.directoryOf(previous, source), ...directory]
    if (pages.length > source.groupPages) return
    this.#regroup(number - 1, this.groups.slice(number - 1, number + 1), pages, source)
  }

  #regroup(first: number, old: readonly Summary[], pages: Directory, { groupPages }: DirectorySource): void {
    for (const { firstOffset } of old) this.unsaved.set(firstOffset, undefined)
    const groups: Summary[] = []
    for (let start = 0; start < pages.length; start += groupPages) {
      const directory = pages.slice(start, start + groupPages)
      const group = summarize(directory)
      groups.push(group)
      this.unsaved.set(group.firstOffset, directory)
    }
    this.groups = this.groups.slice(0, first).concat(groups, this.groups.slice(first + old.length))
    this.version++
  }
}

/** Returns the first summary that ends above `offset` and matches. */
export function firstAfter(
  summaries: readonly Summary[],
  offset: Offset,
  matches?: (summary: Summary) => boolean,
): Summary | undefined {
  let i = firstIndex(summaries, ({ endOffset }) => endOffset > offset)
  while (i < summaries.length && matches?.(summaries[i] as Summary) === false) i++
  return summaries[i]
}

function lastBefore(summaries: readonly Summary[], offset: Offset): Summary | undefined {
  return summaries[firstIndex(summaries, ({ firstOffset }) => firstOffset >= offset) - 1]
}

function overlapping(summaries: readonly Summary[], from: Offset, to: Offset): Summary[] {
  return summaries.slice(
    firstIndex(summaries, ({ endOffset }) => endOffset > from),
    firstIndex(summaries, ({ firstOffset }) => firstOffset >= to),
  )
}
