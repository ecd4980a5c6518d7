/** Describes the batches of a read as runs of index entries, and verifies them, without an object for each batch. */
import { fileRangeOf, release, releaseAll, retain, viewOf } from '../../lib/common/buffer-pool.ts'
import type { LeaderEpoch, Offset } from '../../lib/common/ids.ts'
import { batchSizeBytes } from '../../lib/common/record-batch.ts'
import type { Address, IndexPage } from '../index/index-page.ts'
import { checkBatchAt } from '../journal/batch-check.ts'
import { firstPosition } from '../journal/entry.ts'
import type { BatchLocation } from '../journal/reading.ts'
import type { LogSlice } from '../types.ts'
import type { LogState } from './log-state.ts'

/** In the journal, copying a batch below this size costs less than describing it to the operating system. */
const smallBatchBytes = 1024
/** Batches that are further apart are few, and reading everything between them would cost too much. */
const maxGapBytes = 32 << 10

/** The entries [from, to) of an index page. */
export interface EntrySpan {
  readonly page: IndexPage
  readonly from: number
  to: number
}

/** Consecutive batches that are read together. */
export interface BatchRun {
  /** Batches that are adjacent in a segment file, small batches in the order of the journal, or any others. */
  readonly kind: 'adjacent' | 'small' | 'listed'
  /** The location of each batch if the kind is `listed`, and otherwise only of the first batch. */
  readonly locations: BatchLocation[]
  readonly spans: EntrySpan[]
  bytes: number
}

/** The bytes of a run in order. A buffer that is undefined or too short means that a batch is missing. */
export type RunBytes = readonly (Buffer | undefined)[]

/** The intact batches of a read, and the batch that follows them if it is corrupt or missing. */
export interface VerifiedRuns {
  readonly slice: LogSlice
  readonly corruption: { readonly from: Offset; readonly to: Offset; readonly fault: string } | undefined
}

/** Collects the runs of one read. */
export class BatchRuns {
  readonly runs: BatchRun[] = []
  readonly #state: Pick<LogState, 'locationOf' | 'files'>
  #run: BatchRun | undefined
  #span: EntrySpan | undefined
  #lastPosition: Address = 0
  #lastSize = 0
  /** The offset at which the next segment file starts. */
  #fileEnd: Offset = 0

  constructor(state: Pick<LogState, 'locationOf' | 'files'>) {
    this.#state = state
  }

  /** Adds the next batch. */
  add(page: IndexPage, i: number): void {
    const position = page.positions[i] as Address
    const size = page.sizes[i] as number
    const isNear = this.#run === undefined || position - this.#lastPosition <= maxGapBytes
    const isSmall = size < smallBatchBytes && position >= firstPosition && isNear
    const kind = position < 0 ? 'adjacent' : isSmall ? 'small' : 'listed'
    let run = this.#run
    if (run?.kind !== kind || !this.#continues(run, page, i)) {
      this.runs.push((this.#run = run = { kind, locations: [], spans: [], bytes: 0 }))
      this.#span = undefined
    }
    if (kind === 'listed' || run.bytes === 0) run.locations.push(this.#state.locationOf(page, i))
    if (this.#span?.page === page) this.#span.to++
    else {
      run.spans.push((this.#span = { page, from: i, to: i + 1 }))
      this.#fileEnd = this.#state.files.after(page.bases[i] as Offset)?.from ?? Infinity
    }
    run.bytes += size
    this.#lastPosition = position
    this.#lastSize = size
  }

  #continues({ kind, locations }: BatchRun, page: IndexPage, i: number): boolean {
    const position = page.positions[i] as Address
    if (kind !== 'adjacent') return kind === 'listed' || position > this.#lastPosition
    // Addresses in a segment file are negative (see `addressOf`), so the following batch has a lower address.
    if (position !== this.#lastPosition - this.#lastSize) return false
    const base = page.bases[i] as Offset
    // The drain may replace a file while the next page is being loaded.
    return this.#span?.page === page ? base < this.#fileEnd : this.#state.files.at(base) === locations[0]?.file
  }
}

/** Returns the number of offsets in the batches of a run, including offsets whose records were compacted away. */
export function offsetCountOf({ spans }: BatchRun): number {
  let count = 0
  for (const { page, from, to } of spans)
    for (let i = from; i < to; i++) count += (page.ends[i] as Offset) - (page.bases[i] as Offset)
  return count
}

/**
 * Verifies the runs of a read that starts at `from`. Each buffer of the result may hold several batches. The buffers
 * after a corrupt batch are released. Unread buffers are not verified.
 */
export function verifyRuns(from: Offset, runs: readonly BatchRun[], stored: readonly RunBytes[]): VerifiedRuns {
  const slice = { batches: [] as Buffer[], sizeBytes: 0, nextOffset: from }
  for (const [index, { kind, spans }] of runs.entries()) {
    const buffers = stored[index] as RunBytes
    const [whole] = buffers
    if (whole !== undefined && fileRangeOf(whole) !== undefined) {
      const { page, to } = spans.at(-1) as EntrySpan
      slice.batches.push(whole)
      slice.sizeBytes += whole.length
      slice.nextOffset = page.ends[to - 1] as Offset
      continue
    }
    let current = 0
    let start = 0
    for (const { page, from: first, to } of spans) {
      for (let i = first; i < to; i++) {
        const bytes = buffers[current]
        const size = page.sizes[i] as number
        const fault =
          kind === 'listed' && bytes !== undefined && bytes.length !== size
            ? `the batch has ${bytes.length} bytes instead of ${size}`
            : bytes === undefined || start + size > bytes.length
              ? 'the batch is missing'
              : checkBatchAt(bytes, start, size, page.bases[i] as Offset, page.epochs[i] as LeaderEpoch)
        if (fault !== undefined) {
          if (start > 0) slice.batches.push(viewOf(bytes as Buffer, 0, start))
          releaseAll([...buffers.slice(start > 0 ? current + 1 : current), ...stored.slice(index + 1).flat()])
          return { slice, corruption: { from: page.bases[i] as Offset, to: page.ends[i] as Offset, fault } }
        }
        slice.sizeBytes += size
        slice.nextOffset = page.ends[i] as Offset
        start += size
        if (start < (bytes as Buffer).length) continue
        slice.batches.push(bytes as Buffer)
        current++
        start = 0
      }
    }
  }
  return { slice, corruption: undefined }
}

/** Gives each batch of verified ranges its own buffer, with its own reference to the pool. */
export function splitRanges(slice: LogSlice): LogSlice {
  const batches: Buffer[] = []
  for (const range of slice.batches) {
    for (let start = 0; start < range.length;) {
      const size = batchSizeBytes(range, start)
      retain(range)
      batches.push(size === range.length ? range : viewOf(range, start, start + size))
      start += size
    }
    release(range)
  }
  return { ...slice, batches }
}
