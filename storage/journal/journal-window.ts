/**
 * A range of the journal that is read from the disk at most once, in chunks, and then stays in memory. The drain
 * collects the batches of all logs from it, so its reads do not depend on the order in which the logs were written.
 */
import { joinReads } from '../disk/pooled-reads.ts'
import { release, retain, takeBuffer, viewOf } from '../../lib/common/buffer-pool.ts'
import { Semaphore } from '../../lib/io/concurrency.ts'
import { storageError } from '../leveldb/database.ts'
import { isCorruption } from '../types.ts'
import { firstPosition, headerBytes, type Position } from './entry.ts'
import { fileHeaderBytes, type JournalFile } from './journal-file.ts'
import type { Journal } from './journal.ts'
import type { BatchLocation } from './reading.ts'

/** The maximum number of reads in flight. More reads would delay other users of the thread pool. */
const concurrentReads = 2

interface Chunk {
  readonly from: Position
  readonly memory: Buffer
  /** The end of the bytes that were read, which is earlier than expected if the file is too short. */
  end: Position
  readonly loaded: Promise<void>
}

/** The bounds of a window, and the size of its reads. */
export interface WindowRange {
  readonly from: Position
  readonly to: Position
  readonly chunkBytes: number
}

/** The entries that start in a range of positions. */
export class JournalWindow {
  readonly #journal: Pick<Journal, 'fileOf' | 'read' | 'readSync'>
  readonly #range: WindowRange
  /** The chunks that were requested, by their first position. */
  readonly #chunks = new Map<Position, Chunk>()
  readonly #reads = new Semaphore(concurrentReads)

  constructor(journal: Pick<Journal, 'fileOf' | 'read' | 'readSync'>, range: WindowRange) {
    this.#journal = journal
    this.#range = { ...range, from: Math.max(range.from, firstPosition) }
  }

  /** Like `Journal.read`, which it calls for the batches outside the window. */
  async read(locations: readonly BatchLocation[]): Promise<readonly (Buffer | undefined)[]> {
    const { from, to } = this.#range
    const isInside = ({ position }: BatchLocation): boolean => position >= from && position < to
    const outside = locations.filter((location) => !isInside(location))
    const [inside = [], others = []] = await joinReads([
      this.#readInside(locations.filter(isInside)),
      outside.length === 0 ? Promise.resolve([]) : this.#journal.read(outside),
    ])
    let [nextInside, nextOther] = [0, 0]
    return locations.map((location) => (isInside(location) ? inside[nextInside++] : others[nextOther++]))
  }

  fileOf(position: Position): JournalFile | undefined {
    return this.#journal.fileOf(position)
  }

  readSync(location: BatchLocation): Buffer | undefined {
    return this.#journal.readSync(location)
  }

  /** Returns the memory of the window to the buffer pool. No batch may be read afterwards. */
  async close(): Promise<void> {
    await Promise.allSettled(Array.from(this.#chunks.values(), ({ loaded }) => loaded))
    for (const { memory } of this.#chunks.values()) release(memory)
    this.#chunks.clear()
  }

  /** Copies the batches into one buffer, so that they can be written with one call. */
  async #readInside(locations: readonly BatchLocation[]): Promise<readonly (Buffer | undefined)[]> {
    const sources = locations.map((location) => this.#chunksOf(location))
    const loads = new Set<Promise<void>>()
    for (const chunks of sources) for (const { loaded } of chunks) loads.add(loaded)
    try {
      await Promise.all(loads)
    } catch (error) {
      if (!isCorruption(error)) throw error
      // The bad sector of a chunk may belong to another log.
      return this.#journal.read(locations)
    }
    const memory = takeBuffer(locations.reduce((sum, { size }) => sum + size, 0))
    let end = 0
    const batches = locations.map(({ position, size }, i) => {
      const [batch, start] = [viewOf(memory, end, (end += size)), position + headerBytes]
      let filled = 0
      for (const chunk of sources[i] as Chunk[]) {
        if (start + filled < chunk.from || start + filled > chunk.end) break
        filled += chunk.memory.copy(batch, filled, start + filled - chunk.from, chunk.end - chunk.from)
      }
      if (filled < size) return undefined
      retain(memory)
      return batch
    })
    release(memory)
    return batches
  }

  /** Returns the chunks that contain a batch, and starts reading those that are new. */
  #chunksOf({ position, size }: BatchLocation): readonly Chunk[] {
    const info = this.#journal.fileOf(position)
    if (info === undefined) return []
    const { chunkBytes } = this.#range
    const chunks: Chunk[] = []
    const end = Math.min(position + headerBytes + size, info.end)
    for (let next = position + headerBytes; next < end;) {
      const aligned = next - (next % chunkBytes)
      const from = Math.max(aligned, info.first)
      chunks.push(this.#chunks.get(from) ?? this.#load(info, from, Math.min(aligned + chunkBytes, info.end)))
      next = aligned + chunkBytes
    }
    return chunks
  }

  #load(info: JournalFile, from: Position, to: Position): Chunk {
    const memory = takeBuffer(to - from)
    const loaded = this.#reads
      .run(() => info.file.read([memory], fileHeaderBytes + from - info.first))
      .then(
        (count) => void (chunk.end += count),
        (error: unknown) => Promise.reject(storageError(error, `reading ${info.name}`)),
      )
    const chunk: Chunk = { from, memory, end: from, loaded }
    this.#chunks.set(from, chunk)
    return chunk
  }
}
