/** The interface of a replica of the metadata log. */
import type { Epoch, Millis, NodeId, Offset, Ticks } from '../../common/ids.ts'
import type { EventHistory } from '../events/event-history.ts'
import type { MetadataImage } from '../metadata/image.ts'
import type { ReplayResult } from '../metadata/replay.ts'
import type { VoterChangeResult } from '../../../raft/membership.ts'
import type { RaftStatus } from '../../../raft/raft.ts'
import type { ReplicaKey, Voter } from '../../../raft/replica.ts'
import type { PeerIdentity, Payload } from '../rpc/types.ts'
import type { HistoryEntry, MetadataListener } from './types.ts'
import type { LogLineage } from './lineage.ts'

/** An entry to append. */
export interface ProposedEntry {
  readonly bytes: Uint8Array
  /** The result of replaying the entry, if known, so that this replica need not decode and replay it. */
  readonly replayed: ReplayResult | undefined
}

/** The result of a proposal. */
export type ProposeResult =
  | { readonly kind: 'appended'; readonly baseOffset: Offset; readonly epoch: Epoch }
  | { readonly kind: 'notLeader' }

/** A replica of the metadata log. */
export interface MetadataReplica {
  /** The committed metadata that this replica has replayed. */
  readonly image: MetadataImage
  /**
   * Returns the status of the core. `isActive` is true only once all entries of earlier epochs are replayed into
   * `image`.
   */
  status(): RaftStatus
  /** The end of the metadata that all listeners have applied. A large change reaches `image` earlier. */
  readonly appliedEndOffset: Offset
  /** The reason why the current disk write is stalled, or undefined. A stalled replica cannot vote or lead. */
  readonly stall: 'full' | 'slow' | undefined
  readonly lineage: Pick<LogLineage, 'stored' | 'recent'>
  readonly isDiskFull: boolean
  /** Returns an upper bound for the time since the last fetch of a replica in `status`. */
  silentMs(replica: { readonly silentTicks: Ticks }): Millis
  /** Calls `listener` after committed entries are replayed, in order. One call may cover several entries. */
  subscribe(listener: MetadataListener): () => void
  readonly events: Pick<EventHistory, 'read'>
  /** See `Quorum.history`. */
  history(from: Offset): AsyncIterable<HistoryEntry>
  /** Calls `listener` after a change of role, epoch, leader, voters or `isActive`. */
  onStatus(listener: () => void): () => void
  /** Appends entries if this replica is active. All proposals in one turn of the event loop share a disk write. */
  propose(entries: readonly ProposedEntry[]): ProposeResult
  /**
   * Resolves when everything below `endOffset`, proposed in `epoch`, is committed and, by default, replayed here.
   * Rejects with LeadershipLostError if leadership is lost first.
   */
  committed(endOffset: Offset, epoch: Epoch, until?: 'committed' | 'replayed'): Promise<void>
  /** Resolves when `image.endOffset` has reached `endOffset`. */
  replayed(endOffset: Offset): { readonly done: Promise<void>; cancel(): void }
  addVoter(voter: Voter): VoterChangeResult
  removeVoter(key: ReplicaKey): VoterChangeResult
  updateVoter(voter: Voter): VoterChangeResult
  transferLeadership(to: ReplicaKey): boolean
  /** Steps down if this replica leads. */
  resign(): void
  /** Handles a Raft message from another node. */
  message(from: PeerIdentity, payload: Payload): void
  /** Treats the data on disk as potentially stale until the replica has caught up with a leader. */
  markUnverified(): void
  /** Called when a node has connected. */
  connected(nodeId: NodeId): void
  /** Called when the last connection to a node has closed, or connecting to it failed. */
  disconnected(nodeId: NodeId): void
  /** Called when a node is known to have exited. */
  exited(nodeId: NodeId): void
  /** Stops the replica. Resolves when the current disk write has ended. */
  close(): Promise<void>
}

/** Leadership was lost before an entry was known to be committed: it may or may not take effect. */
export class LeadershipLostError extends Error {
  override readonly name = 'LeadershipLostError'
}
