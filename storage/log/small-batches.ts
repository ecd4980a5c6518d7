/**
 * Collects small batches from the journal, where entry headers and the batches of other logs lie between them. The
 * runs that are requested in one turn of the event loop share one sweep over the journal.
 */
import { readInto } from '../disk/pooled-reads.ts'
import { release, takeBuffer, viewOf } from '../../lib/common/buffer-pool.ts'
import { headerBytes, type Position } from '../journal/entry.ts'
import type { Journal } from '../journal/journal.ts'
import type { BatchRun, EntrySpan } from './batch-runs.ts'
import { fileHeaderBytes, type JournalFile } from '../journal/journal-file.ts'
import { storageError } from '../leveldb/database.ts'
import { isCorruption } from '../types.ts'

/** The part of the journal that a sweep holds in memory. */
const windowBytes = 1 << 20
/** A loop copies fewer bytes than this faster than `Buffer.copy` does. */
const loopBytes = 128

type JournalReader = Pick<Journal, 'fileOf'>

/** The progress of one run. */
class RunCopy {
  readonly #spans: readonly EntrySpan[]
  readonly #target: Buffer
  #filled = 0
  #span = 0
  #entry: number
  /** The position of the next batch, or Infinity if the run is complete or that batch is missing. */
  position: Position

  constructor({ spans, bytes }: BatchRun) {
    const { page, from } = spans[0] as EntrySpan
    this.#spans = spans
    this.#target = takeBuffer(bytes)
    this.#entry = from
    this.position = page.positions[from] as Position
  }

  get copied(): Buffer {
    return viewOf(this.#target, 0, this.#filled)
  }

  /** Returns the end of the last remaining batch that starts below `limit`, or 0 if there is none. */
  endBelow(limit: Position): Position {
    let end = 0
    for (let span = this.#span; span < this.#spans.length && this.position < limit; span++) {
      const { page, from, to } = this.#spans[span] as EntrySpan
      for (let i = span === this.#span ? this.#entry : from; i < to; i++) {
        if ((page.positions[i] as Position) >= limit) return end
        end = (page.positions[i] as Position) + (page.sizes[i] as number)
      }
    }
    return end
  }

  /** Copies the batches that start below `limit` from a window that starts with the batch at `from`. */
  copy(window: Buffer, from: Position, limit: Position): void {
    const target = this.#target
    while (this.position < limit) {
      let span = this.#spans[this.#span]
      const size = span?.page.sizes[this.#entry] as number
      const start = (this.position - from) | 0
      if (start + size > window.length) return void (this.position = Infinity)
      const filled = this.#filled
      if (size < loopBytes) for (let i = 0; i < size; i++) target[filled + i] = window[start + i] as number
      else window.copy(target, filled, start, start + size)
      this.#filled += size
      if (++this.#entry === span?.to) {
        span = this.#spans[++this.#span]
        this.#entry = span?.from ?? 0
      }
      this.position = span === undefined ? Infinity : (span.page.positions[this.#entry] as Position)
    }
  }
}

/** Fills `target` from a position of a file, and returns the number of valid bytes. */
async function readAt(info: JournalFile, from: Position, target: Buffer): Promise<number> {
  try {
    const count = await info.file.read([target], fileHeaderBytes + from - info.first)
    return Math.max(0, Math.min(count, info.end - from))
  } catch (error) {
    throw storageError(error, `reading ${info.name}`)
  }
}

/** Reads the runs of the kind `small`. */
export class SmallBatches {
  readonly #journal: JournalReader
  #next: { readonly copies: RunCopy[]; readonly swept: Promise<void> } | undefined

  constructor(journal: JournalReader) {
    this.#journal = journal
  }

  /** Returns the batches in one buffer, which ends before the first missing batch. The caller must `release` it. */
  async read(run: BatchRun): Promise<Buffer> {
    const copy = new RunCopy(run)
    this.#next ??= { copies: [], swept: this.#sweepNext() }
    this.#next.copies.push(copy)
    try {
      await this.#next.swept
    } catch (error) {
      await this.#retryAlone(copy, error).catch((failure: unknown) => {
        release(copy.copied)
        throw failure
      })
    }
    return copy.copied
  }

  /** Continues with one batch at a time after a bad sector, which may belong to another log. */
  async #retryAlone(copy: RunCopy, error: unknown): Promise<void> {
    if (!isCorruption(error)) throw error
    if (copy.position < Infinity) await this.#sweep([copy], 0)
  }

  async #sweepNext(): Promise<void> {
    await new Promise((resolve) => setImmediate(resolve))
    const copies = this.#next?.copies ?? []
    this.#next = undefined
    await this.#sweep(copies, windowBytes)
  }

  async #sweep(unfinished: readonly RunCopy[], stepBytes: number): Promise<void> {
    let copies = unfinished
    while (copies.length > 0) {
      const from = copies.reduce((first, { position }) => Math.min(first, position), Infinity)
      const info = this.#journal.fileOf(from)
      const limit = Math.max(from + 1, Math.min(from + stepBytes, info?.end ?? 0))
      const bytes = copies.reduce((end, copy) => Math.max(end, copy.endBelow(limit)), 0) - from
      const window = await readInto(bytes, (memory) =>
        info === undefined ? 0 : readAt(info, from + headerBytes, memory),
      )
      for (const copy of copies) copy.copy(window, from, limit)
      release(window)
      copies = copies.filter(({ position }) => position < Infinity)
    }
  }
}
