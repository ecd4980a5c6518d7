/**
 * The roles of a replica as data, and the transitions between them. Observers use the same unattached and follower
 * roles as voters. Only the voter set in the log distinguishes them.
 */
import type { NodeId, Offset, Ticks } from '../lib/common/ids.ts'
import type { Position } from './epochs.ts'
import type { SnapshotId } from './messages.ts'
import type { ReplicaKey, Voter } from './replica.ts'

/** The role of a replica that does not know the leader of its epoch. */
export interface Unattached {
  readonly kind: 'unattached'
  /** Remaining time until a voter stands for election. */
  electionTicks: Ticks
  /** Remaining time until another replica is asked for the leader. */
  findLeaderTicks: Ticks
  /** The leader of this epoch, if it has stopped responding to this replica. */
  lostLeader?: Voter
}

/** A snapshot that is being downloaded. */
export interface Download {
  readonly snapshot: SnapshotId
  bytePosition: number
}

/** The role of a replica that fetches from a leader. */
export interface Follower {
  readonly kind: 'follower'
  readonly leader: Voter
  /** Remaining time until the leader counts as lost. */
  timeoutTicks: Ticks
  /** Remaining time until the fetch in flight counts as lost; undefined when none is in flight. */
  fetchTicks: Ticks | undefined
  download: Download | undefined
}

/** The role of a voter that asks whether it would win an election, without raising its epoch (pre-vote, KIP-996). */
export interface Prospective {
  readonly kind: 'prospective'
  /**
   * The leader that timed out in this epoch. It gets the pre-vote request too, so that it can respond if it is alive.
   */
  readonly lostLeader: Voter | undefined
  readonly granted: Set<NodeId>
  readonly refused: Set<NodeId>
  /** The members of `granted` whose disks are unverified. */
  readonly unverified: Set<NodeId>
  /** Remaining time until the pre-vote is retried. */
  electionTicks: Ticks
  retryTicks: Ticks
}

/**
 * The role of a voter that stands for election. `granted` includes the candidate itself once its own vote is durable.
 */
export interface Candidate {
  readonly kind: 'candidate'
  readonly granted: Set<NodeId>
  readonly refused: Set<NodeId>
  /** The members of `granted` whose disks are unverified. */
  readonly unverified: Set<NodeId>
  electionTicks: Ticks
  retryTicks: Ticks
}

/** The leader's view of another replica. */
export interface Progress {
  readonly key: ReplicaKey
  /**
   * The offset below which the replica has durably stored the log, or 0 until its first fetch in this epoch. It
   * decreases if the replica has lost its disk.
   */
  fetchOffset: Offset
  /** Ticks since the last fetch. */
  silentTicks: Ticks
  /** A fetch that waits for new entries or a new high watermark. */
  pendingFetch: { readonly position: Position; readonly highWatermark: Offset; ticks: Ticks } | undefined
}

/** The role of the replica that leads its epoch. */
export interface Leader {
  readonly kind: 'leader'
  /** Offset of the epoch's first entry. The high watermark does not move before that is committed (Raft §5.4.2). */
  readonly epochStartOffset: Offset
  /** The progress of the other current voters. */
  readonly voters: Map<NodeId, Progress>
  /** The progress of the other replicas that fetch, keyed by `replicaName`. */
  readonly observers: Map<string, Progress>
  /** Leadership is being transferred to this voter. No entries are accepted meanwhile. */
  transfer: { readonly to: ReplicaKey; ticks: Ticks } | undefined
}

/** The role of a leader that has stepped down. It must not vote for or follow another replica in the same epoch. */
export interface Resigned {
  readonly kind: 'resigned'
  electionTicks: Ticks
}

/** The role of a replica. */
export type Role = Unattached | Follower | Prospective | Candidate | Leader | Resigned

/** The allowed transitions. */
export const transitions: Readonly<Record<Role['kind'], readonly Role['kind'][]>> = {
  unattached: ['unattached', 'follower', 'prospective', 'candidate'],
  follower: ['unattached', 'follower', 'prospective', 'candidate'],
  prospective: ['unattached', 'follower', 'prospective', 'candidate'],
  candidate: ['unattached', 'follower', 'prospective', 'leader'],
  leader: ['unattached', 'follower', 'resigned'],
  resigned: ['unattached', 'follower', 'prospective'],
}
