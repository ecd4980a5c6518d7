/** Reads the recent traffic and cluster events that a Samsa node has recorded. */
import type { Millis, NodeId } from '../../common/ids.ts'
import type { ClusterEvent, RecentTraffic } from '../../common/traffic.ts'
import { describeTraffic as describeTrafficApi } from '../../protocol/schemas/10010-describe-traffic.ts'
import type { Cluster } from '../cluster.ts'
import { checkCode } from '../errors.ts'

/** Returns one broker's traffic for a topic, or for all topics if it is null. Throws ResponseError and ClientError. */
export async function describeTraffic(
  cluster: Cluster,
  nodeId: NodeId,
  topic: string | null,
  timeoutMs: Millis,
): Promise<RecentTraffic & { readonly events: readonly ClusterEvent[] }> {
  // Use a spare connection, because Apache Kafka closes the connection on an unknown API key.
  const connection = await cluster.broker(nodeId, 'spare')
  const response = await connection.request(describeTrafficApi, { topic }, { unadvertised: true, timeoutMs })
  checkCode(response.errorCode, connection.address, response.errorMessage, { operation: 'describe' })
  const { since, until, intervalMs, intervals, events } = response
  return { since, until, intervalMs, intervals, events }
}
