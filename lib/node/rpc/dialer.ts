/** Decides when to connect: one attempt at a time, with an exponential backoff after failures. */
import { backoffMs } from '../../common/backoff.ts'
import type { Millis } from '../../common/ids.ts'
import type { Timer } from '../../common/deps.ts'
import type { PeerDeps, PeerLimits } from './deps.ts'

/** A pending connection. */
export interface Dial {
  abandon(reason: string): void
}

/** The attempts to connect for one channel to one node. */
export class Dialer {
  readonly #limits: PeerLimits
  readonly #deps: PeerDeps
  readonly #connect: () => Dial
  #dial: Dial | undefined
  #dialledAt: Millis = 0
  #backoffTimer: Timer | undefined
  #notBefore: Millis = 0
  #failures = 0

  /** `connect` starts an attempt, whose end must be reported with `succeeded` or `failed`. */
  constructor(limits: PeerLimits, deps: PeerDeps, connect: () => Dial) {
    this.#limits = limits
    this.#deps = deps
    this.#connect = connect
  }

  /** Connects now or after the backoff, unless an attempt is already running or scheduled. */
  dialSoon(): void {
    if (this.#dial !== undefined || this.#backoffTimer !== undefined) return
    const { clock } = this.#deps
    const waitMs = this.#notBefore - clock.monotonic()
    if (waitMs <= 0) return this.#dialNow()
    this.#backoffTimer = clock.after(waitMs, () => {
      this.#backoffTimer = undefined
      this.#dialNow()
    })
  }

  /** Cancels the attempt that is scheduled, if there is one. */
  cancelScheduled(): void {
    this.#backoffTimer?.cancel()
    this.#backoffTimer = undefined
  }

  /** Allows the next attempt immediately, because the node is known to be running. */
  endBackoff(): void {
    this.cancelScheduled()
    this.#notBefore = 0
  }

  succeeded(): void {
    this.#dial = undefined
  }

  failed(): void {
    this.#dial = undefined
    this.#backOff(this.#failures + 1)
    // Skip the backoff after a timeout, because the attempt itself has already taken long enough.
    if (this.#deps.clock.monotonic() - this.#dialledAt >= this.#limits.connectTimeoutMs) this.#notBefore = 0
  }

  /**
   * Records that a connection has closed. A short-lived connection is treated as a failed attempt, so backoff applies.
   */
  noteClosed(ageMs: Millis): void {
    this.#backOff(ageMs < this.#limits.maxBackoffMs ? this.#failures + 1 : 0)
  }

  /** Cancels the scheduled attempt, and abandons the running one. */
  stop(reason: string): void {
    this.cancelScheduled()
    this.#dial?.abandon(reason)
    this.#dial = undefined
  }

  #dialNow(): void {
    this.#dialledAt = this.#deps.clock.monotonic()
    this.#dial = this.#connect()
  }

  #backOff(failures: number): void {
    this.#failures = failures
    if (failures === 0) {
      this.#notBefore = 0
      return
    }
    const { clock, random } = this.#deps
    const full = backoffMs(failures, this.#limits.minBackoffMs, this.#limits.maxBackoffMs)
    this.#notBefore = clock.monotonic() + full / 2 + random.below(Math.ceil(full / 2) + 1)
  }
}
