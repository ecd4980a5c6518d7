/**
 * Carries out one `CopyPlan`. Batches are copied without verification, so a corrupt batch stays corrupt, and is
 * reported when it is read. Appends, deletions and compaction continue during the copy.
 */
import { releaseAll } from '../../lib/common/buffer-pool.ts'
import type { Offset } from '../../lib/common/ids.ts'
import { ignorable } from '../deferred.ts'
import { type Address, addressOf, type IndexPage } from '../index/index-page.ts'
import type { PageSource } from '../index/offset-index.ts'
import type { BatchLocation } from '../journal/reading.ts'
import type { StoredBatches } from '../log/batch-reader.ts'
import type { SegmentFile } from '../segment-files/segment-file.ts'
import type { CopyPlan } from './copy-plan.ts'
import type { SegmentFolder } from '../segment-files/segment-folder.ts'

/** The maximum number of batches in one read, which bounds the time for which its setup blocks the event loop. */
export const batchesPerRead = 8192

type Batches = readonly (Buffer | undefined)[]

/** An operation that copies a range of batches to the end of a segment file. */
export class FileCopy {
  readonly plan: CopyPlan
  readonly file: SegmentFile
  /** The length of the file before the copy. */
  readonly startBytes: number
  readonly #folder: SegmentFolder
  readonly #batches: StoredBatches
  readonly #readBytes: number
  #copiedBatches = 0
  #copiedBytes = 0
  /** The batches that the journal has lost. Zeros take their place, and they are recorded as lost. */
  readonly #missing = new Set<BatchLocation>()
  /** The next batches to write, or undefined after the last write. */
  reading: Promise<Batches> | undefined

  /** Starts the first read. */
  constructor(plan: CopyPlan, folder: SegmentFolder, batches: StoredBatches, readBytes: number) {
    this.plan = plan
    const target = plan.target?.writer === 'drain' ? plan.target : undefined
    this.file = target ?? folder.newFile(plan.state, (plan.locations[0] as BatchLocation).base, 'drain')
    this.startBytes = this.file.bytes
    this.#folder = folder
    this.#batches = batches
    this.#readBytes = readBytes
    this.#readNext()
  }

  /** Whether a truncation, a reset or the deletion of the file has made the copy useless. */
  get isVoid(): boolean {
    return this.plan.generation !== this.plan.log.generation || this.file.bytes !== this.startBytes
  }

  #readNext(): void {
    const { locations } = this.plan
    const start = this.#copiedBatches
    let end = start
    for (let bytes = 0; end < Math.min(locations.length, start + batchesPerRead) && bytes < this.#readBytes; end++)
      bytes += (locations[end] as BatchLocation).size
    this.reading = end === start ? undefined : ignorable(this.#batches.read(locations.slice(start, end)))
  }

  /**
   * Whether the result of `reading` lacks batches of a segment file. They are recorded as missing, and the copy must be
   * abandoned, so that the file is still in the catalogue if it returns.
   */
  findsMissingFile(batches: Batches): boolean {
    const { state, locations, ends } = this.plan
    let isMissing = false
    for (const [read, batch] of batches.entries()) {
      const i = this.#copiedBatches + read
      const { file, base } = locations[i] as BatchLocation
      if (batch !== undefined || file === undefined) continue
      // A file that lacks a batch also lacks all its later batches.
      state.miss(base, Math.max(ends[i] as Offset, state.files.at(base)?.to ?? 0))
      isMissing = true
    }
    return isMissing
  }

  /** Writes the result of `reading`, and starts the next read. Returns the number of bytes written. */
  async write(batches: Batches): Promise<number> {
    const before = this.#copiedBytes
    const parts = batches.map((batch) => {
      const location = this.plan.locations[this.#copiedBatches++] as BatchLocation
      this.#copiedBytes += location.size
      if (batch?.length === location.size) return batch
      this.#missing.add(location)
      return Buffer.alloc(location.size)
    })
    await this.#folder.write(this.file, joinAdjacent(parts), this.startBytes + before, false)
    releaseAll(batches)
    this.#readNext()
    return this.#copiedBytes - before
  }

  /**
   * Makes the index and the catalogue refer to the flushed copy. A batch that was deleted or replaced in the meantime
   * keeps its new state, and its outdated copy makes the file stale.
   */
  apply(): void {
    const { state, locations, ends, replaced, bytes } = this.plan
    const [from, to] = [(locations[0] as BatchLocation).base, ends.at(-1) as Offset]
    let [next, fileOffset, moved] = [0, this.startBytes, 0]
    const addressIn = (page: IndexPage, address: Address, i: number): Address => {
      const [base, end] = [page.bases[i] as Offset, page.ends[i] as Offset]
      while ((locations[next]?.base ?? Infinity) < base) fileOffset += (locations[next++] as BatchLocation).size
      const location = locations[next]
      if (location?.base !== base || location.position !== address || end <= state.startOffset) return address
      if (this.#missing.has(location)) state.lose(base, end)
      moved++
      return addressOf(fileOffset)
    }
    state.index.rewrite(from, to, this.#source(), (page) =>
      page.withAddresses(page.positions.map((address, i) => addressIn(page, address, i))),
    )
    state.files.remove(replaced)
    state.files.extend(this.file, to, bytes, locations.length)
    if (to <= state.startOffset) state.files.remove([this.file])
    else if (moved < locations.length) state.files.markStale(from, to)
  }

  #source(): PageSource {
    const { state, pages, indexVersion } = this.plan
    const { source } = state
    if (state.index.version !== indexVersion) return source
    return { ...source, page: (summary) => pages.get(summary.firstOffset) ?? source.page(summary) }
  }

  /** Releases the batches that were read but not written. */
  async stopReading(): Promise<void> {
    const { reading } = this
    this.reading = undefined
    await reading?.then(releaseAll, () => undefined)
  }

  /** Removes what was written. The file gets no more appends, because a failed write can corrupt its last page. */
  async abandon(): Promise<void> {
    this.file.writer = undefined
    await this.#folder.removeExcess({ ...this.file, bytes: this.startBytes }, 'neverSent')
    // Sync the file even though the copy is abandoned, because a file with unsynced writes is never closed.
    if (this.startBytes > 0) await this.#folder.open(this.file).sync()
  }
}

/** Combines the buffers that are adjacent in memory, as the batches of one read are. */
function joinAdjacent(parts: readonly Buffer[]): readonly Buffer[] {
  const ranges: { readonly memory: ArrayBufferLike; readonly start: number; end: number }[] = []
  for (const { buffer, byteOffset, length } of parts) {
    const last = ranges.at(-1)
    if (last?.memory === buffer && last.end === byteOffset) last.end += length
    else ranges.push({ memory: buffer, start: byteOffset, end: byteOffset + length })
  }
  return ranges.map(({ memory, start, end }) => Buffer.from(memory, start, end - start))
}
