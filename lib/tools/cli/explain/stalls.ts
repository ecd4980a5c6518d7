/** Describes replicas that are behind their leader and not advancing. */
import type { ReplicaStall } from '../../../client/admin/stalled-replicas.ts'
import { duration } from '../../../common/quantities.ts'

/** Returns the observation, its effect on clients, and the advice, one per line. */
export function describeStall(stall: ReplicaStall): readonly string[] {
  const { replica, endOffset, leaderEndOffset, stalledMs, isInSync } = stall
  const position = endOffset < 0 ? 'has not reported a valid offset' : `has been at offset ${endOffset}`
  return [
    `Node ${replica} is stalled: it ${position} for ${duration(stalledMs)}, and the leader is at offset ${leaderEndOffset}.`,
    ...(isInSync ? [`Consumers and writes with acks=all wait until node ${replica} advances or leaves the ISR.`] : []),
    adviceFor(stall),
  ]
}

function adviceFor({ waitingFor, replica, leader }: ReplicaStall): string {
  switch (waitingFor) {
    case 'throttle':
      return `The replication throttle is exhausted. To do: raise leader.replication.throttled.rate on node ${leader}.`
    case 'leaderDisk':
      return `The leader has not read the records from its disk yet. To do: check the logs of nodes ${leader} and ${replica}, and the disk of node ${leader}.`
    case 'fetch':
      return `Node ${replica} is not fetching the partition. To do: check its log, its connection to node ${leader}, and follower.replication.throttled.rate.`
    default:
      return `To do: check the log and the disk of node ${replica}, and its connection to node ${leader}.`
  }
}
