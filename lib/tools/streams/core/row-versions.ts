/**
 * The replaced versions of a table's rows, each with the time until which it was valid. Bucket 0 holds the versions of
 * each key in numbered chunks, so that an update normally writes one entry. The other buckets list the keys to expire.
 */
import { bufferOf } from './state-format.ts'
import { closeInBatches } from './steps.ts'
import { lastBucket, type StateStore, type StateValue } from './types.ts'

/**
 * A chunk starts with three doubles: the number of the key's oldest chunk, its own number, and the end of its last
 * version. A version consists of its end, the length of its row (-1 if the key had none), and the row.
 */
const [oldestAt, numberAt, untilAt, headerBytes] = [0, 8, 16, 24]
const versionBytes = 12
/** A chunk is larger than this only if it consists of a single version. */
const chunkBytes = 512
/** The interval of stream time at which versions expire. */
const periodMs = 600_000

/** Returns the name of the store for a table's versions. */
export function versionsStore(table: string): string {
  return `${table}.versions`
}

/** The versions of one table partition. */
export class RowVersions {
  readonly #state: StateStore
  readonly #store: string
  /** The last bucket that has expired. */
  #expiredTo = 0

  constructor(state: StateStore, store: string) {
    this.#state = state
    this.#store = store
  }

  has(key: string): boolean {
    return this.#chunk(key) !== undefined
  }

  /** Adds the version that was replaced at `until`. Versions keep the topic's order, even if timestamps decrease. */
  add(key: string, row: StateValue | undefined, until: number): void {
    const newest = this.#chunk(key)
    // A version that was replaced before it began was never valid.
    if (until <= endOf(newest)) return
    const bytes = bufferOf(row ?? '')
    const isFull = newest !== undefined && newest.length + versionBytes + bytes.length > chunkBytes
    const start = newest === undefined || isFull ? headerBytes : newest.length
    const chunk = Buffer.allocUnsafe(start + versionBytes + bytes.length).fill(0, 0, headerBytes)
    newest?.copy(chunk, 0, 0, start)
    const number = chunk.readDoubleBE(numberAt)
    if (isFull) chunk.writeDoubleBE(number + 1, numberAt)
    chunk.writeDoubleBE(until, untilAt)
    chunk.set(bytes, chunk.writeInt32BE(row === undefined ? -1 : bytes.length, chunk.writeDoubleBE(until, start)))
    if (isFull) this.#state.put(this.#store, 0, `${number}.${key}`, newest)
    this.#state.put(this.#store, 0, `.${key}`, chunk)
    if (newest === undefined) this.#state.put(this.#store, bucketAt(until), key, '')
  }

  /** Returns the oldest version that was valid after `time`, or undefined if the row has not changed since then. */
  at(key: string, time: number): { readonly row: StateValue | undefined } | undefined {
    let chunk = this.#chunk(key)
    if (chunk === undefined || endOf(chunk) <= time) return undefined
    for (let [low, high] = [chunk.readDoubleBE(oldestAt), chunk.readDoubleBE(numberAt)]; low < high;) {
      const middle = Math.floor((low + high) / 2)
      const older = this.#chunk(key, middle)
      if (older === undefined || endOf(older) <= time) low = middle + 1
      else [chunk, high] = [older, middle]
    }
    for (let position = headerBytes; ;) {
      const [start, length] = [position + versionBytes, chunk.readInt32BE(position + 8)]
      if (chunk.readDoubleBE(position) > time)
        return { row: length < 0 ? undefined : chunk.subarray(start, start + length) }
      position = start + Math.max(0, length)
    }
  }

  /** Deletes the chunks whose versions were all replaced before a time. Returns false if work remains. */
  readonly expire = closeInBatches(
    (time) => {
      const last = bucketAt(time) - 1
      if (last <= this.#expiredTo) return []
      const due = this.#state.range(this.#store, 1, last + 1)
      if (due !== undefined) this.#expiredTo = last
      return due
    },
    ({ bucket, key }) => {
      this.#state.delete(this.#store, bucket, key)
      const newest = this.#chunk(key)
      if (newest === undefined) return
      const last = newest.readDoubleBE(numberAt)
      for (let number = newest.readDoubleBE(oldestAt); number <= last; number++) {
        const expiresAt = bucketAt(endOf(number === last ? newest : this.#chunk(key, number)))
        if (expiresAt > this.#expiredTo) {
          const changed = Buffer.from(newest)
          changed.writeDoubleBE(number, oldestAt)
          if (!changed.equals(newest)) this.#state.put(this.#store, 0, `.${key}`, changed)
          return this.#state.put(this.#store, expiresAt, key, '')
        }
        this.#state.delete(this.#store, 0, `${number === last ? '' : number}.${key}`)
      }
    },
  )

  /** Returns a full chunk, or without a number, the key's newest chunk. */
  #chunk(key: string, number?: number): Buffer | undefined {
    const stored = this.#state.get(this.#store, 0, `${number ?? ''}.${key}`)
    return stored === undefined ? undefined : bufferOf(stored)
  }
}

function endOf(chunk: Buffer | undefined): number {
  return chunk?.readDoubleBE(untilAt) ?? -Infinity
}

function bucketAt(time: number): number {
  return Math.min(Math.floor(time / periodMs) + 1, lastBucket - 1)
}
