/** Tracks quota usage and computes throttle times. The caller passes in the time. */
import type { Millis } from '../../common/ids.ts'

/** Kafka's `quota.window.num` and `quota.window.size.seconds`. */
export interface QuotaWindows {
  readonly count: number
  readonly sizeMs: Millis
}

/** The usage of the clients that share a quota. `limit` is a rate per second. */
export interface QuotaUsage {
  record(amount: number, nowMs: Millis, limit: number): void
  /** Returns the throttle time that brings the usage back within the quota, or 0. */
  pauseMs(nowMs: Millis, limit: number): Millis
  /** Whether no usage remains, so that this object can be discarded. */
  isUnused(nowMs: Millis, limit: number): boolean
}

/** Measures a rate over a sliding series of windows. */
export class WindowedUsage implements QuotaUsage {
  readonly #windows: QuotaWindows
  /** The amount used in each window, oldest first. */
  #samples: { readonly startMs: Millis; total: number }[] = []

  constructor(windows: QuotaWindows) {
    this.#windows = windows
  }

  record(amount: number, nowMs: Millis): void {
    this.#expireSamples(nowMs)
    const last = this.#samples.at(-1)
    if (last !== undefined && nowMs - last.startMs < this.#windows.sizeMs) last.total += amount
    else this.#samples.push({ startMs: nowMs, total: amount })
  }

  /** Returns the amount that can still be used without throttling. */
  left(nowMs: Millis, limit: number): number {
    return Math.max(0, (limit * this.#periodMs(nowMs)) / 1000 - this.#total())
  }

  pauseMs(nowMs: Millis, limit: number): Millis {
    const periodMs = this.#periodMs(nowMs)
    return Math.max(0, (this.#total() / limit) * 1000 - periodMs)
  }

  isUnused(nowMs: Millis): boolean {
    this.#expireSamples(nowMs)
    return this.#samples.length === 0
  }

  #total(): number {
    return this.#samples.reduce((sum, { total }) => sum + total, 0)
  }

  /**
   * Returns the period over which the rate is measured. As in Kafka, all windows except the current one count in full
   * from the start, so that a short burst does not exceed the quota.
   */
  #periodMs(nowMs: Millis): Millis {
    this.#expireSamples(nowMs)
    const { count, sizeMs } = this.#windows
    const elapsedMs = nowMs - (this.#samples[0]?.startMs ?? nowMs)
    const missing = Math.max(0, Math.max(1, count - 1) - Math.floor(elapsedMs / sizeMs))
    return elapsedMs + missing * sizeMs
  }

  #expireSamples(nowMs: Millis): void {
    const { count, sizeMs } = this.#windows
    while (this.#samples[0] !== undefined && nowMs - this.#samples[0].startMs >= count * sizeMs) this.#samples.shift()
  }
}

/**
 * A token bucket for controller mutations (KIP-599). Mutations come in bursts, so an accepted mutation may take more
 * tokens than remain.
 */
export class TokenBucket implements QuotaUsage {
  readonly #windows: QuotaWindows
  #tokens = Infinity
  #filledMs: Millis = 0

  constructor(windows: QuotaWindows) {
    this.#windows = windows
  }

  record(amount: number, nowMs: Millis, limit: number): void {
    this.#fill(nowMs, limit)
    this.#tokens -= amount
  }

  pauseMs(nowMs: Millis, limit: number): Millis {
    this.#fill(nowMs, limit)
    return Math.max(0, (-this.#tokens / limit) * 1000)
  }

  isUnused(nowMs: Millis, limit: number): boolean {
    this.#fill(nowMs, limit)
    return this.#tokens >= this.#capacity(limit)
  }

  #fill(nowMs: Millis, limit: number): void {
    const added = (limit * (nowMs - this.#filledMs)) / 1000
    this.#tokens = Math.min(this.#capacity(limit), this.#tokens + added)
    this.#filledMs = nowMs
  }

  #capacity(limit: number): number {
    return (limit * this.#windows.count * this.#windows.sizeMs) / 1000
  }
}
