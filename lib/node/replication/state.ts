/** The state of one replica, as data. */
import type { Standing } from '../../common/health/reports.ts'
import type { BrokerEpoch, LeaderEpoch, Millis, NodeId, Offset, PartitionEpoch } from '../../common/ids.ts'
import { FlushedEnd } from './flushed-end.ts'
import type { FollowerProgress } from './follower-progress.ts'
import type { IsrState } from './isr.ts'
import type { ReplicaLog } from './replica-log.ts'

/** The replication settings, taken from the configs of the topic and the broker. */
export interface ReplicationOptions {
  /** `min.insync.replicas`; capped by the number of replicas (KIP-966). */
  readonly minInSyncReplicas: number
  /** `replica.lag.time.max.ms` */
  readonly lagMs: Millis
  /**
   * `flush.messages`, or 1 with `log.flush.before.ack`. Once this many records are unflushed, further records are
   * acknowledged only after a flush.
   */
  readonly flushMessages: number
  /** `cleanup.policy` includes compact: committed records may have been compacted, here or at the leader. */
  readonly isCompacted: boolean
  /** True while a backup is restored. The log then has gaps, but has never had tombstones in them. */
  readonly isRestoring?: boolean
  /** The backoff before retrying an ISR change that was rejected or got no response. */
  readonly isrRetryMs: Millis
  /** Returns this broker's verdict about itself or a peer. Without it, a leader waits for slow followers. */
  readonly standingOf?: ((id: NodeId) => Standing) | undefined
  /** Whether a broker is good again, and counts as slow only because of a probation. */
  readonly isRecovered?: ((id: NodeId) => boolean) | undefined
}

/** A partition in the metadata. */
export interface Assignment {
  /** The leader, or -1 if there is none. */
  readonly leader: NodeId
  readonly leaderEpoch: LeaderEpoch
  readonly partitionEpoch: PartitionEpoch
  readonly replicas: readonly NodeId[]
  readonly isr: readonly NodeId[]
  /** Replicas that a running reassignment adds. */
  readonly addingReplicas?: readonly NodeId[]
}

/** The brokers in the metadata. */
export interface ClusterView {
  /** Broker epoch of this process; -1 before it is registered. */
  readonly ownBrokerEpoch: BrokerEpoch
  readonly brokers: ReadonlyMap<NodeId, BrokerView>
}

/** A broker in the metadata. */
export interface BrokerView {
  readonly brokerEpoch: BrokerEpoch
  readonly fenced: boolean
  readonly rack?: string | undefined
}

/** The role of a replica whose partition has no leader, whose process is not registered yet, or that `isAhead`. */
export interface Idle {
  readonly kind: 'idle'
  readonly leaderEpoch: LeaderEpoch
}

/** The role of a replica that fetches from the leader. */
export interface Follower {
  readonly kind: 'follower'
  readonly leader: NodeId
  readonly leaderEpoch: LeaderEpoch
  /**
   * The high watermark and log start offset from the leader's last response, or -1 before the first response in this
   * epoch.
   */
  leaderHighWatermark: Offset
  leaderLogStartOffset: Offset
  /** True if the leader has rejected this replica's epoch. Fetching resumes after the next metadata change. */
  refused: boolean
}

/** The role of the replica that accepts writes and decides what is committed. */
export interface Leader {
  readonly kind: 'leader'
  readonly leaderEpoch: LeaderEpoch
  /**
   * The offset at which this epoch's records begin. A follower below this offset may still have to truncate
   * (KAFKA-7128).
   */
  readonly epochStartOffset: Offset
  readonly followers: Map<NodeId, FollowerProgress>
  isr: IsrState
  /** The time at which an ISR change was last requested or rejected. */
  isrChangedAt: Millis
  /** The log start that all in-sync replicas have flushed, so none of them can resurrect the records below it. */
  lowWatermark: Offset
}

/** The role of a replica. */
export type Role = Idle | Follower | Leader

