/**
 * Limits the unacknowledged bytes to what the cluster stores in a few seconds. Under a quota or on a slow network,
 * acknowledgements then keep arriving, so a slow cluster is not mistaken for a stalled one.
 */
import type { Millis } from '../../../common/ids.ts'

/** The minimum window. Even this much takes a few seconds on a very slow network. */
const minWindowBytes = 32 * 1024
const decayMs = 3000

/** Tracks the records in flight, using their approximate sizes. */
export class SendWindow {
  readonly #now: () => Millis
  #sentRecords = 0
  #sentBytes = 0
  #storedRecords = 0
  /** An exponentially decaying sum of recently acknowledged bytes. */
  #recentBytes = 0
  #recentAt: Millis
  #waiting: (() => void)[] = []

  /** `now` is a monotonic clock. */
  constructor(now: () => Millis) {
    this.#now = now
    this.#recentAt = now()
  }

  /** Adds a record. If it returns a promise, the caller must await it before sending the next record. */
  sent(bytes: number): Promise<void> | undefined {
    this.#sentRecords++
    this.#sentBytes += bytes
    return this.#isFull() ? new Promise((resolve) => this.#waiting.push(resolve)) : undefined
  }

  /** Removes records that were acknowledged or have failed. */
  finished(records: number): void {
    const now = this.#now()
    this.#storedRecords += records
    const bytes = records * (this.#sentBytes / Math.max(1, this.#sentRecords))
    // Assume that the bytes were acknowledged evenly since the previous call.
    const elapsed = Math.max(now - this.#recentAt, 1e-3) / decayMs
    const remaining = Math.exp(-elapsed)
    this.#recentBytes = this.#recentBytes * remaining + (bytes * (1 - remaining)) / elapsed
    this.#recentAt = now
    if (!this.#isFull()) for (const resume of this.#waiting.splice(0)) resume()
  }

  /** The throughput over the last few seconds. */
  get bytesPerSecond(): number {
    return (this.#recentBytes * 1000) / decayMs
  }

  #isFull(): boolean {
    const waiting = ((this.#sentRecords - this.#storedRecords) * this.#sentBytes) / this.#sentRecords
    return waiting > minWindowBytes + this.#recentBytes
  }
}
