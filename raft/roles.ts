/**
 * The roles of a replica as data, and the transitions between them. Observers are unattached or followers, as voters
 * are; only the voter set in the log tells them apart.
 */
import type { NodeId, Offset, Ticks } from '../lib/common/ids.ts'
import type { Position } from './epochs.ts'
import type { SnapshotId } from './messages.ts'
import type { ReplicaKey, Voter } from './replica.ts'

/** Does not know the leader of its epoch. */
export interface Unattached {
  readonly kind: 'unattached'
  /** Remaining time until a voter stands for election. */
  electionTicks: Ticks
  /** Remaining time until another replica is asked for the leader. */
  findLeaderTicks: Ticks
}

/** A snapshot that is being downloaded. */
export interface Download {
  readonly snapshot: SnapshotId
  bytePosition: number
}

/** Follows a leader. */
export interface Follower {
  readonly kind: 'follower'
  readonly leader: Voter
  /** Remaining time until the leader counts as lost. */
  timeoutTicks: Ticks
  /** Remaining time until the fetch in flight counts as lost; undefined when none is in flight. */
  fetchTicks: Ticks | undefined
  download: Download | undefined
}

/** Asks whether it would win an election, without raising its epoch (pre-vote, KIP-996). */
export interface Prospective {
  readonly kind: 'prospective'
  /** The leader of the epoch that timed out. It is asked too: if it is alive, its response says so. */
  readonly lostLeader: Voter | undefined
  readonly granted: Set<NodeId>
  readonly refused: Set<NodeId>
  /** The members of `granted` whose disks are unverified. */
  readonly unverified: Set<NodeId>
  /** Remaining time until the pre-vote starts again. */
  electionTicks: Ticks
  retryTicks: Ticks
}

/** Stands for election in its epoch. `granted` includes the candidate itself once its own vote is durable. */
export interface Candidate {
  readonly kind: 'candidate'
  readonly granted: Set<NodeId>
  readonly refused: Set<NodeId>
  /** The members of `granted` whose disks are unverified. */
  readonly unverified: Set<NodeId>
  electionTicks: Ticks
  retryTicks: Ticks
}

/** What the leader knows about another replica. */
export interface Progress {
  readonly key: ReplicaKey
  /**
   * The replica durably holds everything below; 0 until its first fetch in this epoch. Decreases when the replica has
   * lost its disk.
   */
  fetchOffset: Offset
  /** Ticks since the last fetch. */
  silentTicks: Ticks
  /** A fetch that waits for new entries or a new high watermark. */
  pendingFetch: { readonly position: Position; readonly highWatermark: Offset; ticks: Ticks } | undefined
}

/** Leads its epoch. */
export interface Leader {
  readonly kind: 'leader'
  /** Offset of the epoch's first entry. The high watermark does not move before that is committed (Raft §5.4.2). */
  readonly epochStartOffset: Offset
  /** The other voters in force. */
  readonly voters: Map<NodeId, Progress>
  /** Other replicas that fetch, by `replicaName`. */
  readonly observers: Map<string, Progress>
  /** Leadership is being transferred to this voter. No entries are accepted meanwhile. */
  transfer: { readonly to: ReplicaKey; ticks: Ticks } | undefined
}

/** Has led its epoch and stepped down. It must not vote for or follow another replica in that epoch. */
export interface Resigned {
  readonly kind: 'resigned'
  electionTicks: Ticks
}

/** Any role. */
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
