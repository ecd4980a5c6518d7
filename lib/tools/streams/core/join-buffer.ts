/**
 * The buffer of a stream-stream join. Its buckets span the join window, so all matches of a record are in three
 * adjacent buckets. Records are stored in chunks, so that appending to a busy key does not rewrite all of its records.
 */
import { parseState, serializeState } from './state-format.ts'
import type { Side } from './step-time.ts'
import { lastBucket, type StateEntry, type StateStore } from './types.ts'

/** A buffered record that records from the other side of the join may still match. */
export interface BufferedRecord {
  readonly time: number
  readonly value: unknown
  /** Set if the record has a match, or was emitted without one while the input was quiet. */
  isMatched: boolean
}

/** A chunk of the buffered records for one side, key and bucket. */
export interface Chunk {
  /** The chunk's sequence number. Full chunks are stored under separate keys that include this number. */
  readonly index: number
  readonly waiting: readonly BufferedRecord[]
}

/** Receives the records of a chunk, and returns whether it has changed them. */
type ChunkCallback = (waiting: readonly BufferedRecord[]) => boolean

/** A chunk is one changelog record. It is longer than this only if it consists of a single record. */
const chunkLength = 2048

/** Returns the side and the record key of a stored chunk. */
export function parseChunkKey(entry: string): { readonly side: Side; readonly key: string } {
  return { side: entry.startsWith('0') ? 0 : 1, key: entry.slice(entry.indexOf('.') + 1) }
}

/** The records of both sides, indexed by time bucket and key. */
export class JoinBuffer {
  readonly #name: string
  readonly #withinMs: number
  readonly #state: StateStore

  constructor(name: string, withinMs: number, state: StateStore) {
    this.#name = name
    this.#withinMs = withinMs
    this.#state = state
  }

  /** Bucket numbers start at 1, because bucket 0 is reserved for entries that never expire. */
  bucketAt(time: number): number {
    return Math.max(0, Math.floor(time / this.#withinMs)) + 1
  }

  /** See `StateStore.range`. */
  range(from: number, to: number): readonly StateEntry[] | undefined {
    return this.#state.range(this.#name, from, Math.min(to, lastBucket))
  }

  /** Visits each chunk of a key's records. */
  visit(bucket: number, side: Side, key: string, onChunk: ChunkCallback): void {
    const entry = `${side}.${key}`
    const last = this.#read(bucket, entry)
    if (last === undefined) return
    for (let index = 0; index < last.index; index++) this.#visitEntry(bucket, `${side}${index}.${key}`, onChunk)
    if (onChunk(last.waiting)) this.#state.put(this.#name, bucket, entry, serializeState(last))
  }

  /** Visits the chunk with this sequence number, if it exists. */
  visitChunk(bucket: number, side: Side, key: string, index: number, onChunk: ChunkCallback): void {
    const last = this.#read(bucket, `${side}.${key}`)
    if (last?.index !== index) this.#visitEntry(bucket, `${side}${index}.${key}`, onChunk)
    else if (onChunk(last.waiting)) this.#state.put(this.#name, bucket, `${side}.${key}`, serializeState(last))
  }

  /** Stores a record, and returns the sequence number of its chunk. */
  append(side: Side, key: string, record: BufferedRecord): number {
    const [bucket, entry] = [this.bucketAt(record.time), `${side}.${key}`]
    const stored = this.#state.get(this.#name, bucket, entry)
    const { index, waiting } = stored === undefined ? { index: 0, waiting: [] } : (parseState(stored) as Chunk)
    const extended = serializeState({ index, waiting: [...waiting, record] })
    if (stored === undefined || extended.length <= chunkLength) {
      this.#state.put(this.#name, bucket, entry, extended)
      return index
    }
    this.#state.put(this.#name, bucket, `${side}${index}.${key}`, stored)
    this.#state.put(this.#name, bucket, entry, serializeState({ index: index + 1, waiting: [record] }))
    return index + 1
  }

  #visitEntry(bucket: number, entry: string, onChunk: ChunkCallback): void {
    const chunk = this.#read(bucket, entry)
    if (chunk !== undefined && onChunk(chunk.waiting)) this.#state.put(this.#name, bucket, entry, serializeState(chunk))
  }

  #read(bucket: number, entry: string): Chunk | undefined {
    const row = this.#state.get(this.#name, bucket, entry)
    return row === undefined ? undefined : (parseState(row) as Chunk)
  }
}
