/** Lists the followers that are behind their leader and not advancing. */
import type { Millis, NodeId } from '../../common/ids.ts'
import type { ResponseOf } from '../../protocol/schema.ts'
import { describeStalledReplicas } from '../../protocol/schemas/10008-describe-stalled-replicas.ts'
import type { Cluster } from '../cluster.ts'
import { withTimeLimit } from '../time-limit.ts'

/** A stalled follower, and the leader that has reported it. */
export type ReplicaStall = ResponseOf<typeof describeStalledReplicas>['replicas'][number] & { readonly leader: NodeId }

/** The timeout is short, because stalls are only one part of a diagnosis. */
const timeoutMs: Millis = 1000

/** Queries the leaders of a topic. It skips leaders that do not respond, or do not support the request. */
export async function listStalledReplicas(
  cluster: Cluster,
  topic: string,
  leaders: readonly NodeId[],
): Promise<readonly ReplicaStall[]> {
  const ask = async (leader: NodeId): Promise<readonly ReplicaStall[]> => {
    // Use a spare connection, because a broker may close the connection on an unknown API key.
    const connection = await cluster.broker(leader, 'spare')
    const { replicas } = await connection.request(describeStalledReplicas, { topic }, { unadvertised: true, timeoutMs })
    return replicas.map((replica) => ({ ...replica, leader }))
  }
  const lists = await Promise.all(
    [...new Set(leaders)].map((id) =>
      withTimeLimit(cluster.deps.clock, timeoutMs, 'no response', ask(id)).catch(() => []),
    ),
  )
  return lists.flat().sort((a, b) => a.partition - b.partition || a.replica - b.replica)
}
