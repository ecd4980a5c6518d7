/** Tracks how many bytes of each journal file of format 3 are still in use, and by which logs. */
import type { LogNumber } from '../../leveldb/keys.ts'
import { type Entry, entryBytes, entryKind, headerBytes, type Position } from '../../journal/entry.ts'
import type { JournalFile } from '../../journal/journal-file.ts'
import type { Journal } from '../../journal/journal.ts'
import type { IndexPage } from '../../index/index-page.ts'

/** A journal file, or undefined for the database that holds the format 2 batches. */
export type CountedFile = JournalFile | undefined

const nothing: ReadonlyMap<LogNumber, number> = new Map()

/** The live bytes of a store, by file and log. */
export class LiveBytes {
  readonly #journal: Pick<Journal, 'fileOf'>
  readonly #files = new Map<CountedFile, Map<LogNumber, number>>()
  /** Batches that were removed from their logs since the last checkpoint. */
  #released: { readonly log: LogNumber; readonly page: IndexPage }[] = []

  constructor(journal: Pick<Journal, 'fileOf'>) {
    this.#journal = journal
  }

  /** Adds entries that were written to `file`. Staged batches are added by `addPage`. */
  wrote(file: JournalFile, entries: readonly Entry[]): void {
    for (const { kind, log, value } of entries)
      if (kind === entryKind.batch) this.#change(log, file, headerBytes + value.length)
  }

  /** Subtracts removed batches once the next checkpoint has made their removal durable. */
  release(log: LogNumber, pages: readonly IndexPage[]): void {
    for (const page of pages) this.#released.push({ log, page })
  }

  /** Forgets the released batches that were never written, because their positions will be reused. */
  rollBack(storedEnd: Position): void {
    this.#released = this.#released.map(({ log, page }) => ({ log, page: page.below(storedEnd) }))
  }

  /** Called before a checkpoint. Returns the function to call after it has succeeded. */
  beginCheckpoint(): () => void {
    const count = this.#released.length
    return () => {
      for (const { log, page } of this.#released.splice(0, count)) this.removePage(log, page)
    }
  }

  /** Whether any log still has batches in the file. */
  uses(file: JournalFile): boolean {
    return this.of(file).size > 0
  }

  /** Adds a batch of a log. */
  add(log: LogNumber, position: Position, batchBytes: number): void {
    this.#change(log, this.#journal.fileOf(position), entryBytes(batchBytes))
  }

  /** Adds the batches of an index page. */
  addPage(log: LogNumber, page: IndexPage): void {
    for (let i = 0; i < page.count; i++) this.add(log, page.positions[i] as Position, page.sizes[i] as number)
  }

  /** Subtracts the batches of an index page. Their removal must already be durable. */
  removePage(log: LogNumber, page: IndexPage): void {
    for (let i = 0; i < page.count; i++)
      this.#change(log, this.#journal.fileOf(page.positions[i] as Position), -entryBytes(page.sizes[i] as number))
  }

  /** Removes all batches of a deleted log. */
  removeLog(log: LogNumber): void {
    for (const logs of this.#files.values()) logs.delete(log)
  }

  /** Returns the live bytes of a file, keyed by log. */
  of(file: CountedFile): ReadonlyMap<LogNumber, number> {
    return this.#files.get(file) ?? nothing
  }

  /** Returns the total live bytes of a file. */
  sizeOf(file: CountedFile): number {
    let sum = 0
    for (const bytes of this.of(file).values()) sum += bytes
    return sum
  }

  /** Stops tracking a deleted file. */
  forget(file: CountedFile): void {
    this.#files.delete(file)
  }

  #change(log: LogNumber, file: CountedFile, bytes: number): void {
    let logs = this.#files.get(file)
    if (logs === undefined) this.#files.set(file, (logs = new Map<LogNumber, number>()))
    const left = (logs.get(log) ?? 0) + bytes
    if (left <= 0) logs.delete(log)
    else logs.set(log, left)
  }
}
