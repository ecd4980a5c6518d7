/**
 * Controller mutation quotas (KIP-599), which limit the partitions that clients create and delete. The active
 * controller enforces them, so a client has one quota for the whole cluster, whichever nodes it contacts.
 */
import type { Millis } from '../../common/ids.ts'
import type { AppliedQuota } from './rules.ts'
import { type QuotaWindows, TokenBucket } from './usage.ts'

/** The changes of one request. */
export interface ChangeCount extends AppliedQuota {
  /** The number of partitions that each change affects, in request order. */
  readonly partitions: readonly number[]
  /** Whether changes above the quota are rejected. Older clients do not know the error, so they are only throttled. */
  readonly refuses: boolean
}

/** Which changes the quota allows, and the client's throttle time. */
export interface CountedChanges {
  readonly accepted: readonly boolean[]
  /** The throttle time, in whole milliseconds. */
  readonly pauseMs: Millis
}

const sweepAbove = 1000

/** The mutation quotas of all clients, keyed by scope. The caller passes in the time. */
export class ChangeQuotas {
  readonly #windows: QuotaWindows
  readonly #buckets = new Map<string, { readonly bucket: TokenBucket; limit: number }>()
  #sweepAt = sweepAbove

  constructor(windows: QuotaWindows) {
    this.#windows = windows
  }

  /** Records changes against the quota. The last accepted change may exceed the remaining tokens. */
  count({ scope, limit, partitions, refuses }: ChangeCount, nowMs: Millis): CountedChanges {
    const existing = this.#buckets.get(scope)
    if (existing === undefined && this.#buckets.size >= this.#sweepAt) this.#sweep(nowMs)
    const { bucket } = existing ?? { bucket: new TokenBucket(this.#windows) }
    this.#buckets.set(scope, { bucket, limit })
    const accepted = partitions.map((count) => {
      if (refuses && bucket.pauseMs(nowMs, limit) > 0) return false
      bucket.record(count, nowMs, limit)
      return true
    })
    return { accepted, pauseMs: Math.min(Math.ceil(bucket.pauseMs(nowMs, limit)), 0x7fffffff) }
  }

  #sweep(nowMs: Millis): void {
    for (const [scope, { bucket, limit }] of this.#buckets)
      if (bucket.isUnused(nowMs, limit)) this.#buckets.delete(scope)
    this.#sweepAt = Math.max(sweepAbove, 2 * this.#buckets.size)
  }
}
