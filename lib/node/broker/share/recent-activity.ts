/**
 * Remembers what has recently happened in the share partitions that this broker leads, for diagnosis. This information
 * outlives a share partition, which is closed as soon as its last member has crashed. A new leader starts without it.
 */
import type { Clock } from '../../../common/deps.ts'
import type { Millis } from '../../../common/ids.ts'
import { type FailureKind, recentMs } from '../../../common/share-groups.ts'
import type { AttemptListener, FailedAttempt } from '../../coordinator/share/delivery/delivery-state.ts'
import { type ShareKey, shareKeyText } from '../../coordinator/share/state/share-state.ts'

const maxPartitions = 10_000
const bucketMs: Millis = recentMs / 10

/** The recent activity of one share partition. */
export class RecentActivity implements AttemptListener {
  readonly #clock: Clock
  readonly #failures = new Map<FailureKind, FailedAttempt & { readonly atMs: Millis }>()
  #givenUp: { readonly fromMs: Millis; records: number }[] = []
  #slowest: { readonly durationMs: Millis; readonly atMs: Millis } | undefined
  #fetchedMs: Millis | undefined
  #expiredMs: Millis | undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  fetched(): void {
    this.#fetchedMs = this.#clock.monotonic()
  }

  expired(): void {
    this.#expiredMs = this.#clock.monotonic()
  }

  accepted(durationMs: Millis, atMs: Millis): void {
    const slowest = this.#slowest
    if (slowest === undefined || durationMs >= slowest.durationMs || atMs - slowest.atMs > recentMs)
      this.#slowest = { durationMs, atMs }
  }

  failed(attempt: FailedAttempt): void {
    const atMs = this.#clock.monotonic()
    const known = this.#failures.get(attempt.kind)
    if (known === undefined || attempt.deliveryCount >= known.deliveryCount || atMs - known.atMs > recentMs)
      this.#failures.set(attempt.kind, { ...attempt, atMs })
  }

  gaveUp(records: number): void {
    const nowMs = this.#clock.monotonic()
    const last = this.#givenUp.at(-1)
    if (last !== undefined && nowMs - last.fromMs < bucketMs) last.records += records
    else this.#givenUp = [...this.#recentBuckets(nowMs), { fromMs: nowMs, records }]
  }

  /** Returns the fields of `DeliveryActivity` that describe the past. */
  summary() {
    const nowMs = this.#clock.monotonic()
    const ago = (atMs: Millis | undefined): Millis => (atMs === undefined ? -1 : Math.round(nowMs - atMs))
    return {
      slowestAcceptedMs: Math.round(this.#slowest?.durationMs ?? -1),
      fetchedAgoMs: ago(this.#fetchedMs),
      expiredAgoMs: ago(this.#expiredMs),
      recentlyGivenUp: this.#recentBuckets(nowMs).reduce((sum, { records }) => sum + records, 0),
      failures: [...this.#failures.values()]
        .map(({ atMs, reason = null, ...attempt }) => ({ ...attempt, reason, agoMs: ago(atMs) }))
        .filter(({ agoMs }) => agoMs <= recentMs),
    }
  }

  #recentBuckets(nowMs: Millis) {
    return this.#givenUp.filter(({ fromMs }) => nowMs - fromMs <= recentMs)
  }
}

/**
 * Returns a function that finds or creates the activity record of a share partition, in an LRU cache. Resetting a
 * group's offsets changes the state epoch, so the partition then gets an empty record.
 */
export function recentActivities(clock: Clock): (key: ShareKey, stateEpoch: number) => RecentActivity {
  const entries = new Map<string, RecentActivity>()
  return (key, stateEpoch) => {
    const text = `${stateEpoch}:${shareKeyText(key)}`
    const activity = entries.get(text) ?? new RecentActivity(clock)
    entries.delete(text)
    entries.set(text, activity)
    const [oldest] = entries.keys()
    if (oldest !== undefined && entries.size > maxPartitions) entries.delete(oldest)
    return activity
  }
}
