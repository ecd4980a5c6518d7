/**
 * The replaced versions of a table's rows, each with the time until which it was valid. Bucket 0 holds the versions of
 * each key under consecutive numbers, and the range of those numbers. The other buckets list the keys to expire.
 */
import { bufferOf } from './state-format.ts'
import { closeInBatches } from './steps.ts'
import { lastBucket, type StateStore, type StateValue } from './types.ts'

/** A replaced version. `row` is undefined if the key had no row. */
interface Version {
  readonly until: number
  readonly row: StateValue | undefined
}

/** A stored version starts with `until`, and a byte that tells whether a row follows. */
const headerBytes = 9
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
    return this.#state.get(this.#store, 0, `.${key}`) !== undefined
  }

  /** Adds the version that was replaced at `time`. Versions keep the topic's order, even if its timestamps decrease. */
  add(key: string, row: StateValue | undefined, time: number): void {
    const [first, next, lastUntil] = this.#numbers(key)
    const until = Math.max(time, lastUntil)
    // A version that was replaced within the same millisecond was never valid.
    if (until === lastUntil) return
    const bytes = bufferOf(row ?? '')
    const version = Buffer.allocUnsafe(headerBytes + bytes.length)
    version.writeUInt8(row === undefined ? 0 : 1, version.writeDoubleBE(until))
    version.set(bytes, headerBytes)
    this.#state.put(this.#store, 0, `${next}.${key}`, version)
    this.#state.put(this.#store, 0, `.${key}`, `${first} ${next + 1} ${until}`)
    if (bucketAt(until) !== bucketAt(lastUntil)) this.#state.put(this.#store, bucketAt(until), key, '')
  }

  /** Returns the oldest version that was valid after `time`, or undefined if the row has not changed since then. */
  at(key: string, time: number): Version | undefined {
    const [first, next, lastUntil] = this.#numbers(key)
    if (lastUntil <= time) return undefined
    let [low, high] = [first, next - 1]
    while (low < high) {
      const middle = Math.floor((low + high) / 2)
      if (this.#version(key, middle).until > time) high = middle
      else low = middle + 1
    }
    return this.#version(key, low)
  }

  /** Deletes versions that were replaced before a time. Returns false if work remains. */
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
      const [first, next, lastUntil] = this.#numbers(key)
      let kept = first
      for (; kept < next && bucketAt(this.#version(key, kept).until) <= bucket; kept++)
        this.#state.delete(this.#store, 0, `${kept}.${key}`)
      if (kept === next) this.#state.delete(this.#store, 0, `.${key}`)
      else this.#state.put(this.#store, 0, `.${key}`, `${kept} ${next} ${lastUntil}`)
    },
  )

  #numbers(key: string): readonly [first: number, next: number, lastUntil: number] {
    const text = this.#state.get(this.#store, 0, `.${key}`)?.toString()
    return text === undefined ? [0, 0, -Infinity] : (text.split(' ').map(Number) as [number, number, number])
  }

  #version(key: string, number: number): Version {
    const stored = this.#state.get(this.#store, 0, `${number}.${key}`)
    // Without transactions, a crash can leave the deletion of a version half written.
    if (stored === undefined) return { until: -Infinity, row: undefined }
    const bytes = bufferOf(stored)
    return { until: bytes.readDoubleBE(), row: bytes[headerBytes - 1] === 0 ? undefined : bytes.subarray(headerBytes) }
  }
}

function bucketAt(time: number): number {
  return Math.min(Math.floor(time / periodMs) + 1, lastBucket - 1)
}