/** The complete state of one replica. */
export interface State {
  readonly self: NodeId
  readonly log: ReplicaLog
  readonly flushed: FlushedEnd
  /**
   * The last result of `heldEndOffset`. Acknowledged records stay acknowledged, even if a flush becomes necessary later
   * or the options change.
   */
  lastHeldEndOffset: Offset
  options: ReplicationOptions
  role: Role
  /**
   * The high watermark (exclusive). Invariant: logStartOffset ≤ highWatermark ≤ max(held end, logStartOffset). It
   * decreases only when the log is truncated below it.
   */
  highWatermark: Offset
  /** The newest partition epoch seen. */
  partitionEpoch: PartitionEpoch
  replicas: readonly NodeId[]
  /**
   * The number of replicas, excluding those that a reassignment is adding. It caps `min.insync.replicas` until the new
   * replicas have caught up.
   */
  establishedReplicas: number
  cluster: ClusterView
  /** True once the log has had a later leader epoch than the metadata, which proves that the two have forked. */
  isAhead: boolean
  /** The truncation effect that the caller has not confirmed yet, if any. */
  truncating: 'truncate' | 'reset' | undefined
  /** The number of resets that are not stored yet. Until they are, a crash may restore the old log. */
  pendingResets: number
}

/** An action that the caller must perform, in order, before it calls the core again. */
export type Effect =
  /** Follower: append the response's records, which end at `endOffset`. */
  | { readonly kind: 'append'; readonly endOffset: Offset }
  /**
   * Delete all records at or above `to`, or every record for `reset`. Then call `truncated`, and call `resetStored`
   * once a reset is stored. `belowHighWatermark` means that committed records may be lost, which only an unclean
   * election allows.
   */
  | { readonly kind: 'truncate' | 'reset'; readonly to: Offset; readonly belowHighWatermark: boolean }
  /** Raise the log start. */
  | { readonly kind: 'deleteTo'; readonly to: Offset }
  /** The high watermark has advanced, so acknowledge writes and wake consumers. */
  | { readonly kind: 'highWatermark'; readonly highWatermark: Offset }
  /** Leader: `lowWatermark` has advanced, so pending deletions can be acknowledged. */
  | { readonly kind: 'lowWatermark'; readonly lowWatermark: Offset }
  /** The role or its epoch has changed, so requests that are waiting on the old role must be completed. */
  | { readonly kind: 'role'; readonly role: Role['kind']; readonly leaderEpoch: LeaderEpoch }
  /** Follower: `fetchPosition` changed. */
  | { readonly kind: 'fetch' }
  /** Leader: `pendingResponse` may have something for followers. */
  | { readonly kind: 'serve' }
  /** Leader: send `isrProposal` to the controller. */
  | { readonly kind: 'isr' }

/**
 * Returns the state of a replica whose log was just opened. `highWatermark` is the last saved high watermark, if any.
 */
export function initialState(
  self: NodeId,
  log: ReplicaLog,
  options: ReplicationOptions,
  highWatermark: Offset | undefined,
): State {
  // The previous process may have crashed with data, including the log start, only in the page cache. Nothing is
  // considered flushed before the first flush.
  const flushed = new FlushedEnd(0)
  const state: State = {
    self,
    log,
    flushed,
    // Records below the saved high watermark were acknowledged before the restart, so they do not wait for that flush.
    lastHeldEndOffset: highWatermark ?? 0,
    options,
    role: { kind: 'idle', leaderEpoch: -1 },
    highWatermark: log.logStartOffset,
    partitionEpoch: -1,
    replicas: [],
    establishedReplicas: 0,
    cluster: { ownBrokerEpoch: -1, brokers: new Map() },
    isAhead: false,
    truncating: undefined,
    pendingResets: 0,
  }
  state.highWatermark = Math.max(log.logStartOffset, Math.min(highWatermark ?? 0, heldEndOffset(state)))
  return state
}

/**
 * Returns the end (exclusive) of the records that this replica acknowledges. They are stored, and also flushed if
 * `flush.messages` requires it. The result is below the log start while a new log start is not stored yet.
 */
export function heldEndOffset(state: State): Offset {
  const { log, flushed, lastHeldEndOffset, pendingResets } = state
  if (pendingResets > 0) state.lastHeldEndOffset = 0
  else if (needsFlush(state))
    state.lastHeldEndOffset = Math.min(Math.max(lastHeldEndOffset, flushed.endOffset), log.storedEndOffset)
  else state.lastHeldEndOffset = log.storedEndOffset
  return state.lastHeldEndOffset
}

/** Whether further records are acknowledged only after a flush. */
export function needsFlush({ log, flushed, options }: State): boolean {
  return log.storedEndOffset - flushed.endOffset >= options.flushMessages
}

/** Raises the high watermark. A lower value is ignored. */
export function raiseHighWatermark(state: State, to: Offset, effects: Effect[]): void {
  if (to <= state.highWatermark) return
  state.highWatermark = to
  effects.push({ kind: 'highWatermark', highWatermark: to })
}
