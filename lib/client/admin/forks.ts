/** Lists the nodes that stay out of a cluster, because their data belongs to another history. */
import { describeForks } from '../../protocol/schemas/10017-describe-forks.ts'
import type { Cluster } from '../cluster.ts'
import { askEveryBroker, optionalRequest } from './every-broker.ts'

/** A node that stays out. The message has the reason and the operator's choices. */
export interface ForkEntry {
  readonly nodeId: number
  readonly message: string
}

/** Queries all brokers, because some may be cut off from the active controller or run an earlier release. */
export async function listForks(cluster: Cluster): Promise<readonly ForkEntry[]> {
  const forks = await askEveryBroker(
    cluster,
    async (connection) => (await connection.request(describeForks, {}, optionalRequest)).forks,
  )
  return [...new Map(forks.map((fork) => [fork.nodeId, fork])).values()].sort((a, b) => a.nodeId - b.nodeId)
}
