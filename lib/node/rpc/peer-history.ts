/**
 * The part of the handshake with which nodes verify each other's data directories. A directory cannot tell that it is
 * an older copy, but a node that has seen a later run of it can.
 */
import { list, message, optional, sint32, text, uint64, type ValueOf } from '../../common/message.ts'
import type { PeerIdentity } from './types.ts'

/** The part of a data directory's history that other nodes need. */
export const peerHistory = message({
  /** The run number, which increases at every startup. It is 0 on nodes that are not controllers. */
  runNumber: [1, uint64],
  /** Identifies the bootstrap of the cluster, which distinguishes two clusters that were given the same id. */
  origin: [2, optional(text)],
  /** The latest run of each voter that the sender has been connected to. */
  voterRuns: [
    3,
    list(message({ nodeId: [1, sint32], directoryId: [2, text], runNumber: [3, uint64], incarnationId: [4, text] })),
  ],
})

/** The directory history that a node sends in its hello. */
export type PeerHistory = ValueOf<typeof peerHistory>

/** Compares the histories of peers with the history of this node. The methods must not throw. */
export interface HistoryCheck {
  own(): PeerHistory
  /**
   * Returns the reason why the two nodes must not connect, if any. It is called before any message from the peer is
   * handled.
   */
  conflict(peer: PeerIdentity, history: PeerHistory): string | undefined
  /** Called after a successful handshake, when the hello of this node has been sent. */
  connected(peer: PeerIdentity, history: PeerHistory): void
}
