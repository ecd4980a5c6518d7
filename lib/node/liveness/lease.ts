/**
 * A broker's lease, during which it may act on its own metadata. docs/internals/failure-handling.md#the-lease has the
 * safety argument. All times in this folder come from the real monotonic clock.
 */
import { assert } from '../../common/assert.ts'
import type { Millis, Offset } from '../../common/ids.ts'
import type { Grant } from './grants.ts'
import type { LeaseTimes } from './times.ts'

/** A broker's position in the metadata log. */
export interface MetadataProgress {
  /** The end of the committed entries that the broker has. Applying them needs nothing from other nodes. */
  readonly received: Offset
  /** The end of the entries that are in effect in all of the broker's replicas. */
  readonly applied: Offset
}

/** A successful heartbeat, and the position that the broker must reach before it counts. */
interface Renewal extends MetadataProgress {
  readonly sentAt: Millis
}

/** The lease of one broker process. It cannot expire before its first renewal. */
export class Lease {
  /** Invariant: at most `confirmedAt + leaseMs`, after the first renewal. */
  endsAt: Millis = Infinity
  /** Invariant: the broker has applied every loss of a leadership that its controller had decided by this time. */
  confirmedAt: Millis = -Infinity
  /** The last time at which an expired lease was renewed. */
  regainedAt: Millis = -Infinity
  /** Whether this node's own controller has sent the confirmation. */
  isSelfConfirmed = false
  readonly #times: LeaseTimes
  /** The renewals that wait for metadata, oldest first. */
  #waiting: readonly Renewal[] = []
  #isController = false
  /** Whether this node's own controller sent the latest renewal, and has stayed active since. */
  #isSelfRenewed = false
  /** This node's own controller cannot renew the lease with an earlier heartbeat. */
  #selfRenewsFrom: Millis = -Infinity
  /** The last time at which this node's own controller is known to have been running. */
  #ownControllerRanAt: Millis = Infinity

  constructor(times: LeaseTimes) {
    this.#times = times
  }

  /** The time from which the next heartbeat is overdue. */
  get overdueAt(): Millis {
    return this.endsAt - this.#times.overdueMs
  }

  /** Whether a renewal waits for metadata, so that `advance` must be called. */
  get isWaiting(): boolean {
    return this.#waiting.length > 0
  }

  /** Handles a change of the active controller. */
  controllerChanged(controller: 'own' | 'other', now: Millis): void {
    // A controller that is cut off keeps renewing its own lease until it resigns, while its successor is being elected.
    if (this.#isController) this.#shorten(now + this.#times.promptMs)
    this.#isController = controller === 'own'
    this.#isSelfRenewed = false
    this.#ownControllerRanAt = this.#isController ? now : Infinity
  }

  /**
   * Handles the response to a heartbeat that was sent at `sentAt`, unless it reports that the broker is fenced. If it
   * is from this node's own controller, `followedAt` is the time since which a majority of the voters has fetched.
   */
  granted(sentAt: Millis, grant: Grant, progress: MetadataProgress, now: Millis, followedAt: Millis = now): void {
    assert(sentAt <= now, 'a response follows its heartbeat')
    const { handoverEndOffset = 0, leaseEndOffset = 0, committedEndOffset = 0 } = grant
    // A new process has no leaderships that it could have lost.
    if (this.endsAt === Infinity) this.#renew(sentAt)
    // A controller that returns from a pause responds to its own broker before it has learned of its successor.
    // The pause may also have begun before that controller had renewed the lease.
    const mayHavePaused = now >= (this.#isSelfRenewed ? this.endsAt : this.#ownControllerRanAt + this.#times.leaseMs)
    if (mayHavePaused) this.#selfRenewsFrom = now + this.#times.promptMs
    if (this.#isController) this.#ownControllerRanAt = now
    // Silence does not show that it has none, and neither do the fetches that have waited in its sockets.
    const isFollowed = followedAt >= this.#selfRenewsFrom - this.#times.promptMs / 2
    this.#isSelfRenewed = this.#isController && sentAt >= this.#selfRenewsFrom && isFollowed
    if (this.#isController && !this.#isSelfRenewed) return
    if (progress.applied < handoverEndOffset) this.#shorten(now)
    // For other changes, it suffices that the broker is working on its next entry, however large that is. Otherwise an
    // overloaded cluster would lose all its leases.
    const received = Math.min(committedEndOffset, progress.applied + 1)
    this.#waiting = [...this.#waiting, { sentAt, received, applied: Math.max(handoverEndOffset, leaseEndOffset) }]
    this.advance(progress, now)
  }

  /** Counts the renewals whose metadata has arrived. */
  advance({ received, applied }: MetadataProgress, now: Millis): void {
    const { leaseMs, minRenewalMs } = this.#times
    const timely = this.#waiting.filter(({ sentAt }) => sentAt + leaseMs - now >= minRenewalMs)
    const index = timely.findLastIndex((renewal) => renewal.applied <= applied && renewal.received <= received)
    this.#waiting = timely.slice(index + 1)
    const latest = timely[index]
    if (latest === undefined) return
    if (now >= this.endsAt) this.regainedAt = now
    this.#renew(latest.sentAt)
  }

  #renew(sentAt: Millis): void {
    assert(sentAt >= this.confirmedAt, 'heartbeats are sent one at a time')
    this.confirmedAt = sentAt
    this.isSelfConfirmed = this.#isController
    this.endsAt = sentAt + this.#times.leaseMs
  }

  #shorten(endsAt: Millis): void {
    this.#waiting = []
    if (this.endsAt < Infinity) this.endsAt = Math.min(this.endsAt, endsAt)
  }
}
