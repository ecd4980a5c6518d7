/**
 * Messages between replicas: KRaft's requests and responses (KIP-595, KIP-630, KIP-853, KIP-996), with entries as
 * offsets and epochs. The driver attaches the bytes of entries and snapshots. Messages may be lost, duplicated and
 * reordered.
 */
import type { DirectoryId, Epoch, NodeId, Offset, Uuid } from '../lib/common/ids.ts'
import type { EpochStart, Position } from './epochs.ts'
import type { ReplicaKey, Voter, VoterSetEntry } from './replica.ts'

/** A snapshot of everything below `endOffset`; `epoch` is the epoch of the last entry in it. */
export interface SnapshotId {
  readonly endOffset: Offset
  readonly epoch: Epoch
}

/** The entries [from, to), without their bytes. */
export interface Entries {
  readonly from: Offset
  readonly to: Offset
  /** Epochs of the entries; the first may begin before `from`. */
  readonly epochs: readonly EpochStart[]
  /** The voter sets among the entries. */
  readonly voterSets: readonly VoterSetEntry[]
}

/** Requests a vote, or with `preVote` only asks whether it would be granted (KIP-996). */
export interface VoteRequest {
  readonly type: 'voteRequest'
  readonly epoch: Epoch
  readonly preVote: boolean
  /** End of the candidate's log. */
  readonly position: Position
}

/** Response to a vote request. */
export interface VoteResponse {
  readonly type: 'voteResponse'
  readonly epoch: Epoch
  readonly leader: Voter | undefined
  readonly preVote: boolean
  readonly granted: boolean
  /**
   * Replaces `granted` in the vote of an unverified replica (see State.isUnverified). It is a separate field so that
   * earlier releases read such a vote as a rejection.
   */
  readonly grantedUnverified?: boolean | undefined
}

/** Announces that the sender is the leader of `epoch`. */
export interface BeginEpochRequest {
  readonly type: 'beginEpochRequest'
  readonly epoch: Epoch
  readonly leader: Voter
}

/** Notifies a leader that its epoch is out of date. There is no response to a current leader. */
export interface BeginEpochResponse {
  readonly type: 'beginEpochResponse'
  readonly epoch: Epoch
  readonly leader: Voter | undefined
}

/**
 * Announces that the leader of `epoch` resigns. The first successor stands for election immediately, which transfers
 * leadership to it.
 */
export interface EndEpochRequest {
  readonly type: 'endEpochRequest'
  readonly epoch: Epoch
  readonly successors: readonly ReplicaKey[]
}

/** Fetches the entries after `position`, and acknowledges that the sender durably holds everything before it. */
export interface FetchRequest {
  readonly type: 'fetchRequest'
  readonly epoch: Epoch
  readonly position: Position
  readonly highWatermark: Offset
}

/** Entries, or why the fetch cannot be served. */
export type FetchResult =
  | {
      readonly kind: 'entries'
      readonly entries: Entries
      /** The leader's high watermark. It is undefined until an entry of the leader's epoch is committed. */
      readonly highWatermark: Offset | undefined
      readonly logEndOffset: Offset
    }
  /**
   * The follower's log diverges. Contains the leader's highest epoch that does not exceed the follower's last epoch,
   * and that epoch's end offset.
   */
  | { readonly kind: 'diverging'; readonly epoch: Epoch; readonly endOffset: Offset }
  /** The leader's log starts later: the follower must download this snapshot. */
  | { readonly kind: 'snapshot'; readonly snapshot: SnapshotId }
  /** The receiver is not the leader of the request's epoch. See `epoch` and `leader` in the response. */
  | { readonly kind: 'notLeader' }

/**
 * Response to a fetch. It repeats the position of the request. A leader's log only grows, so within an epoch the
 * response is valid whenever the follower's log ends at that position, and is ignored otherwise. Late and duplicate
 * responses are therefore harmless.
 */
export interface FetchResponse {
  readonly type: 'fetchResponse'
  readonly epoch: Epoch
  readonly leader: Voter | undefined
  readonly position: Position
  readonly result: FetchResult
}

/** Fetches a snapshot, starting at `bytePosition`. */
export interface FetchSnapshotRequest {
  readonly type: 'fetchSnapshotRequest'
  readonly epoch: Epoch
  readonly snapshot: SnapshotId
  readonly bytePosition: number
}

/** A chunk of a snapshot, or why it cannot be served. */
export type FetchSnapshotResult =
  | {
      readonly kind: 'chunk'
      readonly voterSet: VoterSetEntry
      /**
       * Number of attached bytes, and whether this is the last chunk. The core leaves these fields 0 and false for the
       * driver to set.
       */
      readonly sizeBytes: number
      readonly last: boolean
    }
  | { readonly kind: 'notFound' }
  | { readonly kind: 'notLeader' }

/** Response to a snapshot fetch. It repeats the snapshot and position of the request, as a fetch response does. */
export interface FetchSnapshotResponse {
  readonly type: 'fetchSnapshotResponse'
  readonly epoch: Epoch
  readonly leader: Voter | undefined
  readonly snapshot: SnapshotId
  readonly bytePosition: number
  readonly result: FetchSnapshotResult
}

/** Any message between replicas. */
export type Message =
  | VoteRequest
  | VoteResponse
  | BeginEpochRequest
  | BeginEpochResponse
  | EndEpochRequest
  | FetchRequest
  | FetchResponse
  | FetchSnapshotRequest
  | FetchSnapshotResponse

/** The receiver of a message. The directory is unknown while the sender only looks for the leader. */
export interface Destination {
  readonly id: NodeId
  readonly directoryId: DirectoryId | undefined
}

/** A message to send. */
export interface Envelope {
  readonly to: Destination
  readonly message: Message
}

/** The cluster and replica that a message is addressed to. */
export interface MessageAddress {
  readonly clusterId: Uuid
  readonly to: Destination
}

/**
 * Returns the reason to drop a message, or undefined to deliver it. A message from another cluster (after a change of
 * ports or configuration) or for a data directory that this node has lost must change nothing (KAFKA-12440, KIP-853).
 */
export function deliveryError(
  clusterId: Uuid,
  self: ReplicaKey,
  address: MessageAddress,
): 'wrongCluster' | 'wrongReplica' | undefined {
  if (address.clusterId !== clusterId) return 'wrongCluster'
  const { id, directoryId } = address.to
  // Negative ids stand for bootstrap addresses whose node id is not known yet.
  if (id >= 0 && id !== self.id) return 'wrongReplica'
  return directoryId !== undefined && directoryId !== self.directoryId ? 'wrongReplica' : undefined
}

/** Returns the entries before `to`, for a driver that attaches fewer bytes than the core allows. */
export function clipEntries(entries: Entries, to: Offset): Entries {
  if (to >= entries.to) return entries
  return {
    from: entries.from,
    to,
    epochs: to === entries.from ? [] : entries.epochs.filter((start) => start.startOffset < to),
    voterSets: entries.voterSets.filter((set) => set.offset < to),
  }
}
