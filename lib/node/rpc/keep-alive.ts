/** Decides when a connection is pinged, and when it is closed as dead. */
import type { Millis } from '../../common/ids.ts'
import type { Clock } from '../../common/deps.ts'
import type { PeerLimits } from './deps.ts'

/** The times of the last activity on one connection. */
export class KeepAlive {
  readonly #limits: PeerLimits
  readonly #clock: Clock
  #lastReceivedAt: Millis
  #lastSentAt: Millis
  #lastPingAt: Millis = -Infinity

  constructor(limits: PeerLimits, clock: Clock) {
    this.#limits = limits
    this.#clock = clock
    this.#lastReceivedAt = this.#lastSentAt = clock.monotonic()
  }

  /** When the last bytes arrived, by the monotonic clock. */
  get lastReceivedAt(): Millis {
    return this.#lastReceivedAt
  }

  received(): void {
    this.#lastReceivedAt = this.#clock.monotonic()
  }

  sent(): void {
    this.#lastSentAt = this.#clock.monotonic()
  }

  pinged(): void {
    this.#lastPingAt = this.#clock.monotonic()
  }

  /** Returns the reason for closing the connection if nothing has arrived for too long. */
  timeoutReason(): string | undefined {
    const silentMs = this.#clock.monotonic() - this.#lastReceivedAt
    return silentMs >= this.#limits.closeAfterMs ? `nothing received for ${Math.round(silentMs)} ms` : undefined
  }

  /**
   * Whether either direction is idle. A node that is receiving a long response must ping too: the sender's own pings
   * are queued behind that response, so the sender would otherwise receive nothing and close the connection.
   */
  isPingDue(): boolean {
    const idleSince = Math.max(this.#lastPingAt, Math.min(this.#lastReceivedAt, this.#lastSentAt))
    return this.#clock.monotonic() - idleSince >= this.#limits.pingAfterMs
  }
}
