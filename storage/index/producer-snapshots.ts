/**
 * Snapshots of a log's producer states. A startup loads the newest snapshot, and a truncation starts from an older one.
 *
 * A snapshot of a few producers simply lists them. Further producers are stored in immutable chunks, which successive
 * snapshots share, so a checkpoint encodes only the producers that have changed.
 */
import type { Offset, ProducerId } from '../../lib/common/ids.ts'
import type { Database, Operation } from '../leveldb/database.ts'
import { type LogNumber, table, tableKey } from '../leveldb/keys.ts'
import { decodeJson, decodeValue, encodeJson, encodeValue } from '../leveldb/value-codec.ts'
import type { ProducerState, ProducerStates } from '../state/producer-states.ts'
import { isCorruption, StorageError } from '../types.ts'
import { type ChunkReference, packProducers, ProducerChunks, unpackProducers } from './producer-chunks.ts'
import { UnsavedRecords } from './unsaved-records.ts'

/** The number of snapshots that are kept per log. */
const keptSnapshots = 10
/** The number of chunks that are encoded in one turn of the event loop. */
const chunksPerSlice = 8

interface Snapshot {
  readonly chunks: readonly ChunkReference[]
  readonly producers: readonly ProducerState[]
}

/** A snapshot without chunks is stored as a plain list, which is the only form in format 3. */
type StoredSnapshot = Snapshot | readonly ProducerState[]

/** The writes that save the snapshots. The caller calls `saved` after they have succeeded. */
export interface SnapshotWrites {
  readonly operations: readonly Operation[]
  readonly saved: () => void
}

/** Key of the producer states that were saved at `offset`. */
export function producersKey(log: LogNumber, offset: Offset): Buffer {
  return tableKey(table.producers, log, offset)
}

/** The producer snapshots of one log. */
export class ProducerSnapshots {
  readonly #log: LogNumber
  /** The offsets of the snapshots, ascending. */
  offsets: readonly Offset[]
  /** The number of chunks that were ever created, which is also the id of the next chunk. */
  nextChunk: number
  /** The chunks of the current state, or undefined if the log has too few producers. */
  #current: ProducerChunks | undefined
  /** The ids of the chunks of each snapshot that has any. */
  #chunksAt: Map<Offset, readonly number[]> | undefined
  /**
   * The ids of the chunks that may be unused: new chunks, and the chunks of dropped snapshots. Taking the next snapshot
   * deletes each of them that no snapshot refers to.
   */
  #released: (readonly number[])[] = []
  readonly #unsaved = new UnsavedRecords<Buffer>()
  readonly #unsavedChunks = new UnsavedRecords<Buffer>()

  constructor(log: LogNumber, offsets: readonly Offset[] = [], nextChunk = 0) {
    this.#log = log
    this.offsets = offsets
    this.nextChunk = nextChunk
  }

  /** Finds out at startup which chunks are in use. */
  readChunkLists(database: Database): void {
    for (const offset of this.nextChunk === 0 ? [] : this.offsets) {
      try {
        this.#noteChunks(offset, this.#read(database, offset))
      } catch (error) {
        // A corrupt snapshot cannot be restored, so it does not need its chunks.
        if (!isCorruption(error)) throw error
      }
    }
  }

