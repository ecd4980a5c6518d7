/**
 * Makes a controller connect to every voter once after it has started. Followers otherwise talk only to their leader,
 * so a follower would not learn of this startup, and could not recognize an older copy of this node's data directory.
 */
import type { NodeId } from '../../../common/ids.ts'
import type { NodeQuorum } from '../../quorum/quorum.ts'
import type { Peers } from '../../rpc/types.ts'

/** Connects now, and retries whenever the quorum's status changes until each voter has been connected. */
export function contactVoters(
  nodeId: NodeId,
  quorum: Pick<NodeQuorum, 'raftStatus' | 'onStatus' | 'peerView'>,
  peers: Pick<Peers, 'connect'>,
): void {
  const contacted = new Set([nodeId])
  const contact = (): void => {
    for (const { id, address } of quorum.raftStatus().voters) {
      if (contacted.has(id)) continue
      if (quorum.peerView.peers.has(id)) contacted.add(id)
      else peers.connect({ nodeId: id, address })
    }
  }
  quorum.onStatus(contact)
  contact()
}
