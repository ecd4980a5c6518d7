/**
 * Finds the left records of a join whose window has closed without a match. A bucket is read once, when its first
 * record can be due. The places of its unmatched records then wait in memory, in time order.
 */
import { type BufferedRecord, type Chunk, type JoinBuffer, parseChunkKey } from './join-buffer.ts'
import { parseState } from './state-format.ts'
import type { StepTime } from './step-time.ts'
import { closeInBatches, maxClosedPerCall } from './steps.ts'

/** The place of the records with one time in one chunk. They may have been matched or rolled back. */
interface Place {
  readonly time: number
  readonly key: string
  readonly chunk: number
}

/** Emits each unmatched left record once. Records before `StepTime.closedTo` have been handled. */
export class UnmatchedRecords {
  readonly #buffer: JoinBuffer
  readonly #time: StepTime
  readonly #emit: (key: string, record: BufferedRecord) => void
  /** The last bucket that has been read. */
  #loadedTo: number
  /** Places in descending order. */
  #sorted: Place[] = []
  /** Places that are sorted only once one of them is due, which is at `#addedFrom`. */
  #added: Place[] = []
  #addedFrom = Infinity

  constructor(buffer: JoinBuffer, time: StepTime, emit: (key: string, record: BufferedRecord) => void) {
    this.#buffer = buffer
    this.#time = time
    this.#emit = emit
    this.#loadedTo = buffer.bucketAt(time.closedTo) - 1
  }

  /** Notes a record that was stored without a match. */
  add(time: number, key: string, chunk: number): void {
    if (this.#buffer.bucketAt(time) > this.#loadedTo || time < this.#time.closedTo) return
    this.#added.push({ time, key, chunk })
    this.#addedFrom = Math.min(this.#addedFrom, time)
  }

  /** Emits the records before `limit`, because stream time has closed their windows. Returns false if work remains. */
  close(limit: number): boolean {
    if (!this.#emitBefore(limit, 'closed')) return false
    if (limit > this.#time.closedTo) this.#time.closedTo = limit
    return true
  }

  /** Like `close`, but older records may still arrive, so each emitted record is marked in the buffer. */
  flush(limit: number): boolean {
    return this.#emitBefore(limit, 'idle')
  }

  readonly #load = closeInBatches(
    (limit) => {
      const last = this.#buffer.bucketAt(limit)
      if (last <= this.#loadedTo) return []
      const entries = this.#buffer.range(this.#loadedTo + 1, last + 1)
      if (entries !== undefined) this.#loadedTo = last
      return entries
    },
    (entry) => {
      const { side, key } = parseChunkKey(entry.key)
      if (side === 1) return
      const { index, waiting } = parseState(entry.value) as Chunk
      for (const { time, isMatched } of waiting) if (!isMatched) this.add(time, key, index)
    },
  )

  #emitBefore(limit: number, reason: 'closed' | 'idle'): boolean {
    if (!this.#load(limit)) return false
    if (this.#addedFrom < limit) {
      const all = this.#sorted.concat(this.#added).sort(descending)
      this.#sorted = all.filter((place, index) => index === 0 || descending(all[index - 1] as Place, place) !== 0)
      this.#added = []
      this.#addedFrom = Infinity
    }
    for (let count = 0; count < maxClosedPerCall; count++) {
      const place = this.#sorted.at(-1)
      if (place === undefined || place.time >= limit) return true
      this.#sorted.pop()
      let due: readonly BufferedRecord[] = []
      this.#buffer.visitChunk(this.#buffer.bucketAt(place.time), 0, place.key, place.chunk, (waiting) => {
        due = waiting.filter(({ time, isMatched }) => time === place.time && !isMatched)
        for (const record of due) record.isMatched = true
        return reason === 'idle' && due.length > 0
      })
      for (const record of due) this.#emit(place.key, record)
    }
    return false
  }
}

function descending(a: Place, b: Place): number {
  return b.time - a.time || (a.key === b.key ? b.chunk - a.chunk : a.key < b.key ? 1 : -1)
}