  /** Replaces the content of `producers` with a snapshot. It blocks the event loop. @throws {StorageError} corrupt */
  restore(database: Database, offset: Offset, producers: ProducerStates): void {
    const snapshot = this.#read(database, offset)
    const chunks = new ProducerChunks()
    const states = snapshot.chunks.flatMap((chunk) => chunks.adopt(chunk, this.#readChunk(database, chunk[0])))
    producers.clear()
    for (const state of [...states, ...snapshot.producers]) producers.restore(state.producerId, state)
    this.#continueFrom(snapshot, chunks, producers)
  }

  /**
   * Encodes most of the changed producers for the next snapshot, and yields after each slice. The producers may change
   * between two slices.
   */
  *packAhead(producers: ProducerStates, chunkSize: number): Generator<void> {
    const sliceSize = chunkSize * chunksPerSlice
    const ids = producers.changed ? [...producers.changed] : Array.from(producers.all(), ({ producerId }) => producerId)
    if (ids.length < sliceSize) return
    const chunks = (this.#current = (producers.changed && this.#current) ?? new ProducerChunks())
    const changed = (producers.changed ??= new Set(ids))
    // Stop if a log truncation has reset `producers.changed` between two slices.
    for (let end = sliceSize; end <= ids.length && producers.changed === changed; end += sliceSize) {
      const released = chunks.release(new Set(ids.slice(end - sliceSize, end)))
      for (const id of released) changed.delete(id)
      const states = released.flatMap((id) => producers.get(id) ?? [])
      for (const { producerId } of this.#pack(chunks, states, chunkSize)) changed.add(producerId)
      yield
    }
  }

  /** Adds full chunks to `chunks`, and returns the remaining states. */
  #pack(chunks: ProducerChunks, states: readonly ProducerState[], chunkSize: number): readonly ProducerState[] {
    let start = 0
    for (; start + chunkSize <= states.length; start += chunkSize) {
      const [id, members] = [this.nextChunk++, states.slice(start, start + chunkSize)]
      chunks.adopt([id], members)
      this.#unsavedChunks.set(id, encodeValue(this.#chunkKey(id), packProducers(members)))
      this.#released.push([id])
    }
    return states.slice(start)
  }

  /** Adds a snapshot at the log end. With a `chunkSize` of Infinity, it has no chunks. */
  take(producers: ProducerStates, startOffset: Offset, endOffset: Offset, chunkSize: number): void {
    // `producers.changed` is undefined after the producer states were cleared. No existing chunk can be reused then.
    const chunks = (producers.changed && this.#current) ?? new ProducerChunks()
    const changed = producers.changed && chunks.release(producers.changed)
    const states = changed?.flatMap((id) => producers.get(id) ?? []) ?? [...producers.all()]
    const remaining = this.#pack(chunks, states, chunkSize)
    const snapshot = { chunks: chunks.references(), producers: remaining }
    this.#continueFrom(snapshot, chunks, producers)
    this.keep((offset) => offset >= startOffset && offset !== endOffset)
    this.offsets = [...this.offsets, endOffset]
    const stored: StoredSnapshot = snapshot.chunks.length === 0 ? snapshot.producers : snapshot
    this.#unsaved.set(endOffset, encodeJson(producersKey(this.#log, endOffset), stored))
    this.#noteChunks(endOffset, snapshot)
    const dropped = this.offsets.length > keptSnapshots ? leastUseful(this.offsets, startOffset) : undefined
    this.keep((offset) => offset !== dropped)
    this.#deleteUnusedChunks()
  }

  /** Drops the snapshots for which `isKept` returns false. */
  keep(isKept: (offset: Offset) => boolean): void {
    for (const offset of this.offsets) {
      if (isKept(offset)) continue
      this.#unsaved.set(offset, undefined)
      this.#released.push(this.#chunksAt?.get(offset) ?? [])
      this.#chunksAt?.delete(offset)
    }
    this.offsets = this.offsets.filter(isKept)
  }

  writes(): SnapshotWrites {
    const [snapshots, chunks] = [this.#unsaved.list(), this.#unsavedChunks.list()]
    const write = (key: Buffer, value: Buffer | undefined): Operation =>
      value === undefined ? { type: 'del', key } : { type: 'put', key, value }
    return {
      operations: [
        ...snapshots.map(([offset, value]) => write(producersKey(this.#log, offset), value)),
        ...chunks.map(([id, value]) => write(this.#chunkKey(id), value)),
      ],
      saved: () => {
        this.#unsaved.saved(snapshots)
        this.#unsavedChunks.saved(chunks)
      },
    }
  }

  /** Tracks the changes since `snapshot`. The producers that are in no chunk count as changed. */
  #continueFrom(snapshot: Snapshot, chunks: ProducerChunks, producers: ProducerStates): void {
    const hasChunks = snapshot.chunks.length > 0
    this.#current = hasChunks ? chunks : undefined
    producers.changed = hasChunks ? new Set<ProducerId>(snapshot.producers.map((state) => state.producerId)) : undefined
  }

  #noteChunks(offset: Offset, { chunks }: Snapshot): void {
    const ids = chunks.map(([id]) => id)
    if (ids.length > 0) (this.#chunksAt ??= new Map<Offset, readonly number[]>()).set(offset, ids)
  }

  #deleteUnusedChunks(): void {
    const unused = new Set(this.#released.splice(0).flat())
    for (const ids of this.#chunksAt?.values() ?? []) if (unused.size > 0) for (const id of ids) unused.delete(id)
    for (const id of unused) this.#unsavedChunks.set(id, undefined)
  }

  #read(database: Database, offset: Offset): Snapshot {
    const [key, description] = [
      producersKey(this.#log, offset),
      `producer state of log ${this.#log} at offset ${offset}`,
    ]
    const value = this.#unsaved.get(offset) ?? required(database, key, description)
    const stored = decodeJson<StoredSnapshot>(key, value, description)
    return 'chunks' in stored ? stored : { chunks: [], producers: stored }
  }

  #readChunk(database: Database, id: number): readonly ProducerState[] {
    const [key, description] = [this.#chunkKey(id), `producer chunk ${id} of log ${this.#log}`]
    const value = this.#unsavedChunks.get(id) ?? required(database, key, description)
    return unpackProducers(decodeValue(key, value, description))
  }

  #chunkKey(id: number): Buffer {
    return tableKey(table.producerChunk, this.#log, id)
  }
}

function required(database: Database, key: Buffer, description: string): Buffer {
  const value = database.getSync(key)
  if (value === undefined) throw new StorageError('corrupt', `${description} is missing`)
  return value
}

/**
 * Returns the offset of the snapshot to drop. A truncation replays the batches after the nearest snapshot below it.
 * Truncating only a few batches should be cheap, so older snapshots are spaced further apart than recent ones.
 */
function leastUseful(offsets: readonly Offset[], startOffset: Offset): Offset | undefined {
  const end = offsets.at(-1) as Offset
  const costs = offsets.slice(1).map((next, i) => (next - (offsets[i - 1] ?? startOffset)) / (end - next + 1))
  return offsets[costs.indexOf(Math.min(...costs))]
}
