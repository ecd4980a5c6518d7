/** The durations of the lease protocol (docs/internals/failure-handling.md#the-lease). */
import type { Millis } from '../../common/ids.ts'

/** The durations that follow from a broker's config. */
export interface LeaseTimes {
  /** The length of a lease, from the time at which its heartbeat was sent. */
  readonly leaseMs: Millis
  /** A renewal must last at least this long, or the lease would expire again before the next heartbeat. */
  readonly minRenewalMs: Millis
  /** A heartbeat is overdue this long before the lease ends. The broker then starts to ask its peers. */
  readonly overdueMs: Millis
  /** The interval at which a broker with an overdue heartbeat pings its peers. */
  readonly pingIntervalMs: Millis
  /** The time within which a healthy peer reconnects and responds. */
  readonly promptMs: Millis
  /** How long a peer's response counts as evidence. */
  readonly evidenceMs: Millis
  /** The time within which a healthy broker receives metadata that its peers have. */
  readonly catchUpMs: Millis
  /** The longest running time for which a broker without a lease holds requests. */
  readonly doubtMs: Millis
  /** The silence of all peers from which a broker considers itself cut off. A shorter pause would fence no peer. */
  readonly silenceMs: Millis
}

/** How long a follower's confirmation replaces the lease for one partition. */
export const confirmationMs: Millis = 1500

/** Derives the durations from `broker.session.timeout.ms` and `broker.heartbeat.interval.ms`. */
export function leaseTimes(sessionTimeoutMs: Millis, heartbeatMs: Millis): LeaseTimes {
  return {
    leaseMs: sessionTimeoutMs,
    minRenewalMs: heartbeatMs,
    overdueMs: sessionTimeoutMs / 2,
    pingIntervalMs: sessionTimeoutMs / 20,
    promptMs: sessionTimeoutMs / 4,
    evidenceMs: sessionTimeoutMs / 2,
    catchUpMs: sessionTimeoutMs / 8,
    doubtMs: sessionTimeoutMs,
    silenceMs: sessionTimeoutMs,
  }
}
