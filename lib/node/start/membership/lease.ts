/**
 * A broker's lease, during which it may act on its own metadata. A heartbeat renews the lease only once the broker has
 * applied the changes that have taken its leaderships.
 */
import type { Clock, Timer } from '../../../common/deps.ts'
import type { Millis, Offset } from '../../../common/ids.ts'

/** The timeouts of a lease. */
export interface LeaseOptions {
  readonly heartbeatMs: Millis
  readonly sessionTimeoutMs: Millis
}

/** Dependencies of a lease. */
export interface LeaseDeps {
  /** The real clock. */
  readonly clock: Clock
  readonly appliedEndOffset: () => Offset
  /** Called after a renewal, and when the lease expires. */
  readonly onChange: (isExpired: boolean) => void
  /** Called when half of the lease has passed. */
  readonly onOverdue: () => void
}

/** The response to a heartbeat that was sent at `sentAt`. */
export interface Renewal {
  readonly sentAt: Millis
  readonly endOffset: Offset
}

/** The interval at which waiting renewals are compared with the applied metadata. */
const recheckMs: Millis = 50

/** The lease of one broker process. It cannot expire before its first renewal. */
export class Lease {
  /** The latest time at which this broker's leaderships are known to have been current. */
  confirmedAt: Millis = -Infinity
  readonly #options: LeaseOptions
  readonly #deps: LeaseDeps
  #endsAt: Millis = Infinity
  /** The renewals of the last session timeout that wait for metadata, oldest first. */
  #waiting: readonly Renewal[] = []
  #timers: readonly Timer[] = []
  #recheck: Timer | undefined

  constructor(options: LeaseOptions, deps: LeaseDeps) {
    this.#options = options
    this.#deps = deps
  }

  /** The end of the lease. Compare it with the clock, because a resumed process gets requests before timers fire. */
  get endsAt(): Millis {
    return this.#endsAt
  }

  /** Renews the lease as soon as the metadata has been applied. */
  renew(renewal: Renewal): void {
    // A new process has no leaderships that it could have lost.
    this.#waiting = [...this.#waiting, this.#endsAt === Infinity ? { ...renewal, endOffset: 0 } : renewal]
    this.#applyRenewals()
  }

  /** Ends the lease after at most `leftMs`, unless a later heartbeat renews it. */
  shorten(leftMs: Millis): void {
    this.#waiting = []
    const endsAt = this.#deps.clock.monotonic() + leftMs
    if (endsAt < this.#endsAt) this.#endAt(endsAt)
  }

  close(): void {
    for (const timer of [...this.#timers, this.#recheck]) timer?.cancel()
  }

  #applyRenewals(): void {
    const { clock, appliedEndOffset } = this.#deps
    const { sessionTimeoutMs, heartbeatMs } = this.#options
    const applied = appliedEndOffset()
    // Ignore a late renewal, because the lease would expire again before the next heartbeat.
    const timely = this.#waiting.filter(({ sentAt }) => sentAt + sessionTimeoutMs - clock.monotonic() >= heartbeatMs)
    this.#waiting = timely.filter(({ endOffset }) => endOffset > applied)
    this.#recheck?.cancel()
    if (this.#waiting.length > 0) this.#recheck = clock.after(recheckMs, () => this.#applyRenewals())
    const latest = timely.findLast(({ endOffset }) => endOffset <= applied)
    if (latest === undefined) return
    this.confirmedAt = latest.sentAt
    this.#endAt(latest.sentAt + sessionTimeoutMs)
  }

  #endAt(endsAt: Millis): void {
    const { clock, onChange, onOverdue } = this.#deps
    for (const timer of this.#timers) timer.cancel()
    this.#endsAt = endsAt
    const leftMs = Math.max(0, endsAt - clock.monotonic())
    this.#timers = [
      clock.after(Math.max(0, leftMs - this.#options.sessionTimeoutMs / 2), onOverdue),
      clock.after(leftMs, () => onChange(true)),
    ]
    onChange(leftMs === 0)
  }
}
