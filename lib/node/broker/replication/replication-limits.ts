/** The limits of replication that have no config. Tests lower them, so that a few records exhaust them. */
import type { Millis } from '../../../common/ids.ts'

/** The limits of one node. */
export interface ReplicationLimits {
  /** The maximum number of pushed bytes that may wait in the leader's memory for one follower to read them. */
  readonly pushWindowBytes: number
  /**
   * A follower accepts no pushes while its store has this many bytes to write, and stops fetching from a leader while
   * this many bytes of that leader's responses are not stored.
   */
  readonly maxUnstoredBytes: number
  /** The maximum number of partitions in a fetch request or response. A node handles each message in one turn. */
  readonly maxMessagePartitions: number
  readonly maxResponseBatches: number
  /** The delay of a message that only advances the high watermark or log start. Records usually carry them sooner. */
  readonly offsetUpdateDelayMs: Millis
}

/** The limits outside of tests. */
export const defaultReplicationLimits: ReplicationLimits = {
  pushWindowBytes: 4 << 20,
  maxUnstoredBytes: 8 << 20,
  maxMessagePartitions: 250,
  maxResponseBatches: 2048,
  offsetUpdateDelayMs: 25,
}

/** The limits of a leader that redirects consumers to followers. Those consumers wait for each offset update. */
export const rackAwareReplicationLimits: ReplicationLimits = { ...defaultReplicationLimits, offsetUpdateDelayMs: 5 }
