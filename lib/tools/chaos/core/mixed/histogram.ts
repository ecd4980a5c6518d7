/** Latency percentiles in constant memory. */
import type { Millis } from '../../../../common/ids.ts'

const smallestMs: Millis = 0.01
/** The ratio between the limits of neighbouring buckets. */
const growth = 1.02
/** The number of buckets, which cover more than an hour. */
const buckets = 1024

/** A histogram whose percentiles are at most 2% too high. */
export class LatencyHistogram {
  readonly #counts = new Uint32Array(buckets)
  count = 0
  maxMs: Millis = 0

  add(ms: Millis): void {
    const bucket = Math.min(buckets - 1, Math.ceil(Math.log(Math.max(1, ms / smallestMs)) / Math.log(growth)))
    this.#counts[bucket] = (this.#counts[bucket] ?? 0) + 1
    this.count++
    this.maxMs = Math.max(this.maxMs, ms)
  }

  /** Returns the latency that this fraction of the samples does not exceed. */
  quantile(fraction: number): Millis {
    let remaining = Math.ceil(fraction * this.count)
    const bucket = this.#counts.findIndex((count) => (remaining -= count) <= 0)
    return Math.min(this.maxMs, smallestMs * growth ** bucket)
  }
}
