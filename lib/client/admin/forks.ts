/** Lists forked nodes: nodes that cannot join the cluster, because their metadata log contradicts the cluster's. */
import { describeForks } from '../../protocol/schemas/10017-describe-forks.ts'
import type { Cluster } from '../cluster.ts'
import { askEveryBroker, optionalRequest } from './every-broker.ts'

/** A forked node. The message explains why it cannot join the cluster, and what the operator can do. */
export interface ForkEntry {
  readonly nodeId: number
  readonly message: string
}

/**
 * Lists the forked nodes. All brokers are queried, because some may be cut off from the active controller or run an
 * earlier release.
 */
export async function listForks(cluster: Cluster): Promise<readonly ForkEntry[]> {
  const forks = await askEveryBroker(
    cluster,
    async (connection) => (await connection.request(describeForks, {}, optionalRequest)).forks,
  )
  return [...new Map(forks.map((fork) => [fork.nodeId, fork])).values()].sort((a, b) => a.nodeId - b.nodeId)
}
