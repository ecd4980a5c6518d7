/** The timing of a share consumer's requests to one broker: backoff after errors, and the renewal of locks. */
import { backoffMs } from '../../common/backoff.ts'
import type { Clock } from '../../common/deps.ts'
import type { Millis, NodeId } from '../../common/ids.ts'
import type { FetchSource } from './fetch-plan.ts'
import { type SessionDeps, ShareSession } from './share-session.ts'

/** A share session with the state that decides when its next request is sent. */
export class BrokerSource implements FetchSource {
  readonly session: ShareSession
  isInFlight = false
  isProductive = false
  hasSuspect = false
  fetchedAt: Millis = -Infinity
  /** Neither connect nor fetch before this time. */
  retryAt: Millis = 0
  /** When to renew the locks of all held records. */
  renewAt: Millis = Infinity
  readonly #deps: SessionDeps
  readonly #clock: Clock
  #failures = 0

  constructor(deps: SessionDeps, nodeId: NodeId) {
    this.session = new ShareSession(deps, nodeId)
    this.#deps = deps
    this.#clock = deps.cluster.deps.clock
  }

  get isReady(): boolean {
    return !this.isInFlight && this.session.isConnected && this.#clock.monotonic() >= this.retryAt
  }

  get hasPendingAcks(): boolean {
    return this.session.queue.hasPending
  }

  get holdsRecords(): boolean {
    return this.session.queue.heldCount > 0
  }

  get hasNewPartitions(): boolean {
    return this.session.hasNewPartitions
  }

  get lockDurationMs(): Millis {
    return this.session.lockDurationMs
  }

  succeeded(): void {
    this.#failures = 0
  }

  backOff(): void {
    const { retryBackoffMs, retryBackoffMaxMs } = this.#deps.cluster.options
    this.retryAt = this.#clock.monotonic() + backoffMs(++this.#failures, retryBackoffMs, retryBackoffMaxMs)
  }

  /** The next time at which `maintainLocks` has work to do. */
  get locksDueAt(): Millis {
    return this.holdsRecords && !this.isInFlight
      ? Math.min(this.renewAt, this.session.queue.nextExpiryAt)
      : this.renewAt
  }

  /**
   * Renews the locks after a third of the lock duration, which leaves time for a waiting fetch and for a slow response.
   */
  maintainLocks(now: Millis): void {
    // A request in flight may be renewing or acknowledging the records.
    if (!this.isInFlight) this.session.queue.dropExpired(now)
    if (!this.holdsRecords || !this.session.canRenew) {
      this.renewAt = Infinity
      return
    }
    const isDue = now >= this.renewAt
    if (isDue || this.renewAt === Infinity) this.renewAt = now + this.lockDurationMs / 3
    // Renewals must not pile up behind a request that is stuck.
    if (!isDue || (this.isInFlight && this.session.queue.hasRenewal)) return
    this.session.queue.renew()
  }
}
