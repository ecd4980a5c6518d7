/** The interface of a replica of the metadata log. */
import type { Epoch, NodeId, Offset } from '../../common/ids.ts'
import type { MetadataImage } from '../metadata/image.ts'
import type { ReplayResult } from '../metadata/replay.ts'
import type { VoterChangeResult } from '../../../raft/membership.ts'
import type { RaftStatus } from '../../../raft/raft.ts'
import type { ReplicaKey, Voter } from '../../../raft/replica.ts'
import type { PeerIdentity, Payload } from '../rpc/types.ts'
import type { HistoryEntry, MetadataListener } from './types.ts'

/** An entry to append. */
export interface ProposedEntry {
  readonly bytes: Uint8Array
  /** The result of replaying the entry, if known, so that this replica need not decode and replay it. */
  readonly replayed: ReplayResult | undefined
}

/** The result of a proposal. */
export type ProposeResult =
  { readonly kind: 'appended'; readonly baseOffset: Offset; readonly epoch: Epoch } | { readonly kind: 'notLeader' }

/** A replica of the metadata log. */
export interface MetadataReplica {
  /** The committed metadata, as far as it is replayed here. */
  readonly image: MetadataImage
  /** The status of the core; but `isActive` only once everything before the current epoch is replayed into `image`. */
  status(): RaftStatus
  /** Why the current disk write is stalled, if it is. This replica then cannot vote or lead. */
  readonly stall: 'full' | 'slow' | undefined
  readonly isDiskFull: boolean
  /** The length of a tick, for `silentTicks`. */
  readonly tickMs: number
  /** Calls `listener` after committed entries are replayed, in order. One call may stand for several entries. */
  subscribe(listener: MetadataListener): () => void
  /** See `Quorum.history`. */
  history(from: Offset): AsyncIterable<HistoryEntry>
  /** Calls `listener` after a change of role, epoch, leader, voters or `isActive`. */
  onStatus(listener: () => void): () => void
  /** Appends entries if this replica is active. All proposals in one turn of the event loop share a disk write. */
  propose(entries: readonly ProposedEntry[]): ProposeResult
  /**
   * Resolves when everything below `endOffset`, proposed in `epoch`, is committed and replayed here. Rejects with
   * LeadershipLostError if leadership is lost first.
   */
  committed(endOffset: Offset, epoch: Epoch): Promise<void>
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
  /** Treats the disk as a possibly older copy until the replica has caught up with a leader. */
  markUnverified(): void
  /** The node has connected. */
  connected(nodeId: NodeId): void
  /** The last connection to the node has closed, or none could be opened. */
  disconnected(nodeId: NodeId): void
  /** Stops the replica. Resolves when the current disk write has ended. */
  close(): Promise<void>
}

/** Leadership was lost before an entry was known to be committed: it may or may not take effect. */
export class LeadershipLostError extends Error {
  override readonly name = 'LeadershipLostError'
}
