/** The state of one replica, as data. */
import type { BrokerEpoch, LeaderEpoch, Millis, NodeId, Offset, PartitionEpoch } from '../../common/ids.ts'
import { FlushedEnd } from './flushed-end.ts'
import type { FollowerProgress } from './follower-progress.ts'
import type { IsrState } from './isr.ts'
import type { ReplicaLog } from './replica-log.ts'

/** Configs of the partition and its broker, by Kafka's names. */
export interface ReplicationOptions {
  /** `min.insync.replicas`; capped by the number of replicas (KIP-966). */
  readonly minInSyncReplicas: number
  /** `replica.lag.time.max.ms` */
  readonly lagMs: Millis
  /**
   * `flush.messages`, or 1 with `log.flush.before.ack`: once this many records are not flushed, further ones count only
   * after a flush.
   */
  readonly flushMessages: number
  /** `cleanup.policy` includes compact: committed records may have been compacted, here or at the leader. */
  readonly isCompacted: boolean
  /** Delay before an ISR change that was refused or got no response is requested again. */
  readonly isrRetryMs: Millis
}

/** A partition in the metadata. */
export interface Assignment {
  /** -1: no leader. */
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
  readonly brokers: ReadonlyMap<NodeId, { readonly brokerEpoch: BrokerEpoch; readonly fenced: boolean }>
}

/** The partition has no leader, or this process is not in the metadata yet. */
export interface Idle {
  readonly kind: 'idle'
  readonly leaderEpoch: LeaderEpoch
}

/** Fetches from the leader. */
export interface Follower {
  readonly kind: 'follower'
  readonly leader: NodeId
  readonly leaderEpoch: LeaderEpoch
  /** The leader's high watermark and start offset in its last response; -1 before the first one in this epoch. */
  leaderHighWatermark: Offset
  leaderLogStartOffset: Offset
  /** The leader refused this replica's epoch: it fetches again after the next metadata change. */
  refused: boolean
}

/** Accepts writes and decides what is committed. */
export interface Leader {
  readonly kind: 'leader'
  readonly leaderEpoch: LeaderEpoch
  /** Where the records of this epoch begin. A follower below it may still have to truncate (KAFKA-7128). */
  readonly epochStartOffset: Offset
  readonly followers: Map<NodeId, FollowerProgress>
  isr: IsrState
  /** When an ISR change was last requested or refused. */
  isrChangedAt: Millis
  /** The log start that all in-sync replicas have flushed: none of them brings deleted records back. */
  lowWatermark: Offset
}

/** Any role. */
export type Role = Idle | Follower | Leader

/** One replica. */
export interface State {
  readonly self: NodeId
  readonly log: ReplicaLog
  readonly flushed: FlushedEnd
  /**
   * Last result of `heldEndOffset`. Records that counted before a flush became necessary, or under other options, still
   * count.
   */
  lastHeldEndOffset: Offset
  options: ReplicationOptions
  role: Role
  /**
   * Exclusive. Invariant: logStartOffset ≤ highWatermark ≤ max(held end, logStartOffset). Decreases only when the log
   * is truncated below it.
   */
  highWatermark: Offset
  /** The newest partition epoch seen. */
  partitionEpoch: PartitionEpoch
  replicas: readonly NodeId[]
  /**
   * Number of replicas without those that a reassignment adds: `min.insync.replicas` cannot demand more before the new
   * ones have caught up.
   */
  establishedReplicas: number
  cluster: ClusterView
  /** An effect said to truncate the log, and the caller has not confirmed it. */
  truncating: 'truncate' | 'reset' | undefined
  /** Resets that are not stored yet: until then a crash may bring the old log back. */
  pendingResets: number
}

/** Something to do, in order, before the core is called again. */
export type Effect =
  /** Follower: append the response's records, which end here. */
  | { readonly kind: 'append'; readonly endOffset: Offset }
  /**
   * Delete everything from `to` on, or with `reset` all records; then call `truncated`, and `resetStored` once a reset
   * is stored. `belowHighWatermark` means that committed records may be lost, which only an unclean election allows.
   */
  | { readonly kind: 'truncate' | 'reset'; readonly to: Offset; readonly belowHighWatermark: boolean }
  /** Raise the log start. */
  | { readonly kind: 'deleteTo'; readonly to: Offset }
  /** The high watermark rose: acknowledge writes, wake consumers. */
  | { readonly kind: 'highWatermark'; readonly highWatermark: Offset }
  /** Leader: `lowWatermark` rose: confirm deletions. */
  | { readonly kind: 'lowWatermark'; readonly lowWatermark: Offset }
  /** The role or its epoch changed: requests that wait for the old one end. */
  | { readonly kind: 'role'; readonly role: Role['kind']; readonly leaderEpoch: LeaderEpoch }
  /** Follower: `fetchPosition` changed. */
  | { readonly kind: 'fetch' }
  /** Leader: `pendingResponse` may have something for followers. */
  | { readonly kind: 'serve' }
  /** Leader: send `isrProposal` to the controller. */
  | { readonly kind: 'isr' }

/** A replica whose log was just opened; `highWatermark` is the last saved one, if any. */
export function initialState(
  self: NodeId,
  log: ReplicaLog,
  options: ReplicationOptions,
  highWatermark: Offset | undefined,
): State {
  // The previous process may have died with data in the page cache only, the log start included: nothing counts as
  // flushed before the first flush.
  const flushed = new FlushedEnd(0)
  const state: State = {
    self,
    log,
    flushed,
    // Records below the saved high watermark counted before the restart, so they do not wait for that flush.
    lastHeldEndOffset: highWatermark ?? 0,
    options,
    role: { kind: 'idle', leaderEpoch: -1 },
    highWatermark: log.logStartOffset,
    partitionEpoch: -1,
    replicas: [],
    establishedReplicas: 0,
    cluster: { ownBrokerEpoch: -1, brokers: new Map() },
    truncating: undefined,
    pendingResets: 0,
  }
  state.highWatermark = Math.max(log.logStartOffset, Math.min(highWatermark ?? 0, heldEndOffset(state)))
  return state
}

/**
 * Exclusive end of the records that count for acknowledgements: stored, and flushed where `flush.messages` requires it.
 * Below the log start while a new log start is not stored.
 */
export function heldEndOffset(state: State): Offset {
  const { log, flushed, lastHeldEndOffset, pendingResets } = state
  if (pendingResets > 0) state.lastHeldEndOffset = 0
  else if (needsFlush(state))
    state.lastHeldEndOffset = Math.min(Math.max(lastHeldEndOffset, flushed.endOffset), log.storedEndOffset)
  else state.lastHeldEndOffset = log.storedEndOffset
  return state.lastHeldEndOffset
}

/** Whether further records count only after a flush. */
export function needsFlush({ log, flushed, options }: State): boolean {
  return log.storedEndOffset - flushed.endOffset >= options.flushMessages
}

/** Raises the high watermark; a lower one is ignored. */
export function raiseHighWatermark(state: State, to: Offset, effects: Effect[]): void {
  if (to <= state.highWatermark) return
  state.highWatermark = to
  effects.push({ kind: 'highWatermark', highWatermark: to })
}
