/**
 * Connects to every voter repeatedly while this node knows no quorum leader. A voter that has lost its disk learns from
 * these connections that its cluster exists; see cluster-bootstrap.ts. Raft's own search for the leader is not enough,
 * because it picks its peers at random, and can leave out a voter for many seconds.
 */
import type { Millis } from '../../common/ids.ts'
import type { Clock, Timer } from '../../common/deps.ts'
import type { NodeQuorum } from '../quorum/quorum.ts'
import type { Peers } from '../rpc/types.ts'

/** How often a connection is requested. The backoff of the peer connections still limits the attempts. */
export const callIntervalMs: Millis = 250

/** Starts connecting whenever there is no leader. Returns a function that stops it. */
export function callVotersWhileLeaderless(
  quorum: Pick<NodeQuorum, 'raftStatus' | 'onStatus'>,
  peers: Pick<Peers, 'connect'>,
  clock: Clock,
): () => void {
  let timer: Timer | undefined
  const schedule = (): void => void (timer ??= clock.after(callIntervalMs, call))
  const call = (): void => {
    timer = undefined
    const { leader, voters } = quorum.raftStatus()
    if (leader !== undefined) return
    for (const { id, address } of voters) peers.connect({ nodeId: id, address })
    schedule()
  }
  const unsubscribe = quorum.onStatus(schedule)
  schedule()
  return () => {
    unsubscribe()
    timer?.cancel()
  }
}
