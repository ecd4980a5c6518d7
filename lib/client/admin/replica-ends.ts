/** Queries individual replicas for their log end offsets. */
import type { NodeId, Offset } from '../../common/ids.ts'
import { listOffsets as listOffsetsApi } from '../../protocol/schemas/02-list-offsets.ts'
import type { Cluster } from '../cluster.ts'
import { groupByTopic, type NamedPartition, partitionKey } from '../topic-partition.ts'
import { latestTimestamp } from './offsets.ts'

/** With this replica id, followers also respond, and the result is the log end offset instead of the high watermark. */
const debuggingReplicaId = -2

/**
 * Returns the log end offsets of one broker's replicas, keyed by `partitionKey`. Partitions that the broker does not
 * host are omitted. Throws ResponseError and ClientError.
 */
export async function replicaEnds(
  cluster: Cluster,
  nodeId: NodeId,
  partitions: readonly NamedPartition[],
): Promise<ReadonlyMap<string, Offset>> {
  return queryOffsets(cluster, nodeId, partitions, debuggingReplicaId)
}

/** Like `replicaEnds`, but returns the high watermarks of the partitions that the broker leads. */
export async function highWatermarks(
  cluster: Cluster,
  nodeId: NodeId,
  partitions: readonly NamedPartition[],
): Promise<ReadonlyMap<string, Offset>> {
  return queryOffsets(cluster, nodeId, partitions, -1)
}

async function queryOffsets(
  cluster: Cluster,
  nodeId: NodeId,
  partitions: readonly NamedPartition[],
  replicaId: number,
): Promise<ReadonlyMap<string, Offset>> {
  const connection = await cluster.broker(nodeId)
  const topics = Array.from(groupByTopic(partitions), ([name, ofTopic]) => ({
    name,
    partitions: ofTopic.map(({ partition }) => ({ partitionIndex: partition, timestamp: latestTimestamp })),
  }))
  const response = await connection.request(listOffsetsApi, { replicaId, isolationLevel: 0, topics })
  return new Map(
    response.topics.flatMap(({ name, partitions: results }) =>
      results.flatMap(({ partitionIndex, errorCode, offset }) =>
        errorCode === 0 ? [[partitionKey({ topic: name, partition: partitionIndex }), offset] as const] : [],
      ),
    ),
  )
}
